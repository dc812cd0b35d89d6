/** The history of one aspect of a signal. It tells how far a value is from all earlier ones, and how rare that is. */
import { sortedIndex } from '../statistics.js'

export interface AspectHistoryState {
  readonly known: readonly number[]
  readonly settling: readonly number[]
  readonly rarity: RarityState
  readonly seen: number
}

export interface ExperienceComparison {
  readonly seen: number
  /** The nearest known value. */
  readonly nearest: number
  /** Such a distance is expected once in this many samples. It is 1 for an ordinary value. */
  readonly onceIn: number
}

/** The distances of this many initial samples are not learned, because every value is new at first. */
const firstSamples = 100

export class AspectHistory {
  readonly #known: KnownValues
  /** Recent values that do not count as known yet, so that a starting anomaly does not mask itself. */
  readonly #settling: number[]
  readonly #settlesAfter: number
  readonly #rarity: Rarity
  #seen: number

  /** A value counts as known after `settlesAfter` samples. */
  constructor(settlesAfter: number, state?: AspectHistoryState) {
    this.#settlesAfter = settlesAfter
    this.#known = new KnownValues(state?.known)
    this.#settling = [...(state?.settling ?? [])]
    this.#rarity = new Rarity(state?.rarity)
    this.#seen = state?.seen ?? 0
  }

  /** True until enough distances have been seen to call any of them rare. */
  get begins(): boolean {
    return !this.#rarity.known
  }

  next(seen: number): ExperienceComparison {
    const nearest = this.#known.nearestTo(seen) ?? seen
    const distance = Math.abs(seen - nearest)
    const onceIn = this.#rarity.onceIn(distance)
    this.#seen += 1
    if (this.#seen > firstSamples) this.#rarity.learn(distance)
    this.#settling.push(seen)
    const settled = this.#settling.length >= this.#settlesAfter ? this.#settling.shift() : undefined
    if (settled !== undefined) this.#known.learn(settled)
    return { seen, nearest, onceIn }
  }

  state(): AspectHistoryState {
    return {
      known: this.#known.state(),
      settling: [...this.#settling],
      rarity: this.#rarity.state(),
      seen: this.#seen,
    }
  }
}

const valuesMax = 64

/**
 * A bounded summary of all past values. When it is full, the value whose neighbours are closest together is dropped. So
 * rare values are kept, and a thousand similar ones take no more room than two.
 */
class KnownValues {
  readonly #rising: number[]

  constructor(rising: readonly number[] = []) {
    this.#rising = [...rising]
  }

  nearestTo(value: number): number | undefined {
    const place = sortedIndex(value, this.#rising)
    const below = this.#rising[place - 1]
    const above = this.#rising[place]
    if (below === undefined || above === undefined) return below ?? above
    return value - below < above - value ? below : above
  }

  learn(value: number): void {
    const place = sortedIndex(value, this.#rising)
    if (this.#rising[place] === value) return
    this.#rising.splice(place, 0, value)
    if (this.#rising.length > valuesMax) this.#rising.splice(this.#mostCrowded(), 1)
  }

  state(): readonly number[] {
    return [...this.#rising]
  }

  /** Returns the index of the value to drop, which is never the smallest or the largest. */
  #mostCrowded(): number {
    let crowded = 0
    let room = Number.POSITIVE_INFINITY
    let [before = 0, value = 0] = this.#rising
    for (let place = 1; place < this.#rising.length - 1; place += 1) {
      const after = this.#rising[place + 1] ?? value
      if (after - before < room) {
        crowded = place
        room = after - before
      }
      before = value
      value = after
    }
    return crowded
  }
}

interface RarityState {
  readonly seen: number
  readonly largest: readonly number[]
}

/** The largest one in this many distances form the tail. */
const tailOneIn = 10
/** Distances needed before any is called rare. */
const seenMin = 50
/** At this count the history is halved, so that the estimate follows a signal whose behaviour changes. */
const seenMax = 2000
/** Room for the tail and the threshold at which it begins. */
const largestMax = seenMax / tailOneIn + 2
const onceInMax = 1e9

/**
 * Estimates how rare a distance is among the earlier ones. The largest tenth is modelled as an exponential tail (peaks
 * over threshold). Its scale is estimated from few values, which makes the predictive tail heavier (a Lomax
 * distribution). No logarithm is used, so the result is bit-identical on every machine.
 */
export class Rarity {
  #seen: number
  /** In ascending order. */
  #largest: number[]

  constructor(state: RarityState = { seen: 0, largest: [] }) {
    this.#seen = state.seen
    this.#largest = [...state.largest]
  }

  get known(): boolean {
    return this.#seen >= seenMin
  }

  /** Returns n such that this distance is expected once in n samples, or 1 for an ordinary distance. */
  onceIn(distance: number): number {
    const tail = Math.min(Math.ceil(this.#seen / tailOneIn), this.#largest.length - 1)
    const begin = this.#largest[this.#largest.length - tail - 1] ?? 0
    if (!this.known || distance <= begin) return 1
    let sum = 0
    for (let back = 1; back <= tail; back += 1) sum += (this.#largest.at(-back) ?? begin) - begin
    if (sum === 0) return onceInMax
    const beyond = power(1 + (distance - begin) / sum, tail)
    return Math.min(onceInMax, (this.#seen / tail) * beyond)
  }

  learn(distance: number): void {
    const place = sortedIndex(distance, this.#largest)
    // Once values have been dropped, a distance below all the kept ones cannot be among the largest.
    const hasAll = this.#seen === this.#largest.length
    if (place > 0 || hasAll) this.#largest.splice(place, 0, distance)
    this.#seen += 1
    if (this.#largest.length > largestMax) this.#largest.shift()
    if (this.#seen < seenMax) return
    this.#seen /= 2
    const last = this.#largest.length - 1
    this.#largest = this.#largest.filter((_, rank) => (last - rank) % 2 === 1)
  }

  state(): RarityState {
    return { seen: this.#seen, largest: [...this.#largest] }
  }
}

/** Exponentiation by squaring, because the result of `**` may differ between builds of V8. */
function power(base: number, exponent: number): number {
  let result = 1
  let square = base
  for (let left = exponent; left > 0; left = left >> 1) {
    if (left % 2 === 1) result *= square
    square *= square
  }
  return result
}
