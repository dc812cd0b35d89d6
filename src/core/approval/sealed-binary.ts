import { fromBase64 } from '../signing/base64.js'
import { placeStanza, readAgeHeader } from './sealing.js'

/** Like `jsonMark`. It lets a review tell, without opening the secret, that a reader of text cannot take it. */
export const binaryMark = 'binary'

/** True if the bytes are not UTF-8, or have a NUL. */
export function isBinary(secret: Uint8Array | string): boolean {
  if (typeof secret === 'string') return secret.includes('\0')
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(secret).includes('\0')
  } catch {
    return true
  }
}

/** False for a binary secret that an older build has sealed. */
export function isSealedBinary(ciphertext: string): boolean {
  const stanzas = readAgeHeader(fromBase64(ciphertext) ?? new Uint8Array(0))
  const mark = stanzas?.find(({ words }) => words[0] === placeStanza)?.body
  return new TextDecoder().decode(mark) === binaryMark
}
