/**
 * The layout of `receipt_difference` in config.proto. DEFLATE reaches back only 32 KiB, which is less than many receipts
 * have. So each piece gets a dictionary of its own: the same place in the previous receipt, with a margin for shifts.
 */
export const receiptPieceBytes: number = 16 * 1024
const marginBytes = 8 * 1024

/** A receipt that a watch gets as a difference, and the one before it. Exceeded: it is sent whole. See docs/reference/limits.md#client-port. */
// It bounds the work of a server for one difference, and what a client keeps between two changes.
export const differenceBytesMax: number = 1024 * 1024

/** Returns the preset dictionary of the piece that begins at this offset. Past the end of `previous` it is empty. */
export function dictionaryOfPiece(previous: Uint8Array, offset: number): Uint8Array {
  const start = Math.max(0, offset - marginBytes)
  return previous.subarray(start, offset + receiptPieceBytes + marginBytes)
}
