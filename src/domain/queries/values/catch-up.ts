/**
 * Finds the writes that a watcher has missed, in small steps between which the state may advance.
 *
 * There are two ways to search. The list of activations is short for a watcher that was away briefly. The list of
 * writes under its prefix is short for a service whose values rarely change. Each irrelevant activation that is read
 * also advances the second search by one step, so the cost is about twice that of the cheaper way.
 */
import type { Revision } from '../../../core/approval/index.js'
import { invariant } from '../../../base/invariant.js'
import { pushAll } from '../../../base/lists.js'
import { covers, type ReadPrefixes } from '../../../base/prefixes.js'
import type { Activation, WrittenPath } from '../../../core/state-machine/events.js'
import {
  deliveryAt,
  requireStagedActivation,
  writtenAt,
  writtenByStage,
} from '../../../core/state-machine/stages/rollout.js'
import type { StageStart } from '../../../core/state-machine/state/change-index.js'
import {
  activationRowId,
  writeOfRowId,
  writeRowId,
} from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import { isFor, type WatchAudience, type WrittenBatch } from './watch.js'

/** All batches of one revision, stages first. Empty after a step that only searched. */
export type CatchUpStep = readonly WrittenBatch[]

interface WatchScope {
  /** Called again after each step, because a snapshot may have replaced the state. */
  readonly current: () => State
  readonly reads: ReadPrefixes
  readonly viewer: WatchAudience | undefined
}

/** Scanning this many ids costs about as much as reading one row. */
const idsInStep = 64

/** Yields what the viewer received after a revision, in log order. It ends in the step that finds nothing left. */
export function* catchUp(
  scope: WatchScope,
  after: Revision,
): Generator<CatchUpStep, void, undefined> {
  const { current } = scope
  let search: ReturnType<typeof ownRevisions> | null = null
  for (let from = after; ;) {
    const revision = revisionAfter(current(), from)
    if (revision === Infinity) return
    const batches = yield* batchesAt(scope, revision)
    from = revision
    yield batches
    if (batches.length > 0) continue
    search ??= ownRevisions(scope, from)
    const step = search.next()
    if (step.done !== true) continue
    search = null
    for (const own of step.value.revisions) if (own > from) yield yield* batchesAt(scope, own)
    from = Math.max(from, step.value.upTo)
  }
}

/** Returns the revision of the next activation or stage, or Infinity. */
function revisionAfter({ writeIndex, stageIndex }: State, revision: Revision): Revision {
  const [id] = writeIndex.activationsFrom(activationRowId(revision + 1, 0))
  const [start] = stageIndex.startsSince(revision)
  return Math.min(id === undefined ? Infinity : Number.parseInt(id, 10), start?.index ?? Infinity)
}

/**
 * Returns, in ascending order, every revision up to `upTo` at which a value under the prefix may have reached a reader.
 */
function* ownRevisions(
  { current, reads }: WatchScope,
  after: Revision,
): Generator<void, { readonly revisions: Iterable<Revision>; readonly upTo: Revision }> {
  const upTo = current().stored.appliedIndex
  const hasStages = current().stageIndex.startsSince(after).next().done !== true
  const found = new Set<Revision>()
  for (const read of [reads].flat()) {
    const start = read.endsWith('/') ? read : `${read}@`
    for (let from: string | null = start; from !== null;) {
      from = collectWrites(current(), { start, from, after, hasStages }, found)
      if (from !== null) yield
    }
  }
  for (const written of hasStages ? [...found] : []) {
    for (const { changeId, stages } of activationsAt(current(), written)) {
      const rollout = stages && current().changes.get(changeId)?.rollout
      const { moves = [], selections = [] } = rollout ?? {}
      for (const { index } of [...moves, ...selections]) found.add(index)
    }
    yield
  }
  const revisions = Float64Array.from(found).filter((one) => one > after && one <= upTo)
  return { revisions: revisions.sort(), upTo }
}

/** Scans one step of write ids. Returns the id to continue from, or null at the end. */
function collectWrites(
  { writes, writeIndex }: State,
  scan: {
    readonly start: string
    readonly from: string
    readonly after: Revision
    /** A stage that began after `after` delivers values that were written earlier. */
    readonly hasStages: boolean
  },
  found: Set<Revision>,
): string | null {
  const { start, from, after, hasStages } = scan
  let scanned = 0
  for (const id of writes.idsFrom(start, from)) {
    const { path, modRevision } = writeOfRowId(id)
    if (modRevision > after) found.add(modRevision)
    else if (hasStages) {
      const [last = modRevision] = writeIndex.revisionsBefore(path, after + 1)
      found.add(last)
    }
    // The next step skips all older writes of this path, however many there are.
    if (++scanned === idsInStep) return writeRowId(path, Math.max(modRevision, after) + 1)
  }
  return null
}

/** Returns the ids of the changes that were activated with this revision, or whose stage began with it. */
export function changesDeliveredWith(state: State, revision: Revision): readonly string[] {
  return [...activationsAt(state, revision), ...startsAt(state, revision)].map(
    ({ changeId }) => changeId,
  )
}

function activationsAt(state: State, revision: Revision): readonly Activation[] {
  const found: Activation[] = []
  for (const id of state.writeIndex.activationsFrom(activationRowId(revision, 0))) {
    if (Number.parseInt(id, 10) !== revision) break
    const activation = state.activations.get(id)
    invariant(activation !== undefined, 'The list of activations names one that is not kept.')
    found.push(activation)
  }
  return found
}

function startsAt({ stageIndex }: State, revision: Revision): readonly StageStart[] {
  const found: StageStart[] = []
  for (const start of stageIndex.startsSince(revision - 1)) {
    if (start.index !== revision) break
    found.push(start)
  }
  return found
}

/** Takes one step for each value, because an activation may have written hundreds, or large ones. */
function* batchesAt(
  { current, reads, viewer }: WatchScope,
  revision: Revision,
): Generator<CatchUpStep, CatchUpStep, undefined> {
  const batches: WrittenBatch[] = []
  function* add(
    head: Omit<WrittenBatch, 'written'>,
    activation: Activation,
    read: (one: Activation['written'][number]) => readonly WrittenPath[],
  ): Generator<CatchUpStep, void, undefined> {
    const written: WrittenPath[] = []
    if (!isFor({ ...head, written }, viewer)) return
    for (const one of activation.written) {
      if (!covers(reads, one.path)) continue
      pushAll(written, read(one))
      yield []
    }
    if (written.length > 0) batches.push({ ...head, written })
  }
  for (const { changeId, at } of startsAt(current(), revision)) {
    const change = current().changes.get(changeId)
    invariant(change?.rollout !== undefined, 'The list of stages names a change without any.')
    const activation = requireStagedActivation(current(), change)
    const reaches = deliveryAt(activation, change, revision)
    yield* add({ revision, at, changeId, reaches }, activation, (one) =>
      writtenByStage(current(), { ...activation, written: [one] }, revision),
    )
  }
  for (const activation of activationsAt(current(), revision)) {
    const { at, changeId, stages } = activation
    const reaches = stages && { reaches: deliveryAt(activation) }
    yield* add({ revision, at, changeId, ...reaches }, activation, ({ path, modRevision }) => [
      writtenAt(current(), path, modRevision),
    ])
  }
  return batches
}
