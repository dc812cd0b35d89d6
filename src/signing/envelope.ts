/** DSSE v1.0.2 envelopes: what exactly is signed, and the JSON form for files. */
import { refusal, type Refusal } from '../base/errors.js'
import { assertionBytesMax, assertionBytesMin } from './assertion.js'
import { fromBase64, fromHex, toBase64 } from './base64.js'
import { decodeCanonical, encodeCanonical, valueDepthMax } from './canonical-json.js'
import { sha256Hex } from './hash.js'
import { compareCodeUnits, type Json, type JsonObject } from './json.js'
import { malformed, parsed, type Parsed } from './parsed.js'
import { signatureBytes, verifyStrict, type PublicKey, type Verify } from './verify.js'

/**
 * A DSSE envelope with exactly one signature (dsse v1.0.2). `body` are the exact signed bytes:
 * stored and hashed as they came, never encoded again.
 */
export interface Envelope {
  /** Full payload type, e.g. `application/vnd.countersign.propose.v1+json`. */
  readonly type: string
  readonly body: Uint8Array
  /** 64 bytes of Ed25519, or what an authenticator has signed (assertion.ts). */
  readonly signature: Uint8Array
  /** In lower-case hex. A hint until the body's own `keyId` agrees. */
  readonly keyId: string
}

/** A private key that signs. It may stand in a file or in hardware; the bytes are never seen. */
export interface Signer {
  /** Lower-case hex SHA-256 of `publicKeySpki`. */
  readonly keyId: string
  /** SPKI DER. */
  readonly publicKeySpki: Uint8Array
  /** 64 bytes, Ed25519. */
  sign(message: Uint8Array): Uint8Array
}

/** The signature alone; whether the key may sign this is for the caller to check. */
export function verifyEnvelope(
  envelope: Envelope,
  publicKey: PublicKey,
  verify: Verify = verifyStrict,
): boolean {
  return verify(publicKey, pae(envelope.type, envelope.body), envelope.signature)
}

/** Encodes the body canonically and signs it under the full payload type. */
export function signBody(type: string, body: JsonObject, signer: Signer): Envelope {
  const bytes = encodeCanonical(body)
  const signature = signer.sign(pae(type, bytes))
  return { type, body: bytes, signature, keyId: signer.keyId }
}

/** The DSSE JSON envelope. */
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

/** `plain`: 64 bytes only. That is all that apply reads below feature level 10, as the builds of that time did. */
export type SignatureForms = 'plain' | 'any'

/** Whether a key of some kind makes signatures of this length. */
export function isSignatureLength(length: number, forms: SignatureForms = 'any'): boolean {
  if (length === signatureBytes) return true
  return forms === 'any' && length >= assertionBytesMin && length <= assertionBytesMax
}

/** Exactly the fields of {@link envelopeToJson}, one signature, strict base64. BODY_INVALID. */
export function envelopeFromJson(json: Json, forms: SignatureForms = 'any'): DecodedEnvelope {
  const outer = membersOf(json, ['payload', 'payloadType', 'signatures'])
  if (outer === null) return refused('has exactly payload, payloadType and signatures')
  const type = outer['payloadType']
  if (typeof type !== 'string') return refused('payloadType is a string')
  const signatures = outer['signatures']
  if (!Array.isArray(signatures) || signatures.length !== 1) {
    return refused('signatures holds exactly one signature')
  }
  const inner = membersOf(signatures[0] as Json, ['keyid', 'sig'])
  if (inner === null) return refused('a signature has exactly keyid and sig')
  const body = bytesOf(outer['payload'])
  if (body === null) return refused('payload is strict base64')
  const signature = bytesOf(inner['sig'])
  if (signature === null || !isSignatureLength(signature.length, forms)) {
    return refused('sig is strict base64 of 64 bytes')
  }
  const keyId = inner['keyid']
  if (typeof keyId !== 'string' || fromHex(keyId)?.length !== 32) {
    return refused('keyid is 32 bytes in lower-case hex')
  }
  return { kind: 'ok', envelope: { type, body, signature, keyId } }
}

function membersOf(json: Json, names: readonly string[]): JsonObject | null {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) return null
  const found = Object.keys(json)
  return found.length === names.length && found.every((name) => names.includes(name))
    ? (json as JsonObject)
    : null
}

function bytesOf(value: Json | undefined): Uint8Array | null {
  return typeof value === 'string' ? fromBase64(value) : null
}

function refused(why: string): DecodedEnvelope {
  return { kind: 'refused', refusal: refusal('BODY_INVALID', `DSSE envelope: ${why}`) }
}

const encoder = new TextEncoder()
const prefix = 'application/vnd.countersign.'
const suffix = '.v1+json'

/** All but the last three are signed; `rules`, `genesis` and `detached` only separate digests. */
export const payloadWords = [
  'propose',
  'approve',
  'reject',
  'revoke',
  'ratify',
  'withdraw',
  'activate',
  'risk',
  'detect',
  'rollback',
  'stage',
  'recover',
  'ack',
  'stamp',
  'promise',
  'samples',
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

/** Null for a type that no version of this format knows. */
export function payloadWord(type: string): PayloadWord | null {
  return wordByType.get(type) ?? null
}

/**
 * What exactly is signed: the pre-authentication encoding of DSSE v1.0.2. The type lies inside the signed bytes, so
 * a signature made for one purpose never passes for another.
 *
 * `DSSEv1 LEN(type) type LEN(body) body`; LEN counts bytes, in decimal.
 */
export function pae(type: string, body: Uint8Array): Uint8Array {
  const head = `DSSEv1 ${Buffer.byteLength(type)} ${type} ${body.length} `
  const headLength = Buffer.byteLength(head)
  const bytes = new Uint8Array(headLength + body.length)
  encoder.encodeInto(head, bytes)
  bytes.set(body, headLength)
  return bytes
}

/** Names a message for ever: hex SHA-256 of its PAE. For `propose` this is the content digest. */
export function messageDigest(type: string, body: Uint8Array): string {
  return sha256Hex(pae(type, body))
}

export interface JointSignature {
  /** Both as in an {@link Envelope}. */
  readonly keyId: string
  readonly signature: Uint8Array
}

/** A DSSE envelope that several people sign: the same bytes for all of them. */
export interface JointEnvelope {
  /** Full payload type. */
  readonly type: string
  readonly body: Uint8Array
  /** By key id, and one for each. */
  readonly signatures: readonly JointSignature[]
}

/** With the signature of one more; that of the same key is replaced. */
export function signJointly(envelope: JointEnvelope, signer: Signer): JointEnvelope {
  const signature = signer.sign(pae(envelope.type, envelope.body))
  return withSignatures(envelope, [{ keyId: signer.keyId, signature }])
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

/** Exactly the fields of {@link jointToJson}. */
export function jointFromJson(json: Json): Parsed<JointEnvelope> {
  const outer = membersOf(json, ['payload', 'payloadType', 'signatures'])
  const [type, body] = [outer?.['payloadType'], bytesOf(outer?.['payload'])]
  const list = outer?.['signatures']
  if (typeof type !== 'string' || body === null || !Array.isArray(list)) {
    return malformed('it is no DSSE envelope')
  }
  const signatures: JointSignature[] = []
  for (const each of list as readonly Json[]) {
    const inner = membersOf(each, ['keyid', 'sig'])
    const [keyId, signature] = [inner?.['keyid'], bytesOf(inner?.['sig'])]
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

/** A detached part is one object around its value. */
const partDepthMax = valueDepthMax + 1

/**
 * A value, rationale or comment that is signed by digest only. It travels beside the envelope and may be deleted
 * later; every signature stays valid. The salt keeps a short text from being guessed from its digest.
 */
export interface Detached {
  /** Canonical JSON `{salt, value}`. */
  readonly bytes: Uint8Array
  readonly digest: string
  /** Length of `bytes`. */
  readonly size: number
}

/** `salt` is 16 random bytes in lower-case hex; throws RangeError on another form. */
export function encodeDetached(value: Json, salt: string): Detached {
  if (!isSalt(salt)) throw new RangeError('a salt is 16 bytes in lower-case hex')
  const bytes = encodeCanonical({ salt, value }, { depthMax: partDepthMax })
  return { bytes, digest: detachedDigest(bytes), size: bytes.length }
}

/** SHA-256 of the PAE of the part under its own type, in hex. */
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
  if (typeof part !== 'object' || part === null || Array.isArray(part)) return refusedPart()
  const { salt, value, ...others } = part as Record<string, Json>
  if (value === undefined || !isSalt(salt) || Object.keys(others).length > 0) return refusedPart()
  return { kind: 'ok', salt, value }
}

function isSalt(salt: Json | undefined): salt is string {
  return typeof salt === 'string' && fromHex(salt)?.length === 16
}

function refusedPart(): DecodedDetached {
  const message = 'a detached part is exactly {salt: 16 bytes in hex, value}'
  return { kind: 'refused', refusal: refusal('BODY_INVALID', message) }
}

const previewType = 'application/vnd.countersign.preview'

/**
 * What to sign for a preview instead of `message`, the encoding of a payload type and a body. A preview is asked for
 * before its author has said yes: a node that kept the message could otherwise submit what the author then declines.
 */
export function previewBytes(message: Uint8Array): Uint8Array {
  return pae(previewType, message)
}

/** Of previews only. Takes real signatures too: programs that sign their previews so keep working. */
export const verifyPreview: Verify = (publicKey, message, signature) =>
  verifyStrict(publicKey, previewBytes(message), signature) ||
  verifyStrict(publicKey, message, signature)
