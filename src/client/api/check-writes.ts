import type { Path } from '../../core/approval/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import type { ClaimedWrite } from './old-values.js'
import { openProofs } from './open-proofs.js'
import type { TrustOptions } from './types.js'

/**
 * Returns the paths of the writes that a receipt does not confirm by path, revision and content. Without a receipt
 * they are compared with genesis. Throws UNPROVEN when the receipt itself is not valid.
 */
export type WriteCheck = (
  receipt: Uint8Array | null,
  writes: readonly ClaimedWrite[],
) => readonly Path[]

export function createWriteCheck(trust: TrustOptions): WriteCheck {
  const proofs = openProofs(trust)
  return (receipt, writes) => {
    const proven = receipt === null ? null : proofs.open(receipt)
    return writes.flatMap((write) => {
      const entry: EntryView = { ...write, createRevision: 0 }
      try {
        if (proven === null) proofs.checkGenesisEntry(entry)
        else proofs.checkEntry(entry, proven)
        return []
      } catch {
        return write.path
      }
    })
  }
}
