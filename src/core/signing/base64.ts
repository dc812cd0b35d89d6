/** Strict hex, base64 and UTF-8. Each byte string has one encoding, and decoders return null for any other. */

export function toHex(bytes: Uint8Array): string {
  return view(bytes).toString('hex')
}

/** Accepts only an even number of lower-case digits. */
export function fromHex(text: string): Uint8Array | null {
  const bytes = Buffer.from(text, 'hex')
  return bytes.toString('hex') === text ? new Uint8Array(bytes) : null
}

/** Maps each byte to one character. */
export function toLatin1(bytes: Uint8Array): string {
  return view(bytes).toString('latin1')
}

/** RFC 4648 section 4, with padding. */
export function toBase64(bytes: Uint8Array): string {
  return view(bytes).toString('base64')
}

/** Rejects what lenient decoders accept: the URL alphabet, missing padding, spaces, non-zero trailing bits. */
export function fromBase64(text: string): Uint8Array | null {
  const bytes = Buffer.from(text, 'base64')
  return bytes.toString('base64') === text ? new Uint8Array(bytes) : null
}

/** Without `ignoreBOM`, a leading byte order mark would be dropped silently. */
const strictUtf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

export function decodeUtf8(bytes: Uint8Array): string | null {
  try {
    return strictUtf8.decode(bytes)
  } catch {
    return null
  }
}

/** V8 stores arrays up to this size inline, and allocates when their `buffer` is accessed. */
const inlineBytesMax = 64

function view(bytes: Uint8Array): Buffer {
  if (bytes.length <= inlineBytesMax) return Buffer.from(bytes)
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
