/** A unit that holds a change back refuses that one change, and is an ordinary unit for all others (docs/reference/delivery.md). */
import type { Revision } from '../../core/approval/index.js'
import type { KnownUnit, Problem } from './types.js'

/** Reports whether the problem is only that a change is held back. */
export function isHeldBack(
  unit: Pick<KnownUnit, 'heldBack'>,
  problem: Problem | undefined,
): boolean {
  return problem?.kind === 'refused' && unit.heldBack?.includes(problem.revision) === true
}

/** True if it lists nothing that it lacks, and runs on past the change that it has not kept. A replica of 0.6 says no more. */
export function hasGonePast(
  { revision, heldBack, skipped }: Pick<KnownUnit, 'revision' | 'heldBack' | 'skipped'>,
  problem: Problem | undefined,
): boolean {
  if (problem?.kind !== 'refused' && problem?.kind !== 'reverted') return false
  return !heldBack?.length && !skipped?.length && revision > 0 && problem.revision <= revision
}

/** A unit that has passed a stop with a change, or with its rollback, runs that although its revision is older. */
export function withAhead(unit: KnownUnit, at = 0, rolledBackAt = 0): KnownUnit {
  const { ahead } = unit
  const revision = ahead && [rolledBackAt, at].find((one) => ahead.includes(one))
  return revision !== undefined && revision > unit.revision ? { ...unit, revision } : unit
}

/** Returns the unit as it stands with the change that was delivered to it at this revision. */
export function asSeenFrom(at: Revision | undefined, known: KnownUnit): KnownUnit {
  // A rollback would not help a unit that cannot verify the change, so that one is only behind.
  const isSkipped = at !== undefined && known.skipped?.includes(at) === true
  const unit = isSkipped ? { ...known, revision: Math.min(known.revision, at - 1) } : known
  const isAboutAnother = hasGonePast(unit, unit.problem) && unit.problem?.revision !== at
  if (isAboutAnother || (!isSkipped && hasGivenUp(unit))) {
    const { problem: _problem, trouble: _trouble, ...ordinary } = unit
    return at !== undefined && unit.heldBack?.includes(at) === true ? asHolding(at, unit) : ordinary
  }
  return asHolding(at, unit)
}

/** True if its problem is a change that it has tried and left out. That stops the turns of this one change. */
function hasGivenUp(unit: KnownUnit): boolean {
  const { kind, revision = 0 } = unit.problem ?? {}
  return (kind === 'refused' || kind === 'reverted') && unit.skipped?.includes(revision) === true
}

function asHolding(at: Revision | undefined, unit: KnownUnit): KnownUnit {
  const { heldBack } = unit
  if (heldBack === undefined || unit.problem === undefined || unit.problem.kind === 'silent')
    return unit
  const { problem, trouble: _trouble, ...healthy } = unit
  if (at === undefined || !heldBack.includes(at) || takesAlone(unit, at))
    return isHeldBack(unit, problem) ? healthy : unit
  const isOwn = problem.kind === 'refused' && problem.revision === at
  return {
    ...healthy,
    revision: Math.min(unit.revision, at - 1),
    problem: isOwn ? problem : { kind: 'refused', revision: at, since: problem.since },
  }
}

/** An emergency may clash only with a change that waits behind a stop. The unit can then take it without that one. */
function takesAlone(unit: KnownUnit, at: Revision): boolean {
  return [unit.turn?.alone, unit.ahead].some((list) => list?.includes(at) === true)
}
