/**
 * What signing asks of libsodium, without a native package: for the verifier that is one file (scripts/build/bundle.js
 * puts this module in the place of `sodium-native`). Slower, and with the same answers: verify.ts decides
 * what libraries decide differently before it asks, and a test holds both together.
 */
import { createPublicKey, verify } from 'node:crypto'
import byPoints from './in-browser/sodium.js'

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

  /** Node has no such question. */
  crypto_core_ed25519_is_valid_point: (key: Uint8Array) =>
    byPoints.crypto_core_ed25519_is_valid_point(key),
}
