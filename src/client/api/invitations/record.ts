/** What nodes remember of an invitation: its public part, and who has withdrawn it. */
import type { PersonKey } from '../../../core/approval/index.js'
import { membersOf, textOf } from '../../../base/unknown-json.js'
import { encodeCanonical, pae, toBase64, type AsyncSigner } from '../../../core/signing/index.js'
import { termsIn } from './request.js'
import { invitationIdOf, isSignatureOf, type KeySignature, type SignedTerms } from './terms.js'

export interface InvitationRecord {
  readonly terms: SignedTerms
  readonly withdrawal?: KeySignature
}

export async function signWithdrawal(
  terms: SignedTerms,
  signer: Pick<AsyncSigner, 'keyId' | 'sign'>,
): Promise<InvitationRecord> {
  const signature = toBase64(await signer.sign(withdrawalBytes(terms)))
  return { terms, withdrawal: { keyId: signer.keyId, signature } }
}

/** `key` is the cluster's document of `withdrawal.keyId`. */
export function isWithdrawnBy({ terms, withdrawal }: InvitationRecord, key: PersonKey): boolean {
  return withdrawal !== undefined && isSignatureOf(key, withdrawal, withdrawalBytes(terms))
}

/** Checks the form, and no signature. Throws BODY_INVALID. */
export function openRecord(json: unknown): InvitationRecord {
  const { terms, withdrawal } = membersOf(json)
  const { keyId, signature } = membersOf(withdrawal)
  return {
    terms: termsIn(terms),
    ...(withdrawal !== undefined && {
      withdrawal: { keyId: textOf(keyId), signature: textOf(signature) },
    }),
  }
}

function withdrawalBytes(terms: SignedTerms): Uint8Array {
  const body = encodeCanonical({ invitation: invitationIdOf(terms) })
  return pae('application/vnd.countersign.invitation-withdrawal.v1+json', body)
}
