/**
 * The web page's replacement for libsodium, built on @noble/curves. The verification equation is written out because
 * that library's own uses the cofactor, and our rule does not (verify.ts). All inputs are public.
 */
import { ed25519 } from '@noble/curves/ed25519.js'
import { bytesToNumberLE } from '@noble/curves/utils.js'
import { sha512 } from '@noble/hashes/sha2.js'

const { Point } = ed25519

export default {
  /** S*B = R + h*A, without the cofactor (RFC 8032, 5.1.7). */
  crypto_sign_verify_detached(
    signature: Uint8Array,
    message: Uint8Array,
    publicKey: Uint8Array,
  ): boolean {
    const r = decodePoint(signature.subarray(0, 32))
    const key = decodePoint(publicKey)
    const s = bytesToNumberLE(signature.subarray(32))
    if (r === null || key === null || !Point.Fn.isValid(s)) return false
    const hashed = sha512.create().update(signature.subarray(0, 32)).update(publicKey)
    const h = Point.Fn.create(bytesToNumberLE(hashed.update(message).digest()))
    return Point.BASE.multiplyUnsafe(s).equals(r.add(key.multiplyUnsafe(h)))
  },

  /** Checks that the point is in the base point's group and is not the identity. */
  crypto_core_ed25519_is_valid_point(encoded: Uint8Array): boolean {
    const point = decodePoint(encoded)
    return point !== null && !point.isSmallOrder() && point.isTorsionFree()
  },
}

/** Returns null for a point off the curve or a non-canonical encoding. */
function decodePoint(encoded: Uint8Array): InstanceType<typeof Point> | null {
  try {
    return Point.fromBytes(encoded)
  } catch {
    return null
  }
}
