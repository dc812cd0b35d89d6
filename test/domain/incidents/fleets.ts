/** Synthetic fleets: units that differ, drift and follow the load, with and without a harmful change. */
import { UnitComparison, type Round } from '../../../src/domain/incidents/index.js'
import { intervalMs, noise, uniform } from './signals.js'

/** Returns the value of one unit in one interval. */
export type Measured = (unit: number, at: number) => number

export interface Fleet {
  readonly units: number
  /** How many units get the change, counted from the first. */
  readonly having: number
  readonly measured: Measured
}

const pastRounds = 120

export const roundOf = ({ units, measured }: Fleet, at: number): Round => ({
  at: at * intervalMs,
  values: new Map(
    Array.from({ length: units }, (_, unit) => [`unit-${unit}`, measured(unit, at)] as const),
  ),
})

export function begin(fleet: Fleet, direction: 'up' | 'down' = 'up'): UnitComparison {
  return new UnitComparison({
    direction,
    intervalMs,
    has: (unit) => Number(unit.slice(5)) < fleet.having,
    before: Array.from({ length: pastRounds }, (_, at) => roundOf(fleet, at - pastRounds)),
  })
}

/** Returns the number of intervals until the verdict is "worse", or undefined if it never is. */
export function worseAfter(fleet: Fleet, rounds: number): number | undefined {
  const comparison = begin(fleet)
  for (let at = 1; at <= rounds; at += 1) {
    comparison.next(roundOf(fleet, at))
    if (comparison.found.verdict === 'worse') return at
  }
  return undefined
}

/** Autocorrelated noise: each value keeps `share` of the previous one. */
function wandering(seed: number, share: number): Measured {
  const draw = noise(seed)
  const last: number[] = []
  return (unit) => {
    const next = share * (last[unit] ?? draw()) + Math.sqrt(1 - share ** 2) * draw()
    last[unit] = next
    return next
  }
}

/** Typical signals of healthy services. Each fleet is generated from its seed. */
export const healthy: Readonly<Record<string, (seed: number) => Measured>> = {
  'replicas that differ': (seed) => {
    const draw = noise(seed)
    return (unit) => 50 + 5 * unit + 5 * draw()
  },
  'a load that all follow, each in its way': (seed) => {
    const own = wandering(seed, 0.7)
    return (unit, at) => (50 + unit) * (1 + 0.3 * Math.sin((at + seed) / 100)) + 5 * own(unit, at)
  },
  'replicas that wander': (seed) => {
    const own = wandering(seed, 0.9)
    return (unit, at) => 50 + unit + 5 * own(unit, at)
  },
  'latency with a long tail': (seed) => {
    const draw = noise(seed)
    return (unit) => (50 + unit) * Math.exp(draw() / 2)
  },
  'rare failures': (seed) => {
    const draw = uniform(seed)
    return () => (draw() < 0.03 ? 1 : 0)
  },
}

/** Adds `by` to the units that `whom` selects, from interval `from` on. */
export const harmed =
  (measured: Measured, from: number, by: number, whom: (unit: number) => boolean): Measured =>
  (unit, at) =>
    measured(unit, at) + (at >= from && whom(unit) ? by : 0)
