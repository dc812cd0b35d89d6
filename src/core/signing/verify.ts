/**
 * All signatures are verified here. Nodes must agree on every input forever, but RFC 8032 and its libraries differ on
 * edge cases, so this file fixes the rule:
 *
 * - S < L, so that a signature has only one form.
 * - R and A are canonical encodings (y < p), and neither has small order.
 * - The equation holds without the cofactor: R' = S*B - h*A encodes to exactly the bytes of R.
 *
 * A library does the arithmetic (ed25519-library.cjs). Encodings and small order are checked before it is called, and
 * {@link strictVerifier} handles the cofactor, so the result does not depend on the library or its version.
 *
 * Signatures of passkeys and security keys have their own format (assertion.ts).
 */
import { refusal, type Refusal } from '../../base/errors.js'
import { verifyAssertion, type AuthenticatorKey } from './assertion.js'
import { fromBase64 } from './base64.js'
import arithmetic from './ed25519-library.cjs'
import { sha256Hex } from './hash.js'

/** The raw 32 bytes of a plain Ed25519 key, or the key of an authenticator. */
export type PublicKey = Uint8Array | AuthenticatorKey

/** Checks a signature by the strict rule for the key's kind. Deterministic, and never throws. */
export type Verify = (publicKey: PublicKey, message: Uint8Array, signature: Uint8Array) => boolean

export const publicKeyBytes = 32
export const signatureBytes = 64

/** L, the order of the base point, little-endian (RFC 8032, 5.1). */
const order = littleEndian('1000000000000000000000000000000014def9dea2f79cd65812631a5cf5d3ed')
/** p = 2^255 - 19. */
const prime = littleEndian('7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffed')

/** y coordinates of the eight points of small order; x and its sign do not matter. */
const smallOrderY: readonly Uint8Array[] = [
  littleEndian('0000000000000000000000000000000000000000000000000000000000000000'),
  littleEndian('0000000000000000000000000000000000000000000000000000000000000001'),
  littleEndian('7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffec'),
  littleEndian('05fc536d880238b13933c6d305acdfd5f098eff289f4c345b027b2c28f95e826'),
  littleEndian('7a03ac9277fdc74ec6cc392cfa53202a0f67100d760b3cba4fd84d3d706a17c7'),
]

/**
 * A signature of the empty message that is valid only with the cofactor: R = r*B + T, where T has order 8. A library
 * that accepts it multiplies the equation by 8, as RFC 8032 allows.
 */
const cofactorProbe = {
  publicKey: Buffer.from('ce0835d5eef35d3d7194904428ab19ee30b76afce559883b3b3542994e42af45', 'hex'),
  signature: Buffer.from(
    'ca546e2e3c289f3ca313fbc0cd84a0e07bf7290bbaaa4ae9f433c00a49d7ea66' +
      'f216a803ce3e53ef1b37addcd7b5cf7d7d71e6f970417a30f72db33bba6fc500',
    'hex',
  ),
}

/**
 * The libsodium calls that we need. They are declared here so that our package's types do not depend on libsodium's.
 */
interface Ed25519Library {
  crypto_sign_verify_detached(
    signature: Uint8Array,
    message: Uint8Array,
    publicKey: Uint8Array,
  ): boolean
  crypto_core_ed25519_is_valid_point(point: Uint8Array): boolean
}

/**
 * Implements the rule above with any library. Keys must have passed {@link isPrimeOrderPoint}. The equations with and
 * without the cofactor then differ only if R is outside the prime-order group.
 */
export function strictVerifier(library: Ed25519Library): Verify {
  let hasCofactor: boolean | undefined
  const verify: Verify = (publicKey, message, signature) => {
    if ('algorithm' in publicKey) return verifyAssertion(publicKey, message, signature, verify)
    if (publicKey.length !== publicKeyBytes || signature.length !== signatureBytes) return false
    if (compareAt(signature, 32, order) >= 0) return false
    // R is the first half of the signature.
    if (!isAcceptablePoint(signature) || !isAcceptablePoint(publicKey)) return false
    if (!library.crypto_sign_verify_detached(signature, message, publicKey)) return false
    hasCofactor ??= library.crypto_sign_verify_detached(
      cofactorProbe.signature,
      new Uint8Array(),
      cofactorProbe.publicKey,
    )
    return !hasCofactor || library.crypto_core_ed25519_is_valid_point(signature.subarray(0, 32))
  }
  return (publicKey, message, signature) =>
    verify(publicKey, message, signature) ||
    (message.length > longMessageBytes && verify(publicKey, shortenIfLong(message), signature))
}

const longMessageBytes = 128 * 1024

/**
 * An ssh-agent takes at most 256 KiB, so a key may sign a long message by its hash. The result is a PAE (envelope.ts)
 * with a type of its own, so that it stands for nothing else.
 */
export function shortenIfLong(message: Uint8Array): Uint8Array {
  if (message.length <= longMessageBytes) return message
  return Buffer.from(`DSSEv1 34 application/vnd.countersign.sha256 64 ${sha256Hex(message)}`)
}

/** Verifies by the rule above. Deterministic, and never throws, whatever the lengths. */
export const verifyStrict: Verify = strictVerifier(arithmetic)

/** Returns why this process verifies with the slower library, or null if it has libsodium. */
export function whyVerifierIsSlow(): string | null {
  return arithmetic.loadFailure?.() ?? null
}

/** Checks what registration requires of a key: canonical, on the curve, and in the prime-order group. */
export function isPrimeOrderPoint(publicKey: Uint8Array): boolean {
  return (
    publicKey.length === publicKeyBytes && arithmetic.crypto_core_ed25519_is_valid_point(publicKey)
  )
}

/** Checks that the first 32 bytes are canonical and not a point of small order. The library checks the curve. */
function isAcceptablePoint(encoded: Uint8Array): boolean {
  // The top bit is the sign of x.
  const yBits = 0x7f
  for (const small of smallOrderY) if (compareAt(encoded, 0, small, yBits) === 0) return false
  return compareAt(encoded, 0, prime, yBits) < 0
}

/** Negative if the little-endian 32 bytes at `at` are less than `other`. `topBits` masks their last byte. */
function compareAt(bytes: Uint8Array, at: number, other: Uint8Array, topBits = 0xff): number {
  let difference = ((bytes[at + 31] as number) & topBits) - (other[31] as number)
  for (let i = 30; i >= 0 && difference === 0; i--) {
    difference = (bytes[at + i] as number) - (other[i] as number)
  }
  return difference
}

function littleEndian(hex: string): Uint8Array {
  return Uint8Array.from(Buffer.from(hex, 'hex')).reverse()
}

/**
 * Public keys travel as SPKI DER (RFC 8410): SEQUENCE { SEQUENCE { OID 1.3.101.112 }, BIT STRING of 32 bytes }. For
 * Ed25519 that is one fixed prefix and the key, so nothing needs to be parsed: other bytes are another algorithm, or
 * not DER.
 */
const spkiPrefix = Uint8Array.from(Buffer.from('302a300506032b6570032100', 'hex'))

export type DecodedPublicKey =
  | { readonly kind: 'ok'; readonly publicKey: Uint8Array; readonly keyId: string }
  | { readonly kind: 'refused'; readonly refusal: Refusal }

/** Decodes a base64 SPKI DER to the raw 32 bytes. Rejects points of small or mixed order. */
export function decodePublicKey(spkiBase64: string): DecodedPublicKey {
  const spki = fromBase64(spkiBase64)
  if (spki === null) return refused('is not strict base64 (RFC 4648 section 4, with padding)')
  const publicKey = rawPublicKey(spki)
  if (publicKey === null) return refused('is not the SPKI DER of an Ed25519 key (RFC 8410)')
  if (!isPrimeOrderPoint(publicKey)) {
    return refused('is not a sound Ed25519 key: off the curve, not canonical, or of small order')
  }
  return { kind: 'ok', publicKey, keyId: computeKeyId(spki) }
}

/** Lower-case hex SHA-256 of the SPKI DER. */
export function computeKeyId(spkiDer: Uint8Array): string {
  return sha256Hex(spkiDer)
}

export function encodeSpki(rawPublicKey: Uint8Array): Uint8Array {
  const spki = new Uint8Array(spkiPrefix.length + rawPublicKey.length)
  spki.set(spkiPrefix)
  spki.set(rawPublicKey, spkiPrefix.length)
  return spki
}

/** Returns the 32 key bytes of an Ed25519 SPKI DER, or null. The point is not validated. */
export function rawPublicKey(spkiDer: Uint8Array): Uint8Array | null {
  if (spkiDer.length !== spkiPrefix.length + publicKeyBytes) return null
  if (!spkiPrefix.every((byte, i) => spkiDer[i] === byte)) return null
  return spkiDer.slice(spkiPrefix.length)
}

function refused(why: string): DecodedPublicKey {
  return { kind: 'refused', refusal: refusal('BODY_INVALID', `publicKey ${why}`) }
}
