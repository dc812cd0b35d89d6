/** Follows the replicas that fail with one change or its rollback, to tell when the harm began and what ended it. */
import type { Ending, Ms, ReportTerms, Revision } from '../../core/approval/index.js'
import { eachInSteps, filterInSteps } from '../../base/lists-in-steps.js'
import type { Steps } from '../../base/steps.js'
import {
  isProblemOlder,
  type History,
  firstHarmOf,
  type Reach,
  countingReporters,
  type ReporterDocuments,
  isReached,
  progressOfReplicas,
  type ReplicaProgress,
  type KnownReplica,
  allOf,
  reportersOf,
} from '../rollouts/index.js'

/** The replicas of a service recover for the same reason, so a sample finds it. */
const followedMax = 32
/** A health check may go on failing for this long after the replica has taken good values. */
const healingMs = 15_000
/** A running replica that has not said so is assumed to have tried new values after this time. */
const restartMs = 60_000

type Cure = Omit<Ending, 'failedWith'>

interface Round {
  readonly reach: Reach
  /** Without terms, every key's reports count. */
  readonly reports: ReportTerms | undefined
  readonly reads: ReporterDocuments
  readonly history: History
  readonly nowMs: Ms
}

export class HarmRecord {
  /** A lost host may have nothing to do with the change, so silence counts only if no replica has reported a problem. */
  readonly #reported = new Harm()
  readonly #silent = new Harm()
  /** When a replica was last seen with a problem. */
  seenAt: Ms = -Infinity;

  /** Until the rollback, the replicas that have or had a problem are enough. */
  *observe(replicas: readonly KnownReplica[], round: Round): Steps<void> {
    const { reach, reports = { from: [], applied: 100 }, reads, history } = round
    const readers = yield* filterInSteps(replicas, (replica) => reach.isReadBy(replica))
    if (readers.length === 0) return
    const criteria = { delivery: reach.change.delivery, applied: reports.applied, history }
    const counts = countingReporters(reads, reports)
    const standings = allOf(
      yield* reportersOf(yield* progressOfReplicas(reach, readers), counts, criteria),
    )
    const reached = yield* filterInSteps(standings, isReached)
    const recent = yield* filterInSteps(reached, (one) => !isProblemOlder(one, history))
    // As for the recovery, older problems count if all replicas have one.
    const areAllOlder = recent.length === 0 && reach.change.rolledBackAt !== undefined
    const failed = yield* filterInSteps(
      areAllOlder ? reached : recent,
      ({ state, unit }) => state === unit.problem?.kind,
    )
    if (failed.length > 0) this.seenAt = round.nowMs
    const isSilent = ({ state }: ReplicaProgress): boolean => state === 'silent'
    const reported = yield* filterInSteps(failed, (one) => !isSilent(one))
    yield* this.#reported.observe(reported, standings, round)
    yield* this.#silent.observe(yield* filterInSteps(failed, isSilent), standings, round)
  }

  /** True if the replicas that failed have all come back. */
  isOver(): boolean {
    return this.#reported.isOver() && this.#silent.isOver()
  }

  /** Call it once the replicas have recovered. Returns undefined if none had failed. */
  outcome(): { readonly harmedAt: Ms; readonly ending: Ending } | undefined {
    return this.#reported.outcome() ?? this.#silent.outcome()
  }
}

class Harm {
  /** The replicas that have not recovered, as each was last seen with its problem. */
  readonly #followed = new Map<string, KnownReplica>()
  #since: Ms = Infinity
  #failedWith: Ending['failedWith'] | undefined
  /** That of the replica which recovered last. */
  #cure: Cure | undefined;

  *observe(
    failed: readonly ReplicaProgress[],
    all: readonly ReplicaProgress[],
    round: Round,
  ): Steps<void> {
    const { rolledBackAt = Infinity } = round.reach.change
    if (failed.length > 0) this.#since = Math.min(this.#since, round.nowMs, firstHarmOf(failed))
    const gone = new Map(this.#followed)
    yield* eachInSteps(failed, ({ unit }) => {
      const key = keyOf(unit)
      if (!this.#followed.has(key)) {
        if (this.#followed.size >= followedMax) return
        const values = firstRevisionOf(unit) >= rolledBackAt ? 'rollback' : 'change'
        this.#failedWith = (this.#failedWith ?? values) === values ? values : 'both'
      }
      this.#followed.set(key, unit)
      gone.delete(key)
    })
    if (gone.size === 0) return
    const newest = new Map<string, KnownReplica>()
    yield* eachInSteps(all, ({ state, unit }) => {
      if (unit.presence !== 'reporting' || unit.isReplaced || state === 'silent') return
      const before = gone.get(keyOf(unit))
      gone.delete(keyOf(unit))
      if (before !== undefined && state === 'applied') this.#recover(before, unit, round)
      const isHealthy = state === 'applied' || unit.problem === undefined
      if (isHealthy && unit.startedAt > (newest.get(serviceOf(unit))?.startedAt ?? 0)) {
        newest.set(serviceOf(unit), unit)
      }
    })
    // A supervisor may start a failed replica again under another name.
    for (const before of gone.values()) {
      const successor = newest.get(serviceOf(before))
      if (successor === undefined || successor.startedAt < before.heardAt) continue
      if (successor.revision > 0) this.#recover(before, successor, round)
    }
  }

  #recover(before: KnownReplica, now: KnownReplica, round: Round): void {
    // A replica in a crash loop looks well between two crashes. After a rollback, the tally waits for that.
    if (now.isSettling && round.reach.change.rolledBackAt === undefined) return
    this.#followed.delete(keyOf(before))
    this.#cure = cureOf(before, now.revision, round)
  }

  isOver(): boolean {
    return this.#followed.size === 0
  }

  outcome(): ReturnType<HarmRecord['outcome']> {
    if (this.#failedWith === undefined) return undefined
    const cure = this.#cure ?? { by: 'loss' }
    return { harmedAt: Math.floor(this.#since), ending: { ...cure, failedWith: this.#failedWith } }
  }
}

const serviceOf = ({ person, reads }: KnownReplica): string => `${person} ${reads.join(' ')}`
const keyOf = (replica: KnownReplica): string => `${serviceOf(replica)} ${replica.unit}`
const firstRevisionOf = ({ trouble, problem }: KnownReplica): Revision =>
  (trouble?.first ?? problem)?.revision ?? 0

/** Credits the last thing that reached the replica, unless it began to fail with that, or went on failing with it. */
function cureOf(failed: KnownReplica, wellRevision: Revision, round: Round): Cure {
  const { at, cure } = lastArrival(failed, wellRevision, round)
  const { kind, revision = 0 } = failed.problem ?? {}
  const isOlderThan = (ms: number): boolean => round.history.revisionAt(round.nowMs - ms) >= at
  const wasNoHelp =
    kind === 'silent' || Math.max(revision, failed.revision) >= at
      ? isOlderThan(healingMs)
      : kind === 'failing' && isOlderThan(restartMs)
  return wasNoHelp || firstRevisionOf(failed) >= at ? { by: 'units' } : cure
}

/** If one entry activates a change and rolls another back, this returns the change. */
function lastArrival(
  replica: KnownReplica,
  upTo: Revision,
  { reach: own, history }: Round,
): { readonly at: Revision; readonly cure: Cure } {
  let last: ReturnType<typeof lastArrival> = { at: 0, cure: { by: 'units' } }
  // The newest come first, so that the others take no hash.
  for (const reach of history.changes.toReversed()) {
    if (!reach.mayDeliverAfter(last.at) || !reach.isReadBy(replica)) continue
    const { delivery, rolledBackAt = Infinity } = reach.change
    const { changeId } = delivery
    const by = rolledBackAt <= upTo ? 'rollback' : 'change'
    const at = Math.max(
      reach.deliveredAt(replica) ?? Infinity,
      by === 'rollback' ? rolledBackAt : 0,
    )
    if (at <= last.at || at > upTo) continue
    const isCause = by === 'change' && changeId === own.change.delivery.changeId
    last = { at, cure: isCause ? { by: 'units' } : { by, changeId } }
  }
  return last
}
