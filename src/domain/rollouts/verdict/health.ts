/** What the reports say of one replica and one change: whether it is healthy with it, and how it came to fail. */
import type { Ms } from '../../../core/approval/index.js'
import { minOf } from '../../../base/lists.js'
import {
  endedRunsOf,
  failedWithOf,
  harmedAtOf,
  hasRunWell,
  isControl,
  isDown,
  isFailing,
  isLost,
  troubleOf,
} from '../accidents.js'
import { provenMs } from '../services.js'
import type { ReplicaProgress } from '../replica-progress.js'
import type { KnownReplica } from '../types.js'

/** A restart or a failover of something that the replicas call is usually over by then. */
const lastingMs = 60_000
/** Two crashes may be two accidents. */
const relapsesMin = 2

export const isUnhealthy = (one: ReplicaProgress): boolean =>
  isFailing(one.unit) || keepsCrashing(one)

export function isRunning(one: ReplicaProgress): boolean {
  const { presence, revision, isSettling } = one.unit
  return presence === 'reporting' && revision > 0 && !isSettling && !isUnhealthy(one)
}

export const isHealthyWith = (one: ReplicaProgress): boolean =>
  one.state === 'applied' && isRunning(one)

/** A replica with a leak looks well for minutes between its crashes. */
export function keepsCrashing({ at = Infinity, unit }: ReplicaProgress): boolean {
  const { first, relapses = 0 } = unit.follows ?? {}
  return (
    relapses >= relapsesMin && (first?.revision ?? 0) >= at && first?.revision === unit.revision
  )
}

/** True if it had run the change well before it failed. */
export const failsLate = ({ at = Infinity, unit }: ReplicaProgress): boolean =>
  hasRunWell(unit) && failedWithOf(unit) >= at

/** True if its service was heard before the change. */
export const ranWithout = ({ at = 0, unit }: ReplicaProgress): boolean =>
  (troubleOf(unit)?.earliestRevision ?? 0) < at

/** True if the replica had run other values before. One that dies of a change may never say that it got it. */
export function hasTakenIt({ at = 0, unit }: ReplicaProgress): boolean {
  const revision = failedWithOf(unit)
  return troubleOf(unit)?.hasTakenChange === true || (revision > 0 && revision < at)
}

/** True if it had been running, and has failed with the change for a minute. */
export function isLasting(one: ReplicaProgress, nowMs: Ms): boolean {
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
export function hadRunWell(replicas: readonly ReplicaProgress[], atMs: Ms): boolean {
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
function provenRevisionOf(replica: KnownReplica): number {
  const { provenRevision = 0, wellRevision = 0 } = troubleOf(replica) ?? {}
  return Math.max(provenRevision, wellRevision)
}
