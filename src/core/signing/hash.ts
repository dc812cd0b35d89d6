import { hash } from 'node:crypto'

const sha256Bytes = 32

/** SHA-256 over the concatenation of the parts. */
export function sha256(...parts: readonly Uint8Array[]): Uint8Array {
  return sha256OfAll(parts)
}

export function sha256OfAll(parts: readonly Uint8Array[]): Uint8Array {
  const digest = new Uint8Array(sha256Bytes)
  sha256Into(digest, 0, joined(parts))
  return digest
}

/** Writes the SHA-256 of `input` into `target` at offset `at`. A string is hashed as UTF-8. */
export function sha256Into(target: Uint8Array, at: number, input: Uint8Array | string): void {
  const digest = sha256Latin1(input)
  for (let i = 0; i < sha256Bytes; i++) target[at + i] = digest.charCodeAt(i)
}

/** Returns the SHA-256 as a Latin-1 string, which costs a third as much as a Buffer from node:crypto. */
export function sha256Latin1(input: Uint8Array | string): string {
  return hash('sha256', input, 'binary')
}

export function sha256Hex(...parts: readonly Uint8Array[]): string {
  return hash('sha256', joined(parts), 'hex')
}

const scratch = new Uint8Array(4096)

/** The inputs are small, so copying them is cheaper than a hash object with one update per part. */
function joined(parts: readonly Uint8Array[]): Uint8Array {
  if (parts.length === 1) return parts[0] as Uint8Array
  let length = 0
  for (let i = 0; i < parts.length; i++) {
    const part = parts[i] as Uint8Array
    if (length + part.length > scratch.length) return Buffer.concat(parts)
    scratch.set(part, length)
    length += part.length
  }
  return scratch.subarray(0, length)
}

/** Returns the SHA-256 of the text's UTF-8 bytes, in hex. */
export function sha256OfText(text: string): string {
  return sha256Hex(new TextEncoder().encode(text))
}
