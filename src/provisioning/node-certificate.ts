/** Checks whether a given node of this cluster answers at an address, by its TLS certificate. */
import tls, { type PeerCertificate } from 'node:tls'
import { splitAddress } from '../base/address.js'

export interface NodeAt {
  readonly id: string
  /** The `host:port` of the node's peer or client port. Both present the same certificate. */
  readonly address: string
}

/**
 * Returns the node's certificate, or 'expired'. Returns null if there is no answer in time, or if the certificate is
 * that of a different node or cluster.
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
    // No client certificate is needed, because a node presents its own first.
    socket.once('secureConnect', () => {
      end(socket.getPeerCertificate())
    })
    socket.on('error', ({ code }: NodeJS.ErrnoException) => {
      end(code === 'CERT_HAS_EXPIRED' ? 'expired' : null)
    })
  })
}
