/**
 * Replaces libsodium where its binary does not load, and in the single-file verifier. It is slower and gives the same
 * results: verify.ts first handles the cases on which libraries differ, and a test compares both.
 */
import { createPublicKey, verify } from 'node:crypto'
import { caches } from '../../base/caches.js'
import byPoints from './in-browser/sodium.js'

/** Checking a point takes over a millisecond, and a node checks the same keys again for each report of a unit. */
const soundPoints = caches.bounded<string, true>(10_000)

export default {
  crypto_sign_verify_detached(
    signature: Uint8Array,
    message: Uint8Array,
    publicKey: Uint8Array,
  ): boolean {
    const x = Buffer.from(publicKey).toString('base64url')
    const key = createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' })
    return verify(null, message, key, signature)
  },

  /** node:crypto has no equivalent of this check. */
  crypto_core_ed25519_is_valid_point(point: Uint8Array): boolean {
    const hex = Buffer.from(point).toString('hex')
    if (soundPoints.get(hex) === true) return true
    if (!byPoints.crypto_core_ed25519_is_valid_point(point)) return false
    soundPoints.set(hex, true)
    return true
  },
}
