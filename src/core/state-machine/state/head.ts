/**
 * The record that is read first at startup. It names the state to which the store's derived data belongs, and the top
 * of the record index. Its field names are stored.
 */
import type { Hex32 } from '../../approval/types.js'
import { computeChecksum, type RecordIndexTop } from './record-index.js'
import { checksumDigits, derivedKeys, type StateWrite } from './record-reader.js'

export interface Head {
  readonly digest: Hex32
  readonly catalogue: RecordIndexTop
}

/** Raise this whenever the derived data or its layout changes. The next startup then rebuilds it. */
const format = 3

export function encodeHead(head: Head): StateWrite {
  const content = JSON.stringify({ format, ...head })
  return {
    key: derivedKeys.head,
    value: Buffer.from(computeChecksum(Buffer.from(content)) + content),
  }
}

/** Returns null if the record is damaged or has another format. */
export function decodeHead(bytes: Uint8Array): Head | null {
  const text = new TextDecoder().decode(bytes)
  if (!text.startsWith(computeChecksum(bytes.subarray(checksumDigits)))) return null
  const head = JSON.parse(text.slice(checksumDigits)) as Head & { readonly format: number }
  return head.format === format ? head : null
}
