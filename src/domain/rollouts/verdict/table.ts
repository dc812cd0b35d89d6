/**
 * Counts the replicas of one service with a change and without it, healthy and failing. That is one row of the table
 * from which decide.ts takes the verdict.
 */
import type { Ms } from '../../../core/approval/index.js'
import { filterInSteps } from '../../../base/lists-in-steps.js'
import type { Steps } from '../../../base/steps.js'
import {
  firstHarmOf,
  harmedAtOf,
  isControl,
  isFailing,
  isLost,
  togetherMs,
  triedRevisionsOf,
  troubleOf,
} from '../accidents.js'
import { countsAgainst, type History } from '../blame.js'
import { isAwaitingTurn, isTakingTurn } from '../known-replica.js'
import type { ReplicaProgress } from '../replica-progress.js'
import type { HealthCounts } from '../types.js'
import { findHarm, type Harm } from './harm.js'
import {
  isHealthyWith,
  isLasting,
  isRunning,
  isUnhealthy,
  keepsCrashing,
  ranWithout,
} from './health.js'

/** In a large fleet, some replica is always failing. */
export const unwellShareMax = 1 / 10

export interface VerdictTableRow {
  readonly with: HealthCounts
  readonly without: HealthCounts
  /** The replicas with the change that fail or are silent. */
  readonly failed: readonly ReplicaProgress[]
  /** When the first of them did. */
  readonly harmedAt: Ms
  /** True if nothing else has reached one of them between the change and its failure. */
  readonly isLatest: boolean
  readonly harm: Harm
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

export function* countRow(
  service: readonly ReplicaProgress[],
  moment: Moment,
): Steps<VerdictTableRow> {
  const suspected = yield* filterInSteps(service, (one) => countsAgainst(one, moment.history))
  const blamed = new Set(suspected)
  const isAnyHealthy = service.some(isHealthyWith)
  // A failing replica that is just trying the change as its cure has not failed with it.
  const isBeingCured = ({ hasOlderProblem, unit }: ReplicaProgress): boolean =>
    isAnyHealthy && hasOlderProblem === true && isTakingTurn(unit)
  const hasIt = (one: ReplicaProgress): boolean =>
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
    harm: yield* findHarm({ ...moment, service, suspected, hasControls: controls.length > 0 }),
    hasCommonCause: unwell.length > controls.length * unwellShareMax,
    lasting: lasting.length,
    hasRunWithout: failed.some(ranWithout),
  }
}

export interface RowAfterRollback extends Pick<VerdictTableRow, 'with' | 'without'> {
  /** True if a replica fails with the old values that had not failed with the change. */
  readonly failsOnlyWithout: boolean
}

/** After a rollback, the replicas with the change are those that have not taken the rollback yet. */
export function countAfterRollback(
  service: readonly ReplicaProgress[],
  rolledBackAt: number,
): RowAfterRollback {
  const hasTried = ({ unit }: ReplicaProgress): boolean =>
    triedRevisionsOf(unit).some((revision) => revision >= rolledBackAt)
  const hasIt = (one: ReplicaProgress): boolean =>
    one.unit.revision >= (one.at ?? Infinity) && one.unit.revision < rolledBackAt && !hasTried(one)
  const replicas = currentReplicas(service)
  // One that has failed with the change, and is new to the old values, shows nothing yet.
  const without = replicas.filter(
    (one) => !hasIt(one) && (one.at === undefined || !isUnhealthy(one) || hasTried(one)),
  )
  const failsOnlyWithout = (one: ReplicaProgress): boolean =>
    one.at === undefined ? isUnhealthy(one) : (triedRevisionsOf(one.unit)[0] ?? 0) >= rolledBackAt
  return {
    with: count(replicas.filter(hasIt)),
    without: count(without),
    failsOnlyWithout: without.some(failsOnlyWithout),
  }
}

/** A replica that has come back under a new name counts as its failed run, until the new run has lasted. */
function currentReplicas(service: readonly ReplicaProgress[]): readonly ReplicaProgress[] {
  const present = service.filter(({ unit }) => !unit.isReplaced)
  const unproven = present.filter(({ unit }) => unit.isSettling === true && !isFailing(unit))
  const replaced = service
    .filter(({ unit }) => unit.isReplaced)
    .sort((a, b) => b.unit.heardAt - a.unit.heardAt)
  return [...present, ...replaced.slice(0, unproven.length)]
}

/** A replica that is starting is in none of the counts. */
function count(replicas: readonly ReplicaProgress[], isHealthy = isRunning): HealthCounts {
  const unhealthy = replicas.filter(isUnhealthy)
  const { length: silent } = unhealthy.filter((one) => isLost(one.unit) && !keepsCrashing(one))
  return { healthy: replicas.filter(isHealthy).length, failing: unhealthy.length - silent, silent }
}

function hasChange({ at, state, unit }: ReplicaProgress): boolean {
  if (at === undefined || state === 'heir' || isAwaitingTurn(unit, at)) return false
  return unit.revision >= at || unit.revision === 0 || isTakingTurn(unit)
}

/**
 * True for a service that shares values, and has never run without the change. It may lack its own values, or the key
 * of an older secret. A rollback would not help it, and would take values from the services that run.
 */
export function* isNewcomer(
  service: readonly ReplicaProgress[],
  { isShared, history }: { readonly isShared: boolean; readonly history: History },
): Steps<boolean> {
  const hasSeveralPrefixes = ({ unit }: ReplicaProgress): boolean =>
    unit.reads.filter((read) => read.endsWith('/')).length > 1
  if (!isShared && !service.every(hasSeveralPrefixes)) return false
  const older = yield* filterInSteps(service, ({ at = Infinity, unit }) => {
    const trouble = troubleOf(unit)
    if (trouble !== undefined) return trouble.earliestRevision > 0 && trouble.earliestRevision < at
    return unit.revision > 0 && history.revisionAt(unit.startedAt) < at
  })
  return older.length === 0
}
