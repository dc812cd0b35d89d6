/** The subset of Node's Buffer that the web page needs to verify receipts. scripts/build/bundle.js substitutes it. */

type Encoding = 'hex' | 'base64' | 'latin1'

class Bytes extends Uint8Array {
  override toString(encoding: Encoding | 'utf8' = 'utf8'): string {
    if (encoding === 'utf8') return new TextDecoder('utf-8', { ignoreBOM: true }).decode(this)
    if (encoding === 'hex') {
      return Array.from(this, (byte) => byte.toString(16).padStart(2, '0')).join('')
    }
    const latin1 = Array.from(this, (byte) => String.fromCharCode(byte)).join('')
    return encoding === 'latin1' ? latin1 : btoa(latin1)
  }

  equals(other: Uint8Array): boolean {
    return this.length === other.length && this.every((byte, at) => byte === other[at])
  }
}

export const Buffer = { from, byteLength, concat }

function from(bytes: ArrayLike<number>): Bytes
function from(text: string, encoding: Encoding): Bytes
function from(buffer: ArrayBufferLike, offset: number, length: number): Bytes
function from(
  source: string | ArrayBufferLike | ArrayLike<number>,
  how?: Encoding | number,
  length?: number,
): Bytes {
  if (typeof source === 'string') return decoded(source, how as Encoding)
  if ('length' in source) return new Bytes(source)
  return new Bytes(new Uint8Array(source, how as number, length))
}

function byteLength(text: string): number {
  return new TextEncoder().encode(text).length
}

function concat(parts: readonly Uint8Array[]): Bytes {
  return new Bytes(parts.flatMap((part) => [...part]))
}

/** Invalid text decodes to arbitrary bytes, as in Node. The caller encodes them again and compares. */
function decoded(text: string, encoding: Encoding): Bytes {
  if (encoding === 'hex') {
    return new Bytes((text.match(/[0-9a-f]{2}/g) ?? []).map((pair) => parseInt(pair, 16)))
  }
  try {
    const latin1 = encoding === 'latin1' ? text : atob(text)
    return new Bytes(Array.from(latin1, (char) => char.charCodeAt(0)))
  } catch {
    return new Bytes(0)
  }
}
