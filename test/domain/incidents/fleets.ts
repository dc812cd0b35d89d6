/** Synthetic fleets: replicas that differ, drift and follow the load, with and without a harmful change. */
import { ReplicaComparison, type Round } from '../../../src/domain/incidents/index.js'
import { intervalMs, noise, uniform } from './metrics.js'

/** Returns the value of one replica in one interval. */
export type Measured = (replica: number, at: number) => number

export interface Fleet {
  readonly units: number
  /** How many replicas get the change, counted from the first. */
  readonly having: number
  readonly measured: Measured
}

const pastRounds = 120

export const roundOf = ({ units, measured }: Fleet, at: number): Round => ({
  at: at * intervalMs,
  values: new Map(
    Array.from(
      { length: units },
      (_, replica) => [`unit-${replica}`, measured(replica, at)] as const,
    ),
  ),
})

export function begin(fleet: Fleet, direction: 'up' | 'down' = 'up'): ReplicaComparison {
  return new ReplicaComparison({
    direction,
    intervalMs,
    has: (replica) => Number(replica.slice(5)) < fleet.having,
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
  return (replica) => {
    const next = share * (last[replica] ?? draw()) + Math.sqrt(1 - share ** 2) * draw()
    last[replica] = next
    return next
  }
}

/** Typical metrics of healthy services. Each fleet is generated from its seed. */
export const healthy: Readonly<Record<string, (seed: number) => Measured>> = {
  'replicas that differ': (seed) => {
    const draw = noise(seed)
    return (replica) => 50 + 5 * replica + 5 * draw()
  },
  'a load that all follow, each in its way': (seed) => {
    const own = wandering(seed, 0.7)
    return (replica, at) =>
      (50 + replica) * (1 + 0.3 * Math.sin((at + seed) / 100)) + 5 * own(replica, at)
  },
  'replicas that wander': (seed) => {
    const own = wandering(seed, 0.9)
    return (replica, at) => 50 + replica + 5 * own(replica, at)
  },
  'latency with a long tail': (seed) => {
    const draw = noise(seed)
    return (replica) => (50 + replica) * Math.exp(draw() / 2)
  },
  'rare failures': (seed) => {
    const draw = uniform(seed)
    return () => (draw() < 0.03 ? 1 : 0)
  },
}

/** Adds `by` to the replicas that `whom` selects, from interval `from` on. */
export const harmed =
  (measured: Measured, from: number, by: number, whom: (replica: number) => boolean): Measured =>
  (replica, at) =>
    measured(replica, at) + (at >= from && whom(replica) ? by : 0)
