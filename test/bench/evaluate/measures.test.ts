import fc from 'fast-check'
import t from 'tap'
import { areaUnderCurve, calibrationError, captureAtGate, type Scored } from './measures.js'
import { exp, log, magnitude } from '../../../src/domain/risk/models/portable-math.js'
import '../../support/property-seed.js'

/** Few different scores, so that most samples have ties. */
const scoredChanges = (lengthMax: number): fc.Arbitrary<Scored[]> =>
  fc.array(fc.record({ score: fc.integer({ min: 0, max: 4 }), bad: fc.boolean() }), {
    minLength: 1,
    maxLength: lengthMax,
  })

await t.test('the area under the curve is the share of pairs in the right order', (t) => {
  fc.assert(
    fc.property(scoredChanges(30), (scored) => {
      let pairs = 0
      let right = 0
      for (const bad of scored.filter((each) => each.bad)) {
        for (const good of scored.filter((each) => !each.bad)) {
          pairs += 1
          right += bad.score > good.score ? 1 : bad.score === good.score ? 0.5 : 0
        }
      }
      const area = areaUnderCurve(scored)
      return pairs === 0 ? area === undefined : Math.abs((area ?? 9) - right / pairs) < 1e-12
    }),
  )
  t.end()
})

await t.test('a gate catches what it catches on average over all orders of the ties', (t) => {
  fc.assert(
    fc.property(scoredChanges(5), fc.integer({ min: 0, max: 5 }), (scored, held) => {
      const bad = scored.filter((each) => each.bad).length
      const room = Math.min(held, scored.length)
      const caught = ordersOf(scored)
        .filter((order) =>
          order.every((each, at) => at === 0 || each.score <= order[at - 1]!.score),
        )
        .map((order) => order.slice(0, room).filter((each) => each.bad).length)
      const mean = caught.reduce((sum, count) => sum + count, 0) / caught.length
      const capture = captureAtGate(scored, room / scored.length)
      return bad === 0 ? capture === undefined : Math.abs((capture ?? 9) - mean / bad) < 1e-9
    }),
    { numRuns: 50 },
  )
  t.end()
})

await t.test('chances that come true as often as they say have no error', (t) => {
  const group = (score: number, bad: number): Scored[] =>
    Array.from({ length: 10 }, (_, at) => ({ score, bad: at < bad }))
  t.ok(calibrationError([...group(0.2, 2), ...group(0.7, 7)], 2) < 1e-12)
  t.ok(Math.abs(calibrationError([...group(0.2, 5), ...group(0.7, 7)], 2) - 0.15) < 1e-12)
  t.end()
})

await t.test('exponential and logarithm of our own are as good as those of the machine', (t) => {
  const near = (own: number, theirs: number): boolean =>
    Math.abs(own - theirs) <= 4e-16 * Math.max(1, Math.abs(theirs)) * 4
  fc.assert(
    fc.property(fc.double({ min: -690, max: 690, noNaN: true }), (x) =>
      near(exp(x) / Math.exp(x), 1),
    ),
  )
  fc.assert(fc.property(fc.double({ min: 1e-9, max: 1e300 }), (x) => near(log(x), Math.log(x))))
  t.same([exp(0), exp(-1e9), exp(1e9), log(1)], [1, 0, Number.POSITIVE_INFINITY, 0])
  t.equal(magnitude(-9), -magnitude(9))
  t.end()
})

function ordersOf<Item>(items: readonly Item[]): Item[][] {
  if (items.length === 0) return [[]]
  return items.flatMap((item, at) =>
    ordersOf(items.toSpliced(at, 1)).map((rest) => [item, ...rest]),
  )
}
