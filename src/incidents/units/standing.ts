/** Where each unit stands with one change, and which change a unit's problem counts against. */
import type { Ms, Revision } from '../../approval/index.js'
import type { Steps } from '../../base/steps.js'
import type { Reach } from './reach.js'
import type { KnownUnit, Straggler } from './types.js'

export interface Standing {
  readonly unit: KnownUnit
  /** The revision at which the change was delivered to it. Undefined if the change has not reached it. */
  readonly at: Revision | undefined
  /** `elsewhere`: it reads none of the change's paths. After a rollback, `applied` means the old values. */
  readonly state: Straggler['state'] | 'applied' | 'unreached' | 'elsewhere'
  /** Set by `reportersOf` if its problem began before it got the change. It is then evidence neither way. */
  readonly hasOlderProblem?: true
}

/** Returns the standing of each unit, in their order. */
export function standingsOf(reach: Reach, units: readonly KnownUnit[]): Steps<Standing[]> {
  reach.trim(units.length)
  return reach.map(units, (unit): Standing => {
    if (!reach.isReadBy(unit)) return { unit, at: undefined, state: 'elsewhere' }
    const at = reach.deliveredAt(unit)
    if (unit.presence === 'unreporting') return { unit, at, state: 'unreporting' }
    if (at === undefined) return { unit, at, state: 'unreached' }
    const { rolledBackAt } = reach.change
    if (hasRestartedAfter(unit, rolledBackAt)) return { unit, at, state: 'applied' }
    return { unit, at, state: stateOf(unit, reach.dueAt(unit, at)) }
  })
}

/** A death shows for a while after the restart. If the new run has the restored values, the unit has recovered. */
function hasRestartedAfter(
  { presence, problem, revision }: KnownUnit,
  rolledBackAt = Infinity,
): boolean {
  if (presence !== 'reporting' || problem?.kind !== 'died') return false
  return problem.revision < rolledBackAt && revision >= rolledBackAt
}

function stateOf({ presence, problem, revision }: KnownUnit, due: Revision): Standing['state'] {
  if (presence !== 'reporting') return presence
  if (problem === undefined) return revision >= due ? 'applied' : 'pending'
  // A unit that keeps its values instead of later ones still runs these.
  return keepsOldValues(problem) && revision >= due ? 'applied' : problem.kind
}

type Problem = NonNullable<KnownUnit['problem']>

const keepsOldValues = ({ kind }: Problem): boolean => kind === 'refused' || kind === 'reverted'

/** True for a unit that reports, reads the change's paths and has been reached. */
export function isReached({ at, state }: Standing): boolean {
  return at !== undefined && state !== 'unreporting'
}

export function stragglerOf({ unit, state }: Standing): Straggler | undefined {
  if (state === 'applied' || state === 'unreached' || state === 'elsewhere') return undefined
  const { person, revision, problem, heardAt, revisionSince } = unit
  const straggler = { unit: unit.unit, person, state, revision }
  if (problem?.kind !== state) {
    return { ...straggler, since: state === 'unknown' ? heardAt : revisionSince }
  }
  const { since, why } = problem
  return { ...straggler, since, ...(why !== undefined && { why }) }
}

/** What happened around a change. */
export interface History {
  /** The recent changes, with those that were rolled back and those that wait for no reports. */
  readonly changes: readonly Reach[]
  /** The latest revision that this node had applied by that time; 0 if it does not know. */
  readonly revisionAt: (time: Ms) => Revision
}

/** A report may be this late, so the unit may have lived this long after one was due. */
const lateReportMs = 1000

/** Returns the latest revision that can have caused the problem. A unit that dies of a change never says that it got it. */
export function latestCauseOf(problem: Problem, { revisionAt }: History): Revision {
  if (problem.kind === 'died') return Math.max(problem.revision, revisionAt(problem.since))
  if (problem.kind !== 'silent') return problem.revision
  return Math.max(problem.revision, revisionAt(problem.since + lateReportMs))
}

/** A relay is heard every two seconds, and may be late. */
const lateRelayMs = 3000

/** True for a unit that fell silent, or whose relay did, before this revision. */
export function isGoneBefore(
  { presence, problem, heardAt }: KnownUnit,
  revision: Revision,
  history: History,
): boolean {
  if (problem?.kind === 'silent') return latestCauseOf(problem, history) < revision
  return presence === 'unknown' && history.revisionAt(heardAt + lateRelayMs) < revision
}

/** True if the unit has been reached, and its problem began before that. */
export function isProblemOlder(
  { at = 0, state, unit: { problem } }: Standing,
  history: History,
): boolean {
  return problem?.kind === state && latestCauseOf(problem, history) < at
}

/** True if the unit has a problem, and this change is the last thing that was delivered to it before. */
export function countsAgainst({ unit, at, state }: Standing, history: History): boolean {
  const { problem, revision } = unit
  if (at === undefined || problem?.kind !== state) return false
  const latest = latestCauseOf(problem, history)
  if (at > latest) return false
  // A unit that has never had good values refuses all of them together.
  if (keepsOldValues(problem) && revision === 0 && at !== latest) return false
  const isBetween = (other: Revision | undefined): boolean =>
    other !== undefined && other > at && other <= latest
  return !history.changes.some((other) => {
    if (!other.mayDeliverAfter(at) || !other.isReadBy(unit)) return false
    const otherAt = other.deliveredAt(unit)
    return otherAt !== undefined && (isBetween(otherAt) || isBetween(other.change.rolledBackAt))
  })
}
