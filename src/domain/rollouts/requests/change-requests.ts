/** Follows the requests of one service through one change. */
import type { Id, Ms } from '../../../core/approval/index.js'
import { maxOf, pushAll } from '../../../base/lists.js'
import {
  HarmTests,
  showsAlready,
  type TestedHarm,
  type HarmSample,
  type OthersSample,
} from './harm-tests.js'
import { intervalMs, type ReplicaTraffic } from './replica-traffic.js'
import { meanDoublings, noTraffic, summarise, sumTraffic, type Traffic } from './traffic.js'
import type { RequestFinding, ServiceRequests } from './types.js'

/** A shorter past says too little. */
export const usualRequestsMin = 30
/** With fewer requests in an interval, a stage of five minutes would often miss that one in twenty fails. */
export const requestsPerIntervalMin = 20
const intervalsKept = 90
const idleIntervalsMax = 6

export interface Groups {
  /** By the key that signs their reports. */
  readonly with: ReadonlyMap<Id, readonly ReplicaTraffic[]>
  readonly without: readonly ReplicaTraffic[]
}

interface Interval {
  readonly at: Ms
  readonly with: Traffic
  readonly without: Traffic
}

/** A new replica may be in the slowest place, so it borrows the durations of the slowest, and the errors of all. */
function pastOfNewReplica(replicas: readonly ReplicaTraffic[]): Traffic {
  const pasts = replicas.map(({ past }) => past)
  const all = sumTraffic(pasts)
  const means = [all, ...pasts.filter(({ timed }) => timed >= usualRequestsMin)].map(meanDoublings)
  return { ...all, doublings: all.timed * maxOf(means) }
}

export class ChangeRequests {
  readonly #service: string
  /** The past of each replica when it took the change. */
  readonly #pasts = new WeakMap<ReplicaTraffic, Traffic>()
  /** The last interval of each replica before it took the change, also if that was cold. */
  readonly #justBefore = new WeakMap<ReplicaTraffic, Traffic | undefined>()
  readonly #pastOfNew: Traffic
  /** That of the other replicas, when the first took the change. */
  #pastOfOthers: Traffic | undefined
  readonly #intervals: Interval[] = []
  #tests = new HarmTests()
  /** One relay could hide any harm in the sum by invented requests, so the replicas of each signer are tested too. */
  #testsBySigner = new Map<Id, HarmTests>()
  readonly #replicas = { replicasWith: 0, replicasWithout: 0 }
  #before = noTraffic
  #isCompared = false
  #harmedSince: Ms | undefined
  /** Its replicas, if they had the harm already just before they took the change. */
  #harmedEarlier: readonly ReplicaTraffic[] = []
  /** The end of the last interval before the tests began again. */
  #begunAt: Ms = -Infinity

  constructor(service: string, replicas: readonly ReplicaTraffic[]) {
    this.#service = service
    this.#pastOfNew = pastOfNewReplica(replicas)
    // The change became active during the latest interval.
    for (const replica of replicas) this.#justBefore.set(replica, replica.seen.previous)
  }

  /** `applied` is the percentage of the replicas that the rule wants healthy. */
  next(groups: Groups, applied: number, at: Ms): void {
    const changed = [...groups.with.values()].flat()
    for (const replica of changed)
      if (!this.#pasts.has(replica)) this.#pasts.set(replica, replica.past)
    for (const replica of groups.without) this.#justBefore.set(replica, replica.seen.latest)
    if (changed.length > 0)
      this.#pastOfOthers ??= sumTraffic(groups.without.map(({ past }) => past))
    const own = changed.flatMap(({ latest }) => latest ?? [])
    const others = groups.without.flatMap(({ latest }) => latest ?? [])
    const serving = others.filter((one) => one.requests > 0).length
    const areAwaited = serving === 0 && this.#willServeSoon(groups.without)
    this.#replicas.replicasWith = own.length
    if (!areAwaited) this.#replicas.replicasWithout = serving
    if (own.length === 0) return
    const without = sumTraffic(others)
    this.#before = sumTraffic(changed.map((replica) => this.#pasts.get(replica) ?? noTraffic))
    if (this.#intervals.push({ at, with: sumTraffic(own), without }) > intervalsKept)
      this.#intervals.shift()
    const usual = this.#pastOfOthers ?? noTraffic
    this.#test(groups.with, { latest: without, usual, areAwaited }, applied)
    this.#harmedSince = this.#harm && (this.#harmedSince ?? at - intervalMs)
    this.#harmedEarlier = this.#showedJustBefore(changed, without) ? changed : []
  }

  /** True if one of them warms up, or if they had requests in the last minute. Sparse traffic leaves intervals empty. */
  #willServeSoon(others: readonly ReplicaTraffic[]): boolean {
    const hadRequests = this.#intervals
      .slice(-idleIntervalsMax)
      .some((one) => one.without.requests > 0)
    return others.some((one) => one.isWarmingUp || (hadRequests && one.latest !== undefined))
  }

  #showedJustBefore(changed: readonly ReplicaTraffic[], others: Traffic): boolean {
    const harm = this.#harm?.harm
    if (harm === undefined) return false
    const samples = changed.flatMap((replica) => {
      const latest = this.#justBefore.get(replica)
      const usual = this.#sampleOf(replica, others)?.usual
      return latest && usual ? { latest, usual } : []
    })
    return showsAlready(samples, harm, sumTraffic(this.#shown.map((one) => one.with)))
  }

  #test(changed: Groups['with'], others: OthersSample, applied: number): void {
    const add = (tests: HarmTests, samples: readonly HarmSample[]): void => {
      tests.add(samples, others, Math.floor((samples.length * (100 - applied)) / 100))
    }
    const bySigner = new Map<Id, HarmTests>()
    const all: HarmSample[] = []
    for (const [signer, replicas] of changed) {
      const samples = replicas.flatMap((replica) => this.#sampleOf(replica, others.latest) ?? [])
      pushAll(all, samples)
      if (changed.size === 1) continue
      const tests = this.#testsBySigner.get(signer) ?? new HarmTests()
      add(tests, samples)
      bySigner.set(signer, tests)
    }
    add(this.#tests, all)
    this.#testsBySigner = bySigner
    this.#isCompared = all.length > 0
  }

  #sampleOf(replica: ReplicaTraffic, others: Traffic): HarmSample | undefined {
    const { latest, past: recent } = replica
    const usual = [this.#pasts.get(replica), this.#pastOfNew, others].find(
      (one) => one !== undefined && one.requests >= usualRequestsMin,
    )
    return latest && usual && { latest, usual, recent }
  }

  /** The replicas of one signer can make the stage wait, but only all together undo the change. */
  get #harm(): TestedHarm | undefined {
    const [ofOne] = Array.from(this.#testsBySigner.values()).flatMap(({ harm }) => harm ?? [])
    return this.#tests.harm ?? (ofOne && { ...ofOne, finding: 'doubtful' })
  }

  /** Another change is undone, which may have caused all that was seen so far. Until that is known, the stage must not pass. */
  beginAgain(): void {
    this.#tests = new HarmTests(this.#harm?.harm)
    this.#testsBySigner.clear()
    this.#begunAt = this.#intervals.at(-1)?.at ?? -Infinity
  }

  /** The change is undone. What it did must not become usual, or it would pass the next time. */
  restorePasts(replicas: readonly ReplicaTraffic[]): void {
    for (const replica of replicas) {
      const past = this.#pasts.get(replica)
      if (past !== undefined) replica.forgetSince(past)
    }
  }

  get pointsToHarm(): boolean {
    return this.#harmedSince !== undefined
  }

  /** True if its replicas had the harm already just before they took the change, and some have that earlier one. */
  hasHarmOf(earlier: ChangeRequests): boolean {
    return this.#harmedEarlier.some((replica) => earlier.#pasts.has(replica))
  }

  /** The intervals on which the finding rests. */
  get #shown(): readonly Interval[] {
    return this.#intervals.filter(({ at }) => at > (this.#harmedSince ?? this.#begunAt))
  }

  get finding(): RequestFinding {
    if (this.#harm !== undefined) return this.#harm.finding
    const shown = this.#shown
    const { length } = shown
    if (length === 0) return 'warming-up'
    const requests = shown.reduce((sum, one) => sum + one.with.requests, 0)
    return this.#isCompared && requests >= requestsPerIntervalMin * length ? 'no-harm' : 'too-few'
  }

  get found(): ServiceRequests {
    const since = this.#harmedSince
    const shown = this.#shown
    return {
      service: this.#service,
      finding: this.finding,
      ...this.#harm,
      ...(since !== undefined && { since }),
      ...this.#replicas,
      with: summarise(sumTraffic(shown.map((one) => one.with))),
      without: summarise(sumTraffic(shown.map((one) => one.without))),
      before: summarise(this.#before),
      intervals: this.#intervals.map((one) => ({
        at: one.at,
        with: summarise(one.with),
        without: summarise(one.without),
      })),
    }
  }
}
