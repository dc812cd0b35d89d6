import { partitionPoint } from '../../base/binary-search.js'
import { maxOf, minOf } from '../../base/lists.js'

export interface Sample {
  /** Milliseconds since the Unix epoch. */
  readonly at: number
  /** NaN if the source was queried and had no value. */
  readonly value: number
}

/** The direction in which a signal is bad: `up` for errors and latency, `down` for throughput. */
export type Direction = 'up' | 'down' | 'either'

/**
 * The baseline of a signal. Median and quartiles tolerate a few samples from the incident itself, which would distort a
 * mean and standard deviation enough to hide the incident.
 */
export interface UsualRange {
  readonly median: number
  /** The interquartile range. It is 0 for a signal that is almost constant. */
  readonly spread: number
}

/** Tukey's inner fence: a value is unusual this many spreads beyond the median, which is 1.5 beyond the quartile. */
const fence = 2

export function usualRange(values: readonly number[]): UsualRange | undefined {
  if (values.length === 0) return undefined
  const sorted = values.toSorted((a, b) => a - b)
  return {
    median: quantile(sorted, 0.5),
    spread: quantile(sorted, 0.75) - quantile(sorted, 0.25),
  }
}

/** Returns the distance from the median in the bad direction. It is negative for a value that is better than usual. */
export function worsening(value: number, { median }: UsualRange, direction: Direction): number {
  if (direction === 'either') return Math.abs(value - median)
  return direction === 'up' ? value - median : median - value
}

export function isUnusual(value: number, usual: UsualRange, direction: Direction): boolean {
  return worsening(value, usual, direction) > fence * usual.spread
}

/** Returns a quantile of a non-empty ascending list, with linear interpolation as in the defaults of R and NumPy. */
export function quantile(rising: ArrayLike<number>, share: number): number {
  const place = share * (rising.length - 1)
  const below = rising[Math.floor(place)] ?? 0
  const above = rising[Math.ceil(place)] ?? 0
  return below + (place - Math.floor(place)) * (above - below)
}

/** The list must not be empty. */
export function medianOf(values: readonly number[]): number {
  return quantile(Float64Array.from(values).sort(), 0.5)
}

/** The list must not be empty. */
export function meanOf(values: readonly number[]): number {
  return sumOf(values) / values.length
}

/** Estimates how much higher `second` is: the median of all pairwise differences (Hodges and Lehmann 1963). */
export function shiftBetween(first: readonly number[], second: readonly number[]): number {
  const differences = new Float64Array(first.length * second.length)
  first.forEach((before, row) => {
    second.forEach((after, column) => {
      differences[row * second.length + column] = after - before
    })
  })
  return quantile(differences.sort(), 0.5)
}

/**
 * The exact p-value, with ties, is computed if it takes at most this many additions. Extreme results are the cheapest
 * to count, and there the normal approximation is far off if one side is small or most values are equal.
 */
const additionsMax = 1_000_000

interface RankTest {
  /** The number of pairs in which the first side has the larger value. A tie counts as half a pair. */
  readonly u: number
  /** The two-sided p-value. */
  readonly p: number
}

/**
 * Tests whether two non-empty samples come from the same distribution (Mann and Whitney 1947). The test uses only
 * ranks, so it assumes no particular distribution and gives an outlier no extra weight.
 */
export function mannWhitney(first: readonly number[], second: readonly number[]): RankTest {
  const ranks = doubledRanks([...first, ...second])
  const sum = sumOf(ranks.slice(0, first.length))
  const u = (sum - first.length * (first.length + 1)) / 2
  return { u, p: exactChance(ranks, first.length) ?? normalChance(ranks, first.length, u) }
}

/** Tied values share the mean of their ranks. Doubling makes every rank an integer. */
function doubledRanks(values: readonly number[]): readonly number[] {
  const places = values.map((value, place) => ({ value, place })).sort((a, b) => a.value - b.value)
  const ranks = new Array<number>(values.length).fill(0)
  for (let begin = 0; begin < places.length;) {
    const value = places[begin]?.value
    let end = begin
    while (end < places.length && places[end]?.value === value) end += 1
    for (const { place } of places.slice(begin, end)) ranks[place] = begin + 1 + end
    begin = end
  }
  return ranks
}

/** Returns the exact p-value, or undefined if it is too expensive. The first `firsts` ranks belong to one side. */
function exactChance(ranks: readonly number[], firsts: number): number | undefined {
  const all = ranks.length
  const side = 2 * firsts <= all ? ranks.slice(0, firsts) : ranks.slice(firsts)
  const chosen = side.length
  const total = sumOf(ranks)
  // Scaled by `all` to stay in integers.
  const distance = Math.abs(all * sumOf(side) - chosen * total)
  if (distance === 0) return 1
  const least = minOf(ranks)
  const most = maxOf(ranks)
  const below = Math.floor((chosen * total - distance) / all) - chosen * least
  const above = chosen * most - Math.ceil((chosen * total + distance) / all)
  if (all * chosen * (Math.max(0, below) + Math.max(0, above)) > additionsMax) return undefined
  const asFar =
    choicesUpTo(
      ranks.map((rank) => rank - least),
      chosen,
      below,
    ) +
    choicesUpTo(
      ranks.map((rank) => most - rank),
      chosen,
      above,
    )
  return asFar / side.reduce((ways, _, at) => (ways * (all - at)) / (at + 1), 1)
}

/** Counts the subsets of `chosen` weights whose sum is at most `most`. */
function choicesUpTo(weights: readonly number[], chosen: number, most: number): number {
  if (most < 0) return 0
  const ways = Array.from({ length: chosen + 1 }, () => new Float64Array(most + 1))
  const [none] = ways
  if (none !== undefined) none[0] = 1
  for (const weight of weights) {
    for (let count = chosen; count >= 1; count -= 1) {
      const without = ways[count - 1]
      const along = ways[count]
      if (without === undefined || along === undefined) continue
      for (let at = most; at >= weight; at -= 1) {
        along[at] = (along[at] ?? 0) + (without[at - weight] ?? 0)
      }
    }
  }
  return sumOf(ways[chosen] ?? [])
}

export function sumOf(values: Iterable<number>): number {
  let sum = 0
  for (const value of values) sum += value
  return sum
}

/** Returns the p-value by the normal approximation, with tie and continuity corrections. */
function normalChance(ranks: readonly number[], firsts: number, u: number): number {
  const all = ranks.length
  const seconds = all - firsts
  const middle = (all + 1) / 2
  const spread = ranks.reduce((sum, rank) => sum + (rank / 2 - middle) ** 2, 0)
  const deviation = Math.sqrt((firsts * seconds * spread) / (all * (all - 1)))
  const distance = Math.max(0, Math.abs(u - (firsts * seconds) / 2) - 0.5)
  return deviation === 0 ? 1 : Math.min(1, 2 * normalTail(distance / deviation))
}

/** Returns P(Z > z) for z >= 0, with an error below 1e-7 (Abramowitz and Stegun 26.2.17). */
function normalTail(z: number): number {
  const t = 1 / (1 + 0.2316419 * z)
  const series = [0.31938153, -0.356563782, 1.781477937, -1.821255978, 1.330274429]
  const sum = series.reduceRight((inner, factor) => t * (factor + inner), 0)
  return (Math.exp((-z * z) / 2) / Math.sqrt(2 * Math.PI)) * sum
}

/** Returns the index at which a value is, or would be inserted, in an ascending list. */
export function sortedIndex(value: number, rising: readonly number[]): number {
  return partitionPoint(rising, (each) => each < value)
}
