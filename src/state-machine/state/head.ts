/** Where a start begins: which state the derived data in a store is of, and the top of its catalogue. */
import type { Hex32 } from '../../approval/index.js'
import { checksumOf, type CatalogueTop } from './catalogue.js'
import { checksumDigits, derivedKeys, type StateWrite } from './shelf.js'

export interface Head {
  readonly digest: Hex32
  readonly catalogue: CatalogueTop
}

/** To be raised with every change of what is derived, or of how it is stored: a start then derives it again. */
const format = 2

export function encodeHead(head: Head): StateWrite {
  const content = JSON.stringify({ format, ...head })
  return { key: derivedKeys.head, value: Buffer.from(checksumOf(Buffer.from(content)) + content) }
}

/** Null when it is damaged, or of another format. */
export function decodeHead(bytes: Uint8Array): Head | null {
  const text = new TextDecoder().decode(bytes)
  if (!text.startsWith(checksumOf(bytes.subarray(checksumDigits)))) return null
  const head = JSON.parse(text.slice(checksumDigits)) as Head & { readonly format: number }
  return head.format === format ? head : null
}
