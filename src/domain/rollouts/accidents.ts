/** Tells the harm of a change from an accident that came during it, by comparing the replicas of one service. */
import type { Ms, Revision } from '../../core/approval/index.js'
import { isAwaitingTurn } from './known-replica.js'
import { provenMs, settleMsOf, triedRevisionOf } from './services.js'
import { keepsOldValues, type ReplicaProgress } from './replica-progress.js'
import type { KnownReplica, RolloutTrouble } from './types.js'

/** Failures that begin further apart than this have different causes. */
export const togetherMs = 30_000
/** Replicas that fail for one reason have all said so within this time: a check, its repeats, and a report. */
export const reportedWithinMs = 4000
/** When a cause is gone, some replicas take this much longer to recover than others. */
export const recoveredWithinMs = 60_000

/** Returns the runs in the replica's place that were stopped in quick succession, with its own if it has left. */
export const endedRunsOf = (replica: KnownReplica): readonly KnownReplica[] =>
  replica.presence === 'left' ? [...(replica.stops ?? []), replica] : (replica.stops ?? [])

/** True if the run has lived much longer than the one that was stopped before it. */
export function hasOutlived(
  { presence, revision, heardAt, revisionSince }: KnownReplica,
  last: RolloutTrouble,
): boolean {
  return presence !== 'left' && revision > 0 && heardAt - revisionSince > settleMsOf(last)
}

/** Returns the trouble with which a loop of clean exits or of stops by a probe began, while the loop lasts. */
export function loopOf(replica: KnownReplica): RolloutTrouble | undefined {
  if (replica.stops === undefined) return undefined
  const [first, ...later] = endedRunsOf(replica)
  const last = later.at(-1)?.trouble
  return last === undefined || hasOutlived(replica, last) ? undefined : first?.trouble
}

export const troubleOf = (replica: KnownReplica): RolloutTrouble | undefined =>
  loopOf(replica) ?? replica.trouble ?? (replica.isSettling && replica.follows)

export const failedWithOf = (replica: KnownReplica): Revision =>
  troubleOf(replica)?.first.revision ?? 0

/** Returns the revisions with which the replica, or a run before it, has failed in its present trouble. */
export function triedRevisionsOf(replica: KnownReplica): readonly Revision[] {
  return [replica, ...endedRunsOf(replica)].flatMap((run) => {
    const trouble = troubleOf(run)
    return trouble ? [triedRevisionOf(trouble), ...trouble.revisions] : []
  })
}

export const hasRunWell = (replica: KnownReplica): boolean =>
  (troubleOf(replica)?.healthyMs ?? 0) >= provenMs

export const harmedAtOf = (replica: KnownReplica): Ms =>
  (troubleOf(replica)?.first ?? replica.problem)?.since ?? Infinity

export const firstHarmOf = (failed: readonly ReplicaProgress[]): Ms =>
  failed.reduce((first, { unit }) => Math.min(first, harmedAtOf(unit)), Infinity)

/** A replica that refuses values still serves with its old ones. */
export const isDown = ({ problem }: KnownReplica): boolean =>
  problem !== undefined && !keepsOldValues(problem)

/** A replica in a loop of restarts has no problem just after each start. */
export const isFailing = (replica: KnownReplica): boolean =>
  isDown(replica) ||
  loopOf(replica) !== undefined ||
  (replica.isSettling && replica.follows) !== undefined

/** True if its last run has started, and has ended without a problem. */
export function isJob(replica: KnownReplica): boolean {
  const last = endedRunsOf(replica).at(-1)
  return last !== undefined && last.revision > 0 && (last.problem ?? replica.problem) === undefined
}

/** True for a replica that has vanished once without a word, as with its host. */
export function isLost(replica: KnownReplica): boolean {
  if (loopOf(replica) !== undefined) return false
  const trouble = troubleOf(replica)
  const { kind } = trouble?.first ?? replica.problem ?? {}
  return (kind === 'silent' || kind === 'died') && trouble?.isRepeated !== true
}

/** True for a reader that did not have the change: it is unreached, waits for its turn, or failed before it got it. */
export function isControl({ at, state, unit, hasOlderProblem }: ReplicaProgress): boolean {
  if (state === 'elsewhere') return false
  return at === undefined || hasOlderProblem === true || isAwaitingTurn(unit, at)
}

/**
 * True if the failed replicas had run the change well, and at least as many still do. Hosts can be lost together, but two
 * replicas that fail or crash are a pattern.
 */
export function isIsolatedLoss(
  service: readonly ReplicaProgress[],
  failed: readonly ReplicaProgress[],
): boolean {
  if (!failed.every(({ at = 0, unit }) => failedWithOf(unit) >= at)) return false
  const { length: healthy } = service.filter(
    ({ state, unit }) => state === 'applied' && !isFailing(unit),
  )
  const { length: failing } = failed.filter(({ unit }) => !isLost(unit))
  // A process that is back at once has not lost its host. Crashes add up, also if the first have been restarted.
  const crashed = service.filter(({ at = 0, unit }) => {
    const { kind = 'silent', revision = 0 } = (unit.trouble ?? unit.follows)?.first ?? {}
    return kind !== 'silent' && revision >= at && unit.presence !== 'left'
  })
  if (crashed.length > 1 && failed.some(({ unit }) => unit.trouble?.first.kind !== 'silent'))
    return false
  const isProven = failed.every(({ unit }) => hasRunWell(unit))
  if (failing > 0) return isProven && failing === 1 && healthy >= failed.length
  if (healthy < failed.length) return isProven && failed.length === 1
  return isProven || service.every(({ state }) => state !== 'pending')
}
