import { composeAck } from '../../client/api/in-browser.js'
import { toBase64 } from '../../core/signing/index.js'
import { signed, type PageSigner } from './signer.js'

/** A signed message may be valid for at most 30 days. One day is left for clock skew. */
const proofLifetimeMs = 29 * 86_400_000

/** Builds the key request that `countersign key new` also writes, and `countersign person add` reads. */
export async function keyRequestOf(signer: PageSigner): Promise<object> {
  const { person, keyId } = signer
  const proof = await signed(
    composeAck({ ...signer, notAfter: Date.now() + proofLifetimeMs }),
    signer,
  )
  const key = signer.passkey ?? { publicKey: toBase64(signer.publicKeySpki) }
  return { format: 1, person, keyId, ...key, uses: ['approve', 'propose'], proof }
}
