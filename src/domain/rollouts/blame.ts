/** Which change a replica's problem counts against. */
import type { Ms, Revision } from '../../core/approval/index.js'
import { maxOf, minOf } from '../../base/lists.js'
import type { Reach } from './reach.js'
import { keepsOldValues, type ReplicaProgress } from './replica-progress.js'
import type { KnownReplica, RolloutProblem, RolloutTrouble } from './types.js'

/** What happened around a change. */
export interface History {
  /** The recent changes, with those that were rolled back and those that wait for no reports. */
  readonly changes: readonly Reach[]
  /** The latest revision that this node had applied by that time; 0 if it does not know. */
  readonly revisionAt: (time: Ms) => Revision
}

/** A report may be this late, so the replica may have lived this long after one was due. */
const lateReportMs = 1000

/** Returns the latest revision that can have caused the problem. A replica that dies of a change never says that it got it. */
function latestCauseOf(problem: RolloutProblem, { revisionAt }: History): Revision {
  if (problem.kind === 'died') return Math.max(problem.revision, revisionAt(problem.since))
  if (problem.kind !== 'silent') return problem.revision
  return Math.max(problem.revision, revisionAt(problem.since + lateReportMs))
}

/** The same for the first problem of a trouble. A replica that was waiting for its turn has taken nothing unseen. */
function firstCauseOf(
  problem: RolloutProblem,
  trouble: RolloutTrouble | undefined,
  history: History,
): Revision {
  const first = trouble?.first ?? problem
  return trouble?.turn?.state === 'waiting' ? first.revision : latestCauseOf(first, history)
}

/** A relay is heard every two seconds, and may be late. */
const lateRelayMs = 3000

/** True for a replica that fell silent, or whose relay did, before this revision. */
export function isGoneBefore(
  { presence, problem, heardAt }: KnownReplica,
  revision: Revision,
  history: History,
): boolean {
  if (problem?.kind === 'silent') return latestCauseOf(problem, history) < revision
  return presence === 'unknown' && history.revisionAt(heardAt + lateRelayMs) < revision
}

/** True if the replica has been reached, and its trouble began before that. */
export function isProblemOlder(
  { at = 0, state, unit: { problem, trouble } }: ReplicaProgress,
  history: History,
): boolean {
  return problem?.kind === state && firstCauseOf(problem, trouble, history) < at
}

/** True if the service has never run well, and its trouble began while a stage kept some of its first values from it. */
export function lackedFirstValues(replica: KnownReplica, history: History): boolean {
  if (replica.problem === undefined || replica.trouble?.wellRevision !== 0) return false
  const latest = latestCauseOf(replica.trouble.first, history)
  return history.changes.some((reach) => {
    const { addsValues = false, delivery, rolledBackAt = Infinity } = reach.change
    const wasActive = (delivery.moves[0]?.index ?? 0) <= latest && latest < rolledBackAt
    if (!addsValues || !wasActive || !reach.isReadBy(replica)) return false
    return (reach.deliveredAt(replica) ?? Infinity) > latest
  })
}

/**
 * True if the replica has a problem, and this change is the last thing that was delivered to it before. If undoing that one
 * has not helped, it is true of the next suspect.
 */
export function countsAgainst({ unit, at, state }: ReplicaProgress, history: History): boolean {
  const { problem, trouble, revision } = unit
  if (at === undefined || problem?.kind !== state) return false
  if (lackedFirstValues(unit, history)) return false
  const first = trouble?.first ?? problem
  const latest = firstCauseOf(problem, trouble, history)
  // A replica that has never had good values refuses all of them together.
  if (keepsOldValues(first) && revision === 0) return at === latest
  if (at <= latest && lastDeliveryTo(unit, { after: at, latest }, history) === undefined)
    return true
  return (
    at > (trouble?.wellRevision ?? at) && suspectsOf(unit, history)[0]?.deliveredAt(unit) === at
  )
}

/** Returns the change whose delivery or rollback was the last to reach the replica between these revisions. */
function lastDeliveryTo(
  replica: KnownReplica,
  { after, latest }: { readonly after: Revision; readonly latest: Revision },
  { changes }: History,
): Reach | undefined {
  let last: { readonly at: Revision; readonly reach?: Reach } = { at: after }
  // The newest come first, so that the others take no hash.
  for (const reach of changes.toReversed()) {
    if (!reach.mayDeliverAfter(last.at) || !reach.isReadBy(replica)) continue
    const { rolledBackAt = Infinity } = reach.change
    const deliveredAt = reach.deliveredAt(replica) ?? Infinity
    const at = rolledBackAt <= latest ? Math.max(deliveredAt, rolledBackAt) : deliveredAt
    if (at > last.at && at <= latest) last = { at, reach }
  }
  return last.reach
}

/**
 * Returns the active changes that the replica has never run well, newest first. There are none until the change that was
 * blamed first is undone, and the replica has failed again since every rollback.
 */
export function suspectsOf(replica: KnownReplica, history: History): readonly Reach[] {
  if (replica.trouble === undefined) return []
  const { first, revisions, wellRevision } = replica.trouble
  const latest = firstCauseOf(first, replica.trouble, history)
  const { rolledBackAt: undoneAt, isEnd } =
    lastDeliveryTo(replica, { after: 0, latest }, history)?.change ?? {}
  // Trouble that began with an end points at the values that returned, and undoing other changes would not help.
  if (undoneAt === undefined || (isEnd && undoneAt <= latest)) return []
  const atOf = (reach: Reach): Revision => reach.deliveredAt(replica) ?? 0
  const unproven = history.changes.filter(
    (reach) => reach.mayDeliverAfter(wellRevision) && reach.isReadBy(replica) && atOf(reach) > 0,
  )
  const failedAt = maxOf(revisions)
  if (unproven.some(({ change }) => (change.rolledBackAt ?? 0) > failedAt)) return []
  // A change that came after the replica had failed again is no cause, and may be a fix.
  const againAt = minOf(revisions.filter((revision) => revision >= undoneAt))
  return unproven
    .filter(({ change }) => change.rolledBackAt === undefined)
    .filter((reach) => atOf(reach) > wellRevision && atOf(reach) <= againAt)
    .sort((a, b) => atOf(b) - atOf(a))
}
