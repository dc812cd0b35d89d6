/**
 * ECDSA over P-256 with SHA-256 (ES256), with exactly one encoding per key and per signature. Libraries also accept DER
 * with extra bytes, compressed points, and (r, n - s) for (r, s). This file therefore checks the encodings itself, and
 * uses the library only for the arithmetic.
 */
import { verify } from 'node:crypto'
import { toHex } from './base64.js'

/** SEC 2, 2.4.2. The curve is y^2 = x^3 - 3x + b. */
const prime = 0xffffffff00000001000000000000000000000000ffffffffffffffffffffffffn
const b = 0x5ac635d8aa3a93e7b3ebbd55769886bc651d06b0cc53b0f63bce3c3e27d2604bn
const order = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n

const numberBytes = 32

/** SPKI DER (RFC 5480) up to the point, which is 04, x and y. */
const spkiPrefix = '3059301306072a8648ce3d020106082a8648ce3d030107034200'
const pointAt = spkiPrefix.length / 2

/** `point` is uncompressed, as SEC 1 and OpenSSH write it. */
export function encodeP256Spki(point: Uint8Array): Uint8Array {
  return Uint8Array.from([...Buffer.from(spkiPrefix, 'hex'), ...point])
}

/** Checks for a canonically encoded point on the curve. The group has prime order, so any such point is a key. */
export function isP256Key(spki: Uint8Array): boolean {
  const xAt = pointAt + 1
  if (spki.length !== xAt + 2 * numberBytes) return false
  if (toHex(spki.subarray(0, xAt)) !== `${spkiPrefix}04`) return false
  const x = toBigInt(spki.subarray(xAt, xAt + numberBytes))
  const y = toBigInt(spki.subarray(xAt + numberBytes))
  return x < prime && y < prime && (x * x * x - 3n * x + b - y * y) % prime === 0n
}

/** `signature` is r and s in 32 bytes each, with a low s. `spki` must have passed {@link isP256Key}. */
export function verifyP256(spki: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
  if (signature.length !== 2 * numberBytes) return false
  const r = toBigInt(signature.subarray(0, numberBytes))
  const s = toBigInt(signature.subarray(numberBytes))
  if (r === 0n || r >= order || s === 0n || s > order / 2n) return false
  const key = Buffer.from(spki)
  return verify(
    'sha256',
    message,
    { key, format: 'der', type: 'spki', dsaEncoding: 'ieee-p1363' },
    signature,
  )
}

/**
 * Returns the canonical (low s) encoding of a signature, since half of an authenticator's signatures have a high s. `r`
 * and `s` are unsigned and big-endian, of any length. Returns null if they are out of range.
 */
export function encodeP256Signature(r: Uint8Array, s: Uint8Array): Uint8Array | null {
  const first = toBigInt(r)
  const second = toBigInt(s)
  if (first === 0n || first >= order || second === 0n || second >= order) return null
  const low = second > order / 2n ? order - second : second
  const hex = [first, low].map((each) => each.toString(16).padStart(2 * numberBytes, '0'))
  return Uint8Array.from(Buffer.from(hex.join(''), 'hex'))
}

/** Like {@link encodeP256Signature}, from WebAuthn's `SEQUENCE { INTEGER r, INTEGER s }`. Every length fits one byte. */
export function p256SignatureFromDer(der: Uint8Array): Uint8Array | null {
  const sequence = 0x30
  const integer = 0x02
  if (der[0] !== sequence || der[1] !== der.length - 2 || der[2] !== integer) return null
  const sAt = 4 + (der[3] ?? 0)
  if (der[sAt] !== integer || der[sAt + 1] !== der.length - sAt - 2) return null
  return encodeP256Signature(der.subarray(4, sAt), der.subarray(sAt + 2))
}

function toBigInt(bigEndian: Uint8Array): bigint {
  return BigInt(`0x0${toHex(bigEndian)}`)
}
