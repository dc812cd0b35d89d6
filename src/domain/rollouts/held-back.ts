/** A replica that holds a change back refuses that one change, and is an ordinary replica for all others (docs/reference/delivery.md). */
import type { Revision } from '../../core/approval/index.js'
import type { KnownReplica, RolloutProblem } from './types.js'

/** Reports whether the problem is only that a change is held back. */
export function isHeldBack(
  replica: Pick<KnownReplica, 'heldBack'>,
  problem: RolloutProblem | undefined,
): boolean {
  return problem?.kind === 'refused' && replica.heldBack?.includes(problem.revision) === true
}

/** True if it lists nothing that it lacks, and runs on past the change that it has not kept. A replica of 0.6 says no more. */
export function hasGonePast(
  { revision, heldBack, skipped }: Pick<KnownReplica, 'revision' | 'heldBack' | 'skipped'>,
  problem: RolloutProblem | undefined,
): boolean {
  if (problem?.kind !== 'refused' && problem?.kind !== 'reverted') return false
  return !heldBack?.length && !skipped?.length && revision > 0 && problem.revision <= revision
}

/** A replica that has passed a stop with a change, or with its rollback, runs that although its revision is older. */
export function withAhead(replica: KnownReplica, at = 0, rolledBackAt = 0): KnownReplica {
  const { ahead } = replica
  const revision = ahead && [rolledBackAt, at].find((one) => ahead.includes(one))
  return revision !== undefined && revision > replica.revision ? { ...replica, revision } : replica
}

/** Returns the replica as it stands with the change that was delivered to it at this revision. */
export function asSeenFrom(at: Revision | undefined, known: KnownReplica): KnownReplica {
  // A rollback would not help a replica that cannot verify the change, so that one is only behind.
  const isSkipped = at !== undefined && known.skipped?.includes(at) === true
  const replica = isSkipped ? { ...known, revision: Math.min(known.revision, at - 1) } : known
  const isAboutAnother = hasGonePast(replica, replica.problem) && replica.problem?.revision !== at
  if (isAboutAnother || (!isSkipped && hasGivenUp(replica))) {
    const { problem: _problem, trouble: _trouble, ...ordinary } = replica
    return at !== undefined && replica.heldBack?.includes(at) === true
      ? asHolding(at, replica)
      : ordinary
  }
  return asHolding(at, replica)
}

/** True if its problem is a change that it has tried and left out. That stops the turns of this one change. */
function hasGivenUp(replica: KnownReplica): boolean {
  const { kind, revision = 0 } = replica.problem ?? {}
  return (kind === 'refused' || kind === 'reverted') && replica.skipped?.includes(revision) === true
}

function asHolding(at: Revision | undefined, replica: KnownReplica): KnownReplica {
  const { heldBack } = replica
  if (heldBack === undefined || replica.problem === undefined || replica.problem.kind === 'silent')
    return replica
  const { problem, trouble: _trouble, ...healthy } = replica
  if (at === undefined || !heldBack.includes(at) || takesAlone(replica, at))
    return isHeldBack(replica, problem) ? healthy : replica
  const isOwn = problem.kind === 'refused' && problem.revision === at
  return {
    ...healthy,
    revision: Math.min(replica.revision, at - 1),
    problem: isOwn ? problem : { kind: 'refused', revision: at, since: problem.since },
  }
}

/** An emergency may clash only with a change that waits behind a stop. The replica can then take it without that one. */
function takesAlone(replica: KnownReplica, at: Revision): boolean {
  return [replica.turn?.alone, replica.ahead].some((list) => list?.includes(at) === true)
}
