import '../../support/property-seed.js'
import fc from 'fast-check'
import t from 'tap'
import { clockWrongAfterMs } from '../../../src/domain/incidents/clocks.js'
import { checkClocks, type ClockReading } from '../../../src/domain/incidents/index.js'

const second = 1_000
const minute = 60 * second
const hour = 60 * minute
const year = 365 * 24 * hour

/** Seen from `a`, whose own clock is the first one; null: nothing is known of it. */
function seen(clocks: readonly (number | null)[], errorMs = 2, voters = clocks.length) {
  const ids = ['a', 'b', 'c', 'd', 'e'].slice(0, clocks.length)
  const [own] = clocks
  const read = new Map<string, ClockReading>()
  for (const [at, clock] of clocks.entries()) {
    const id = ids[at] ?? ''
    if (id !== 'a' && clock !== null) read.set(id, { aheadMs: clock - (own ?? 0), errorMs })
  }
  const verdict = checkClocks('a', ids.slice(0, voters), read)
  const wrong = verdict.clocks.filter(({ isWrong }) => isWrong).map(({ node }) => node)
  return { ...verdict, wrong: wrong.join() }
}

const cases: readonly [
  string,
  readonly (number | null)[],
  { readonly wrong?: string; readonly apartMs?: number | null; readonly majorityAheadMs?: unknown },
][] = [
  ['nothing is wrong', [0, 20, -30], { wrong: '', apartMs: null }],
  ['the own one is ahead', [6 * minute, 0, 0], { wrong: 'a', majorityAheadMs: -6 * minute }],
  ['the own one is a year behind', [-year, 0, 0], { wrong: 'a', majorityAheadMs: year }],
  ['another one is behind', [0, 0, -3 * hour], { wrong: 'c', majorityAheadMs: 0 }],
  ['a node alone', [0], { wrong: '', majorityAheadMs: 0, apartMs: null }],
  ['two nodes that agree', [0, 5], { wrong: '', apartMs: null }],
  ['of two nodes nobody is right', [0, 6 * minute], { wrong: '', apartMs: 6 * minute }],
  [
    'two of three wrong in different ways',
    [0, 6 * minute, -year],
    { wrong: '', majorityAheadMs: null, apartMs: year + 6 * minute },
  ],
  ['two of five wrong in different ways', [0, 6 * minute, 0, -year, 0], { wrong: 'b,d' }],
  ['nobody has said anything yet', [0, null, null], { majorityAheadMs: null, apartMs: null }],
  ['one of the two that are known is wrong', [0, hour, null], { wrong: '', apartMs: hour }],
  ['clocks that drift apart evenly', [0, 9 * second, 18 * second], { wrong: '', apartMs: null }],
  ['halves', [0, 0, hour, hour], { wrong: '', majorityAheadMs: null, apartMs: hour }],
]

for (const [name, clocks, wanted] of cases) {
  await t.test(name, (t) => {
    t.match(seen(clocks), wanted)
    t.end()
  })
}

await t.test('a member without a vote is judged, and judges nobody', (t) => {
  t.match(seen([0, 0, hour], 2, 2), { wrong: 'c' })
  t.match(seen([0, hour, hour], 2, 2), { wrong: '', apartMs: hour })
  t.end()
})

await t.test('what the errors may explain is nobody’s fault', (t) => {
  t.match(seen([0, 0, 20 * second], 8 * second), { wrong: '' })
  t.match(seen([0, 20 * second], 11 * second), { apartMs: null })
  t.end()
})

/** Of 2f+1 clocks f+1 are right within a second, f show anything at all, also on purpose. */
const clocksOf = (faults: number) =>
  fc.record({
    right: fc.array(fc.integer({ min: -500, max: 500 }), {
      minLength: faults + 1,
      maxLength: faults + 1,
    }),
    liars: fc.array(
      fc.oneof(fc.integer({ min: -year, max: year }), fc.integer({ min: -20_000, max: 20_000 })),
      { minLength: faults, maxLength: faults },
    ),
    ownIsRight: fc.boolean(),
  })

await t.test('whatever a minority shows, who is right is never called wrong', (t) => {
  fc.assert(
    fc.property(fc.constantFrom(1, 2).chain(clocksOf), ({ right, liars, ownIsRight }) => {
      const clocks = ownIsRight ? [...right, ...liars] : [...liars, ...right]
      const { clocks: verdictFor, majorityAheadMs } = seen(clocks)
      const isRight = (at: number): boolean => (ownIsRight ? at < right.length : at >= liars.length)
      if (majorityAheadMs === null) return false
      const shown = (clocks[0] ?? 0) + majorityAheadMs
      return (
        Math.abs(shown) <= 500 &&
        verdictFor.every(({ isWrong }, at) => !isWrong || !isRight(at)) &&
        verdictFor.every(
          ({ isWrong }, at) => isWrong || Math.abs(clocks[at] ?? 0) < clockWrongAfterMs + 600,
        )
      )
    }),
  )
  t.end()
})
