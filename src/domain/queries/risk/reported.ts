/** What an analyser needs to choose its next change. It is far cheaper than the full view. */
import { isOpen, type Hex16, type Hex32 } from '../../../core/approval/index.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'

export interface Reported extends Pick<ChangeRow, 'changeId' | 'revision' | 'contentDigest'> {
  /** The keys that have reported on the current revision. */
  readonly keyIds: readonly Hex32[]
}

export interface OpenListed {
  readonly changeId: Hex16
  /** True if a report on the current revision counts. */
  readonly isRated: boolean
}

/** Returns the open changes, oldest first. Their rows are in memory. */
export function listOpen({ changeIndex, changes }: State): readonly OpenListed[] {
  return [...changeIndex.open]
    .flatMap((changeId) => changes.get(changeId) ?? [])
    .sort((a, b) => a.openedIndex - b.openedIndex)
    .map(({ changeId, risk }) => ({ changeId, isRated: risk !== undefined }))
}

export function reportedOn({ changes, riskIndex }: State, changeId: Hex16): Reported | undefined {
  const change = changes.get(changeId)
  if (change === undefined || !isOpen(change)) return undefined
  const { revision, contentDigest } = change
  const reports = riskIndex.of(changeId).filter((row) => row.revision === revision)
  return { changeId, revision, contentDigest, keyIds: reports.map(({ keyId }) => keyId) }
}
