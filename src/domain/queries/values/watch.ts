/** The batches that watchers receive: the writes of activations and stages, in log order. */
import {
  deliveredAt,
  type Delivery,
  type Hex16,
  type Ms,
  type Revision,
} from '../../../core/approval/index.js'
import type { MachineEvent, WrittenPath } from '../../../core/state-machine/events.js'
import { deliveryAt } from '../../../core/state-machine/stages/rollout.js'
import type { Viewer } from '../views.js'

/** The writes of one activation under a prefix. */
export interface WrittenBatch {
  readonly revision: Revision
  readonly at: Ms
  readonly changeId: Hex16
  readonly written: readonly WrittenPath[]
  /** How far a staged change is delivered with this batch. Absent if all readers get it. */
  readonly reaches?: Delivery
}

/** Whom a watch is for. `every-stage` is an edge, which gets each step of a rollout for its own readers. */
export type WatchAudience = Viewer | 'every-stage'

/** Reports whether a watcher gets the batch. The viewer `tree` ignores stages and gets each activation at once. */
export function isFor(
  { reaches, revision }: WrittenBatch,
  viewer: WatchAudience | undefined,
): boolean {
  if (reaches === undefined || viewer === 'every-stage') return true
  return revision === (viewer === 'tree' ? reaches.moves[0]?.index : deliveredAt(reaches, viewer))
}

/** Returns the batches of one entry's events, in order. {@link isFor} selects their watchers. */
export function batchesOf(events: readonly MachineEvent[]): readonly WrittenBatch[] {
  return events.flatMap((event): readonly WrittenBatch[] => {
    if (event.kind === 'activated') {
      const { activation, written } = event
      const { index: revision, at, changeId, stages } = activation
      return [
        { revision, at, changeId, written, ...(stages && { reaches: deliveryAt(activation) }) },
      ]
    }
    if (event.kind !== 'staged' && event.kind !== 'selected') return []
    const { index: revision, at, changeId, written, delivery: reaches } = event
    return written.length === 0 ? [] : [{ revision, at, changeId, written, reaches }]
  })
}
