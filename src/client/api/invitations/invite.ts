import { randomBytes } from 'node:crypto'
import type { AsyncSigner } from '../../../core/signing/index.js'
import type { ClusterPins, MemberInvitation, InvitationTerms } from './invitation.js'
import { holderOf, termsBytes } from './terms.js'

/** `environments` are those of the same service beside the one of `offer`. */
export async function signInvitation(
  cluster: ClusterPins,
  offer: Omit<InvitationTerms, 'keyId'>,
  signer: Pick<AsyncSigner, 'keyId' | 'sign'>,
  environments: readonly Pick<InvitationTerms, 'id' | 'program'>[] = [],
): Promise<MemberInvitation> {
  const secret = new Uint8Array(randomBytes(32))
  const sign = async (
    terms: InvitationTerms,
  ): Promise<Pick<MemberInvitation, 'terms' | 'signature'>> => ({
    terms,
    signature: await signer.sign(termsBytes({ ...terms, holder: holderOf(secret) })),
  })
  const first = await sign({ ...offer, keyId: signer.keyId })
  const others = []
  for (const one of environments) others.push(await sign({ ...first.terms, ...one }))
  return { kind: 'member', ...cluster, ...first, secret, ...(others.length > 0 && { others }) }
}
