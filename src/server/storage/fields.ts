/**
 * Encodes records as fixed-width fields with big-endian integers. A sealed record ends with the SHA-256 of a label and
 * its content. The label prevents a record of one kind from passing for another.
 */
import { invariant } from '../../base/invariant.js'
import { sha256 } from '../../core/signing/index.js'

export class FieldWriter {
  /** The initial capacity fits most records. */
  #bytes = Buffer.allocUnsafe(192)
  #length = 0

  u8(value: number): this {
    const at = this.#claim(1)
    this.#bytes[at] = value
    return this
  }

  u32(value: number): this {
    const at = this.#claim(4)
    this.#bytes.writeUInt32BE(value, at)
    return this
  }

  u64(value: number): this {
    invariant(Number.isSafeInteger(value) && value >= 0, 'A stored number is a safe integer.', {
      value,
    })
    return this.u32(Math.floor(value / 2 ** 32)).u32(value >>> 0)
  }

  bytes(value: Uint8Array): this {
    const at = this.#claim(value.length)
    this.#bytes.set(value, at)
    return this
  }

  /** Stores lower-case hex of a fixed length as bytes. */
  hex(value: string, length: number): this {
    const bytes = Buffer.from(value, 'hex')
    invariant(bytes.length === length, 'A stored digest has its full width.', { value, length })
    return this.bytes(bytes)
  }

  /** Stores a length byte followed by UTF-8. Optional fields use the empty string for null. */
  text(value: string): this {
    const bytes = Buffer.from(value, 'utf8')
    invariant(bytes.length <= 255, 'A stored name is at most 255 bytes.', { value })
    return this.u8(bytes.length).bytes(bytes)
  }

  take(): Buffer {
    return this.#bytes.subarray(0, this.#length)
  }

  /** Reserves `length` bytes and returns their offset. */
  #claim(length: number): number {
    const at = this.#length
    this.#length += length
    if (this.#length > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(Math.max(this.#length + sealBytes, 2 * this.#bytes.length))
      this.#bytes.copy(larger, 0, 0, at)
      this.#bytes = larger
    }
    return at
  }
}

/** Reads what {@link FieldWriter} wrote. Malformed input does not throw, but makes `ended` return false. */
export class FieldReader {
  readonly #bytes: Buffer
  #offset = 0
  #fits = true

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  }

  u8(): number {
    return this.#take(1)?.readUInt8() ?? 0
  }

  u32(): number {
    return this.#take(4)?.readUInt32BE() ?? 0
  }

  u64(): number {
    const value = Number(this.#take(8)?.readBigUInt64BE() ?? 0n)
    if (!Number.isSafeInteger(value)) this.#fits = false
    return value
  }

  bytes(length: number): Buffer {
    return this.#take(length) ?? Buffer.alloc(0)
  }

  rest(): Buffer {
    return this.bytes(this.#bytes.length - this.#offset)
  }

  hex(length: number): string {
    return this.bytes(length).toString('hex')
  }

  text(): string {
    return this.bytes(this.u8()).toString('utf8')
  }

  /** Returns true if every field was present and no bytes are left over. */
  ended(): boolean {
    return this.#fits && this.#offset === this.#bytes.length
  }

  #take(length: number): Buffer | null {
    const end = this.#offset + length
    if (!this.#fits || end > this.#bytes.length) {
      this.#fits = false
      return null
    }
    const part = this.#bytes.subarray(this.#offset, end)
    this.#offset = end
    return part
  }
}

const sealBytes = 32

export function seal(label: string, content: Uint8Array): Buffer {
  return Buffer.concat([content, sha256(Buffer.from(label), content)])
}

/** Returns the content of a sealed record, or null if its digest does not match. */
export function unseal(label: string, sealed: Uint8Array): Buffer | null {
  if (sealed.length < sealBytes) return null
  const content = Buffer.from(sealed.subarray(0, sealed.length - sealBytes))
  const digest = sha256(Buffer.from(label), content)
  return Buffer.from(sealed.subarray(sealed.length - sealBytes)).equals(digest) ? content : null
}

/** Reads a big-endian u64 without a BigInt. The result is exact if it is a safe integer. */
export function readU64(bytes: Uint8Array, offset: number): number {
  let value = 0
  for (let at = offset; at < offset + 8; at += 1) value = value * 256 + (bytes[at] as number)
  return value
}
