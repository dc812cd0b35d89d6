/** Builds the key request that `countersign key new` also writes, and `countersign person add` reads. */
import { composeAck } from '../../client/in-browser.js'
import { toBase64 } from '../../signing/index.js'
import { signed, type Signer } from './signer.js'

/** A signed message may be valid for at most 30 days. One day is left for clock skew. */
const proofLifetimeMs = 29 * 86_400_000

export async function requestText(signer: Signer): Promise<string> {
  const { person, keyId } = signer
  const proof = await signed(
    composeAck({ ...signer, notAfter: Date.now() + proofLifetimeMs }),
    signer,
  )
  const key = signer.passkey ?? { publicKey: toBase64(signer.publicKeySpki) }
  const request = { format: 1, person, keyId, ...key, uses: ['approve', 'propose'], proof }
  return `${JSON.stringify(request, null, 2)}\n`
}
