/** Where each replica stands with one change. */
import type { Revision } from '../../core/approval/index.js'
import type { Steps } from '../../base/steps.js'
import { withFields } from '../../base/with-fields.js'
import { asSeenFrom, withAhead } from './held-back.js'
import { shownProblemOf, whyUnready } from './known-replica.js'
import type { Reach } from './reach.js'
import type { KnownReplica, Straggler, RolloutProblem } from './types.js'

export interface ReplicaProgress {
  readonly unit: KnownReplica
  /** The revision at which the change was delivered to it. Undefined if the change has not reached it. */
  readonly at: Revision | undefined
  /**
   * `elsewhere`: it reads none of the change's paths. `heir`: it has taken the place of a replica of the current stage, and
   * is still to be selected. After a rollback, `applied` means the old values.
   */
  readonly state: Straggler['state'] | 'applied' | 'unreached' | 'elsewhere' | 'left' | 'heir'
  /** The standings of {@link KnownReplica.stops}. */
  readonly stops?: readonly ReplicaProgress[]
  /** Set by `reportersOf` if it failed or kept stopping before it got the change. It is then evidence neither way. */
  readonly hasOlderProblem?: true
}

/** Returns the standing of each replica, in their order. */
export function progressOfReplicas(
  reach: Reach,
  replicas: readonly KnownReplica[],
): Steps<ReplicaProgress[]> {
  reach.trim(replicas.length)
  return reach.map(replicas, (unit): ReplicaProgress => {
    if (!reach.isReadBy(unit)) return { unit, at: undefined, state: 'elsewhere' }
    const stops = unit.stops?.map((stop) => standingOf(reach, stop))
    const standing = standingOf(reach, unit)
    return stops === undefined ? standing : withFields(standing, { stops })
  })
}

function standingOf(reach: Reach, known: KnownReplica): ReplicaProgress {
  const at = reach.deliveredAt(known)
  const unit = asSeenFrom(at, withAhead(known, at, reach.change.rolledBackAt))
  const { presence } = unit
  if (presence === 'unreporting' || presence === 'left') return { unit, at, state: presence }
  if (at === undefined) return { unit, at, state: 'unreached' }
  if (hasRestartedAfter(unit, reach.change.rolledBackAt)) return { unit, at, state: 'applied' }
  return { unit, at, state: stateOf(unit, reach.dueAt(unit, at)) }
}

/** A death shows for a while after the restart. If the new run has the restored values, the replica runs with them. */
export function hasRestartedAfter(
  { presence, problem, revision }: KnownReplica,
  rolledBackAt = Infinity,
): boolean {
  if (presence !== 'reporting' || problem?.kind !== 'died') return false
  return problem.revision < rolledBackAt && revision >= rolledBackAt
}

function stateOf(
  { presence, problem, revision }: KnownReplica,
  due: Revision,
): ReplicaProgress['state'] {
  if (presence !== 'reporting') return presence
  if (problem === undefined) return revision >= due ? 'applied' : 'pending'
  // A replica that keeps its values instead of other ones still runs these.
  return keepsOldValues(problem) && revision >= due && problem.revision !== due
    ? 'applied'
    : problem.kind
}

export const keepsOldValues = ({ kind }: RolloutProblem): boolean =>
  kind === 'refused' || kind === 'reverted'

/** True for a replica that reports, reads the change's paths and has been reached. */
export function isReached({ at, state }: ReplicaProgress): boolean {
  return at !== undefined && state !== 'unreporting'
}

export function stragglerOf({ unit, state }: ReplicaProgress): Straggler | undefined {
  if (state === 'applied' || state === 'unreached' || state === 'elsewhere') return undefined
  if (state === 'left' || state === 'heir') return undefined
  const { person, revision, problem, heardAt, revisionSince } = unit
  const isOwn = problem?.kind === state
  const since = isOwn ? problem.since : state === 'unknown' ? heardAt : revisionSince
  const shown = isOwn ? shownProblemOf(unit) : undefined
  const straggler = {
    unit: unit.unit,
    person,
    state: shown?.kind ?? state,
    revision,
    since,
    ...(isOwn && unit.diedOf && { isGone: true }),
  }
  const why = isOwn ? shown?.why : state === 'pending' ? whyUnready(unit) : undefined
  return why === undefined ? straggler : withFields(straggler, { why })
}

/** A replica in a crash loop counts too, although it looks well between two crashes. */
export function isUnwell({
  presence,
  problem,
  isReplaced,
  isSettling,
  follows,
}: KnownReplica): boolean {
  if (isReplaced || presence === 'unreporting') return false
  if (presence === 'left') return problem?.kind === 'died'
  return problem !== undefined || (isSettling === true && follows?.isRepeated === true)
}
