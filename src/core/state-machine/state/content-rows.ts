/**
 * Encodes the rows that hold a value. A large value appears in two rows, and is encoded once, before the transaction
 * ends.
 */
import { caches } from '../../../base/caches.js'
import { spend } from '../../../base/pacing.js'
import { encodeCanonical } from '../../signing/canonical-json.js'
import type { WrittenPath } from '../events.js'

type Content = WrittenPath['content']

const encoded = caches.byObject<object, Uint8Array>()
const valueName = Buffer.from('"value":')

/** Encodes a large value early, so that many can be spread over several iterations of the event loop (base/pacing.ts). */
export function encodeAhead(content: Content | undefined): void {
  if (content?.kind !== 'detached') return
  const { value, digest, size } = content
  if (typeof value !== 'object' || value === null || encoded.get(value) !== undefined) return
  encoded.set(value, encodeCanonical(value))
  spend(`encoded ${digest}`, size)
}

/** Returns the canonical JSON of the row. */
export function encodeContentRow(row: { readonly content: Content }): Uint8Array {
  const { content } = row
  const value = content.kind === 'detached' ? content.value : null
  const bytes = typeof value === 'object' && value !== null ? encoded.get(value) : undefined
  if (bytes === undefined) return encodeCanonical(row)
  const outline = encodeCanonical({ ...row, content: { ...content, value: 0 } })
  // Only numbers and hex digits precede the value, so the first match is the right one.
  const at = Buffer.from(outline).indexOf(valueName) + valueName.length
  const whole = new Uint8Array(outline.length - 1 + bytes.length)
  whole.set(outline.subarray(0, at))
  whole.set(bytes, at)
  whole.set(outline.subarray(at + 1), at + bytes.length)
  return whole
}
