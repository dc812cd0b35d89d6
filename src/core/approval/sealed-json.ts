import { membersOf } from '../../base/unknown-json.js'
import { fromBase64 } from '../signing/base64.js'
import { placeStanza, readAgeHeader } from './sealing.js'

/**
 * This body of the path's stanza says that the secret is JSON. Nodes and older readers ignore the body, and age
 * authenticates it with the rest of the header.
 */
export const jsonMark = 'json'

export function isSealedJson(ciphertext: string): boolean {
  const stanzas = readAgeHeader(fromBase64(ciphertext) ?? new Uint8Array(0))
  const mark = stanzas?.find(({ words }) => words[0] === placeStanza)?.body
  return new TextDecoder().decode(mark) === jsonMark
}

/** Takes an op or the content of a path. */
export function holdsSealedJson(content: object): boolean {
  const { ciphertext } = membersOf('sealed' in content ? content.sealed : content)
  return typeof ciphertext === 'string' && isSealedJson(ciphertext)
}
