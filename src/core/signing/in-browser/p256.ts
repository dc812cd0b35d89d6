/** The web page's replacement for `verify` of `node:crypto`. ../p256.ts has already checked the encodings. */
import { p256 } from '@noble/curves/nist.js'

/** Size of the uncompressed point at the end of the SPKI DER. */
const pointBytes = 65

export function verify(
  _hash: 'sha256',
  message: Uint8Array,
  { key }: { readonly key: Uint8Array },
  signature: Uint8Array,
): boolean {
  const point = Uint8Array.from(key.subarray(-pointBytes))
  return p256.verify(signature, message, point, { prehash: true, format: 'compact' })
}
