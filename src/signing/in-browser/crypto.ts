/**
 * What this project asks of `node:crypto` to check and to compose: scripts/build/bundle.js puts it there for the page. What
 * a browser offers itself is asynchronous, and there only over TLS.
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

/** Node answers in the same way when it is given no callback. */
export function randomBytes(size: number): Uint8Array {
  return Buffer.from(crypto.getRandomValues(new Uint8Array(size)))
}
