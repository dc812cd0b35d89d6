/**
 * Caches recently verified signatures. A node checks a checkpoint's signatures up to three times in quick succession:
 * when they arrive, before it appends the entry, and when it applies the entry.
 */
import { caches } from '../../base/caches.js'
import { toBase64 } from './base64.js'
import { verifyStrict } from './verify.js'

/** Verified triples of key, signature and text. */
const good = caches.recent<string, true>(64)
/** Longer texts are not cached. A checkpoint has about 200 characters, but a note may have a million. */
const textLengthMax = 1024

const encoder = new TextEncoder()

/** {@link verifyStrict} over the text in UTF-8. */
export function verifyText(publicKey: Uint8Array, text: string, signature: Uint8Array): boolean {
  // Base64 contains no space, so the cache key is unambiguous.
  const name = `${toBase64(publicKey)} ${toBase64(signature)} ${text}`
  if (good.get(name) === true) return true
  if (!verifyStrict(publicKey, encoder.encode(text), signature)) return false
  if (text.length <= textLengthMax) good.set(name, true)
  return true
}
