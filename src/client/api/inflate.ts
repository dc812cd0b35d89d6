/** Uncompresses the receipts in a node's answer, up to the size that they may have. */
import { inflateRawSync } from 'node:zlib'
import { receiptBytesMax, receiptSetMax } from '../../core/audit/receipt/index.js'
import type { WatchResponse } from '../../wire/index.js'
import { unproven } from './proofs.js'

interface SentSet {
  readonly receiptSet?: Uint8Array
  readonly isDeflated?: boolean
}

/** Throws UNPROVEN. */
export function inflateSet<Answer extends SentSet>(answer: Answer): Answer {
  if (answer.isDeflated !== true || answer.receiptSet === undefined) return answer
  const receiptSet = inflate(answer.receiptSet, receiptSetMax.bytes)
  return { ...answer, receiptSet, isDeflated: false }
}

/** Throws UNPROVEN. */
export function inflateReceipt(message: WatchResponse): WatchResponse {
  if (message.kind !== 'batch' || message.deflatedReceipt === undefined) return message
  const { deflatedReceipt, ...batch } = message
  // The copy is a plain array, as any other receipt is, and frees the rest of zlib's buffer.
  return { ...batch, receipt: new Uint8Array(inflate(deflatedReceipt, receiptBytesMax)) }
}

function inflate(bytes: Uint8Array, maxOutputLength: number): Uint8Array {
  try {
    return inflateRawSync(bytes, { maxOutputLength })
  } catch {
    throw unproven('its compressed receipts are damaged or too large')
  }
}
