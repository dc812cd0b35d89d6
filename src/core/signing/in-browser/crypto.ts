/**
 * The subset of `node:crypto` that the web page needs. scripts/build/bundle.js substitutes it. WebCrypto does not fit,
 * because it is asynchronous and only available over TLS.
 */
import { sha256 } from '@noble/hashes/sha2.js'
import { Buffer } from './buffer.js'

export { verify } from './p256.js'

export function hash(
  _algorithm: 'sha256',
  input: Uint8Array | string,
  form: 'binary' | 'hex',
): string {
  const bytes = typeof input === 'string' ? new TextEncoder().encode(input) : input
  return Buffer.from(sha256(bytes)).toString(form === 'hex' ? 'hex' : 'latin1')
}

export function randomBytes(size: number): Uint8Array {
  return Buffer.from(crypto.getRandomValues(new Uint8Array(size)))
}
