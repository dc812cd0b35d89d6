/** Who answers at an address: the certificate that it shows, if it is that of a node of this cluster. */
import tls, { type PeerCertificate } from 'node:tls'
import { splitAddress } from '../base/address.js'

export interface NodeAt {
  readonly id: string
  /** host:port of its port for peers or for clients: it shows the same certificate at both. */
  readonly address: string
}

/**
 * Null: nobody answers in time, or another than this node. Another cluster has another CA. An expired
 * certificate is still that of the node.
 */
export function certificateAt(
  { id, address }: NodeAt,
  ca: string,
  waitMs: number,
): Promise<PeerCertificate | 'expired' | null> {
  const { host, port } = splitAddress(address)
  return new Promise((resolve) => {
    const socket = tls.connect({ host, port, ca, servername: `${id}.node`, ALPNProtocols: ['h2'] })
    const end = (shown: PeerCertificate | 'expired' | null): void => {
      clearTimeout(timer)
      socket.destroy()
      resolve(shown)
    }
    const timer = setTimeout(end, waitMs, null)
    // A node asks for our certificate only after it has shown its own.
    socket.once('secureConnect', () => {
      end(socket.getPeerCertificate())
    })
    socket.on('error', ({ code }: NodeJS.ErrnoException) => {
      end(code === 'CERT_HAS_EXPIRED' ? 'expired' : null)
    })
  })
}
