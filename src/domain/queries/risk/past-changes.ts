/** The latest activations, as input for an analysis. Each is read once and cached, because its rows never change. */
import type { Hex16, Id, Ms, Path, Revision } from '../../../core/approval/index.js'
import type { Steps } from '../../../base/steps.js'
import {
  editWeight,
  isSame,
  weightOf,
  weightOfEdit,
  type RiskEdit,
  type PastOutcome,
  type PastChange,
} from '../../risk/index.js'
import type { Json } from '../../../core/signing/index.js'
import type { Activation } from '../../../core/state-machine/events.js'
import { valueIn } from '../../../core/state-machine/state/config-tree.js'
import {
  indexOfActivationRowId,
  writeRowId,
  type ChangeRow,
} from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import { hasEnded } from '../../../core/state-machine/state/change-index.js'

/** Older changes say little about the present. */
export const pastMax = 400
/** The activations that are searched for so many, if the latest ones are routine. */
const searchedMax = 10 * pastMax
/** The weight (approximate bytes) of about 70 small edits. A heavier change counts as large. */
const ordinaryWeightMax = 16_000
/** Each kind has its own weight budget, so that an import does not crowd out the ordinary changes. */
const budgets = { ordinary: 1_600_000, large: 1_000_000, excerpts: 500_000 }
/** Rollbacks happen within days. After this time a change counts as good. */
const quietMs = 7 * 24 * 60 * 60 * 1000

interface CachedActivation {
  readonly id: string
  readonly changeId: Hex16
  readonly author: Id
  readonly at: Ms
  readonly isRoutine: boolean
  /** A lower bound until the whole change has been read. */
  weight: number
  /** Stays the same object while the outcome does, so that it is sent to the analysis thread only once. */
  whole: PastChange | undefined
  /** Whether the change was undone. Until that is known, the path whose next write may decide it. */
  isUndone: boolean | Path
}

/** Keyed by activation id. Null for a rollback or a freeze, which show in the outcome of their change. */
const caches = new WeakMap<State, Map<string, CachedActivation | null>>()

/**
 * Returns past changes in order of activation. The newest are complete. Those beyond the budgets have only their edits
 * of `paths`, so that a value that failed before is recognised however much was written since.
 */
export function* pastChanges(state: State, paths: ReadonlySet<Path>): Steps<readonly PastChange[]> {
  const latest = yield* latestChanges(state)
  const found = new Map<CachedActivation, PastChange>()
  const left = { ...budgets }
  for (const past of latest.toReversed()) {
    const room = Math.max(left.large, Math.min(left.ordinary, ordinaryWeightMax))
    const whole = yield* wholeOf(state, past, room)
    if (whole === undefined) continue
    const isOrdinary = past.weight <= Math.min(left.ordinary, ordinaryWeightMax)
    left[isOrdinary ? 'ordinary' : 'large'] -= past.weight
    found.set(past, whole)
  }
  const rest = latest.filter((past) => !found.has(past))
  for (const [past, outcome] of yield* writersOf(state, paths, rest)) {
    if (left.excerpts <= 0) break
    const written = writtenBy(state, past).filter(({ path }) => paths.has(path))
    const { edits, weight } = yield* readEdits(state, written, left.excerpts)
    left.excerpts -= weight
    found.set(past, { ...changeOf(past, edits, outcome), isExcerpt: true })
  }
  return latest.flatMap((past) => found.get(past) ?? [])
}

/** Returns true if there are changes before those that {@link pastChanges} reads. */
export function hasOlderChanges(state: State): boolean {
  return state.writeIndex.latestActivations(pastMax + 1).length > pastMax
}

function* latestChanges(state: State): Steps<readonly CachedActivation[]> {
  const cache = caches.get(state) ?? new Map<string, CachedActivation | null>()
  caches.set(state, cache)
  const hasRoutine = state.governance.standing.size > 0
  const ids = state.writeIndex.latestActivations(hasRoutine ? searchedMax : pastMax)
  for (const id of cache.keys()) if (id < (ids[0] ?? '')) cache.delete(id)
  const latest: CachedActivation[] = []
  let ordinary = 0
  for (const [age, id] of ids.toReversed().entries()) {
    let past = cache.get(id)
    if (past === undefined) {
      past = outlineOf(state, id)
      cache.set(id, past)
      yield past?.weight ?? 0
    }
    // One person can make many uses, which must not push a failed change out of the history.
    if (past === null || (past.isRoutine && age >= pastMax)) continue
    if (ordinary < pastMax) latest.push(past)
    else past.whole = undefined
    if (!past.isRoutine) ordinary += 1
  }
  return latest.reverse()
}

function outlineOf(state: State, id: string): CachedActivation | null {
  const activation = state.activations.get(id)
  if (!activation || activation.mode === 'rollback' || activation.mode === 'freeze') return null
  const { changeId, at, written } = activation
  const change = state.changes.get(changeId)
  return {
    id,
    changeId,
    at,
    author: change?.author ?? '',
    isRoutine: isRoutine(change),
    weight: written.length * editWeight,
    whole: undefined,
    isUndone: written[0]?.path ?? false,
  }
}

/** Returns undefined if the change weighs more than `room`. */
function* wholeOf(
  state: State,
  past: CachedActivation,
  room: number,
): Steps<PastChange | undefined> {
  let edits = past.whole?.edits
  if (edits === undefined && past.weight <= room) {
    const read = yield* readEdits(state, writtenBy(state, past), room)
    past.weight = read.weight
    edits = read.edits
  }
  if (edits === undefined || past.weight > room) {
    past.whole = undefined
    return undefined
  }
  const outcome = yield* outcomeOf(state, past)
  if (past.whole?.outcome !== outcome) past.whole = changeOf(past, edits, outcome)
  return past.whole
}

/** Returns those of `changes` that wrote one of the paths: rolled-back ones first, and otherwise newest first. */
function* writersOf(
  state: State,
  paths: ReadonlySet<Path>,
  changes: readonly CachedActivation[],
): Steps<readonly (readonly [CachedActivation, PastOutcome])[]> {
  const [oldest] = changes
  if (oldest === undefined) return []
  const since = indexOfActivationRowId(oldest.id)
  const revisions = new Set<Revision>()
  for (const path of paths) {
    for (const revision of state.writeIndex.revisionsBefore(path)) {
      if (revision < since) break
      revisions.add(revision)
    }
    yield 0
  }
  const writers: (readonly [CachedActivation, PastOutcome])[] = []
  for (const past of changes.toReversed()) {
    if (!revisions.has(indexOfActivationRowId(past.id))) continue
    writers.push([past, yield* outcomeOf(state, past)])
  }
  return writers.sort(([, a], [, b]) => Number(b === 'rolled-back') - Number(a === 'rolled-back'))
}

function changeOf(
  past: CachedActivation,
  edits: readonly RiskEdit[],
  outcome: PastOutcome,
): PastChange {
  return { changeId: past.changeId, author: past.author, activatedAt: past.at, edits, outcome }
}

function writtenBy(state: State, { id }: CachedActivation): Activation['written'] {
  return state.activations.get(id)?.written ?? []
}

/** Stops after the edit that takes the weight above `room`. */
function* readEdits(
  state: State,
  written: Activation['written'],
  room: number,
): Steps<{ readonly edits: readonly RiskEdit[]; readonly weight: number }> {
  const edits: RiskEdit[] = []
  let weight = 0
  for (const { path, modRevision, previousModRevision } of written) {
    if (weight > room) break
    const before = writtenAt(state, path, previousModRevision)
    const edit = { path, before, after: writtenAt(state, path, modRevision) }
    const its = weightOfEdit(edit)
    edits.push(edit)
    weight += its
    yield its
  }
  return { edits, weight }
}

function writtenAt(state: State, path: Path, revision: Revision): Json | undefined {
  return valueIn(state.writes.get(writeRowId(path, revision))?.content)
}

function* outcomeOf(state: State, past: CachedActivation): Steps<PastOutcome> {
  const { id, isUndone } = past
  if (typeof isUndone === 'string') {
    const next = state.writeIndex.revisionAfter(isUndone, indexOfActivationRowId(id))
    if (next !== undefined) past.isUndone = yield* findUndone(state, past)
  }
  yield 0
  if (past.isUndone === true) return 'rolled-back'
  return state.logTime >= past.at + quietMs ? 'quiet' : 'open'
}

/** Two sealed values are known to be the same only if their ciphertexts are. */
const comparable = (content: Parameters<typeof valueIn>[0]): Json | undefined =>
  content?.kind === 'sealed' ? content.ciphertext : valueIn(content)

/** A change counts as undone if the next write of each of its paths came soon and restored the previous value. */
function* findUndone(state: State, past: CachedActivation): Steps<CachedActivation['isUndone']> {
  for (const { path, modRevision, previousModRevision } of writtenBy(state, past)) {
    const next = state.writeIndex.revisionAfter(path, modRevision)
    const row = next === undefined ? undefined : state.writes.get(writeRowId(path, next))
    if (row === undefined) return path
    if (past.isRoutine || isRoutine(state.changes.get(row.changeId))) {
      // Going back and forth is what routine changes are for. Only a rollback, which may still come, says more.
      const change = state.changes.get(past.changeId)
      const mayFail = change?.state === 'ACTIVE' && state.logTime < past.at + quietMs
      return mayFail ? path : wasRolledBack(change)
    }
    const before = comparable(state.writes.get(writeRowId(path, previousModRevision))?.content)
    if (row.at >= past.at + quietMs || !isSame(comparable(row.content), before)) return false
    yield weightOf(before)
  }
  return true
}

const isRoutine = (change: ChangeRow | undefined): boolean =>
  (change?.standing ?? change?.end) !== undefined

const wasRolledBack = (change: ChangeRow | undefined): boolean =>
  change?.state === 'ROLLED_BACK' && !hasEnded(change)

/** People want a standing approval for the values that they have often switched back and forth, so that is no failure. */
export function* unlessSwitchedBack(state: State, past: PastChange): Steps<PastChange> {
  if (past.outcome !== 'rolled-back') return past
  yield 0
  return wasRolledBack(state.changes.get(past.changeId)) ? past : { ...past, outcome: 'open' }
}
