/** Checks whether a given node of this cluster answers at an address, by its TLS certificate. */
import type { PeerCertificate } from 'node:tls'
import { pathTo, tlsHandshake } from '../../base/tls-handshake.js'

export interface NodeAt {
  readonly id: string
  /** The `host:port` of the node's peer or client port. Both present the same certificate. */
  readonly address: string
}

/**
 * Returns the node's certificate, or 'expired'. Returns null if there is no answer in time, or if the certificate is
 * that of a different node or cluster.
 */
export async function certificateAt(
  { id, address }: NodeAt,
  ca: string,
  waitMs: number,
  via?: string,
): Promise<PeerCertificate | 'expired' | null> {
  const target = await pathTo(address, via)
  if (target === null) return null
  // No client certificate is needed, because a node presents its own first.
  const options = { ...target, ca, servername: `${id}.node` }
  const { shown, code } = await tlsHandshake(options, waitMs, (socket) =>
    socket.getPeerCertificate(),
  )
  return shown ?? (code === 'CERT_HAS_EXPIRED' ? 'expired' : null)
}
