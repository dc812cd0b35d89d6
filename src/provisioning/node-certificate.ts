/** Checks whether a given node of this cluster answers at an address, by its TLS certificate. */
import type { PeerCertificate } from 'node:tls'
import { splitAddress } from '../base/address.js'
import { tlsHandshake } from '../base/tls-handshake.js'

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
): Promise<PeerCertificate | 'expired' | null> {
  // No client certificate is needed, because a node presents its own first.
  const options = { ...splitAddress(address), ca, servername: `${id}.node` }
  const { shown, code } = await tlsHandshake(options, waitMs, (socket) =>
    socket.getPeerCertificate(),
  )
  return shown ?? (code === 'CERT_HAS_EXPIRED' ? 'expired' : null)
}
