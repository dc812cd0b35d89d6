/** Divides writes so that each batch fits into the signed body of one change. */
import { limits } from '../../core/approval/index.js'
import type { ProposedOp } from '../api/index.js'

/** The rest of a signed body is left for its title, stages and other fields. */
const batchBytesMax = limits.bodyBytesMax - 4096

/** The base names each path once more, with its revision. */
const baseBytes = 48

export function inBatches(ops: readonly ProposedOp[]): readonly (readonly ProposedOp[])[] {
  const batches: ProposedOp[][] = []
  let left = 0
  for (const op of ops) {
    const bytes = JSON.stringify(op).length + op.path.length + baseBytes
    if (bytes > left) {
      batches.push([])
      left = batchBytesMax
    }
    batches.at(-1)?.push(op)
    left -= bytes
  }
  return batches
}
