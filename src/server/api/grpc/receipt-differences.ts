/**
 * Turns the receipts of a watch into differences. Two receipts share their genesis, rules and keys, which are most of
 * their bytes. Receipts are named by their digest, so a watch holds none, and all watches that had the same bytes share one
 * difference. It is made only of two receipts that the watch itself is sent, so it shows nothing of another reader.
 */
import { createHash } from 'node:crypto'
import { deflateRawSync } from 'node:zlib'
import { caches, type Cache } from '../../../base/caches.js'
import type { Steps } from '../../../base/steps.js'
import { timeSlices } from '../../../base/time-slices.js'
import { dictionaryOfPiece, differenceBytesMax, receiptPieceBytes } from '../../../wire/index.js'

type Pieces = readonly Uint8Array[]

/** Must be called with each receipt of one stream, in the order of sending. Returns undefined if it must go whole. */
export type NextDifference = (receipt: Uint8Array) => Promise<Pieces> | undefined

interface Difference {
  readonly pieces: Promise<Pieces>
  /** The size of the pieces is not known yet, so that of the receipt is counted. */
  readonly bytes: number
}

const digestOf = caches.memoize((receipt: Uint8Array): string =>
  createHash('sha256').update(receipt).digest('base64'),
)

export class ReceiptDifferences {
  readonly #sent: Cache<string, Uint8Array>
  readonly #made: Cache<string, Difference>

  /** `bytesMax` holds for the receipts, and again for the differences. A watch whose receipt was dropped gets one whole. */
  constructor(bytesMax: number) {
    this.#sent = caches.bounded(bytesMax, ({ length }) => length)
    this.#made = caches.bounded(bytesMax, ({ bytes }) => bytes)
  }

  forStream(): NextDifference {
    let last: string | undefined
    return (receipt) => {
      const previous = last
      last = receipt.length > differenceBytesMax ? undefined : digestOf(receipt)
      if (last === undefined) return undefined
      const pieces = previous === undefined ? undefined : this.#between(previous, last, receipt)
      this.#sent.of(last, () => receipt)
      return pieces
    }
  }

  #between(from: string, to: string, receipt: Uint8Array): Promise<Pieces> | undefined {
    const known = this.#made.get(from + to)
    if (known !== undefined) return known.pieces
    const previous = this.#sent.get(from)
    if (previous === undefined) return undefined
    const pieces = timeSlices.run(deflatePieces(previous, receipt))
    this.#made.set(from + to, { pieces, bytes: receipt.length })
    return pieces
  }
}

/** Not in zlib's threads: one change may need hundreds of differences, and each would hold 256 KiB while it waits there. */
function* deflatePieces(previous: Uint8Array, receipt: Uint8Array): Steps<Pieces> {
  const pieces: Uint8Array[] = []
  for (let offset = 0; offset < receipt.length; offset += receiptPieceBytes) {
    if (offset > 0) yield receiptPieceBytes
    const piece = receipt.subarray(offset, offset + receiptPieceBytes)
    const dictionary = dictionaryOfPiece(previous, offset)
    // The copy frees the rest of zlib's buffer.
    pieces.push(new Uint8Array(deflateRawSync(piece, { dictionary })))
  }
  return pieces
}
