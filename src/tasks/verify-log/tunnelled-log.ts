/** Fetches a node's audit log through a tunnel. That uses TLS, unlike the status port, because it may cross any network. */
import { once } from 'node:events'
import tls from 'node:tls'
import { splitAddress } from '../../base/address.js'
import { fetchOver, type Fetch } from '../../base/proxy-fetch.js'
import { openTunnel } from '../../base/tunnel.js'
import { answerTimeoutMs } from './limits.js'

/** `address` is the node's client address, which its certificate must name. */
export function tunnelledLog(via: string, address: string, ca: () => string): Fetch {
  return fetchOver(async () => {
    const socket = await openTunnel(via, { address, isForLog: true })
    const secure = tls.connect({ socket, host: splitAddress(address).host, ca: ca() })
    try {
      await once(secure, 'secureConnect', { signal: AbortSignal.timeout(answerTimeoutMs) })
      return secure
    } catch (thrown) {
      secure.destroy()
      throw thrown
    }
  })
}
