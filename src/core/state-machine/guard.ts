/**
 * The conditions for activating a change. All are evaluated at the index at which the activation would happen. Apply
 * stops at the first obstacle; `show` lists them all, in the order of docs/reference/approval-model.md.
 */
import { predates } from '../approval/bodies/features.js'
import { later } from '../approval/forms/duration.js'
import { namePaths } from '../approval/forms/path-list.js'
import { ticketRefusal } from '../approval/rules/tickets.js'
import { nextOpening } from '../approval/rules/windows.js'
import type { Ms, PathRevision, ProposeBody } from '../approval/types.js'
import { type Refusal, refusal } from '../../base/errors.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import { findJoining } from './services/pending.js'
import { checkAfterState, isRemoval, isWeakening, setsClock } from './after-state.js'
import type { ReadContext } from './apply-context.js'
import { failedCheckObstacle, pendingCheckObstacle } from './checks/standing.js'
import { evaluateApprovals, missingApprovalsText, riskDeadline } from './counted-approvals.js'
import { dependencyObstacle } from './dependencies.js'
import { checkInnerLayouts } from './check-inner-layouts.js'
import { checkEmergencyReach } from './emergency-reach.js'
import { secretsObstacle } from './federation/local-secrets.js'
import { checkFiles } from './files/check-files.js'
import { freezeObstacle } from './freezes.js'
import { promotedAt, promotionObstacle } from './promotion/obstacle.js'
import { checkSchemaAuthor } from './readers/right-to-read.js'
import { checkReaders } from './readers/same-readers.js'
import { checkStaged, checkTarget } from './rollback/plan.js'
import { runningBakes, type RunningBake } from './running-bakes.js'
import {
  baseRevisions,
  checkReplacement,
  findReplaced,
  replacedObstacle,
} from './stages/replacement.js'
import { stagesObstacle } from './stages/required.js'
import { inOwnSlice, loadValues } from './state/large-change.js'
import type { ChangeRow } from './state/records.js'
import { notCovered } from '../approval/rules/standing.js'
import { invariant } from '../../base/invariant.js'
import { checkStandingApproval } from './standing/reach.js'
import { checkUse, isChoice } from './standing/use.js'
import { checkTemporary } from './temporary/begin.js'
import { findExtended } from './temporary/extension.js'

/** Returns an obstacle, or null if the change can be activated at this index. */
export function firstObstacle(context: ReadContext, change: ChangeRow): Refusal | null {
  return firstOwnObstacle(context, change) ?? replacedObstacle(context, change)
}

/** The same, apart from a rollout that the change replaces. */
export function firstOwnObstacle(context: ReadContext, change: ChangeRow): Refusal | null {
  // Cheap checks come first. Here it matters only whether there is an obstacle, not which.
  const waits = setsClock(change)
    ? null
    : (timeObstacle(context, change) ??
      dependencyObstacle(context, change) ??
      bakeObstacle(context, change) ??
      promotionObstacle(context, change))
  return (
    waits ??
    secretsObstacle(context, change) ??
    deadlineObstacle(context, change) ??
    approvalObstacle(context, change) ??
    useObstacle(context, change) ??
    baseObstacle(context, change) ??
    afterStateObstacle(context, change) ??
    ticketObstacle(context, change) ??
    stagesObstacle(context, change) ??
    failedCheckObstacle(context, change) ??
    pendingCheckObstacle(context, change)
  )
}

/** A choice waits for nothing: its standing approval has had the approvals, the risk report and the checks. */
export function choiceObstacle(context: ReadContext, change: ChangeRow): Refusal | null {
  invariant(
    isChoice(context.state, context.reader.body(change)),
    'A change without approvals is no choice.',
  )
  return (
    useObstacle(context, change) ??
    baseObstacle(context, change) ??
    afterStateObstacle(context, change)
  )
}

function useObstacle(context: ReadContext, change: ChangeRow): Refusal | null {
  const body = context.reader.body(change)
  if (body.standing === undefined) return null
  if (!change.isChoice && isChoice(context.state, body))
    return notCovered(body.standing, 'has no forms any more')
  return checkUse(context, body, context.reader.binding(change), () => context.reader.parts(change))
}

export function allObstacles(context: ReadContext, change: ChangeRow): readonly Refusal[] {
  const timed = [riskObstacle, timingObstacle, freezeObstacle, dependencyObstacle, bakeObstacle]
  const possible = [
    approvalObstacle,
    useObstacle,
    baseObstacle,
    afterStateObstacle,
    ticketObstacle,
    secretsObstacle,
    stagesObstacle,
    promotionObstacle,
    failedCheckObstacle,
    pendingCheckObstacle,
    ...(setsClock(change) ? [] : timed),
    replacedObstacle,
    deadlineObstacle,
  ]
  const found: Refusal[] = []
  for (const obstacleIn of possible) {
    const obstacle = obstacleIn(context, change)
    if (obstacle !== null) found.push(obstacle)
  }
  return found
}

/**
 * Returns the earliest known time at which the delay, schedule, windows, promotion and risk timeout allow activation.
 * The `use` deadline counts from it. Undefined if the windows never overlap.
 */
export function earliestActivation(
  context: ReadContext,
  change: ChangeRow,
  from: Ms,
  notBeforeAnyway: Ms = from,
): Ms | undefined {
  if (setsClock(change)) return from
  const { rules, terms } = context.reader.binding(change)
  const delay = isWeakening(context, change) ? terms.weakeningDelayMs : 0
  const isRiskKnown = !terms.asksRisk || change.risk !== undefined
  const riskUntil = isRiskKnown
    ? from
    : later(change.openFrom ?? from, context.constants.riskTimeoutMs)
  const notBefore = context.reader.body(change).schedule?.notBefore ?? from
  const promoted = promotedAt(context, change).at
  const earliest = Math.max(later(from, delay), notBefore, riskUntil, promoted, notBeforeAnyway)
  return nextOpening(rules, earliest) ?? undefined
}

/** Returns when the bakes (observation periods) on these paths end, or `unknown` if one has not started yet. */
export function bakedUntil(context: ReadContext, change: ChangeRow): Ms | 'unknown' | undefined {
  let until: Ms | undefined
  for (const bake of bakesUnder(context, change)) {
    if (bake.until === undefined) return 'unknown'
    until = Math.max(until ?? 0, bake.until)
  }
  return until
}

/** Returns the running bakes on this change's paths that it must wait for. */
export function bakesUnder(
  { state, reader }: ReadContext,
  change: ChangeRow,
): readonly RunningBake[] {
  if (change.kind === 'emergency' || isRemoval(state, reader.body(change))) return []
  // A rollback, a replacement and an extension do not wait for the bake of the change that they end.
  const body = reader.body(change)
  const target = (body.target ?? findReplaced(state, body) ?? findExtended(state, body))?.changeId
  return runningBakes(state, change).filter((bake) => bake.change !== target)
}

export function approvalObstacle(context: ReadContext, change: ChangeRow): Refusal | null {
  const verdict = evaluateApprovals(context, change)
  if (verdict.reached) return null
  return refusal('NOT_APPROVED', missingApprovalsText(verdict), { floor: verdict.floor })
}

/** A rule may have begun to ask for a ticket since the change was proposed. */
function ticketObstacle({ reader }: ReadContext, change: ChangeRow): Refusal | null {
  return ticketRefusal(reader.binding(change).rules, reader.body(change))
}

function baseObstacle(context: ReadContext, change: ChangeRow): Refusal | null {
  const body = context.reader.body(change)
  const moved = checkBase(context, body)
  if (moved !== null || body.target === undefined) return moved
  return checkTarget(context, body, context.reader.parts(change))
}

/** Checks the base revisions and asserts, at proposal (check 13) and before activation. */
export function checkBase(
  { state }: Pick<ReadContext, 'state'>,
  body: ProposeBody,
): Refusal | null {
  const unfit = checkReplacement(state, body)
  if (unfit !== null) return unfit
  const revisionAt = baseRevisions(state, body)
  const moved = (expected: readonly PathRevision[]) =>
    expected
      .filter(({ path, modRevision }) => modRevision !== revisionAt(path))
      .map(({ path, modRevision }) => ({ path, expected: modRevision, actual: revisionAt(path) }))
  loadValues(state, body.base)
  const base = inOwnSlice(state, 'base', body.base, () => moved(body.base))
  if (base.length > 0) {
    const paths = namePaths(base.map(({ path }) => path))
    return refusal('STALE_BASE', machineText.baseMoved({ list: paths }), { paths: base })
  }
  const asserts = moved(body.asserts ?? [])
  if (asserts.length > 0) {
    const paths = asserts.map(({ path }) => path).join(', ')
    return refusal('ASSERT_FAILED', machineText.assertMoved({ list: paths }), { paths: asserts })
  }
  return null
}

function afterStateObstacle(context: ReadContext, change: ChangeRow): Refusal | null {
  const body = context.reader.body(change)
  return (
    checkAfterState(context, body, undefined, findJoining(context, body)) ??
    checkStandingApproval(context, body, context.reader.binding(change)) ??
    checkTemporary(context, body) ??
    checkEmergencyReach(context.state, body, context.reader.binding(change), () =>
      context.reader.parts(change),
    ) ??
    (predates(context.state.governance, 'rightToRead') ? null : checkSchemaAuthor(context, body)) ??
    context.reader.valueFault(change) ??
    checkReaders(context, body, change.contentDigest, () => context.reader.parts(change)) ??
    checkInnerLayouts(context.state, body, context.reader.binding(change)) ??
    checkFiles(context.state, body, change.contentDigest, () => context.reader.parts(change)) ??
    checkStaged(context, body, context.reader.binding(change))
  )
}

function timeObstacle(context: ReadContext, change: ChangeRow): Refusal | null {
  return (
    riskObstacle(context, change) ??
    timingObstacle(context, change) ??
    freezeObstacle(context, change)
  )
}

/** A rule with `risk` waits for a report, or else for the timeout. */
function riskObstacle(context: ReadContext, change: ChangeRow): Refusal | null {
  if (change.risk !== undefined || !context.reader.binding(change).terms.asksRisk) return null
  const at = riskDeadline(context, change)
  if (at === undefined) {
    return refusal('NOT_APPROVED', machineText.riskTimeoutNotStarted)
  }
  if (context.state.logTime >= at) return null
  return refusal('NOT_APPROVED', machineText.riskPending, { next: at })
}

export function timingObstacle(context: ReadContext, change: ChangeRow): Refusal | null {
  const { logTime } = context.state
  const { rules, terms } = context.reader.binding(change)
  const notBefore = context.reader.body(change).schedule?.notBefore
  if (notBefore !== undefined && logTime < notBefore) {
    return refusal('OUTSIDE_WINDOW', machineText.notScheduledYet, { next: notBefore })
  }
  const delay = terms.weakeningDelayMs
  if (delay > 0 && change.approvedIndex !== undefined && isWeakening(context, change)) {
    if (change.useFrom === undefined) {
      return refusal('OUTSIDE_WINDOW', machineText.delayNotStarted)
    }
    const at = later(change.useFrom, delay)
    if (logTime < at) {
      return refusal('OUTSIDE_WINDOW', machineText.delayed, { next: at })
    }
  }
  const next = nextOpening(rules, logTime)
  if (next === logTime) return null
  return next === null
    ? refusal('OUTSIDE_WINDOW', machineText.windowsNeverMeet)
    : refusal('OUTSIDE_WINDOW', machineText.outsideWindow, { next })
}

function bakeObstacle(context: ReadContext, change: ChangeRow): Refusal | null {
  const until = bakedUntil(context, change)
  if (until === undefined) return null
  return refusal(
    'OVERLAPS_BAKE',
    machineText.overlapsBake,
    until === 'unknown' ? undefined : { next: until },
  )
}

function deadlineObstacle({ state }: ReadContext, change: ChangeRow): Refusal | null {
  const deadline = deadlineOf(change)
  if (deadline === undefined || state.logTime < deadline) return null
  return refusal('EXPIRED', 'The deadline of the change has passed.', { deadline })
}

/** Returns when the change expires in its current state, or undefined before its first Tick. */
export function deadlineOf(change: ChangeRow): Ms | undefined {
  const own = change.state === 'APPROVED' ? change.useDeadline : change.openDeadline
  if (own === undefined) return change.lifeDeadline
  return change.lifeDeadline === undefined ? own : Math.min(own, change.lifeDeadline)
}
