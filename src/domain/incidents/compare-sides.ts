/**
 * Tests whether a signal differs between consumers with and without a change. The method is that of Kayenta's canary
 * analysis, with an exact test for few samples and a minimum effect size.
 */
import { mannWhitney, medianOf, shiftBetween, type Direction } from './statistics.js'

/** Both sides are sampled over the same period. */
export interface BlameSides {
  readonly without: readonly number[]
  readonly with: readonly number[]
}

export interface SidesComparison {
  readonly verdict: 'pass' | 'high' | 'low' | 'no data'
  /** How much higher the signal is with the change. It is 0 if there is too little data. */
  readonly shift: number
  /** The p-value of the difference. It is 1 if there is too little data. */
  readonly p: number
  readonly counted: { readonly without: number; readonly with: number }
}

/** The significance level: one comparison in fifty is a false alarm. */
const chanceMax = 0.02
/** Samples needed on each side. With fewer, no difference can be significant, and that must not look like a pass. */
const samplesMin = 5
/**
 * The minimum shift, as a share of the median without the change. A smaller one is no incident, even if significant.
 */
const shareMin = 0.05
/** All pairs are compared, so a longer series is thinned out evenly to this length. */
const samplesMax = 500

/** `direction` says which difference is bad. Missing samples (NaN) are ignored. */
export function compareSides(direction: Direction, sides: BlameSides): SidesComparison {
  const before = comparable(sides.without)
  const after = comparable(sides.with)
  const counted = { without: before.length, with: after.length }
  if (Math.min(before.length, after.length) < samplesMin) {
    return { verdict: 'no data', shift: 0, p: 1, counted }
  }
  const shift = shiftBetween(before, after)
  const { p } = mannWhitney(after, before)
  const isLarge = shift !== 0 && Math.abs(shift) >= shareMin * Math.abs(medianOf(before))
  const way = shift > 0 ? 'up' : 'down'
  const isBad = direction === 'either' || direction === way
  const verdict = p > chanceMax || !isLarge || !isBad ? 'pass' : shift > 0 ? 'high' : 'low'
  return { verdict, shift, p, counted }
}

/** Outliers are kept: ranks and medians tolerate them, and a few failures among many zeros must be detected. */
function comparable(samples: readonly number[]): readonly number[] {
  const values = samples.filter((value) => Number.isFinite(value))
  if (values.length <= samplesMax) return values
  const step = values.length / samplesMax
  return Array.from({ length: samplesMax }, (_, at) => values[Math.floor((at + 0.5) * step)] ?? 0)
}
