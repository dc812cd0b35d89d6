import { featureLevelPath } from '../../../core/approval/bodies/features.js'
import {
  standingWrittenBy,
  type Hex16,
  type Id,
  type Ms,
  type Path,
  type Revision,
} from '../../../core/approval/index.js'
import { isMember, isOpen, possibleApprovers, replacesPath } from '../../../core/approval/index.js'
import type { Refusal } from '../../../base/errors.js'
import { minOf } from '../../../base/lists.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { findDependents } from '../../../core/state-machine/dependencies.js'
import { checkSameEpoch } from '../../../core/state-machine/epoch/earlier-changes.js'
import type { Grant, Activation } from '../../../core/state-machine/events.js'
import { refuse } from '../../../core/state-machine/refused.js'
import { findRollback, type Covered } from '../../../core/state-machine/rollback/covered.js'
import { validRequests, grantUntil, groupsOf } from '../../../core/state-machine/rollback/grant.js'
import { decideGrant, overwrittenPaths } from '../../../core/state-machine/rollback/plan.js'
import {
  checkPreviousRolledOut,
  stillRestsOn,
  writeBefore,
  sparedPaths,
} from '../../../core/state-machine/rollback/rests-on.js'
import { lastWriter, type Write } from '../../../core/state-machine/state/config-tree.js'
import { loadHistory, inOwnSlice } from '../../../core/state-machine/state/large-change.js'
import {
  indexOfActivationRowId,
  type ChangeRow,
} from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import type { RollbackStep, RollbackView } from '../views.js'
import { actingTriggers } from './acting-triggers.js'
import { suspendedByRollback } from '../standing/standing-warnings.js'
import { findReturning } from '../../../core/state-machine/temporary/returning.js'
import { hasEnded, isTemporary } from '../../../core/state-machine/state/change-index.js'

/** Returns undefined for a change that was closed before activation. */
export function rollbackView(context: ReadContext, change: ChangeRow): RollbackView | undefined {
  const level = change.paths.filter((path) => path === featureLevelPath)
  if (isOpen(change)) {
    if (standingWrittenBy(context.reader.body(change).ops))
      return { ...nothing, state: 'none', why: 'standing' }
    const found = decideGrant(context, change)
    if (found.kind === 'none') return { ...nothing, stays: level, state: 'none', why: found.why }
    const { grant } = found
    return { ...shown(context, change, grant), state: 'planned', why: '' }
  }
  const activation = context.state.activationOf(change)
  if (activation === undefined) return undefined
  if (change.closed !== undefined && hasEnded(change))
    return { ...nothing, state: 'closed', why: 'It was temporary, and has ended.' }
  loadHistory(context.state, change)
  const over = overwrittenPaths(context.state, change)
  const isActive = change.state === 'ACTIVE'
  const dependents = isActive ? findDependents(context.state, change) : []
  const later = isActive && over.length === 0 ? buildingOn(context, change) : []
  const first = [...new Set([...dependents, ...later])]
  const ended = activation.grant && checkSameEpoch(context.state, change)
  const found = ended ? refuse(ended) : findRollback(context, change)
  const obstacle = found.kind === 'refused' ? (overRollout(context, change) ?? found.refusal) : null
  const cause = obstacle === null ? { why: '' } : { why: obstacle.message, code: obstacle.code }
  const state = found.kind === 'covered' ? 'open' : 'closed'
  const { grant } = found.kind === 'covered' ? found : activation
  // A temporary change can be ended without a grant, and its signer is shown which values return.
  const ending =
    state === 'closed' && isTemporary(change) ? findReturning(context, change).writes : []
  const spared = isActive && over.length === 0 ? leftToChoices(context.state, change, found) : []
  if (grant === undefined) {
    const steps = ending.map(({ op }): RollbackStep => ({
      path: op.path,
      does: op.action === 'put' ? 'restores' : 'deletes',
    }))
    return {
      ...nothing,
      steps: withSkips(context.state, steps, ending),
      stays: [...spared, ...level],
      state,
      ...cause,
      first,
    }
  }
  const until = grantUntil(change, grant)
  const planned = shown(context, change, {
    ...grant,
    stays: [...new Set([...grant.stays, ...over, ...spared])],
  })
  const writes = found.kind === 'covered' ? found.writes : []
  const closes = madeStale(context, change, writes)
  const overwrites = later.length === 0 ? [] : overwrittenChoices(context.state, activation, writes)
  const suspends = state === 'open' ? suspendedByRollback(context.state, change) : []
  return {
    ...planned,
    steps: withSkips(context.state, planned.steps, [...writes, ...ending]),
    state,
    ...cause,
    first: first.filter(
      (id) => (state !== 'open' && spared.length === 0) || !context.state.changes.get(id)?.isChoice,
    ),
    ...(overwrites.length > 0 && { overwrites }),
    ...(suspends.length > 0 && { suspends }),
    ...(closes.length > 0 && { closes }),
    asked: [...validRequests(context, change.changeId).keys()].sort(compareCodeUnits),
    ...(until !== undefined && { until }),
  }
}

/** Without a grant, this is what a proposed rollback leaves out. That must keep at least one path. */
function leftToChoices(state: State, change: ChangeRow, found: Covered): readonly Path[] {
  const spared = sparedPaths(state, change)
  if (found.kind === 'refused') return spared.length < change.paths.length ? spared : []
  return spared.filter((path) => !found.writes.some(({ op }) => op.path === path))
}

/** Unlike a missing grant, this also stops a proposed rollback, so it is the reason to show. */
function overRollout({ state, reader }: ReadContext, change: ChangeRow): Refusal | null {
  const activation = state.activationOf(change)
  if (change.kind !== 'emergency' || change.state !== 'ACTIVE' || !activation) return null
  const writes = reader.body(change).ops.map((op) => ({ op, content: undefined }))
  return checkPreviousRolledOut(state, activation, writes)
}

/** Only choices can lie over a change that can still be rolled back. */
function overwrittenChoices(
  state: State,
  activation: Activation,
  writes: readonly Write[],
): readonly Hex16[] {
  return inOwnSlice(state, `choices over ${activation.changeId}`, activation.written, () => {
    const since = writes.filter(({ op }) => !stillRestsOn(state, activation, op.path))
    const writers = new Set(since.flatMap(({ op }) => lastWriter(state, op.path) ?? []))
    return [...writers].filter((id) => state.changes.get(id)?.state === 'ACTIVE')
  })
}

/** In place of a temporary value that has ended, the rollback restores what lay beneath it. */
function withSkips(
  state: State,
  steps: readonly RollbackStep[],
  writes: readonly Write[],
): readonly RollbackStep[] {
  const skipping = new Map<Path, RollbackStep>()
  for (const {
    op: { path, action },
    skips,
  } of writes) {
    if (skips === undefined) continue
    const skipsTo = action === 'put' ? (writeBefore(state, path, skips)?.modRevision ?? 0) : 0
    skipping.set(path, { path, does: action === 'put' ? 'restores' : 'deletes', skipsTo })
  }
  return skipping.size === 0 ? steps : steps.map((step) => skipping.get(step.path) ?? step)
}

function madeStale(
  { state }: ReadContext,
  { changeId }: ChangeRow,
  writes: readonly Write[],
): readonly Hex16[] {
  const { changeIndex } = state
  const replacements = changeIndex.openOn([replacesPath(changeId)])
  return [...changeIndex.openOn(writes.map(({ op }) => op.path))]
    .filter((id) => !replacements.has(id))
    .sort(compareCodeUnits)
}

const nothing = {
  steps: [],
  stays: [],
  by: [],
  people: [],
  asked: [],
  triggers: [],
  first: [],
  forMs: 0,
} as const

function shown(
  context: ReadContext,
  change: ChangeRow,
  grant: Grant,
): Omit<RollbackView, 'state' | 'why'> {
  const { stays, by, forMs } = grant
  const granted = context.state.activationOf(change) ?? context.reader.body(change)
  const triggers = actingTriggers(
    context.state,
    { ...granted, paths: change.paths },
    grant.triggers,
  )
  const expectedMs = change.state === 'ROLLED_BACK' ? undefined : expected(context)
  return {
    stays,
    by,
    triggers,
    forMs,
    asked: [],
    first: [],
    steps: stepsOf(context, change, grant),
    people: possibleRequesters(context, grant),
    ...(expectedMs !== undefined && { expectedMs }),
  }
}

function stepsOf(
  { reader }: ReadContext,
  change: ChangeRow,
  { plan, stays }: Grant,
): readonly RollbackStep[] {
  const { base, rollback } = reader.body(change)
  if (plan === 'ops') {
    const { ops = [] } = rollback ?? {}
    return ops
      .filter(({ path }) => !stays.includes(path))
      .map(({ path, action }) => ({ path, does: action === 'put' ? 'writes' : 'deletes' }))
  }
  return base
    .filter(({ path }) => !stays.includes(path))
    .map(({ path, modRevision }) => ({ path, does: modRevision === 0 ? 'deletes' : 'restores' }))
}

function possibleRequesters({ state }: ReadContext, grant: Grant): readonly Id[] {
  const { governance } = state
  const groups = groupsOf(grant)
  return [...possibleApprovers(governance)]
    .filter((person) => groups.some((group) => isMember(governance, group, person)))
    .sort(compareCodeUnits)
}

/** Bounds the rows read, because the leader has other work meanwhile. */
const laterMax = 200

/**
 * Returns the active changes that later wrote its paths, or the paths of such a change in turn, newest first. Rolling
 * them back in this order clears the way.
 */
function buildingOn(
  { state, reader }: ReadContext,
  { changeId, activation = '' }: ChangeRow,
): readonly Hex16[] {
  const { index = 0, written = [] } = state.activations.get(activation) ?? {}
  const isLast = (path: Path): boolean => state.writeIndex.lastRevision(path) === index
  if (written.every(({ path }) => isLast(path))) return []
  const paths = new Set(written.map(({ path }) => path))
  const found = new Set<Hex16>()
  const undone = new Set<Hex16>()
  let looked = 0
  let next = index
  for (const id of state.writeIndex.activationsFrom(activation)) {
    if (id === activation) continue
    if (++looked > laterMax) break
    const at = indexOfActivationRowId(id)
    if (at > next) next = firstWriteFrom(state, paths, at)
    if (at < next) continue
    const later = state.activations.get(id)
    if (later?.written.some(({ path }) => paths.has(path)) !== true) continue
    for (const { path } of later.written) paths.add(path)
    const row = state.changes.get(later.changeId)
    if (row === undefined || row.changeId === changeId) continue
    if (row.state !== 'ACTIVE') {
      if (row.kind !== 'rollback') undone.add(row.changeId)
      continue
    }
    // A later change and its rollback cancel out.
    const target = row.kind === 'rollback' ? reader.body(row).target : undefined
    if (target === undefined || !undone.has(target.changeId)) found.add(row.changeId)
  }
  return [...found].reverse()
}

/** With more paths, reading a row is cheaper than looking each of them up. */
const lookedUpPathsMax = 16

/** Returns an index before which, from `index` on, none of these paths was written. */
function firstWriteFrom(
  { writeIndex }: State,
  paths: ReadonlySet<Path>,
  index: Revision,
): Revision {
  if (paths.size > lookedUpPathsMax) return index
  return minOf([...paths].map((path) => writeIndex.revisionAfter(path, index - 1) ?? Infinity))
}

/** Returns the 90th percentile of the latest rollbacks' durations, from the first request to the effect. */
function expected({ state }: ReadContext): Ms | undefined {
  const [oldest = ''] = state.writeIndex.latestActivations(laterMax)
  const tookMs: Ms[] = []
  // Reads only the rollbacks among those activations, because the row of a bulk import is large.
  for (const [[index = 0], listed] of state.changeList.inOrder('rolledBack')) {
    if (index < indexOfActivationRowId(oldest)) break
    const took = timeOfRollback(state, listed.changeId)
    if (took !== undefined) tookMs.push(took)
  }
  return tookMs.sort((a, b) => a - b)[Math.ceil(0.9 * tookMs.length) - 1]
}

/** A cache. A change is rolled back only once. */
const knownTimes = new WeakMap<State, Map<Hex16, Ms | undefined>>()

function timeOfRollback(state: State, changeId: Hex16): Ms | undefined {
  const known = knownTimes.get(state) ?? new Map<Hex16, Ms | undefined>()
  knownTimes.set(state, known)
  if (known.has(changeId)) return known.get(changeId)
  const activation = state.activations.get(state.changes.get(changeId)?.takenBack ?? '')
  if (activation === undefined) return undefined
  const askedAt =
    activation.mode === 'rollback'
      ? state.decisionIndex.of(changeId).find(({ word }) => word === 'rollback')?.at
      : state.changes.get(activation.changeId)?.openedAt
  const took = askedAt === undefined ? undefined : activation.at - askedAt
  if (known.size > 2 * laterMax) known.clear()
  // A later index belongs to a preview's transaction, which will be dropped.
  if (activation.index <= state.stored.appliedIndex) known.set(changeId, took)
  return took
}
