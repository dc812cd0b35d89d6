/** The inviter's signature, and who may invite. */
import { ed25519 } from '@noble/curves/ed25519.js'
import {
  checkAuthorByRules,
  effectiveRules,
  type Governed,
  type Person,
  type PersonKey,
} from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import type { Refusal } from '../../../base/errors.js'
import {
  decodePersonKey,
  encodeCanonical,
  fromBase64,
  pae,
  sha256Hex,
  toBase64,
  verifyStrict,
  type Json,
} from '../../../core/signing/index.js'
import type { MemberInvitation, InvitationTerms } from './invitation.js'
import { addsScopedService } from './program.js'

/** The public part of an invitation, which every request repeats. Both additions are in base64. */
export interface SignedTerms extends InvitationTerms {
  /** The public key of the invitation's secret. */
  readonly holder: string
  readonly signature: string
}

export function holderOf(secret: Uint8Array): string {
  return toBase64(ed25519.getPublicKey(secret))
}

export function signedTermsOf({ terms, secret, signature }: MemberInvitation): SignedTerms {
  return { ...terms, holder: holderOf(secret), signature: toBase64(signature) }
}

/** Returns the bytes that the inviter signs. No message of the log has their type. */
export function termsBytes(terms: Omit<SignedTerms, 'signature'>): Uint8Array {
  const { clusterId, keyId, adds, id, groups, notAfter, holder, program, replaces } = terms
  const more = definedFields({ program: program as Json | undefined, replaces })
  const body = encodeCanonical({ clusterId, keyId, adds, id, groups, notAfter, holder, ...more })
  return pae('application/vnd.countersign.invitation.v1+json', body)
}

export function invitationIdOf(terms: SignedTerms): string {
  return sha256Hex(termsBytes(terms))
}

/** `key` is the cluster's document of `terms.keyId`. */
export function isSignedBy(terms: SignedTerms, key: PersonKey): boolean {
  return isSignatureOf(key, terms, termsBytes(terms))
}

export type KeySignature = Pick<SignedTerms, 'keyId' | 'signature'>

export function isSignatureOf(key: PersonKey, given: KeySignature, bytes: Uint8Array): boolean {
  const decoded = decodePersonKey(key)
  const signature = fromBase64(given.signature)
  if (decoded.kind === 'refused' || decoded.keyId !== given.keyId || signature === null)
    return false
  return verifyStrict(decoded.publicKey, bytes, signature)
}

/** Returns why `author` may not propose the change that the invitation leads to, or null. */
export function whyMayNotAdd(
  governed: Governed,
  author: Person,
  terms: InvitationTerms,
): Refusal | null {
  const { adds, id, groups, keyId } = terms
  // The new key is not known yet. The inviter's stands for it, because no rule can name a key before it exists.
  const paths = {
    node: [`/sys/nodes/${id}`],
    recipient: [`/sys/services/${id}`],
    key: [`/sys/keys/${keyId}`],
    person: [
      `/sys/people/${id}`,
      `/sys/keys/${keyId}`,
      ...groups.map((name) => `/sys/groups/${name}`),
      ...(addsScopedService(terms) ? [`/sys/services/${id}`] : []),
    ],
  }[adds]
  const kinds = { person: 'identity', key: 'identity', node: 'node', recipient: 'policy' } as const
  const rules = effectiveRules(governed, { kind: kinds[adds], paths })
  return checkAuthorByRules({ rules, paths, author, governed })
}
