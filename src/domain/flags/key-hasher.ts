/**
 * Hashes one targeting key for many flags. Each hash begins with its flag's key, so no two can share a state of SHA-256,
 * and another order would move users to other variants. They share only the encoding.
 */
import { sha256Latin1 } from '../../core/signing/index.js'

/** Returns the SHA-256 of the targeting key between two texts, as a Latin-1 string. */
export type KeyHasher = (before: string, after: string) => string

/** A shorter key is encoded faster along with the two texts than those are by themselves. */
const longKeyLength = 8192

const utf8 = new TextEncoder()

export function keyHasherOf(targetingKey: string): KeyHasher {
  if (targetingKey.length < longKeyLength)
    return (before, after) => sha256Latin1(before + targetingKey + after)
  const key = utf8.encode(targetingKey)
  // A new array for each flag would cost as much as the encoding.
  let input = new Uint8Array(0)
  return (before, after) => {
    const head = utf8.encode(before)
    const tail = utf8.encode(after)
    const size = head.length + key.length + tail.length
    if (input.length < size) input = new Uint8Array(size)
    input.set(head)
    input.set(key, head.length)
    input.set(tail, head.length + key.length)
    return sha256Latin1(input.subarray(0, size))
  }
}
