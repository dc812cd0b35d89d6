/**
 * Counts the replicas of one service with a change and without it, healthy and failing. That is one row of the table
 * from which decide.ts takes the verdict.
 */
import type { Ms } from '../../../core/approval/index.js'
import { filterInSteps } from '../../../base/lists-in-steps.js'
import { minOf } from '../../../base/lists.js'
import type { Steps } from '../../../base/steps.js'
import {
  endedRunsOf,
  failedWithOf,
  firstHarmOf,
  harmedAtOf,
  hasRunWell,
  isControl,
  isDown,
  isFailing,
  isLost,
  togetherMs,
  triedRevisionsOf,
  troubleOf,
} from '../accidents.js'
import { countsAgainst, suspectsOf, type History } from '../blame.js'
import { isAwaitingTurn, isTakingTurn } from '../known-unit.js'
import { provenMs } from '../services.js'
import type { Standing } from '../standing.js'
import type { Counts, KnownUnit } from '../types.js'

/** A failure this soon after a replica took the change is no coincidence. */
const atOnceMs = 500
/** A restart or a failover of something that the replicas call is usually over by then. */
const lastingMs = 60_000
/** Two crashes may be two accidents. */
const relapsesMin = 2
/** In a large fleet, some replica is always failing. */
export const unwellShareMax = 1 / 10

export interface Row {
  readonly with: Counts
  readonly without: Counts
  /** The replicas with the change that fail or are silent. */
  readonly failed: readonly Standing[]
  /** When the first of them did. */
  readonly harmedAt: Ms
  /** True if nothing else has reached one of them between the change and its failure. */
  readonly isLatest: boolean
  /**
   * What the rollout itself shows: a replica refuses the change, or fails with it while others do not. `remaining` means
   * only that a later change was undone in vain.
   */
  readonly harm: 'refused' | 'at once' | 'later' | 'remaining' | 'none'
  /** True if replicas that did not have the change began to fail at about the same time. */
  readonly hasCommonCause: boolean
  /** The replicas that had been running, and have failed with the change for a minute. */
  readonly lasting: number
  /** False if the service was never seen without the change, which may be its first values. */
  readonly hasRunWithout: boolean
}

export interface Moment {
  readonly history: History
  readonly isLastStage: boolean
  readonly nowMs: Ms
}

export function* countRow(service: readonly Standing[], moment: Moment): Steps<Row> {
  const suspected = yield* filterInSteps(service, (one) => countsAgainst(one, moment.history))
  const blamed = new Set(suspected)
  const isAnyHealthy = service.some(isHealthyWith)
  // A failing replica that is just trying the change as its cure has not failed with it.
  const isBeingCured = ({ hasOlderProblem, unit }: Standing): boolean =>
    isAnyHealthy && hasOlderProblem === true && isTakingTurn(unit)
  const hasIt = (one: Standing): boolean =>
    blamed.has(one) || (hasChange(one) && !isBeingCured(one))
  const replicas = currentReplicas(service)
  const having = yield* filterInSteps(replicas, hasIt)
  const failed = [...new Set([...suspected, ...having.filter((one) => isUnhealthy(one))])]
  const harmedAt = firstHarmOf(suspected.length > 0 ? suspected : failed)
  // A replica that is still starting, or that has long been broken, shows nothing.
  const controls = yield* filterInSteps(service.filter(isControl), ({ unit }) =>
    isFailing(unit) ? harmedAtOf(unit) >= harmedAt - togetherMs : unit.revision > 0,
  )
  const unwell = controls.filter(
    (one) => isFailing(one.unit) && (suspected.length > 0 || !hasIt(one)),
  )
  const lasting = yield* filterInSteps(having, (one) => isLasting(one, moment.nowMs))
  return {
    with: count(having, isHealthyWith),
    without: count(replicas.filter((one) => !hasIt(one))),
    failed,
    harmedAt,
    isLatest: suspected.length > 0,
    harm: yield* findHarm({ service, suspected, hasControls: controls.length > 0 }, moment),
    hasCommonCause: unwell.length > controls.length * unwellShareMax,
    lasting: lasting.length,
    hasRunWithout: failed.some(ranWithout),
  }
}

export interface RowAfterRollback extends Pick<Row, 'with' | 'without'> {
  /** True if a replica fails with the old values that had not failed with the change. */
  readonly failsOnlyWithout: boolean
}

/** After a rollback, the replicas with the change are those that have not taken the rollback yet. */
export function countAfterRollback(
  service: readonly Standing[],
  rolledBackAt: number,
): RowAfterRollback {
  const hasTried = ({ unit }: Standing): boolean =>
    triedRevisionsOf(unit).some((revision) => revision >= rolledBackAt)
  const hasIt = (one: Standing): boolean =>
    one.unit.revision >= (one.at ?? Infinity) && one.unit.revision < rolledBackAt && !hasTried(one)
  const replicas = currentReplicas(service)
  // One that has failed with the change, and is new to the old values, shows nothing yet.
  const without = replicas.filter(
    (one) => !hasIt(one) && (one.at === undefined || !isUnhealthy(one) || hasTried(one)),
  )
  const failsOnlyWithout = (one: Standing): boolean =>
    one.at === undefined ? isUnhealthy(one) : (triedRevisionsOf(one.unit)[0] ?? 0) >= rolledBackAt
  return {
    with: count(replicas.filter(hasIt)),
    without: count(without),
    failsOnlyWithout: without.some(failsOnlyWithout),
  }
}

/** A replica that has come back under a new name counts as its failed run, until the new run has lasted. */
function currentReplicas(service: readonly Standing[]): readonly Standing[] {
  const present = service.filter(({ unit }) => !unit.isReplaced)
  const unproven = present.filter(({ unit }) => unit.isSettling === true && !isFailing(unit))
  const replaced = service
    .filter(({ unit }) => unit.isReplaced)
    .sort((a, b) => b.unit.heardAt - a.unit.heardAt)
  return [...present, ...replaced.slice(0, unproven.length)]
}

/** A replica that is starting is in none of the counts. */
function count(replicas: readonly Standing[], isHealthy = isRunning): Counts {
  const unhealthy = replicas.filter(isUnhealthy)
  const { length: silent } = unhealthy.filter((one) => isLost(one.unit) && !keepsCrashing(one))
  return { healthy: replicas.filter(isHealthy).length, failing: unhealthy.length - silent, silent }
}

function hasChange({ at, state, unit }: Standing): boolean {
  if (at === undefined || state === 'heir' || isAwaitingTurn(unit, at)) return false
  return unit.revision >= at || unit.revision === 0 || isTakingTurn(unit)
}

const isUnhealthy = (one: Standing): boolean => isFailing(one.unit) || keepsCrashing(one)

function isRunning(one: Standing): boolean {
  const { presence, revision, isSettling } = one.unit
  return presence === 'reporting' && revision > 0 && !isSettling && !isUnhealthy(one)
}

export const isHealthyWith = (one: Standing): boolean => one.state === 'applied' && isRunning(one)

interface Suspicion {
  readonly service: readonly Standing[]
  /** The replicas whose problem came after the change. */
  readonly suspected: readonly Standing[]
  readonly hasControls: boolean
}

function* findHarm(
  { service, suspected, hasControls }: Suspicion,
  { history, isLastStage }: Moment,
): Steps<Row['harm']> {
  if (suspected.length === 0) return 'none'
  const isProven = hadRunWell(service, firstHarmOf(suspected))
  // A replica that refuses the change is itself well without it.
  const refuses = ({ at = 0, unit }: Standing): boolean =>
    !isDown(unit) && (hasControls || !isProven || history.revisionAt(unit.startedAt) < at)
  if ((yield* filterInSteps(suspected, refuses)).length > 0) return 'refused'
  if (!hasControls && suspected.some(failsLate)) return 'none'

  const { length: well } = service.filter(
    (one) =>
      isLastStage && (isHealthyWith(one) || (isTakingTurn(one.unit) && !isFailing(one.unit))),
  )
  const harmed = yield* filterInSteps(suspected, (one) => {
    // That undoing a later change has not helped says nothing against one that has run well.
    if (isProven && suspectsOf(one.unit, history).length > 0) return false
    if (one.unit.comparison?.changeId !== undefined) return false
    // Some programs take a change by a restart, so the first ones to run it need not have run before.
    if (!hasControls && !hasTakenIt(one) && (isProven || !ranWithout(one))) return false
    // In the last stage, healthy replicas outweigh one that vanishes or is new, and fewer that fail late.
    if (well === 0) return true
    return !isLost(one.unit) && (failsLate(one) ? suspected.length > well : hasTakenIt(one))
  })
  if (harmed.length === 0) return 'none'
  if (!hasControls && harmed.slice(0, 1).some(({ unit }) => suspectsOf(unit, history).length > 0))
    return 'remaining'
  const isAtOnce = suspected.some(({ unit }) => (unit.trouble?.healthyMs ?? 0) < atOnceMs)
  return isAtOnce && !isProven ? 'at once' : 'later'
}

/** A replica with a leak looks well for minutes between its crashes. */
function keepsCrashing({ at = Infinity, unit }: Standing): boolean {
  const { first, relapses = 0 } = unit.follows ?? {}
  return (
    relapses >= relapsesMin && (first?.revision ?? 0) >= at && first?.revision === unit.revision
  )
}

const failsLate = ({ at = Infinity, unit }: Standing): boolean =>
  hasRunWell(unit) && failedWithOf(unit) >= at

const ranWithout = ({ at = 0, unit }: Standing): boolean =>
  (troubleOf(unit)?.earliestRevision ?? 0) < at

/** True if the replica had run other values before. One that dies of a change may never say that it got it. */
function hasTakenIt({ at = 0, unit }: Standing): boolean {
  const revision = failedWithOf(unit)
  return troubleOf(unit)?.hasTakenChange === true || (revision > 0 && revision < at)
}

function isLasting(one: Standing, nowMs: Ms): boolean {
  const { unit } = one
  if (keepsCrashing(one)) return true
  if (isControl(one) || !isFailing(unit) || isLost(unit)) return false
  if (!failsLate(one) && !hasTakenIt(one)) return false
  // A replica that has been started again may be well, so only the time up to its last crash counts.
  const last = unit.trouble ?? unit.follows ?? endedRunsOf(unit).at(-1)?.trouble
  const isStillDown = isDown(unit) && !unit.isReplaced && unit.problem?.kind !== 'died'
  const lastMs = isStillDown ? nowMs : Math.max(last?.lastAt ?? 0, unit.problem?.since ?? 0)
  return lastMs - harmedAtOf(unit) >= lastingMs
}

/** True if one of these replicas, also one that is gone, had run the change well by that time. */
export function hadRunWell(replicas: readonly Standing[], atMs: Ms): boolean {
  const firstAt = minOf(replicas.map(({ at = Infinity }) => at))
  return replicas.some((one) => {
    const { at = Infinity, unit } = one
    if (isHealthyWith(one) && unit.revisionSince + provenMs <= atMs) return true
    return [unit, ...endedRunsOf(unit)].some(
      (run) =>
        failsLate({ ...one, unit: run }) ||
        (failedWithOf(run) >= at && provenRevisionOf(run) >= firstAt),
    )
  })
}

/** A node that has not listened for long knows only `wellRevision`. */
function provenRevisionOf(unit: KnownUnit): number {
  const { provenRevision = 0, wellRevision = 0 } = troubleOf(unit) ?? {}
  return Math.max(provenRevision, wellRevision)
}

/**
 * True for a service that shares values, and has never run without the change. It may lack its own values, or the key
 * of an older secret. A rollback would not help it, and would take values from the services that run.
 */
export function* isNewcomer(
  service: readonly Standing[],
  { isShared, history }: { readonly isShared: boolean; readonly history: History },
): Steps<boolean> {
  const hasSeveralPrefixes = ({ unit }: Standing): boolean =>
    unit.reads.filter((read) => read.endsWith('/')).length > 1
  if (!isShared && !service.every(hasSeveralPrefixes)) return false
  const older = yield* filterInSteps(service, ({ at = Infinity, unit }) => {
    const trouble = troubleOf(unit)
    if (trouble !== undefined) return trouble.earliestRevision > 0 && trouble.earliestRevision < at
    return unit.revision > 0 && history.revisionAt(unit.startedAt) < at
  })
  return older.length === 0
}
