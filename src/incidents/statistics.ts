/** One measurement of a signal, as a node collected it. */
export interface Sample {
  /** Milliseconds since 1970. */
  readonly at: number
  /** NaN: the source was asked and had none. */
  readonly value: number
}

/** Which way of a signal is bad: `up` for errors and latency, `down` for throughput. */
export type Direction = 'up' | 'down' | 'either'

/**
 * What a signal usually is, by median and quartiles: one odd value moves neither, and a few that belong to
 * the incident already do no harm, while they hide it from a mean and its standard deviation.
 */
export interface UsualRange {
  readonly median: number
  /** Between the quartiles; 0 for a signal that hardly ever moves. */
  readonly spread: number
}

/** Tukey's inner fence: so many spreads beyond the median (1.5 beyond the quartile) is not usual. */
const fence = 2

export function usualRange(values: readonly number[]): UsualRange | undefined {
  if (values.length === 0) return undefined
  const sorted = values.toSorted((a, b) => a - b)
  return {
    median: quantile(sorted, 0.5),
    spread: quantile(sorted, 0.75) - quantile(sorted, 0.25),
  }
}

/** How far to the bad side, in the unit of the signal; below 0: better than usual. */
export function worsening(value: number, { median }: UsualRange, direction: Direction): number {
  if (direction === 'either') return Math.abs(value - median)
  return direction === 'up' ? value - median : median - value
}

export function isUnusual(value: number, usual: UsualRange, direction: Direction): boolean {
  return worsening(value, usual, direction) > fence * usual.spread
}

/** Of numbers that rise, at least one: between two of them in proportion, as R and NumPy do by default. */
export function quantile(rising: ArrayLike<number>, share: number): number {
  const place = share * (rising.length - 1)
  const [below, above] = [rising[Math.floor(place)] ?? 0, rising[Math.ceil(place)] ?? 0]
  return below + (place - Math.floor(place)) * (above - below)
}

/** How much more the second is, typically: the median of all differences (Hodges and Lehmann 1963). */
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
 * Every outcome as extreme is counted, ties included, where that takes no more additions. The more extreme, the
 * fewer there are; and there the normal distribution is far off when one side is small or most values are the same.
 */
const additionsMax = 1_000_000

interface RankTest {
  /** Pairs in which the first has the larger value; a tie is half a pair. */
  readonly u: number
  /** Chance of a difference as large as this, or larger, either way, when there is none. */
  readonly p: number
}

/**
 * Do two sets of samples come from the same source? Ranks only (Mann and Whitney 1947): no assumption about how
 * the values are spread, and one wild sample weighs no more than any other. Neither may be empty.
 */
export function mannWhitney(first: readonly number[], second: readonly number[]): RankTest {
  const ranks = doubledRanks([...first, ...second])
  const sum = ranks.slice(0, first.length).reduce((total, rank) => total + rank, 0)
  const u = (sum - first.length * (first.length + 1)) / 2
  return { u, p: exactChance(ranks, first.length) ?? normalChance(ranks, first.length, u) }
}

/** Ties share the mean of their ranks; twice that is a whole number. */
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

/** The first ranks are those of one side. Undefined: there is too much to count. */
function exactChance(ranks: readonly number[], firsts: number): number | undefined {
  const all = ranks.length
  const side = 2 * firsts <= all ? ranks.slice(0, firsts) : ranks.slice(firsts)
  const chosen = side.length
  const total = sumOf(ranks)
  // Times `all`, so that everything is a whole number.
  const distance = Math.abs(all * sumOf(side) - chosen * total)
  if (distance === 0) return 1
  const [least, most] = [Math.min(...ranks), Math.max(...ranks)]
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

/** In how many ways so many of the weights weigh no more than that together. */
function choicesUpTo(weights: readonly number[], chosen: number, most: number): number {
  if (most < 0) return 0
  const ways = Array.from({ length: chosen + 1 }, () => new Float64Array(most + 1))
  const [none] = ways
  if (none !== undefined) none[0] = 1
  for (const weight of weights) {
    for (let count = chosen; count >= 1; count -= 1) {
      const [without, along] = [ways[count - 1], ways[count]]
      if (without === undefined || along === undefined) continue
      for (let at = most; at >= weight; at -= 1) {
        along[at] = (along[at] ?? 0) + (without[at - weight] ?? 0)
      }
    }
  }
  return sumOf(ways[chosen] ?? [])
}

function sumOf(values: Iterable<number>): number {
  let sum = 0
  for (const value of values) sum += value
  return sum
}

/** With the corrections for ties and for a step function that is taken for a smooth one. */
function normalChance(ranks: readonly number[], firsts: number, u: number): number {
  const all = ranks.length
  const seconds = all - firsts
  const middle = (all + 1) / 2
  const spread = ranks.reduce((sum, rank) => sum + (rank / 2 - middle) ** 2, 0)
  const deviation = Math.sqrt((firsts * seconds * spread) / (all * (all - 1)))
  const distance = Math.max(0, Math.abs(u - (firsts * seconds) / 2) - 0.5)
  return deviation === 0 ? 1 : Math.min(1, 2 * normalTail(distance / deviation))
}

/** Chance of more than z, z >= 0: Abramowitz and Stegun 26.2.17, off by less than 1e-7. */
function normalTail(z: number): number {
  const t = 1 / (1 + 0.2316419 * z)
  const series = [0.31938153, -0.356563782, 1.781477937, -1.821255978, 1.330274429]
  const sum = series.reduceRight((inner, factor) => t * (factor + inner), 0)
  return (Math.exp((-z * z) / 2) / Math.sqrt(2 * Math.PI)) * sum
}

/** The position that a value has, or would get, in ascending numbers. */
export function placeOf(value: number, rising: readonly number[]): number {
  let [low, high] = [0, rising.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if ((rising[middle] ?? value) < value) low = middle + 1
    else high = middle
  }
  return low
}
