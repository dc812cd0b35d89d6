/** SSH's data types (RFC 4251, section 5): big-endian numbers and length-prefixed strings. */

export function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32BE(value)
  return bytes
}

export function sshString(content: Uint8Array): Buffer {
  return Buffer.concat([uint32(content.length), content])
}

/** Throws a RangeError when the bytes end too early; see {@link decodeSsh}. */
export class SshReader {
  #rest: Buffer

  constructor(bytes: Uint8Array) {
    this.#rest = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  }

  bytes(length: number): Buffer {
    if (length > this.#rest.length) throw new RangeError('the data end too early')
    const taken = this.#rest.subarray(0, length)
    this.#rest = this.#rest.subarray(length)
    return taken
  }

  uint32(): number {
    return this.bytes(4).readUInt32BE()
  }

  string(): Buffer {
    return this.bytes(this.uint32())
  }

  text(): string {
    return this.string().toString('utf8')
  }

  rest(): Buffer {
    return this.bytes(this.#rest.length)
  }
}

/** Returns null if the bytes end before `read` is done. */
export function decodeSsh<T>(bytes: Uint8Array, read: (reader: SshReader) => T): T | null {
  try {
    return read(new SshReader(bytes))
  } catch (thrown) {
    if (thrown instanceof RangeError) return null
    throw thrown
  }
}
