/** Recognises a stage that cures failing replicas. The others should not have to fail for the rest of its time. */
import { filterInSteps, groupInSteps } from '../../base/lists-in-steps.js'
import type { Steps } from '../../base/steps.js'
import { isFailing, isJob, isLost } from './accidents.js'
import { serviceOf } from './known-replica.js'
import type { ReplicaProgress } from './replica-progress.js'
import { allOf, isEnough, type Reporters } from './stage-evidence.js'

/** When a database returns, its clients recover within this time of each other. A longer lead is the change's doing. */
export const curedAfterMs = 5000

export function needsCure({ at, unit }: ReplicaProgress): boolean {
  return (
    at === undefined &&
    !isJob(unit) &&
    (isFailing(unit) || unit.isSettling === true) &&
    !isLost(unit)
  )
}

/** True if more of the replicas without the change fail than a rule would let fail with it. */
export function isOutage(service: readonly ReplicaProgress[], applied: number): boolean {
  const { length: without } = service.filter(({ at }) => at === undefined)
  return !isEnough(without - service.filter(needsCure).length, without, applied)
}

export function isCured({ at = Infinity, state, unit }: ReplicaProgress): boolean {
  return (
    state === 'applied' &&
    !unit.isSettling &&
    (unit.cure?.failedWith ?? at) < at &&
    (unit.cure?.revision ?? 0) >= at
  )
}

/**
 * True if the change has cured a replica, while those without it still fail. Each key whose replicas have yet to get the
 * change must report that, so that none can shorten a stage for the replicas of another.
 */
export function* isCure(reporters: Reporters, applied: number): Steps<boolean> {
  const readers = yield* filterInSteps(allOf(reporters), ({ state }) => state !== 'elsewhere')
  if (!readers.some(isCured)) return false
  let isAwaited = false
  for (const own of (yield* groupInSteps(readers, ({ unit }) => unit.person)).values()) {
    if (own.every(({ at }) => at !== undefined)) continue
    const services = [...(yield* groupInSteps(own, ({ unit }) => serviceOf(unit))).values()]
    if (!services.some((service) => service.some(isCured) && isOutage(service, applied)))
      return false
    isAwaited = true
  }
  return isAwaited
}
