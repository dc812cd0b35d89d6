/** What watchers get: the writes of activations and of stages, in log order. */
import {
  isReachedAt,
  type Hex16,
  type Ms,
  type Revision,
  type Stage,
} from '../../approval/index.js'
import type { MachineEvent, WrittenPath } from '../events.js'
import type { Viewer } from './views.js'

/** What one activation wrote below a prefix. */
export interface WrittenBatch {
  readonly revision: Revision
  readonly at: Ms
  readonly changeId: Hex16
  readonly written: readonly WrittenPath[]
  /** It goes to those readers whom this very stage of the change reaches; absent: to everybody. */
  readonly reaches?: { readonly stages: readonly Stage[]; readonly stage: number }
}

/** Whether a watcher gets the batch. `tree`: each activation at once, and nothing when a stage begins. */
export function isFor({ reaches, changeId }: WrittenBatch, viewer: Viewer | undefined): boolean {
  if (reaches === undefined) return true
  const { stages, stage } = reaches
  return viewer === 'tree' ? stage === 0 : isReachedAt(stages, stage, changeId, viewer)
}

/** What the events of one entry hand to watchers, in order; {@link isFor} says to whom. */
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
