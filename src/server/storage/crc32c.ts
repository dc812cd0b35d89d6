import crc from 'crc-32/crc32c.js'

/** Returns the unsigned CRC-32C (Castagnoli), which LevelDB uses too. node:zlib has only the other polynomial. */
export function crc32c(bytes: Uint8Array): number {
  return crc.buf(bytes) >>> 0
}
