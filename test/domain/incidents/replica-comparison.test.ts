// @slow
import t from 'tap'
import {
  ReplicaComparison,
  type Round,
  type ReplicasVerdict,
} from '../../../src/domain/incidents/index.js'
import { begin, harmed, healthy, roundOf, worseAfter, type Measured } from './fleets.js'
import { intervalMs } from './metrics.js'

const fleets = 25
/** Twenty minutes at five seconds; each interval is a look. */
const stageRounds = 240
let wrongInAll = 0

for (const [name, measuredBy] of Object.entries(healthy)) {
  await t.test(`${name}: a stage without harm is hardly ever called worse`, async (t) => {
    const wrong = Array.from({ length: fleets }, (_, seed) =>
      worseAfter({ units: 20, having: 2, measured: measuredBy(seed + 1) }, stageRounds),
    ).filter((at) => at !== undefined)
    wrongInAll += wrong.length
    t.ok(wrong.length <= 1, `${wrong.length} of ${fleets}`)
  })
}

await t.test('and of all of them no more than two in a hundred', async (t) => {
  t.ok(wrongInAll <= 0.02 * fleets * Object.keys(healthy).length, String(wrongInAll))
})

const withIt = (replica: number): boolean => replica < 2
const differing = healthy['replicas that differ'] as (seed: number) => Measured

await t.test(
  'harm is certain after the warm-up and three samples, and later harm within a minute',
  async (t) => {
    const after = (from: number, seed: number): number | undefined => {
      const measured = harmed(differing(seed), from, 60, withIt)
      return worseAfter({ units: 20, having: 2, measured }, 200)
    }
    for (const seed of [1, 2, 3, 4, 5]) {
      t.equal(after(1, seed), 9)
      const late = (after(150, seed) ?? Infinity) - 150
      t.ok(late <= 12, `after ${late} intervals`)
    }
  },
)

interface Case {
  readonly measured: Measured
  readonly units?: number
  readonly having?: number
  readonly direction?: 'up' | 'down'
  readonly verdict: ReplicasVerdict['verdict']
  readonly alike: boolean
}

const cases: Readonly<Record<string, Case>> = {
  'all suffer alike': {
    measured: harmed(differing(1), 1, 60, () => true),
    verdict: 'no difference',
    alike: true,
  },
  'only those with it suffer': {
    measured: harmed(differing(1), 1, 60, withIt),
    verdict: 'worse',
    alike: false,
  },
  'only those without it suffer': {
    measured: harmed(differing(1), 1, 60, (replica) => !withIt(replica)),
    verdict: 'no difference',
    alike: true,
  },
  'less, where less is better': {
    measured: harmed(differing(1), 1, -40, withIt),
    verdict: 'no difference',
    alike: false,
  },
  'less, where less is worse': {
    measured: harmed(differing(1), 1, -40, withIt),
    direction: 'down',
    verdict: 'worse',
    alike: false,
  },
  'failures where there never were any': {
    measured: (replica, at) => (at > 0 && withIt(replica) ? 0.2 : 0),
    verdict: 'worse',
    alike: false,
  },
  'certain, but too little to matter': {
    measured: (replica, at) => 100 + replica / 10 + (at > 0 && withIt(replica) ? 5 : 0),
    verdict: 'no difference',
    alike: false,
  },
  'one odd replica of many that have it': {
    measured: harmed(differing(1), 1, 500, (replica) => replica === 0),
    having: 5,
    verdict: 'no difference',
    alike: false,
  },
  'nobody has it': { measured: differing(1), having: 0, verdict: 'no data', alike: false },
  'everybody has it': { measured: differing(1), having: 20, verdict: 'no data', alike: false },
}

for (const [
  name,
  { verdict, alike, direction, units = 20, having = 2, measured },
] of Object.entries(cases)) {
  await t.test(`${name}: ${verdict}`, async (t) => {
    const fleet = { units, having, measured }
    const comparison = begin(fleet, direction)
    for (let at = 1; at <= 12; at += 1) comparison.next(roundOf(fleet, at))
    t.equal(comparison.found.verdict, verdict)
    t.same(comparison.found.units, { with: having, without: units - having })
    t.equal(comparison.suffersAlike(1), alike)
  })
}

await t.test('silence of those that have it is noticed after three intervals', async (t) => {
  const fleet = { units: 10, having: 2, measured: differing(1) }
  const comparison = begin(fleet)
  const without = (at: number): Round => {
    const { values } = roundOf(fleet, at)
    return { at: at * intervalMs, values: new Map([...values].slice(2)) }
  }
  const said = [1, 2, 3].map((at) => {
    comparison.next(without(at))
    return comparison.found.verdict
  })
  t.same(said, ['no data', 'no data', 'silent'])
  comparison.next(roundOf(fleet, 4))
  t.not(comparison.found.verdict, 'silent')
})

await t.test('without a past, and of units that nobody can place, nothing is said', async (t) => {
  const fleet = { units: 10, having: 2, measured: harmed(differing(1), 1, 500, withIt) }
  const unplaced = new ReplicaComparison({
    direction: 'up',
    intervalMs,
    has: () => undefined,
    before: [],
  })
  const young = new ReplicaComparison({
    direction: 'up',
    intervalMs,
    has: (replica) => replica < 'unit-2',
    before: Array.from({ length: 19 }, (_, at) => roundOf(fleet, at - 19)),
  })
  for (let at = 1; at <= 12; at += 1) {
    for (const one of [unplaced, young]) one.next(roundOf(fleet, at))
  }
  t.same([unplaced.found.verdict, young.found.verdict], ['no data', 'no data'])
  t.same(unplaced.found.units, { with: 0, without: 0 })
})
