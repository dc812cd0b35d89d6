/** Hex, base64 and UTF-8 with exactly one spelling for each byte string; anything else is null. */

export function toHex(bytes: Uint8Array): string {
  return view(bytes).toString('hex')
}

/** Lower case only, an even number of digits. */
export function fromHex(text: string): Uint8Array | null {
  const bytes = Buffer.from(text, 'hex')
  return bytes.toString('hex') === text ? new Uint8Array(bytes) : null
}

/** One character a byte. */
export function toLatin1(bytes: Uint8Array): string {
  return view(bytes).toString('latin1')
}

/** RFC 4648 section 4, with padding. */
export function toBase64(bytes: Uint8Array): string {
  return view(bytes).toString('base64')
}

/** Refuses what decoders forgive: the URL alphabet, missing padding, spaces, loose last bits. */
export function fromBase64(text: string): Uint8Array | null {
  const bytes = Buffer.from(text, 'base64')
  return bytes.toString('base64') === text ? new Uint8Array(bytes) : null
}

/** Without `ignoreBOM` a leading byte order mark would be dropped without a word. */
const strictUtf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

export function utf8Of(bytes: Uint8Array): string | null {
  try {
    return strictUtf8.decode(bytes)
  } catch {
    return null
  }
}

/** V8 keeps so many bytes inside the object, and allocates when it is asked for their buffer. */
const inlineBytesMax = 64

function view(bytes: Uint8Array): Buffer {
  if (bytes.length <= inlineBytesMax) return Buffer.from(bytes)
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
