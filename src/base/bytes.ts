/** Returns a Buffer view of the bytes, without copying. */
export function toBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/** Not constant-time, so only for public data. */
export function isSameBytes(a: Uint8Array, b: Uint8Array | undefined): boolean {
  if (a.length !== b?.length) return false
  // The native call costs as much as a short loop.
  if (a.length > 128) return toBuffer(a).equals(b)
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return false
  return true
}
