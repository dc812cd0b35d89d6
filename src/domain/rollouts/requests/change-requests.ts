/** Follows the requests of one service through one change. */
import type { Ms } from '../../../core/approval/index.js'
import { HarmTests, type Sample } from './harm-tests.js'
import { intervalMs, type ReplicaTraffic } from './replica-traffic.js'
import { addTraffic, noTraffic, summarise, sumTraffic, type Traffic } from './traffic.js'
import type { ServiceRequests } from './types.js'

/** A shorter past says too little. */
export const usualRequestsMin = 30
/** With fewer requests in an interval, a stage of five minutes would often miss that one in twenty fails. */
export const requestsPerIntervalMin = 20
const intervalsKept = 90

export interface Groups {
  readonly with: readonly ReplicaTraffic[]
  readonly without: readonly ReplicaTraffic[]
}

interface Interval {
  readonly at: Ms
  readonly with: Traffic
  readonly without: Traffic
}

export class ChangeRequests {
  readonly #service: string
  /** The past of each replica when it took the change. */
  readonly #pasts = new WeakMap<ReplicaTraffic, Traffic>()
  /** It stands in for that of a new replica. */
  readonly #servicePast: Traffic
  readonly #intervals: Interval[] = []
  #tests = new HarmTests()
  #replicas = { replicasWith: 0, replicasWithout: 0 }
  #before = noTraffic
  #isCompared = false
  #harmedSince: Ms | undefined

  constructor(service: string, replicas: readonly ReplicaTraffic[]) {
    this.#service = service
    this.#servicePast = sumTraffic(replicas.map(({ past }) => past))
  }

  /** `applied` is the percentage of the replicas that the rule wants healthy. */
  next(groups: Groups, applied: number, at: Ms): void {
    for (const replica of groups.with)
      if (!this.#pasts.has(replica)) this.#pasts.set(replica, replica.past)
    const own = groups.with.flatMap(({ latest }) => latest ?? [])
    const others = groups.without.flatMap(({ latest }) => latest ?? [])
    const without = sumTraffic(others)
    this.#replicas = { replicasWith: own.length, replicasWithout: others.length }
    if (own.length === 0) return
    this.#before = groups.with.reduce(
      (sum, replica) => addTraffic(sum, this.#pasts.get(replica) ?? noTraffic),
      noTraffic,
    )
    if (this.#intervals.push({ at, with: sumTraffic(own), without }) > intervalsKept)
      this.#intervals.shift()
    const samples = groups.with.flatMap((replica) => this.#sampleOf(replica, without) ?? [])
    this.#isCompared = samples.length > 0
    this.#tests.add(samples, without, Math.floor((samples.length * (100 - applied)) / 100))
    this.#harmedSince = this.#tests.harm && (this.#harmedSince ?? at - intervalMs)
  }

  #sampleOf(replica: ReplicaTraffic, others: Traffic): Sample | undefined {
    const { latest } = replica
    const usual = [this.#pasts.get(replica), this.#servicePast, others].find(
      (one) => one !== undefined && one.requests >= usualRequestsMin,
    )
    return latest && usual && { latest, usual }
  }

  /** Another change is undone, which may have caused all that was seen so far. */
  beginAgain(): void {
    this.#tests = new HarmTests()
    this.#harmedSince = undefined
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

  get found(): ServiceRequests {
    const since = this.#harmedSince
    const shown = this.#intervals.filter(({ at }) => at > (since ?? -Infinity))
    const own = sumTraffic(shown.map((one) => one.with))
    const isEnough = this.#isCompared && own.requests >= requestsPerIntervalMin * shown.length
    const calm = shown.length === 0 ? 'warming-up' : isEnough ? 'no-harm' : 'too-few'
    return {
      service: this.#service,
      finding: calm,
      ...this.#tests.harm,
      ...(since !== undefined && { since }),
      ...this.#replicas,
      with: summarise(own),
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
