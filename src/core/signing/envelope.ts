/** DSSE v1.0.2 envelopes: the signed bytes, and the JSON form for files. */
import { refusal, type Refusal } from '../../base/errors.js'
import { isObject } from '../../base/unknown-json.js'
import { assertionBytesMax, assertionBytesMin } from './assertion.js'
import { fromBase64, fromHex, toBase64 } from './base64.js'
import { decodeCanonical, valueDepthMax } from './canonical-json.js'
import { sha256Hex } from './hash.js'
import { compareCodeUnits, type Json, type JsonObject } from './json.js'
import { malformed, parsed, type Parsed } from './parsed.js'
import { signatureBytes, verifyStrict, type PublicKey, type Verify } from './verify.js'

/**
 * A DSSE envelope with exactly one signature. `body` is the exact signed bytes, which are stored and hashed as received
 * and never re-encoded.
 */
export interface Envelope {
  /** Full payload type, e.g. `application/vnd.countersign.propose.v1+json`. */
  readonly type: string
  readonly body: Uint8Array
  /** A 64-byte Ed25519 signature, or an authenticator's assertion (assertion.ts). */
  readonly signature: Uint8Array
  /** Lower-case hex. It is not signed, so it is only a hint until it matches the body's `keyId`. */
  readonly keyId: string
}

/** A private key, in a file or in hardware. Its bytes are not exposed. */
export interface Signer {
  /** Lower-case hex SHA-256 of `publicKeySpki`. */
  readonly keyId: string
  /** SPKI DER. */
  readonly publicKeySpki: Uint8Array
  /** Returns a 64-byte Ed25519 signature. */
  sign(message: Uint8Array): Uint8Array
}

/** Checks only the signature. The caller checks whether the key may sign this message. */
export function verifyEnvelope(
  envelope: Envelope,
  publicKey: PublicKey,
  verify: Verify = verifyStrict,
): boolean {
  return verify(publicKey, pae(envelope.type, envelope.body), envelope.signature)
}

export function envelopeToJson(envelope: Envelope): Json {
  return {
    payload: toBase64(envelope.body),
    payloadType: envelope.type,
    signatures: [{ keyid: envelope.keyId, sig: toBase64(envelope.signature) }],
  }
}

export type DecodedEnvelope =
  | { readonly kind: 'ok'; readonly envelope: Envelope }
  | { readonly kind: 'refused'; readonly refusal: Refusal }

/** `plain` allows only 64-byte signatures, which is all that the state machine accepts below feature level 10. */
export type SignatureForms = 'plain' | 'any'

/** Reports whether any allowed kind of key makes signatures of this length. */
export function isSignatureLength(length: number, forms: SignatureForms = 'any'): boolean {
  if (length === signatureBytes) return true
  return forms === 'any' && length >= assertionBytesMin && length <= assertionBytesMax
}

/** The strict inverse of {@link envelopeToJson}. Fails with BODY_INVALID. */
export function envelopeFromJson(json: Json, forms: SignatureForms = 'any'): DecodedEnvelope {
  const outer = matchMembers(json, ['payload', 'payloadType', 'signatures'])
  if (outer === null) return refused('has exactly payload, payloadType and signatures')
  const type = outer['payloadType']
  if (typeof type !== 'string') return refused('payloadType is a string')
  const signatures = outer['signatures']
  if (!Array.isArray(signatures) || signatures.length !== 1) {
    return refused('signatures holds exactly one signature')
  }
  const inner = matchMembers(signatures[0] as Json, ['keyid', 'sig'])
  if (inner === null) return refused('a signature has exactly keyid and sig')
  const body = decodeBase64Field(outer['payload'])
  if (body === null) return refused('payload is strict base64')
  const signature = decodeBase64Field(inner['sig'])
  if (signature === null || !isSignatureLength(signature.length, forms)) {
    return refused('sig is strict base64 of 64 bytes')
  }
  const keyId = inner['keyid']
  if (typeof keyId !== 'string' || fromHex(keyId)?.length !== 32) {
    return refused('keyid is 32 bytes in lower-case hex')
  }
  return { kind: 'ok', envelope: { type, body, signature, keyId } }
}

function matchMembers(json: Json, names: readonly string[]): JsonObject | null {
  if (!isObject(json)) return null
  const found = Object.keys(json)
  return found.length === names.length && found.every((name) => names.includes(name)) ? json : null
}

function decodeBase64Field(value: Json | undefined): Uint8Array | null {
  return typeof value === 'string' ? fromBase64(value) : null
}

function refused(why: string): DecodedEnvelope {
  return { kind: 'refused', refusal: refusal('BODY_INVALID', `DSSE envelope: ${why}`) }
}

const encoder = new TextEncoder()
const prefix = 'application/vnd.countersign.'
const suffix = '.v1+json'

/** All but the last three are signed. `rules`, `genesis` and `detached` only give digests their own domain. */
export const payloadWords = [
  'propose',
  'approve',
  'reject',
  'revoke',
  'ratify',
  'comment',
  'withdraw',
  'activate',
  'risk',
  'check',
  'detect',
  'tally',
  'rollback',
  'stage',
  'recover',
  'ack',
  'stamp',
  'promise',
  'samples',
  'report',
  'read',
  'rules',
  'genesis',
  'detached',
] as const

export type PayloadWord = (typeof payloadWords)[number]

const wordByType = new Map<string, PayloadWord>(
  payloadWords.map((word) => [prefix + word + suffix, word]),
)

export function payloadType(word: PayloadWord): string {
  return prefix + word + suffix
}

/** Returns null for an unknown type. */
export function payloadWord(type: string): PayloadWord | null {
  return wordByType.get(type) ?? null
}

/**
 * Returns the bytes that are signed: the pre-authentication encoding (PAE) of DSSE v1.0.2. They include the type, so a
 * signature made for one purpose is not valid for another.
 *
 * The format is `DSSEv1 LEN(type) type LEN(body) body`, where LEN is a byte count in decimal.
 */
export function pae(type: string, body: Uint8Array): Uint8Array {
  const head = `DSSEv1 ${Buffer.byteLength(type)} ${type} ${body.length} `
  const headLength = Buffer.byteLength(head)
  const bytes = new Uint8Array(headLength + body.length)
  encoder.encodeInto(head, bytes)
  bytes.set(body, headLength)
  return bytes
}

/** Returns a message's permanent id, the hex SHA-256 of its PAE. For `propose`, this is the content digest. */
export function messageDigest(type: string, body: Uint8Array): string {
  return sha256Hex(pae(type, body))
}

export interface JointSignature {
  /** Both fields are as in an {@link Envelope}. */
  readonly keyId: string
  readonly signature: Uint8Array
}

/** A DSSE envelope in which several people sign the same bytes. */
export interface JointEnvelope {
  /** Full payload type. */
  readonly type: string
  readonly body: Uint8Array
  /** One signature per key, sorted by key id. */
  readonly signatures: readonly JointSignature[]
}

export function withSignatures(
  envelope: JointEnvelope,
  more: readonly JointSignature[],
): JointEnvelope {
  const byKey = new Map([...envelope.signatures, ...more].map((each) => [each.keyId, each]))
  const signatures = [...byKey.values()].sort((a, b) => compareCodeUnits(a.keyId, b.keyId))
  return { ...envelope, signatures }
}

export function jointToJson({ type, body, signatures }: JointEnvelope): JsonObject {
  return {
    payload: toBase64(body),
    payloadType: type,
    signatures: signatures.map(({ keyId, signature }) => ({
      keyid: keyId,
      sig: toBase64(signature),
    })),
  }
}

/** The strict inverse of {@link jointToJson}. */
export function jointFromJson(json: Json): Parsed<JointEnvelope> {
  const outer = matchMembers(json, ['payload', 'payloadType', 'signatures'])
  const type = outer?.['payloadType']
  const body = decodeBase64Field(outer?.['payload'])
  const list = outer?.['signatures']
  if (typeof type !== 'string' || body === null || !Array.isArray(list)) {
    return malformed('it is no DSSE envelope')
  }
  const signatures: JointSignature[] = []
  for (const each of list as readonly Json[]) {
    const inner = matchMembers(each, ['keyid', 'sig'])
    const keyId = inner?.['keyid']
    const signature = decodeBase64Field(inner?.['sig'])
    const isKey = typeof keyId === 'string' && fromHex(keyId)?.length === 32
    if (!isKey || signature === null || !isSignatureLength(signature.length)) {
      return malformed('one of its signatures has another form')
    }
    signatures.push({ keyId, signature })
  }
  const sorted = withSignatures({ type, body, signatures: [] }, signatures)
  return sorted.signatures.length === signatures.length
    ? parsed(sorted)
    : malformed('one key has signed it twice')
}

/** A detached part wraps its value in one object. */
export const partDepthMax = valueDepthMax + 1

/**
 * A value, reason or comment of which only the digest is signed. It is sent beside the envelope, and can be deleted
 * later without invalidating a signature. The salt prevents guessing a short text from its digest.
 */
export interface Detached {
  /** Canonical JSON `{salt, value}`. */
  readonly bytes: Uint8Array
  readonly digest: string
  /** Length of `bytes`. */
  readonly size: number
}

/** Returns the hex SHA-256 of the part's PAE under the type `detached`. */
export function detachedDigest(bytes: Uint8Array): string {
  return messageDigest(payloadType('detached'), bytes)
}

export type DecodedDetached =
  | { readonly kind: 'ok'; readonly salt: string; readonly value: Json }
  | { readonly kind: 'refused'; readonly refusal: Refusal }

export function decodeDetached(bytes: Uint8Array): DecodedDetached {
  const decoded = decodeCanonical(bytes, { depthMax: partDepthMax })
  if (decoded.kind === 'refused') return decoded
  const part = decoded.value
  if (!isObject(part)) return refusedPart()
  const { salt, value, ...others } = part
  if (value === undefined || !isSalt(salt) || Object.keys(others).length > 0) return refusedPart()
  return { kind: 'ok', salt, value }
}

export function isSalt(salt: Json | undefined): salt is string {
  return typeof salt === 'string' && fromHex(salt)?.length === 16
}

function refusedPart(): DecodedDetached {
  const message = 'a detached part is exactly {salt: 16 bytes in hex, value}'
  return { kind: 'refused', refusal: refusal('BODY_INVALID', message) }
}
