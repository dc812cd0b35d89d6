/** Uncompresses the receipts in a node's answer, up to the size that they may have. */
import { inflateRawSync, type ZlibOptions } from 'node:zlib'
import type { CountersignError } from '../../base/errors.js'
import { receiptBytesMax, receiptSetMax } from '../../core/audit/receipt/index.js'
import {
  dictionaryOfPiece,
  differenceBytesMax,
  receiptPieceBytes,
  type WatchResponse,
} from '../../wire/index.js'
import { unproven } from './proofs.js'

interface SentSet {
  readonly receiptSet?: Uint8Array
  readonly isDeflated?: boolean
}

/** Throws UNPROVEN. */
export function inflateSet<Answer extends SentSet>(answer: Answer): Answer {
  if (answer.isDeflated !== true || answer.receiptSet === undefined) return answer
  const receiptSet = inflate(answer.receiptSet, { maxOutputLength: receiptSetMax.bytes })
  return { ...answer, receiptSet, isDeflated: false }
}

/** Restores the receipts of one stream of a watch. They are then verified like any that came whole. */
export class ReceiptInflater {
  #previous: Uint8Array | undefined

  /** Must be called with each message, in order. Throws UNPROVEN. */
  inflate(message: WatchResponse): WatchResponse {
    if (message.kind !== 'batch') return message
    const { deflatedReceipt, receiptDifference, ...batch } = message
    let { receipt } = batch
    if (receiptDifference !== undefined) receipt = this.#rebuild(receiptDifference)
    else if (deflatedReceipt !== undefined)
      receipt = inflate(deflatedReceipt, { maxOutputLength: receiptBytesMax })
    if (receipt === undefined) return batch
    this.#previous = receipt.length > differenceBytesMax ? undefined : receipt
    // The caller may change its copy. That is a plain array, and frees the rest of zlib's buffer.
    return { ...batch, receipt: new Uint8Array(receipt) }
  }

  #rebuild(pieces: readonly Uint8Array[]): Uint8Array {
    const previous = this.#previous
    if (previous === undefined)
      throw unproven('it sent a difference to a receipt that it had not sent')
    if (pieces.length * receiptPieceBytes > differenceBytesMax) throw damaged()
    const inflated = pieces.map((piece, place) =>
      inflate(piece, {
        dictionary: dictionaryOfPiece(previous, place * receiptPieceBytes),
        maxOutputLength: receiptPieceBytes,
      }),
    )
    return Buffer.concat(inflated)
  }
}

function inflate(bytes: Uint8Array, options: ZlibOptions): Uint8Array {
  try {
    return inflateRawSync(bytes, options)
  } catch {
    throw damaged()
  }
}

function damaged(): CountersignError {
  return unproven('its compressed receipts are damaged or too large')
}
