/**
 * Finds the changes that are *split*: somebody may read a value that is still needed, but not all that its receipt
 * shows. After a rollback, a receipt also shows the changes that approved the restored values. That of
 * a flag's step shows the change that approved its rules.
 */
import { featureLevelPath, predates } from '../../approval/bodies/features.js'
import { isSystemPath } from '../../approval/forms/path.js'
import { atPath } from '../../approval/forms/path-list.js'
import { isLayoutPath } from '../../approval/layout-path.js'
import { overlapsSome } from '../../approval/read-rights.js'
import { isChangePath, pathOfChange } from '../../approval/redaction.js'
import {
  areAmong,
  globsThatDiffer,
  pathsNamedBy,
  Readership,
  type PathReaders,
} from '../../approval/readership.js'
import type { Glob, Hex16, Path, ProposeBody, Revision } from '../../approval/types.js'
import { caches, type Cache } from '../../../base/caches.js'
import { CountersignError } from '../../../base/errors.js'
import { aside, isPaced } from '../../../base/pacing.js'
import { atOnce, mapInSteps, type Steps } from '../../../base/steps.js'
import { compareCodeUnits, type Json } from '../../signing/json.js'
import { decodeStoredRevision, type ReadContext } from '../apply-context.js'
import type { Activation } from '../events.js'
import { grantInForce } from '../rollback/grant.js'
import {
  findBaseChange,
  stillRestsOn,
  findTemporaryBefore,
  isOnlyChosenSince,
} from '../rollback/rests-on.js'
import { isRollingOut, isUnderReview, isTemporary } from '../state/change-index.js'
import {
  revisionOutside,
  contentAfter,
  valueIn,
  type Parts,
  lastWriter,
} from '../state/config-tree.js'
import { loadHistory } from '../state/large-change.js'
import {
  indexOfActivationRowId,
  writeRowId,
  type ChangeRow,
  type WriteRow,
} from '../state/records.js'
import type { State } from '../state/state.js'
import { isRepeated, signerBefore } from './rewrites.js'
import { findCandidates, stagedWrites } from './split-candidates.js'

export interface Split {
  readonly changeId: Hex16
  /** The needed values that some of their readers cannot verify. */
  readonly paths: readonly Path[]
  /** One of the paths that those may not read. */
  readonly hidden: Path
  /** One path for each set of readers among all that the receipt shows. */
  readonly shown: readonly Path[]
  /** True if only a rollback that is still possible would do the harm. */
  readonly isByRollback: boolean
}

type Written = Activation['written'][number]

/** The writes of a change that some readers cannot verify, whether or not they are needed. */
interface Harm {
  readonly writes: readonly (Written & { readonly hidden: Path })[]
  readonly shown: readonly Path[]
}

/** These follow from the history alone, so they hold until the change is rolled back. */
interface Harms {
  readonly now: Harm
  readonly ifUndone: Harm
}

interface Scan {
  readonly harms: ReadonlyMap<Hex16, Harms>
  /** The id of the last activation that the scan covers. */
  readonly upTo: string
}

const scansOf = caches.memoize<State, Cache<string, Scan>>(() => caches.recent(64))

/**
 * Returns the changes that are split under `after`, apart from the values that are split under `before` too. It may leave
 * out those that show no path of `globs`.
 */
export function findSplits(
  context: ReadContext,
  before: Readership,
  after: Readership,
  globs: readonly Glob[] = globsThatDiffer(before, after),
): readonly Split[] {
  const { state } = context
  if (after.documents.length === 0 || globs.length === 0) return []
  const finder = new HarmFinder(context, before, after)
  const name = `splits from ${before.digest} to ${after.digest} at ${globs.join()}`
  const scanned = aside(name, whileOpen(state, finder.scan(globs, scansOf(state).get(name))))
  // Without pacing, the steps run inside the transaction, which may be dropped.
  if (isPaced() || !state.journal.isOpen) scansOf(state).set(name, scanned)
  // The steps have not seen what the running entry has activated.
  const { harms } = atOnce(finder.scan(globs, scanned))
  const outside = new Set(
    stagedWrites(state).map((write) => writeRowId(write.path, revisionOutside(state, write))),
  )
  // A new edge replays all changes. Without the proof of a redacted deletion, it would keep the deleted value.
  const isNeeded = ({ path, modRevision, hidden }: Harm['writes'][number]): boolean =>
    outside.has(writeRowId(path, modRevision)) ||
    (state.writeIndex.lastRevision(path) === modRevision &&
      (state.entries.has(path) || isChangePath(hidden)))
  return [...harms]
    .sort(([a], [b]) => compareCodeUnits(a, b))
    .flatMap(([changeId, { now, ifUndone }]) => {
      const needed = now.writes.filter(isNeeded)
      const isByRollback = needed.length === 0
      const { writes, shown } = isByRollback ? ifUndone : { ...now, writes: needed }
      const [first] = writes
      if (first === undefined || (isByRollback && !mayBeUndone(context, changeId))) return []
      const paths = writes.map(({ path }) => path)
      return { changeId, paths, hidden: first.hidden, shown, isByRollback }
    })
}

/** Reports whether the change holds up no restriction, and some of its readers could not verify its rollback. */
export function isSplitByUndoing(
  context: ReadContext,
  change: ChangeRow,
  readership: Readership,
): boolean {
  if (!isFinishedRewrite(context.state, change) && !isUnderChoices(context.state, change))
    return false
  return isRollbackSplit(context, change, readership)
}

/** Reports whether some readers could not verify the rollback of this change. */
export function isRollbackSplit(
  context: ReadContext,
  change: ChangeRow,
  readership: Readership,
): boolean {
  const finder = new HarmFinder(context, new Readership([], []), readership)
  return atOnce(finder.harmsOf(change)).ifUndone.writes.length > 0
}

/** Reports whether some readers of this write could not verify a receipt that shows its change. */
export function isWriteSplit(
  context: ReadContext,
  write: WriteRow,
  readership: Readership,
): boolean {
  const { state } = context
  const activation = state.activationOf(state.changes.get(write.changeId))
  if (activation === undefined || readership.documents.length === 0) return false
  const finder = new HarmFinder(context, new Readership([], []), readership)
  return atOnce(finder.harmTo([write], [activation])).writes.length > 0
}

export function isUnderChoices(state: State, change: ChangeRow): boolean {
  const isChosenSince = (path: Path): boolean => {
    const writer = state.changes.get(lastWriter(state, path) ?? '')
    return writer?.isChoice === true && writer.changeId !== change.changeId
  }
  return change.paths.every(isChosenSince) && !isRollingOut(change)
}

function isFinishedRewrite(state: State, change: ChangeRow): boolean {
  const { index = 0 } = state.activationOf(change) ?? {}
  const values = change.paths.filter((path) => !isLayoutPath(path))
  if (values.length === 0 || isUnderReview(change) || isRollingOut(change)) return false
  loadHistory(state, change)
  return values.every((path) => isRepeated(state, path, index))
}

/** The grant counts as it was signed, because a freeze or a rule that blocks it may end. */
function mayBeUndone(context: ReadContext, changeId: Hex16): boolean {
  const { state } = context
  const change = state.changes.get(changeId)
  const activation = state.activationOf(change)
  if (change === undefined || activation === undefined) return false
  const { paths } = change
  const stands = (path: Path): boolean => stillRestsOn(state, activation, path)
  if (isUnderReview(change)) return change.review.overdue === undefined || paths.every(stands)
  if (isRollingOut(change) || isTemporary(change)) return true
  // Only such a change is in every scan, and a kept scan must give the same answer as a new one.
  if (!paths.some((path) => state.writeIndex.lastRevision(path) === activation.index)) return false
  if (grantInForce(context, change).kind === 'refused') return false
  if (
    !paths.every(
      (path) =>
        atPath(activation.grant?.stays ?? [], path) ??
        (stands(path) || isOnlyChosenSince(state, activation, path)),
    )
  )
    return false
  if (predates(state.governance, 'sameReaders')) return true
  return !isFinishedRewrite(state, change)
}

/** Each temporary change under a write may have ended by the time that the write is undone. */
function signersBeneath(state: State, path: Path, revision: Revision): readonly string[] {
  const { activation } = findTemporaryBefore(state, path, revision) ?? {}
  if (activation === undefined) return []
  const index = indexOfActivationRowId(activation)
  return [activation, signerBefore(state, path, index), ...signersBeneath(state, path, index)]
}

/** A snapshot may replace the state between the steps of a preview or a view. */
function* whileOpen<T>(state: State, steps: Steps<T>): Steps<T> {
  while (!state.recordReader.isClosed) {
    const step = steps.next()
    if (step.done === true) return step.value
    yield step.value
  }
  throw new CountersignError('BUSY', 'This node has just installed a snapshot.')
}

/** One path for each set of readers, by the key of those. */
type Shown = ReadonlyMap<string, readonly [Path, PathReaders]>

const noHarm: Harm = { writes: [], shown: [] }

class HarmFinder {
  readonly #context: ReadContext
  readonly #before: Readership
  readonly #after: Readership
  /** One import is the source of many later changes. */
  readonly #shown = caches.bounded<string, Shown>(4096)

  constructor(context: ReadContext, before: Readership, after: Readership) {
    this.#context = context
    this.#before = before
    this.#after = after
  }

  /** Covers every change that may be needed. One that is not needed becomes so again only by a later activation. */
  *scan(globs: readonly Glob[], earlier: Scan | undefined): Steps<Scan> {
    const { state } = this.#context
    const [upTo = ''] = state.writeIndex.latestActivations(1)
    if (earlier?.upTo === upTo) return earlier
    const changeIds = earlier
      ? yield* mapInSteps(
          [...state.writeIndex.activationsFrom(earlier.upTo)],
          (id) => state.activations.get(id)?.changeId ?? '',
        )
      : yield* findCandidates(state, globs, indexOfActivationRowId(upTo || '0'))
    const harms = new Map(earlier?.harms)
    for (const changeId of changeIds) {
      const change = state.changes.get(changeId)
      if (change === undefined || change.paths.every(isSystemPath)) continue
      const found = yield* this.harmsOf(change)
      if (found.now.writes.length + found.ifUndone.writes.length === 0)
        harms.delete(change.changeId)
      else harms.set(change.changeId, found)
      yield 0
    }
    return { harms, upTo }
  }

  *harmsOf(change: ChangeRow): Steps<Harms> {
    const { state } = this.#context
    const activation = state.activationOf(change)
    if (activation === undefined) return { now: noHarm, ifUndone: noHarm }
    const { written, grant } = activation
    const mayRestore =
      grant?.plan === 'inverse' || change.kind === 'emergency' || change.end !== undefined
    const sources = mayRestore ? yield* this.#sourcesOf(change, written) : []
    const back = state.activations.get(change.takenBack ?? '')
    if (back?.changeId === change.changeId) {
      const now = yield* this.harmTo([...written, ...back.written], [activation, ...sources])
      return { now, ifUndone: noHarm }
    }
    const now = yield* this.harmTo(written, [activation])
    if (sources.length === 0) return { now, ifUndone: now }
    const restored = written.map((write) => ({ ...write, modRevision: write.previousModRevision }))
    return { now, ifUndone: yield* this.harmTo(restored, [activation, ...sources]) }
  }

  /** Returns the activations that approved what a rollback, a lapse or an end restores. */
  *#sourcesOf({ kind, end }: ChangeRow, written: readonly Written[]): Steps<readonly Activation[]> {
    const { state } = this.#context
    const positions = yield* mapInSteps(written, ({ path, modRevision, previousModRevision }) => {
      const isOwn = previousModRevision === 0 || isRepeated(state, path, modRevision)
      const signers = [
        ...(isOwn ? [] : [signerBefore(state, path, modRevision)]),
        ...signersBeneath(state, path, modRevision),
      ]
      if (kind !== 'emergency' && end === undefined) return signers
      // A lapse or an end skips a rollout that has not finished.
      const skipped = state.writeIndex.revisionBefore(path, modRevision) ?? 0
      const writer = state.changes.get(state.writes.get(writeRowId(path, skipped))?.changeId ?? '')
      if (writer?.rollout === undefined) return signers
      const lastStage = writer.rollout.moves[writer.rollout.stages - 1]?.index ?? Infinity
      if (lastStage < modRevision) return signers
      return [...signers, writer.activation ?? '', signerBefore(state, path, skipped)]
    })
    return [...new Set(positions.flat())].flatMap((id) => state.activations.get(id) ?? [])
  }

  *harmTo(written: readonly Written[], activations: readonly Activation[]): Steps<Harm> {
    const { state } = this.#context
    const showing = activations.flatMap((one) => {
      const step = one.standing === undefined ? undefined : state.changes.get(one.changeId)
      const base = state.activationOf(findBaseChange(state, step))
      return base === undefined ? [one] : [one, base]
    })
    const was = yield* this.#shownByAll(showing, this.#before)
    const is = yield* this.#shownByAll(showing, this.#after)
    const hiddenFrom = (readers: PathReaders, shown: Shown): Path | undefined =>
      [...shown.values()].find(([, others]) => !areAmong(readers, others))?.[0]
    // A layout is also served to the readers of what it names.
    const asked = yield* mapInSteps(written, (write) => {
      const { path, modRevision } = write
      const layout = isLayoutPath(path)
        ? state.writes.get(writeRowId(path, modRevision))
        : undefined
      return [path, ...pathsNamedBy(path, valueIn(layout?.content))].map((at) => ({ write, at }))
    })
    const harmed = new Map<Written, Path>()
    yield* mapInSteps(asked.flat(), ({ write, at }) => {
      const hidden = hiddenFrom(this.#after.of(at), is)
      if (hidden !== undefined && hiddenFrom(this.#before.of(at), was) === undefined)
        harmed.set(write, hidden)
    })
    return {
      writes: [...harmed].map(([write, hidden]) => ({ ...write, hidden })),
      shown: [...is.values()].map(([path]) => path),
    }
  }

  *#shownByAll(activations: readonly Activation[], readership: Readership): Steps<Shown> {
    const all = new Map<string, readonly [Path, PathReaders]>()
    for (const activation of readership.documents.length === 0 ? [] : activations) {
      const name = `${activation.changeId} ${readership.digest}`
      const shown = this.#shown.get(name) ?? (yield* this.#shownBy(activation, readership))
      this.#shown.set(name, shown)
      for (const [key, one] of shown) all.set(key, one)
    }
    return all
  }

  *#shownBy({ changeId, index, written }: Activation, readership: Readership): Steps<Shown> {
    const { state, reader } = this.#context
    const shown = new Map<string, readonly [Path, PathReaders]>()
    const show = (path: Path): void => {
      const readers = readership.of(path)
      if (!shown.has(readers.key)) shown.set(readers.key, [path, readers])
    }
    if (readership.of(pathOfChange(changeId)).lists.length > 0) show(pathOfChange(changeId))
    yield* mapInSteps(written, ({ path }) => show(path))
    const change = written.some(({ path }) => isLayoutPath(path)) && state.changes.get(changeId)
    if (!change) return shown
    const level = levelAt(state, index)
    // A layout from below level 15 is served whole.
    if (predates(level, 'effects')) return shown
    const body = decodeStoredRevision(reader.revision(changeId, change.revision))
    for (const [path, value] of layoutsIn(body, () => reader.parts(change))) {
      const named = pathsNamedBy(path, value)
      yield* mapInSteps(named, show)
      if (predates(level, 'sameReaders'))
        yield* this.#showValuesBehind(named, index, readership, show)
    }
    return shown
  }

  /** In a layout from level 15, a folder's name is hidden with all its values. */
  *#showValuesBehind(
    names: readonly Path[],
    index: Revision,
    readership: Readership,
    show: (path: Path) => void,
  ): Steps<void> {
    for (const name of names) {
      if (overlapsSome(readership.documents, `${name}/**`))
        show(yield* this.#valueBehind(name, index, readership))
    }
  }

  /** Returns a value below the folder if, at this index, it had only values with fewer readers. Otherwise the folder. */
  *#valueBehind(folder: Path, index: Revision, readership: Readership): Steps<Path> {
    const { writeIndex } = this.#context.state
    const wasWritten = (path: Path): boolean =>
      (writeIndex.revisionAfter(path, 0) ?? Infinity) <= index
    let found = folder
    yield 0
    for (const path of wasWritten(folder) ? [] : writeIndex.writtenBelow(folder)) {
      yield 0
      if (isLayoutPath(path) || !wasWritten(path)) continue
      if (areAmong(readership.of(folder), readership.of(path))) return folder
      found = path
    }
    return found
  }
}

/** Returns the feature level under which the entry at this index began. */
export function levelAt({ writes, writeIndex }: State, index: Revision): number {
  const revision = writeIndex.revisionBefore(featureLevelPath, index) ?? 1
  return Number(valueIn(writes.get(writeRowId(featureLevelPath, revision))?.content))
}

/** Returns the layouts that a revision and its rollback plan write. */
export function layoutsIn(
  { ops, rollback }: ProposeBody,
  partsOf: () => Parts,
): readonly (readonly [Path, Json | undefined])[] {
  const layouts = [...ops, ...(rollback?.ops ?? [])].filter(({ path }) => isLayoutPath(path))
  const parts = layouts.some((op) => 'detached' in op) ? partsOf() : new Map<never, never>()
  return layouts.map((op) => [op.path, valueIn(contentAfter(op, parts))])
}
