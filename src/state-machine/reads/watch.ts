/** What watchers get: the writes of activations and of stages, in log order, live or looked up later. */
import {
  isReachedAt,
  type Hex16,
  type Ms,
  type Path,
  type Revision,
  type Stage,
} from '../../approval/index.js'
import { invariant } from '../../base/invariant.js'
import type { Activation, MachineEvent, WrittenPath } from '../events.js'
import { stagedActivationOf, writtenAt, writtenByStage } from '../stages/rollout.js'
import type { StageStart } from '../state/change-index.js'
import { activationRowId } from '../state/records.js'
import type { State } from '../state/state.js'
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

/** A path itself, or, ending in `/`, everything below it. */
function isBelow(path: Path, prefix: Path): boolean {
  return prefix.endsWith('/') ? path.startsWith(prefix) : path === prefix
}

/**
 * What the viewer got after `revision`, in log order, looked up as it is taken: at once, since the state moves on.
 * Several batches of one Tick share a revision and come one after the other, stages first: resume only after a
 * revision of which all were taken.
 */
export function* writtenSince(
  state: State,
  revision: Revision,
  prefix: Path,
  viewer?: Viewer,
): Generator<WrittenBatch, void, undefined> {
  const isDue = (batch: WrittenBatch): boolean => batch.written.length > 0 && isFor(batch, viewer)
  const starts = state.stageIndex.startsSince(revision)
  let start = starts.next().value
  function* stagesUpTo(index: Revision): Generator<WrittenBatch> {
    for (; start !== undefined && start.index <= index; start = starts.next().value) {
      const batch = batchOfStage(state, start, prefix)
      if (isDue(batch)) yield batch
    }
  }
  for (const id of state.writeIndex.activationsFrom(activationRowId(revision + 1, 0))) {
    const activation = state.activations.get(id)
    invariant(activation !== undefined, 'The list of activations names one that is not kept.')
    yield* stagesUpTo(activation.index)
    const batch = batchOfActivation(state, activation, prefix)
    if (isDue(batch)) yield batch
  }
  yield* stagesUpTo(Infinity)
}

function batchOfActivation(state: State, activation: Activation, prefix: Path): WrittenBatch {
  const { index: revision, at, changeId, stages } = activation
  const written = activation.written
    .filter(({ path }) => isBelow(path, prefix))
    .map(({ path, modRevision }) => writtenAt(state, path, modRevision))
  const reaches = stages && { reaches: { stages, stage: 0 } }
  return { revision, at, changeId, written, ...reaches }
}

function batchOfStage(
  state: State,
  { changeId, index: revision, at, stage }: StageStart,
  prefix: Path,
): WrittenBatch {
  const change = state.changes.get(changeId)
  invariant(change?.rollout !== undefined, 'The list of stages names a change without any.')
  const activation = stagedActivationOf(state, change)
  const written = writtenByStage(state, activation, revision).filter(({ path }) =>
    isBelow(path, prefix),
  )
  return { revision, at, changeId, written, reaches: { stages: activation.stages, stage } }
}
