import t from 'tap'
import fc from 'fast-check'
import { fittingTiming, type Measured } from '../../../../src/server/node/health/elections.js'
import '../../../support/property-seed.js'

/** As of the default configuration. */
const bounds = {
  tickMs: 10,
  heartbeatTicks: 10,
  electionTicksMin: 100,
  electionTicksMax: 200,
  refusalTicksMax: 4,
  restTicks: 100,
  electionTicksFloor: 30,
  electionTicksCeiling: 1000,
}
const near: Measured = { gapMs: 110, usualGapMs: 110, roundTripMs: 1, diskMs: 4, pausedMs: 0 }

const rows: readonly [string, Partial<Measured>, ReturnType<typeof fittingTiming>][] = [
  ['near nodes with good disks', {}, timing(50, 30)],
  [
    'nothing is known yet',
    { gapMs: null, usualGapMs: null, roundTripMs: null, diskMs: null },
    timing(100, 0),
  ],
  ['a leader that is heard irregularly', { gapMs: 310, usualGapMs: 310 }, timing(80, 60)],
  ['a busy machine: only the timeout counts', { gapMs: 500, usualGapMs: 500 }, timing(100, 0)],
  [
    'a node that has stood still does not rest',
    { pausedMs: 80 },
    { ...timing(50, 30), restTicks: 0 },
  ],
  ['a slow disk', { diskMs: 100 }, { ...timing(50, 0), staggerTicks: 11, refusalTicksMax: 22 }],
  [
    'a leader that was gone for long does not make the next one be missed later',
    { gapMs: 9_000 },
    timing(100, 30),
  ],
  [
    'nodes that are far: turns after a refused redial are longer, too',
    { roundTripMs: 400 },
    {
      electionTicksMin: 170,
      electionTicksMax: 340,
      staggerTicks: 61,
      refusalTicksMax: 122,
      restTicks: 100,
      doubtTicks: 0,
    },
  ],
]

function timing(electionTicksMin: number, doubtTicks: number): ReturnType<typeof fittingTiming> {
  return {
    electionTicksMin,
    electionTicksMax: 2 * electionTicksMin,
    doubtTicks,
    staggerTicks: 2,
    refusalTicksMax: 4,
    restTicks: 100,
  }
}

for (const [name, measured, expected] of rows) {
  t.same(fittingTiming({ ...near, ...measured }, bounds), expected, name)
}

const ms = fc.option(fc.integer({ min: 0, max: 100_000 }))

await t.test('whatever is measured: five heartbeats in a timeout, and within the bounds', (t) => {
  fc.assert(
    fc.property(
      fc.record({ gapMs: ms, usualGapMs: ms, roundTripMs: ms, diskMs: ms }),
      (measured) => {
        const made = fittingTiming({ ...measured, pausedMs: 0 }, bounds)
        return (
          made.electionTicksMin >= 5 * bounds.heartbeatTicks &&
          made.electionTicksMin >= bounds.electionTicksFloor &&
          made.electionTicksMin <= bounds.electionTicksCeiling &&
          (made.doubtTicks === 0 || made.doubtTicks >= bounds.electionTicksFloor) &&
          made.refusalTicksMax <= made.electionTicksMin &&
          made.electionTicksMax === 2 * made.electionTicksMin
        )
      },
    ),
  )
  t.end()
})

await t.test('the configuration bounds rests and doubts', (t) => {
  const made = (change: Partial<typeof bounds>) => fittingTiming(near, { ...bounds, ...change })
  t.equal(made({ electionTicksFloor: 40 }).doubtTicks, 40)
  t.equal(made({ electionTicksFloor: 100 }).doubtTicks, 0, 'a fixed timeout')
  t.equal(made({ electionTicksMin: 30, electionTicksMax: 60 }).restTicks, 30)
  t.equal(made({ restTicks: 0 }).restTicks, 0)
  t.end()
})
