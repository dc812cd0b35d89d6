/**
 * What a value rests on. A rollback brings an earlier value back, and must not give it more than it had: neither more
 * readers than its stages reached, nor more time than a temporary change or an unratified emergency has.
 */
import { hasFeature, predates } from '../../approval/bodies/features.js'
import { vitalPathOf } from '../../approval/rules/flag-steps.js'
import type { Path, Hex16, Revision } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { machineText, blockedText } from '../../../base/refusals/machine-texts.js'
import type { Activation } from '../events.js'
import { isUnderReview, isUnfinished, isRollingOut, isTemporary } from '../state/change-index.js'
import { type Write, contentAt, isSame, restoringOp } from '../state/config-tree.js'
import {
  writeRowId,
  type WriteRow,
  type ChangeRow,
  type Staged,
  type Temporary,
} from '../state/records.js'
import type { State } from '../state/state.js'
import { atPath } from '../../approval/forms/path-list.js'

/** Returns the emergency on which a write or deletion rests, unless people have ratified it. */
export function findUnratified(
  state: State,
  write: Omit<WriteRow, 'content'>,
): ChangeRow | undefined {
  const change = state.changes.get(write.restsOn ?? write.changeId)
  if (change?.review === undefined || change.review.ratified !== undefined) return undefined
  // The emergency's own rollback is written under its id too.
  const isItsValue =
    write.restsOn !== undefined || state.activationOf(change)?.index === write.modRevision
  return isItsValue ? change : undefined
}

/** Returns the write or deletion that the one at this index replaced, which is what a rollback restores. */
export function writeBefore(state: State, path: Path, index: Revision): WriteRow | undefined {
  const revision = state.writeIndex.revisionBefore(path, index)
  return revision === undefined ? undefined : state.writes.get(writeRowId(path, revision))
}

export function findUnratifiedBefore(
  state: State,
  path: Path,
  index: Revision,
): ChangeRow | undefined {
  const write = writeBefore(state, path, index)
  const emergency = write && findUnratified(state, write)
  if (emergency?.closed === undefined || emergency.closed.index >= index) return emergency
  // The emergency's rollback left the path alone, because it had the earlier value anyway.
  return findUnratifiedBefore(state, path, state.activationOf(emergency)?.index ?? 0)
}

/** Returns the temporary change whose value the path had before this index, whether or not its time is over. */
export function findTemporaryBefore(
  state: State,
  path: Path,
  index: Revision,
): Temporary | undefined {
  if (predates(state.governance, 'temporaryChanges')) return undefined
  const write = writeBefore(state, path, index)
  const change = write && state.changes.get(write.restsOn ?? write.changeId)
  if (write === undefined || change?.end === undefined) return undefined
  const isItsValue =
    write.restsOn !== undefined || state.activationOf(change)?.index === write.modRevision
  return isItsValue && !atPath(change.end.kept?.paths ?? [], path)
    ? (change as Temporary)
    : undefined
}

export function isOver({ logTime }: State, change: Temporary): boolean {
  return !isTemporary(change) || (change.end.until ?? Infinity) <= logTime
}

/**
 * Marks the writes that undo this activation, so that a value from an emergency or a temporary change still goes with
 * it. In place of a value that has ended, they get the one beneath it.
 */
export function withWhatTheyRestOn(
  state: State,
  undone: Activation,
  writes: readonly Write[],
  { mustEnd = false } = {},
): readonly Write[] {
  if (predates(state.governance, 'authorities')) return writes
  return writes.map((first) => {
    const write = skipEnded(state, first, first.skips ?? undone.index, mustEnd)
    const path = write.op.path
    const below = write.skips ?? undone.index
    const under =
      findUnratifiedBefore(state, path, below) ?? findTemporaryBefore(state, path, below)
    return under === undefined ? write : { ...write, restsOn: under.changeId }
  })
}

/** An end is never refused, so beneath it the unfinished rollouts and lapsed or overdue emergencies are skipped too. */
function skipEnded(state: State, write: Write, below: Revision, isUnderEnd: boolean): Write {
  const { path } = write.op
  const temporary = findTemporaryBefore(state, path, below)
  const [unsettled] = isUnderEnd ? unsettledBefore(state, path, below) : []
  const mayReturn =
    unsettled === undefined ||
    (isUnderReview(unsettled) && (!unsettled.review.overdue || unsettled.review.retiresSecret))
  const gone =
    temporary && isOver(state, temporary)
      ? temporary
      : mayReturn
        ? findUndoneUnderChoice(state, path, below)
        : unsettled
  const own = atPath(state.activationOf(gone)?.written ?? [], path)
  if (own === undefined) return write
  const content = contentAt(state, path, own.previousModRevision)
  return skipEnded(
    state,
    { op: restoringOp(path, content), content, skips: own.modRevision },
    own.modRevision,
    true,
  )
}

/** Returns the write that the activation replaced at this path, if its rollout never reached all readers. */
export function findUnfinishedBefore(
  state: State,
  { index }: Pick<Activation, 'index'>,
  path: Path,
): WriteRow | undefined {
  const write = writeBefore(state, path, index)
  // Old levels overlooked a deletion.
  if (predates(state.governance, 'authorities') && write?.content.kind === 'deleted')
    return undefined
  const writer = write && state.changes.get(write.changeId)
  return isUnfinished(writer) && writer.rollout.moves[0]?.index === write?.modRevision
    ? write
    : undefined
}

/** Yields the unfinished rollouts and unratified emergencies that lie on a path below this index, topmost first. */
export function* unsettledBefore(state: State, path: Path, index: Revision): Generator<ChangeRow> {
  for (let below = index; ;) {
    const staged = findUnfinishedBefore(state, { index: below }, path)
    const change = staged
      ? state.changes.get(staged.changeId)
      : findUnratifiedBefore(state, path, below)
    if (change === undefined) return
    yield change
    below = state.activationOf(change)?.index ?? 0
  }
}

/** Returns an emergency under this one that has lapsed at its other paths, and so cannot lapse here again. */
export function findLapsedUnder(
  state: State,
  path: Path,
  emergency: ChangeRow,
): ChangeRow | undefined {
  if (predates(state.governance, 'lapseByPath')) return undefined
  const under = unsettledBefore(state, path, state.activationOf(emergency)?.index ?? 0)
  const lapsed = [...under].find(
    ({ review, closed }) => review !== undefined && closed !== undefined,
  )
  // A temporary one is skipped, so its value does not come back.
  return lapsed?.end === undefined || atPath(lapsed.end.kept?.paths ?? [], path)
    ? lapsed
    : undefined
}

/** The write that kept an overdue emergency from lapsing is undone, so the next Tick tries again. */
export function retryLapse({ changes }: State, changeId: Hex16, index: Revision): void {
  const change = changes.get(changeId)
  if (change?.review?.overdue === undefined) return
  const { overdue: _overdue, ...review } = change.review
  changes.put(changeId, { ...change, review, updatedIndex: index })
}

/** An overdue emergency waits for a rollout over its paths only while that goes on. */
export function retryLapsesUnder(state: State, { paths, rollout }: Staged, index: Revision): void {
  if (predates(state.governance, 'lapseByPath')) return
  if (state.changeIndex.underReview.size === 0) return
  for (const path of paths) {
    const emergency = findUnratifiedBefore(state, path, rollout.moves[0]?.index ?? 0)
    if (emergency !== undefined && isUnderReview(emergency))
      retryLapse(state, emergency.changeId, index)
  }
}

/**
 * Refuses to bring back what an emergency wrote whose time is over. A change that must end, because it is unratified
 * itself or half rolled out, may uncover an overdue emergency. That one then lapses in turn.
 */
export function checkNotLapsed(
  state: State,
  undone: ChangeRow,
  writes: readonly Write[],
): Refusal | null {
  const mustEnd = isUnderReview(undone) || isUnfinished(undone)
  for (const { op, restsOn } of writes) {
    const top = restsOn === undefined ? undefined : state.changes.get(restsOn)
    if (top?.review === undefined || top.review.ratified !== undefined) continue
    const emergency = findLapsedUnder(state, op.path, top) ?? top
    if (isUnderReview(emergency) && (mustEnd || emergency.review.overdue === undefined)) continue
    const path = op.path
    const by = emergency.changeId
    const message = blockedText.restoresUnratified({ id: by, path })
    return refusal('ROLLBACK_CONFLICT', message, { paths: [{ path, by }] })
  }
  return null
}

/** Reports whether the path holds what this activation wrote, or holds it again and still rests on it. */
export function stillRestsOn(state: State, { index, changeId }: Activation, path: Path): boolean {
  const last = state.writeIndex.lastRevision(path) ?? 0
  return last === index || state.writes.get(writeRowId(path, last))?.restsOn === changeId
}

/**
 * Reports whether only choices within the paths of this activation have written the path since. Those do not stop its
 * rollback, or one person could take it away.
 */
export function isOnlyChosenSince(
  state: State,
  { index, written }: Activation,
  path: Path,
): boolean {
  for (const revision of state.writeIndex.revisionsBefore(path)) {
    if (revision <= index) break
    const writer = state.changes.get(state.writes.get(writeRowId(path, revision))?.changeId ?? '')
    if (
      !writer?.isChoice ||
      !writer.paths.every((each) => atPath(written, each)) ||
      isRollingOut(writer)
    )
      return false
  }
  return true
}

/** Returns the change whose value the path had before this index. It looks past the choices that were undone by then. */
function findHolderBefore(state: State, path: Path, index: Revision): ChangeRow | undefined {
  for (let below = index; ;) {
    const write = writeBefore(state, path, below)
    const writer = write && state.changes.get(write.changeId)
    const activation = state.activationOf(writer)
    if (activation === undefined || activation.index === write?.modRevision) return writer
    if (!writer?.isChoice) return undefined
    below = write?.skips ?? activation.index
  }
}

/** Reports whether no flag was there before this write. */
export function createsFlag(
  { entries }: State,
  { path, modRevision, previousModRevision }: WriteRow,
): boolean {
  const { createRevision = modRevision } = entries.get(vitalPathOf(path)) ?? {}
  return previousModRevision === 0 && createRevision === modRevision
}

/** Returns the change that signed the rules of a step. */
export function findBaseChange(state: State, step: ChangeRow | undefined): ChangeRow | undefined {
  if (step?.stepBase === undefined) return undefined
  const base = state.writes.get(writeRowId(step.paths[0] ?? '', step.stepBase))
  return base && state.changes.get(base.changeId)
}

/** Reports whether the path had, before this index, what the activation wrote there, or a step of that. */
export function holdsValueOf(
  state: State,
  { index }: Activation,
  path: Path,
  below = Infinity,
): boolean {
  const revision = state.writeIndex.revisionBefore(path, below) ?? 0
  if (isSame(contentAt(state, path, revision), contentAt(state, path, index))) return true
  return holdsStepOf(state, index, path, below)
}

/** Reports whether the path had, before `below`, a step that was made from its write at this index. */
export function holdsStepOf(state: State, index: Revision, path: Path, below = Infinity): boolean {
  return (
    hasFeature(state.governance, 'flagSteps') &&
    findHolderBefore(state, path, below)?.stepBase === index
  )
}

/**
 * Returns the paths that a rollback of the change leaves to later choices, so that it turns no switch back. It spares
 * neither the change's own value nor another use of its standing approval, or one person could protect a harmful value.
 */
export function sparedPaths(state: State, change: ChangeRow): readonly Path[] {
  if (predates(state.governance, 'sparedChoices')) return []
  const activation = state.activationOf(change)
  if (activation === undefined) return []
  return change.paths.filter((path) => {
    if (stillRestsOn(state, activation, path) || !isOnlyChosenSince(state, activation, path))
      return false
    if (holdsValueOf(state, activation, path)) return false
    if (lacksSignedDeletion(state, change, activation, path)) return false
    const holder = findHolderBefore(state, path, Infinity)
    return holder?.isChoice === true && holder.standing !== change.standing
  })
}

/** The end of a switch would delete what the change has created. Verifiers believe that only if it was signed with the change. */
function lacksSignedDeletion(
  { governance }: State,
  { end, review }: ChangeRow,
  { grant, written }: Activation,
  path: Path,
): boolean {
  const isSigned = grant?.plan === 'inverse' || end !== undefined || review !== undefined
  return (
    hasFeature(governance, 'signedDeletions') &&
    !isSigned &&
    atPath(written, path)?.previousModRevision === 0
  )
}

/** Returns the change whose value the choice at this index replaced, if that change has been rolled back since. */
export function findUndoneUnderChoice(
  state: State,
  path: Path,
  index: Revision,
): ChangeRow | undefined {
  if (predates(state.governance, 'sparedChoices')) return undefined
  const over = state.changes.get(state.writes.get(writeRowId(path, index))?.changeId ?? '')
  const holder = over?.isChoice && findHolderBefore(state, path, index)
  // A step goes with the change whose rules it has.
  const base = findBaseChange(state, holder)
  const under = (base?.closed?.index ?? 0) < index ? holder : base
  if (under?.closed === undefined || under.closed.index < index) return undefined
  if (state.activationOf(under)?.grant?.stays.includes(path) === true) return undefined
  // Aborted rollouts and lapsed emergencies have rules of their own.
  const [unsettled] = unsettledBefore(state, path, index)
  return unsettled === undefined ? under : undefined
}

/**
 * Refuses to restore a value that was itself not fully rolled out, because the rollback would give it to all readers.
 */
export function checkPreviousRolledOut(
  state: State,
  undone: Activation,
  writes: readonly Write[],
): Refusal | null {
  const names = writes
    .filter(({ op, skips }) => skips === undefined && findUnfinishedBefore(state, undone, op.path))
    .map(({ op }) => op.path)
  if (names.length === 0) return null
  const message = machineText.previousNotRolledOut({ list: names.join(', ') })
  return refusal('ROLLBACK_CONFLICT', message, { paths: names.map((path) => ({ path })) })
}

/** Refuses to go on with a rollout from which a lapse has taken a path, because nobody has approved the rest alone. */
export function checkNotSkipped(state: State, { paths, rollout }: Staged): Refusal | null {
  if (predates(state.governance, 'authorities')) return null
  const index = rollout.moves[0]?.index ?? 0
  // An emergency pauses the rollout, so one that was never paused need not be searched.
  if (rollout.wordsFrom === index) return null
  for (const path of paths) {
    for (const revision of state.writeIndex.revisionsBefore(path)) {
      if (revision <= index) break
      const write = state.writes.get(writeRowId(path, revision))
      // A lapse writes nothing where the emergency has deleted what the rollout created.
      const undoneAt = write && findUnratified(state, write)?.closed?.index
      const isLeft = undoneAt !== undefined && !state.writes.has(writeRowId(path, undoneAt))
      if (write?.skips !== index && !isLeft) continue
      const message =
        state.changes.get(write?.changeId ?? '')?.end === undefined
          ? machineText.lapsedBeneath({ path })
          : `A temporary change has ended at ${path}, which has its earlier value again. Roll this change back, and propose it again.`
      return refusal('HELD', message)
    }
  }
  return null
}
