/** What was usual for each replica before a change, and how far a metric is from that. */
import { meanOf, medianOf, quantile, worsening, type Direction } from './statistics.js'

/** The value of each replica in one interval. */
export interface Round {
  readonly at: number
  readonly values: ReadonlyMap<string, number>
}

export interface UsualSplit {
  readonly direction: Direction
  /** Returns whether a replica has the change. Undefined means unknown, and the replica is then ignored. */
  readonly has: (replica: string) => boolean | undefined
  /** The rounds from before any replica had the change. */
  readonly before: readonly Round[]
}

export interface Deviation {
  readonly at: number
  /** How much worse than usual each replica is, with the change and without it. Neither list is empty. */
  readonly own: readonly number[]
  readonly others: readonly number[]
  /** How much more the first group has risen, on average. */
  readonly shift: number
}

const roundsMin = 20
/** A smaller share of the usual value does not justify a rollback, however steady the metric is. */
const shareMin = 0.1
/** In interquartile ranges. Replicas drift, so a short past understates their range. */
const spreadsMin = 3

export class UsualValues {
  /** The usual value of a typical replica. It stands in for one that has no past. */
  readonly value: number
  /** Beyond these, the median of the replicas with the change and the mean of the others are unusual. */
  readonly fences: { readonly own: number; readonly others: number }
  readonly #split: Omit<UsualSplit, 'before'>
  readonly #byReplica: ReadonlyMap<string, number>
  readonly #isKnown: boolean

  constructor({ before, ...split }: UsualSplit) {
    this.#split = split
    const replicas = new Set(before.flatMap(({ values }) => [...values.keys()]))
    const usualOf = (replica: string): number =>
      medianOf(before.flatMap(({ values }) => values.get(replica) ?? []))
    this.#byReplica = new Map([...replicas].map((replica) => [replica, usualOf(replica)]))
    this.value = replicas.size > 0 ? medianOf([...this.#byReplica.values()]) : 0
    const past = before.flatMap((round) => this.#measure(round) ?? [])
    this.#isKnown = past.length >= roundsMin
    this.fences = {
      own: this.#fenceOf(past.map(({ own }) => medianOf(own))),
      others: this.#fenceOf(past.map(({ others }) => meanOf(others))),
    }
  }

  /** Returns undefined if the past is too short, or a group has no value. */
  deviationOf(round: Round): Deviation | undefined {
    return this.#isKnown ? this.#measure(round) : undefined
  }

  /** Counts the replicas that have a value in one of these rounds. */
  count(rounds: readonly Round[]): { readonly with: number; readonly without: number } {
    const has = [...new Set(rounds.flatMap(({ values }) => [...values.keys()]))].map((replica) =>
      this.#split.has(replica),
    )
    return {
      with: has.filter((one) => one === true).length,
      without: has.filter((one) => one === false).length,
    }
  }

  #measure({ at, values }: Round): Deviation | undefined {
    const rises: Record<'own' | 'others', number[]> = { own: [], others: [] }
    for (const [replica, value] of values) {
      const has = this.#split.has(replica)
      if (has === undefined) continue
      rises[has ? 'own' : 'others'].push(value - (this.#byReplica.get(replica) ?? this.value))
    }
    const { own, others } = rises
    if (own.length === 0 || others.length === 0) return undefined
    const harmOf = (rise: number): number =>
      worsening(rise, { median: 0, spread: 0 }, this.#split.direction)
    const shift = meanOf(own) - meanOf(others)
    return { at, own: own.map(harmOf), others: others.map(harmOf), shift }
  }

  /** Rare errors have no interquartile range, so the fence also keeps 19 of 20 past values inside. */
  #fenceOf(past: readonly number[]): number {
    const rising = Float64Array.from(past).sort()
    const spread = quantile(rising, 0.75) - quantile(rising, 0.25)
    return Math.max(
      shareMin * Math.abs(this.value),
      quantile(rising, 0.5) + spreadsMin * spread,
      quantile(rising, 0.95),
    )
  }
}
