/** The writes that the approval of an active change still covers now. authority.ts checks who asks for them. */
import { hasFeature, predates } from '../../approval/bodies/features.js'
import { freezePathOf } from '../../approval/documents/freeze.js'
import { kindWritten } from '../../approval/documents/registry.js'
import { later } from '../../approval/forms/duration.js'
import { atPath, namePaths } from '../../approval/forms/path-list.js'
import { limits } from '../../approval/limits.js'
import { stepsIn } from '../../approval/rules/standing.js'
import type { ChangeKind, Path } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { invariant } from '../../../base/invariant.js'
import { machineText } from '../../../base/refusals/machine-texts.js'
import { compareCodeUnits } from '../../signing/json.js'
import { checkAfterState } from '../after-state.js'
import type { ReadContext } from '../apply-context.js'
import { checkWritten } from '../check-values.js'
import { checkNoDependents } from '../dependencies.js'
import type { Activation, Grant } from '../events.js'
import { freezeObstacle } from '../freezes.js'
import { checkRewriteUndoable, checkSplitsNothing } from '../readers/same-readers.js'
import { refuse, type Refused } from '../refused.js'
import { isRollingOut, isTemporary, isUnderReview } from '../state/change-index.js'
import { lastWriter, type Write } from '../state/config-tree.js'
import { inOwnSlice, loadHistory } from '../state/large-change.js'
import type { ChangeRow } from '../state/records.js'
import type { State } from '../state/state.js'
import { usableGrant, grantInForce } from './grant.js'
import { overwrittenPaths, restoredBy } from './plan.js'
import {
  checkPreviousRolledOut,
  checkNotLapsed,
  withWhatTheyRestOn,
  stillRestsOn,
  isOnlyChosenSince,
  findTemporaryBefore,
  sparedPaths,
  holdsValueOf,
  holdsStepOf,
} from './rests-on.js'
import { checkRestoresNoAccess } from './revocations.js'

interface Writes {
  readonly kind: 'covered'
  readonly writes: readonly Write[]
}

export type Covered = Writes | Refused

export type CoveredByGrant =
  | (Writes & { readonly activation: Activation; readonly grant: Grant })
  | Refused

/** The pre-approved rollback. The values of its own plan are new to readers, so every ordinary freeze stops them too. */
export function findRollback(context: ReadContext, change: ChangeRow): CoveredByGrant {
  const found = usableGrant(context, change)
  if (found.kind === 'refused') return found
  const { activation, grant } = found
  const undoing = findUndoing(context, change, activation, grant)
  if (undoing.kind === 'refused') return undoing
  const obstacle = undoingObstacle(context, change, grant, undoing.writes)
  return obstacle === null ? { ...undoing, activation, grant } : refuse(obstacle)
}

function undoingObstacle(
  context: ReadContext,
  change: ChangeRow,
  grant: Grant,
  writes: readonly Write[],
): Refusal | null {
  if (predates(context.state.governance, 'authorities')) return null
  const own = kindWritten(change)
  if (own === 'freeze') return null
  const kinds: ChangeKind[] = grant.plan === 'ops' ? ['rollback', own] : ['rollback']
  const ops = writes.map(({ op }) => op)
  return (
    checkRestoresNoAccess(context, change, ops) ??
    checkRewriteUndoable(context, change) ??
    freezeObstacle(context, change, { kinds, ops }) ??
    checkNoDependents(context.state, change)
  )
}

/** The end of an unfinished rollout at a restore, whose signers sign the resulting state, or before a lapse. */
export function findAbort(context: ReadContext, change: ChangeRow): Covered {
  invariant(isRollingOut(change), 'An abort undoes a change that has reached everybody.')
  const found = grantInForce(context, change)
  return found.kind === 'refused'
    ? found
    : findUndoing(context, change, found.activation, found.grant)
}

function findUndoing(
  context: ReadContext,
  change: ChangeRow,
  activation: Activation,
  grant: Grant,
): Covered {
  const { state } = context
  loadHistory(state, change)
  const { changeId, written } = activation
  const writes = inOwnSlice(state, `undoing ${changeId}`, written, () => {
    const over = overwrittenPaths(state, change)
    const restored = restoredBy(context, change, grant, written).filter(
      ({ op }) => !atPath(over, op.path),
    )
    return grant.plan === 'inverse' ? withWhatTheyRestOn(state, activation, restored) : restored
  })
  return inOwnSlice(state, `covering ${changeId}`, writes, () => {
    const whole = coverRestored(context, change, activation, writes, { overChoices: true })
    if (whole.kind === 'refused' || grant.plan !== 'inverse') return whole
    const spared = sparedPaths(state, change)
    return { ...whole, writes: whole.writes.filter(({ op }) => !atPath(spared, op.path)) }
  })
}

export function coverRestored(
  context: ReadContext,
  change: ChangeRow,
  activation: Activation,
  restored: readonly Write[],
  { overChoices = false } = {},
): Covered {
  const { state } = context
  const ops = restored.map(({ op }) => op)
  const paths = ops.map(({ path }) => path)
  const conflict =
    checkUntouched(state, activation, paths, overChoices) ??
    checkPreviousRolledOut(state, activation, restored) ??
    checkNotLapsed(state, change, restored) ??
    checkAfterState(context, { kind: change.kind, ops }) ??
    checkSplitsNothing(context, ops) ??
    checkWritten(
      context,
      restored.map(({ op, content }) => ({ path: op.path, content })),
    )
  if (conflict !== null) return refuse(conflict)
  return { kind: 'covered', writes: withoutIdleDeletions(state, restored) }
}

/** Deleting a path that does not exist would be a write without a new revision. A deletion that may end or lapse needs one, to find its path. */
export function withoutIdleDeletions(state: State, writes: readonly Write[]): readonly Write[] {
  const mayEnd = (change: ChangeRow | undefined): boolean =>
    change !== undefined &&
    ((hasFeature(state.governance, 'uncoveredDeletions') && isUnderReview(change)) ||
      isTemporary(change))
  return writes.filter(
    ({ op, content, restsOn }) =>
      content !== undefined ||
      state.entries.has(op.path) ||
      (restsOn !== undefined && mayEnd(state.changes.get(restsOn))),
  )
}

/** Refuses if a path was written since, because the rollback would undo that write too. */
function checkUntouched(
  state: State,
  activation: Activation,
  paths: readonly Path[],
  overChoices: boolean,
): Refusal | null {
  const since = paths.filter((path) => !stillRestsOn(state, activation, path))
  if (since.length === 0) return null
  // A rollout can always be aborted, whatever lies between it and its step.
  const isAbort = isRollingOut(state.changes.get(activation.changeId))
  const isChosen = (path: Path): boolean =>
    (isAbort && holdsStepOf(state, activation.index, path)) ||
    isOnlyChosenSince(state, activation, path)
  const areChosen = overChoices && since.every(isChosen)
  if (areChosen && paths.some((path) => hasOrRegains(state, activation, path))) return null
  if (areChosen && returnsByStep(state, activation)) return null
  return refusal('ROLLBACK_CONFLICT', machineText.writtenSince({ list: namePaths(since) }), {
    paths: since.map((path) => ({ path, by: lastWriter(state, path) ?? '' })),
  })
}

/** Reports whether the path has what the activation wrote, or gets that again when the temporary changes over it end. */
function hasOrRegains(state: State, activation: Activation, path: Path, below = Infinity): boolean {
  if (holdsValueOf(state, activation, path, below)) return true
  const over = state.activationOf(findTemporaryBefore(state, path, below))
  if (over === undefined) return false
  // What lies beneath an older change is not from this activation, even if it has the same value.
  if (hasFeature(state.governance, 'regainedValues') && over.index < activation.index) return false
  return hasOrRegains(state, activation, path, over.index)
}

/** Reports whether the activation wrote rules of a flag that only a switch covers, so that a step would bring them back. */
function returnsByStep(state: State, { changeId, grant }: Activation): boolean {
  const { governance, changes } = state
  const change = changes.get(changeId)
  if (!hasFeature(governance, 'rulesUnderSwitches') || grant?.plan !== 'inverse') return false
  if (change === undefined || change.isChoice) return false
  const spared = sparedPaths(state, change)
  return [...governance.standing.values()].flatMap(stepsIn).some(({ path }) => atPath(spared, path))
}

/**
 * Detectors may freeze the paths of the change's rules that have `freeze`. They ask for it if the change cannot be
 * rolled back, which is not checked here. They can do so once for each change, and the freeze expires. People lift or
 * replace it by a change.
 */
export function findFreeze(context: ReadContext, change: ChangeRow): CoveredByGrant {
  const { state, reader } = context
  const { changeId } = change
  const found = usableGrant(context, change)
  if (found.kind === 'refused') return found
  const { rules, terms } = reader.binding(change)
  if (terms.freezeMs === null) {
    const message = 'No rule of this change lets detectors freeze anything.'
    return refuse(refusal('NO_GRANT', message, { changeId }))
  }
  const path = freezePathOf(changeId)
  if (state.writeIndex.revisions(path).length > 0) {
    const message = machineText.frozenAlready({ id: changeId })
    return refuse(refusal('GRANT_USED', message, { path }))
  }
  const globs = rules.flatMap(({ rule }) =>
    rule.rollback?.plan === 'inverse' && rule.rollback.freeze !== undefined ? rule.paths : [],
  )
  const value = {
    paths: [...new Set(globs)].sort(compareCodeUnits).slice(0, limits.freezeGlobsMax),
    from: state.logTime,
    until: later(state.logTime, terms.freezeMs),
    reason: machineText.freezeReason({ id: changeId }),
  }
  const write = { op: { action: 'put', path, value }, content: { kind: 'value', value } } as const
  return { ...found, kind: 'covered', writes: [write] }
}
