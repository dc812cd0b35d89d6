/** Counts each failing or silent replica under one recent change. That blames nothing: it tells people where to look. */
import type { Hex16, Ms, Revision } from '../../../../core/approval/index.js'
import { eachInSteps, filterInSteps, groupInSteps } from '../../../../base/lists-in-steps.js'
import { paced } from '../../../../base/pacing.js'
import type { Steps } from '../../../../base/steps.js'
import {
  countingReporters,
  isUnwell,
  type KnownReplica,
  type RolloutProblem,
  type Reach,
} from '../../../../domain/rollouts/index.js'
import type { ConfigReads } from '../../../node/ports/index.js'
import type { DeliveredChange } from '../../../../domain/queries/index.js'
import { recentChangeMsMax, relapseMs } from '../limits.js'

export interface ReachingChange extends DeliveredChange {
  readonly reach: Reach
}

export interface Unwell {
  failing: number
  silent: number
  /** Those of `silent` that had reported a failure. */
  dead: number
  /** When the first of them began to fail, but not before the activation. */
  since: Ms
  /** The same without the silent replicas. Infinity if all are silent. */
  failingSince: Ms
  /** The failing replicas that were healthy until they had the rollback. */
  afterRollback: number
  /** True if they were counted although the log has the recovery from the rollback. */
  readonly isRelapse: boolean
}

/** The activation of a change, or its rollback. */
interface Arrival {
  readonly change: ReachingChange
  readonly isRollback: boolean
  readonly index: Revision
  readonly at: Ms
  readonly recentUntil: Ms
}

export function findUnwell(replicas: readonly KnownReplica[]): Steps<readonly KnownReplica[]> {
  return filterInSteps(replicas, isUnwell)
}

/** It hashes no names, so a replica also counts under a rollout that has not reached it yet. */
export function* countByChange(
  unwell: readonly KnownReplica[],
  changes: readonly ReachingChange[],
  documents: Pick<ConfigReads, 'get' | 'incident'>,
): Steps<ReadonlyMap<Hex16, Unwell>> {
  const all = arrivalsOf(changes)
  const found = new Map<Hex16, Unwell>()
  // The registry lists a replica with a problem once for each signer that reports it.
  const counted = new Set<string>()
  const services = yield* groupInSteps(
    unwell,
    ({ signer, person, reads }) => `${signer} ${person} ${reads.join(' ')}`,
  )
  for (const replicas of services.values()) {
    yield 0
    const [service] = replicas
    if (service === undefined) continue
    const arrivals = all.filter(({ change }) => change.reach.isReadBy(service))
    for (const [arrival, own] of yield* groupInSteps(replicas, (one) =>
      arrivalFor(one, arrivals),
    )) {
      if (arrival === undefined) continue
      const { changeId, reports = { from: [] } } = arrival.change
      if (!countingReporters(documents, reports)(service)) continue
      const recoveredAt =
        arrival.change.rollback && (yield* paced(() => documents.incident(changeId)))?.recoveredAt
      yield* eachInSteps(own, (replica) => {
        if (recoveredAt !== undefined && !hasRelapsed(replica, recoveredAt)) return
        const key = `${replica.person} ${replica.unit} ${replica.reads.join(' ')}`
        const sum = found.get(changeId) ?? { ...nobody, isRelapse: recoveredAt !== undefined }
        if (!counted.has(key)) found.set(changeId, add(replica, arrival, sum))
        counted.add(key)
      })
    }
  }
  return found
}

/** A recovery is recorded without the replicas that are gone, and trouble that begins long after it has another cause. */
function hasRelapsed(replica: KnownReplica, recoveredAt: Ms): boolean {
  const isGone =
    isSilentReplica(replica) && (replica.diedOf === undefined || replica.heardAt < recoveredAt)
  return !isGone && (firstProblemOf(replica)?.since ?? 0) <= recoveredAt + relapseMs
}

const isSilentReplica = ({ problem, presence }: KnownReplica): boolean =>
  problem?.kind === 'silent' || presence === 'left'

const nobody = {
  failing: 0,
  silent: 0,
  dead: 0,
  since: Infinity,
  failingSince: Infinity,
  afterRollback: 0,
}

function add(replica: KnownReplica, { change, isRollback, index }: Arrival, sum: Unwell): Unwell {
  const { since = 0, revision = 0 } = firstProblemOf(replica) ?? {}
  const isSilent = isSilentReplica(replica)
  sum[isSilent ? 'silent' : 'failing'] += 1
  if (replica.diedOf !== undefined) sum.dead += 1
  const harmedAt = Math.max(change.at, Math.floor(since))
  sum.since = Math.min(sum.since, harmedAt)
  if (!isSilent) sum.failingSince = Math.min(sum.failingSince, harmedAt)
  if (isRollback && !isSilent && revision >= index) sum.afterRollback += 1
  return sum
}

const firstProblemOf = ({ trouble, problem, follows }: KnownReplica): RolloutProblem | undefined =>
  trouble?.first ?? problem ?? follows?.first

/** Trouble that begins later is not listed under the change. */
export function recentUntilOf({ at, until = 0, rollback, delivery }: DeliveredChange): Ms {
  const { moves, stages } = delivery
  const isRollingOut = moves.length < (stages?.length ?? 1)
  const bakedAt = Math.max(until, (moves.at(-1)?.at ?? at) + recentChangeMsMax)
  return isRollingOut ? (rollback?.at ?? Infinity) : bakedAt
}

/** In log order. A change that rolls another back counts as that one's rollback, unless it is a rollout itself. */
function arrivalsOf(changes: readonly ReachingChange[]): readonly Arrival[] {
  const rollbacks = changes.flatMap((change): Arrival[] => {
    if (change.rollback === undefined) return []
    const { index, at } = change.rollback
    return [{ change, isRollback: true, index, at, recentUntil: at + recentChangeMsMax }]
  })
  const activations = changes.map((change): Arrival => {
    const index = change.delivery.moves[0]?.index ?? 0
    return { change, isRollback: false, index, at: change.at, recentUntil: recentUntilOf(change) }
  })
  const isOwn = ({ index, change }: Arrival): boolean =>
    change.delivery.stages !== undefined || rollbacks.every((one) => one.index !== index)
  return rollbacks.concat(activations.filter(isOwn)).sort((a, b) => a.index - b.index)
}

/**
 * Returns the last arrival before the replica's trouble began if that was recent, and otherwise the first since then.
 * Later changes leave the answer as it is, so one outage keeps one name.
 */
function arrivalFor(replica: KnownReplica, arrivals: readonly Arrival[]): Arrival | undefined {
  const { kind, revision = 0, since = 0 } = firstProblemOf(replica) ?? {}
  const isLost = kind === 'silent' || kind === 'died'
  // Log time lags, so it decides only for a replica that may not have reported the revision.
  const last = arrivals.findLastIndex(
    ({ index, at, change }) =>
      index <= revision || (at <= since && (isLost || change.delivery.stages !== undefined)),
  )
  const before = arrivals[last]
  if (before !== undefined && since <= before.recentUntil) return before
  return replica.problem?.kind === 'silent' ? undefined : arrivals[last + 1]
}
