import { randomBytes } from 'node:crypto'
import type { AsyncSigner } from '../../../core/signing/index.js'
import type { ClusterPins, MemberInvitation, Terms } from './invitation.js'
import { holderOf, termsBytes } from './terms.js'

export async function signInvitation(
  cluster: ClusterPins,
  offer: Omit<Terms, 'keyId'>,
  signer: Pick<AsyncSigner, 'keyId' | 'sign'>,
): Promise<MemberInvitation> {
  const secret = new Uint8Array(randomBytes(32))
  const terms = { ...offer, keyId: signer.keyId }
  const signature = await signer.sign(termsBytes({ ...terms, holder: holderOf(secret) }))
  return { kind: 'member', ...cluster, terms, signature, secret }
}
