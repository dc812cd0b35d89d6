/**
 * The request that the holder of an invitation hands in. It is signed with the invitation's secret, so a node or a
 * listener on the way can read it, but cannot make another.
 */
import { ed25519 } from '@noble/curves/ed25519.js'
import { decodeBody, featureLevelMax, isId, isRecipient } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { unlessRefused } from '../../../base/failures.js'
import { isObject, listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import {
  decodePersonKey,
  encodeCanonical,
  envelopeFromJson,
  fromBase64,
  pae,
  payloadType,
  sha256Hex,
  shortCode,
  toBase64,
  verifyEnvelope,
  verifyStrict,
  type Json,
  type JsonObject,
  type KeyDescription,
  type AsyncSigner,
  type PublicKey,
} from '../../../core/signing/index.js'
import type { LoginHolder } from '../../../domain/logins/index.js'
import { nodeCode, recipientCode } from '../../../domain/review/index.js'
import type { MemberInvitation } from './invitation.js'
import { invitationLimits } from './limits.js'
import { programIn, addsReportingKey, addsScopedService } from './program.js'
import { invitationIdOf, signedTermsOf, type SignedTerms } from './terms.js'

/** The documents are those of the files that `key new` and `key new --node` write. */
export interface RequestContent {
  /** A person's key request. */
  readonly key?: object
  /** A node's request, and the key requests of its analyser and detector. */
  readonly node?: object
  readonly services?: readonly object[]
  /** A service's public key for sealed values. */
  readonly recipient?: string
  /** Beside a key: that key's signature over the recipient, in base64. */
  readonly recipientProof?: string
  /** The key request of a service's trial key. */
  readonly trialKey?: object
  /** The signature of `key` over the id of the trial key, in base64. */
  readonly trialKeyProof?: string
  /** All environments of a service that were invited together, this one too. */
  readonly together?: readonly EnvironmentKey[]
  /** The signature of `key` over that list, in base64. */
  readonly togetherProof?: string
}

export interface EnvironmentKey {
  /** The service's name in that environment. */
  readonly id: string
  readonly keyId: string
}

export interface SignedRequest {
  readonly terms: SignedTerms
  readonly content: RequestContent
  /** By the invitation's secret, in base64. */
  readonly signature: string
}

/** A request that needs no invitation, because the nonce of the ID token commits to the key. */
export interface LoginRequest {
  readonly idToken: string
  /** A person's key request. */
  readonly key: object
}

export interface OpenedRequest extends RequestContent {
  readonly terms: SignedTerms
  readonly invitationId: string
  /** The code that the holder sees, and that approvers see in the change. */
  readonly shortCode: string
  /** A digest of what is asked for. Unlike the short code, it covers a key's uses and accounts. */
  readonly fingerprint: string
  readonly signed: SignedRequest
}

/** A request as a node lists it. Only `signed` can be verified. */
export interface JoinRequestRow extends Pick<
  SignedTerms,
  'adds' | 'id' | 'groups' | 'notAfter' | 'program'
> {
  readonly inviter: string
  readonly shortCode: string
  /** Another request asks for the same person or node. At most one of them is true. */
  readonly isContested: boolean
  /** Set if the request comes from a login. `inviter` is then the provider. */
  readonly login?: LoginHolder
  readonly signed: SignedRequest | LoginRequest
}

export interface HandedIn {
  /** The short codes of the other requests that were made with the same invitation. */
  readonly rivals: readonly string[]
  /** A node's certificate in PEM, once the change that adds the node is active. */
  readonly certificate?: string
}

export function signRequest(invitation: MemberInvitation, content: RequestContent): SignedRequest {
  const terms = signedTermsOf(invitation)
  const signature = ed25519.sign(requestBytes(terms, content), invitation.secret)
  return { terms, content, signature: toBase64(signature) }
}

/** Requests are public. Without this, a thief of the invitation could put their recipient beside the true key and its code. */
export async function signRecipient(
  recipient: string,
  signer: AsyncSigner,
): Promise<RequestContent> {
  return { recipient, recipientProof: toBase64(await signer.sign(recipientBytes(recipient))) }
}

function recipientBytes(recipient: string): Uint8Array {
  return pae('application/vnd.countersign.recipient.v1+json', encodeCanonical({ recipient }))
}

/** The service's key signs its trial key as it does its recipient, so the request's code covers both. */
export async function signTrialKey(
  trialKey: { readonly keyId: string },
  signer: AsyncSigner,
): Promise<RequestContent> {
  return { trialKey, trialKeyProof: toBase64(await signer.sign(trialKeyBytes(trialKey.keyId))) }
}

function trialKeyBytes(keyId: string): Uint8Array {
  return pae('application/vnd.countersign.trial-key.v1+json', encodeCanonical({ keyId }))
}

/** Each environment's key signs the list, so the code of one request covers the keys of all. */
export async function signTogether(
  together: readonly EnvironmentKey[],
  signer: AsyncSigner,
): Promise<RequestContent> {
  return { together, togetherProof: toBase64(await signer.sign(togetherBytes(together))) }
}

function togetherBytes(together: readonly EnvironmentKey[]): Uint8Array {
  const body = encodeCanonical({ together: together.map(({ id, keyId }) => ({ id, keyId })) })
  return pae('application/vnd.countersign.environments.v1+json', body)
}

/**
 * Checks the form, the holder's signature, and the proof of a person's key. The caller checks the inviter's signature
 * with `isSignedBy`, and a node's proofs. Throws BODY_INVALID, TOO_LARGE or BAD_SIGNATURE.
 */
export function openRequest(json: unknown): OpenedRequest {
  const { terms: givenTerms, content, signature } = membersOf(json)
  const terms = termsIn(givenTerms)
  if (!isObject(content)) throw invalid('has no content')
  const bytes = requestBytes(terms, content)
  const limit = invitationLimits.requestBytesMax
  if (bytes.length > limit) {
    const message = `The request has ${bytes.length} bytes, and the limit is ${limit}.`
    throw new CountersignError('TOO_LARGE', message, { details: { size: bytes.length, limit } })
  }
  const holder = fromBase64(terms.holder)
  const made = fromBase64(textOf(signature))
  if (holder === null || made === null || !verifyStrict(holder, bytes, made)) {
    throw new CountersignError('BAD_SIGNATURE', 'The request was not made with this invitation.')
  }
  return {
    ...{ person: keyIn, key: keyIn, node: nodeIn, recipient: recipientIn }[terms.adds](
      content,
      terms,
    ),
    terms,
    invitationId: invitationIdOf(terms),
    signed: { terms, content, signature: textOf(signature) },
  }
}

function requestBytes(terms: SignedTerms, content: object): Uint8Array {
  try {
    const body = encodeCanonical({ invitation: invitationIdOf(terms), content: content as Json })
    return pae('application/vnd.countersign.join-request.v1+json', body)
  } catch {
    throw invalid('cannot be written as canonical JSON')
  }
}

export function termsIn(json: unknown): SignedTerms {
  const given = membersOf(json)
  const adds = (['person', 'key', 'node', 'recipient'] as const).find(
    (each) => each === given['adds'],
  )
  const text = (name: string): string => textOf(given[name])
  const clusterId = text('clusterId')
  const keyId = text('keyId')
  const id = text('id')
  const groups = listOf(given['groups']).map(textOf)
  const { notAfter, program, replaces } = given
  const isValid =
    [clusterId, keyId].every((digest) => /^[0-9a-f]{64}$/.test(digest)) &&
    [id, ...groups].every(isId) &&
    groups.length <= (adds === 'person' ? invitationLimits.groupsMax : 0) &&
    (program === undefined || adds === 'person' || adds === 'key') &&
    (replaces === undefined || (adds === 'recipient' && isRecipient(text('replaces')))) &&
    Number.isSafeInteger(notAfter)
  if (adds === undefined || typeof notAfter !== 'number' || !isValid) {
    throw invalid('has no valid invitation')
  }
  const holder = text('holder')
  const signature = text('signature')
  return {
    clusterId,
    keyId,
    adds,
    id,
    groups,
    notAfter,
    holder,
    signature,
    ...(program !== undefined && { program: programIn(program, id) }),
    ...(replaces !== undefined && { replaces: text('replaces') }),
  }
}

type Asked = RequestContent & Pick<OpenedRequest, 'shortCode' | 'fingerprint'>

function keyIn(content: Readonly<Record<string, unknown>>, terms: SignedTerms): Asked {
  const key = membersOf(content['key'])
  const { program } = terms
  const { keyId, publicKey, asked } = provenKey(key, terms, program?.uses ?? ['approve', 'propose'])
  const own = addsScopedService(terms)
    ? {
        ...provenRecipientIn(content, publicKey),
        ...provenTogetherIn(content, { id: terms.id, keyId }, publicKey),
      }
    : {}
  // The trial key is left out, so that a `join` that resumes after an upgrade does not contest its own request.
  const fingerprint = fingerprintOf({ ...asked, ...(program && { program }), ...own })
  const trial = provenTrialKeyIn(content, terms, publicKey)
  return { key, ...own, ...trial, shortCode: shortCode(keyId), fingerprint }
}

interface ProvenKey {
  readonly keyId: string
  readonly publicKey: PublicKey
  /** The key request without its proof. */
  readonly asked: object
}

export function provenKey(
  key: Readonly<Record<string, unknown>>,
  terms: Pick<SignedTerms, 'clusterId' | 'id' | 'program'>,
  allowed: readonly unknown[],
): ProvenKey {
  const { proof, ...asked } = key
  if (key['person'] !== terms.id) throw invalid(`is not for ${terms.id}`)
  const uses = listOf(key['uses'])
  const { program } = terms
  if (uses.length === 0 || uses.some((use) => !allowed.includes(use))) {
    throw invalid(`asks for other uses than its invitation allows: ${allowed.join(', ')}`)
  }
  if (program !== undefined && (key['accounts'] ?? key['authenticator']) !== undefined) {
    throw invalid('has an account or an authenticator, which only a human can have')
  }
  const description = { ...key, publicKey: textOf(key['publicKey']) } as KeyDescription
  const decoded = unlessRefused(decodePersonKey(description))
  if (decoded.keyId !== key['keyId']) throw invalid('has a keyId that does not match its key')
  const { envelope } = unlessRefused(envelopeFromJson((proof ?? null) as Json))
  const ack = decodeBody(envelope, featureLevelMax)
  const isProven =
    ack.kind !== 'refused' &&
    envelope.type === payloadType('ack') &&
    ack.signed.body.clusterId === terms.clusterId &&
    verifyEnvelope(envelope, decoded.publicKey)
  if (!isProven) throw invalid('has no proof by its key for this cluster')
  return { keyId: decoded.keyId, publicKey: decoded.publicKey, asked }
}

function provenTrialKeyIn(
  content: Readonly<Record<string, unknown>>,
  terms: SignedTerms,
  key: PublicKey,
): RequestContent {
  if (content['trialKey'] === undefined) return {}
  if (!addsReportingKey(terms))
    throw invalid('has a trial key, which its invitation does not allow')
  const trialKey = membersOf(content['trialKey'])
  const { keyId } = provenKey(trialKey, terms, ['check'])
  if (keyId === membersOf(content['key'])['keyId'])
    throw invalid('has one key for reports and trials')
  const proof = fromBase64(textOf(content['trialKeyProof']))
  if (proof !== null && verifyStrict(key, trialKeyBytes(keyId), proof)) return { trialKey }
  throw invalid('has a trial key that its key has not signed')
}

function provenRecipientIn(
  content: Readonly<Record<string, unknown>>,
  key: PublicKey,
): RequestContent {
  const { recipient = '' } = recipientIn(content)
  const proof = fromBase64(textOf(content['recipientProof']))
  if (proof !== null && verifyStrict(key, recipientBytes(recipient), proof)) return { recipient }
  throw invalid('has a recipient that its key has not signed')
}

function provenTogetherIn(
  content: Readonly<Record<string, unknown>>,
  own: EnvironmentKey,
  key: PublicKey,
): RequestContent {
  if (content['together'] === undefined) return {}
  const together = listOf(content['together'])
    .map(membersOf)
    .map(({ id, keyId }) => ({ id: textOf(id), keyId: textOf(keyId) }))
  const isValid =
    together.length <= invitationLimits.environmentsMax &&
    together.every(({ id, keyId }) => isId(id) && /^[0-9a-f]{64}$/.test(keyId)) &&
    together.some(({ id, keyId }) => id === own.id && keyId === own.keyId) &&
    new Set(together.map(({ id }) => id)).size === together.length
  if (!isValid) throw invalid('has no valid list of environments')
  if (new Set(together.map(({ keyId }) => keyId)).size < together.length)
    throw invalid('has one key for two environments')
  const proof = fromBase64(textOf(content['togetherProof']))
  if (proof !== null && verifyStrict(key, togetherBytes(together), proof)) return { together }
  throw invalid('has a list of environments that its key has not signed')
}

function recipientIn(content: Readonly<Record<string, unknown>>): Asked {
  const recipient = textOf(content['recipient'])
  if (!isRecipient(recipient)) throw invalid('has no recipient of age')
  return {
    recipient,
    shortCode: recipientCode(recipient),
    fingerprint: fingerprintOf({ recipient }),
  }
}

function nodeIn(content: Readonly<Record<string, unknown>>, { id }: SignedTerms): Asked {
  const node = membersOf(content['node'])
  const { proofs, ...asked } = node
  if (!isObject(proofs) || !textOf(node['node']).startsWith(`${id}=`)) {
    throw invalid(`is not for the node ${id}`)
  }
  const { node: nodeKey, log: logKey, cosigner: cosignerKey } = membersOf(node['keys'])
  return {
    node,
    services: listOf(content['services']).map(membersOf),
    shortCode: nodeCode({ id, incarnation: node['incarnation'], nodeKey, logKey, cosignerKey }),
    fingerprint: fingerprintOf(asked),
  }
}

/** Proofs are left out, because a holder who runs `join` again makes new ones. */
function fingerprintOf(asked: object): string {
  return sha256Hex(encodeCanonical(asked as JsonObject))
}

function invalid(why: string): CountersignError {
  return new CountersignError('BODY_INVALID', `The request ${why}.`)
}
