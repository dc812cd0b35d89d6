/**
 * A node meets the signatures of a checkpoint up to three times within moments: when they arrive, before it appends the
 * entry, and when it applies it. What was found good over the very same key, text and signature is not worked out again.
 */
import { toBase64 } from './base64.js'
import { verifyStrict } from './verify.js'

/** The oldest first. */
const good = new Set<string>()
const goodMax = 64
/** A checkpoint has about 200 characters; a note may have a million. */
const textLengthMax = 1024

const encoder = new TextEncoder()

/** {@link verifyStrict} over the text in UTF-8. */
export function verifyText(publicKey: Uint8Array, text: string, signature: Uint8Array): boolean {
  // Base64 has no space, so no two triples have one name.
  const name = `${toBase64(publicKey)} ${toBase64(signature)} ${text}`
  if (good.has(name)) return true
  if (!verifyStrict(publicKey, encoder.encode(text), signature)) return false
  if (text.length <= textLengthMax) good.add(name)
  if (good.size > goodMax) good.delete(good.values().next().value as string)
  return true
}
