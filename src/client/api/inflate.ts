import { inflateRawSync } from 'node:zlib'
import { receiptSetMax } from '../../core/audit/receipt/index.js'
import { unproven } from './proofs.js'

interface SentSet {
  readonly receiptSet?: Uint8Array
  readonly isDeflated?: boolean
}

/** Returns the answer with its set of receipts uncompressed. Throws UNPROVEN. */
export function inflateSet<Answer extends SentSet>(answer: Answer): Answer {
  if (answer.isDeflated !== true || answer.receiptSet === undefined) return answer
  try {
    const receiptSet = inflateRawSync(answer.receiptSet, { maxOutputLength: receiptSetMax.bytes })
    return { ...answer, receiptSet, isDeflated: false }
  } catch {
    throw unproven('its compressed receipts are damaged or too large')
  }
}
