import '../../support/property-seed.js'
import fc from 'fast-check'
import t from 'tap'
import { compareSides, type BlameSides } from '../../../src/domain/incidents/compare-sides.js'
import {
  mannWhitney,
  shiftBetween,
  type Direction,
} from '../../../src/domain/incidents/statistics.js'
import { noise } from './metrics.js'

await t.test('published and independently computed values', async (t) => {
  // Hollander and Wolfe (1973), p. 69; the values are those of R's wilcox.test.
  const term = [0.8, 0.83, 1.89, 1.04, 1.45, 1.38, 1.91, 1.64, 0.73, 1.46]
  const weeks = [1.15, 0.88, 0.9, 0.74, 1.21]
  const small = mannWhitney(term, weeks)
  t.equal(small.u, 35)
  t.equal(small.p.toFixed(4), '0.2544')
  t.equal(shiftBetween(weeks, term).toFixed(3), '0.305')
  // SciPy 1.x: mannwhitneyu(..., method='asymptotic'), with many ties.
  const [first, second] = [30, 25].map((count, more) =>
    Array.from({ length: count }, (_, at) => (at % 7) + more),
  )
  const large = mannWhitney(first!, second!)
  t.equal(large.u, 282)
  t.ok(Math.abs(large.p - 0.114551) < 1e-6)
  // Three failures in a row, after eight in 120 intervals: (11 choose 3) of (123 choose 3) outcomes.
  const rare = Array.from({ length: 120 }, (_, at) => (at % 15 === 0 ? 1 : 0))
  t.ok(Math.abs(mannWhitney([1, 1, 1], rare).p - 165 / 302_621) < 1e-12)
})

/** All ways to choose so many of the values for the first side. */
function* choices(values: readonly number[], count: number): Generator<readonly number[]> {
  if (count === 0) yield []
  for (const [at, value] of values.entries()) {
    for (const rest of choices(values.slice(at + 1), count - 1)) yield [value, ...rest]
  }
}

await t.test('the exact test is what counting all outcomes says, ties included', async () => {
  const side = fc.array(fc.integer({ min: 0, max: 6 }), { minLength: 1, maxLength: 5 })
  fc.assert(
    fc.property(side, side, (first, second) => {
      const pooled = [...first, ...second]
      const pairs = (some: readonly number[]): number =>
        some.reduce(
          (sum, one) =>
            sum + pooled.reduce((won, each) => won + (one > each ? 1 : one === each ? 0.5 : 0), 0),
          0,
        )
      const middle = (first.length * pooled.length) / 2
      const distance = Math.abs(pairs(first) - middle)
      const all = [...choices(pooled, first.length)]
      const asFar = all.filter((chosen) => Math.abs(pairs(chosen) - middle) >= distance)
      return Math.abs(mannWhitney(first, second).p - asFar.length / all.length) < 1e-12
    }),
    { numRuns: 60 },
  )
})

const around = (seed: number, count: number, middle: number): readonly number[] => {
  const draw = noise(seed)
  return Array.from({ length: count }, () => middle + draw())
}

const cases: Readonly<
  Record<string, { sides: BlameSides; direction?: Direction; verdict: string }>
> = {
  'slower with the change': {
    sides: { without: around(1, 15, 50), with: around(2, 12, 60) },
    verdict: 'high',
  },
  'faster, where only slower is bad': {
    sides: { without: around(1, 15, 50), with: around(2, 12, 40) },
    verdict: 'pass',
  },
  'faster, where either is bad': {
    sides: { without: around(1, 15, 50), with: around(2, 12, 40) },
    direction: 'either',
    verdict: 'low',
  },
  'no difference': {
    sides: { without: around(1, 300, 50), with: around(2, 300, 50) },
    verdict: 'pass',
  },
  'certain, but too small to matter': {
    sides: { without: around(1, 2000, 50), with: around(2, 2000, 51) },
    verdict: 'pass',
  },
  'too few samples to be certain': {
    sides: { without: around(1, 300, 50), with: [70, 71, 72, 73] },
    verdict: 'no data',
  },
  'always the same value on both sides': {
    sides: { without: new Array<number>(20).fill(3), with: new Array<number>(20).fill(3) },
    verdict: 'pass',
  },
  'no sample on one side': {
    sides: { without: [1, 2, 3], with: [Number.NaN] },
    verdict: 'no data',
  },
}

for (const [name, { sides, direction = 'up', verdict }] of Object.entries(cases)) {
  await t.test(`${name}: ${verdict}`, async (t) => {
    t.equal(compareSides(direction, sides).verdict, verdict)
  })
}

await t.test('the unit of a signal does not matter, and sides can be swapped', async () => {
  const side = fc.array(fc.integer({ min: 1, max: 1000 }), { minLength: 5, maxLength: 30 })
  fc.assert(
    fc.property(side, side, (before, after) => {
      const plain = compareSides('either', { without: before, with: after })
      const large = compareSides('either', {
        without: before.map((value) => value * 1024),
        with: after.map((value) => value * 1024),
      })
      const swapped = mannWhitney(before, after)
      return (
        plain.verdict === large.verdict &&
        large.shift === plain.shift * 1024 &&
        Math.abs(swapped.p - plain.p) < 1e-12 &&
        shiftBetween(after, before) === -plain.shift
      )
    }),
  )
})
