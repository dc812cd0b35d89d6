/** The batches that watchers receive: the writes of activations and stages, in log order. */
import {
  isReachedAt,
  type Hex16,
  type Ms,
  type Revision,
  type Stage,
} from '../../approval/index.js'
import type { MachineEvent, WrittenPath } from '../events.js'
import type { Viewer } from './views.js'

/** The writes of one activation under a prefix. */
export interface WrittenBatch {
  readonly revision: Revision
  readonly at: Ms
  readonly changeId: Hex16
  readonly written: readonly WrittenPath[]
  /** The stage whose readers get this batch. Absent if all readers do. */
  readonly reaches?: { readonly stages: readonly Stage[]; readonly stage: number }
}

/** Reports whether a watcher gets the batch. The viewer `tree` ignores stages and gets each activation at once. */
export function isFor({ reaches, changeId }: WrittenBatch, viewer: Viewer | undefined): boolean {
  if (reaches === undefined) return true
  const { stages, stage } = reaches
  return viewer === 'tree' ? stage === 0 : isReachedAt(stages, stage, changeId, viewer)
}

/** Returns the batches of one entry's events, in order. {@link isFor} selects their watchers. */
export function batchesOf(events: readonly MachineEvent[]): readonly WrittenBatch[] {
  return events.flatMap((event): readonly WrittenBatch[] => {
    if (event.kind === 'activated') {
      const { index: revision, at, changeId, stages } = event.activation
      const { written } = event
      return [{ revision, at, changeId, written, ...(stages && { reaches: { stages, stage: 0 } }) }]
    }
    if (event.kind !== 'staged') return []
    const { index: revision, at, changeId, written, stages, stage } = event
    return written.length === 0
      ? []
      : [{ revision, at, changeId, written, reaches: { stages, stage } }]
  })
}
