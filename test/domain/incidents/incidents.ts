/**
 * Synthetic incidents, determined by a seed: ten services that call each other, several rollouts at once, and one
 * fault. A service's latency propagates to its callers.
 */
import type {
  Incident,
  Measurement,
  BlamedStage,
  Suspect,
} from '../../../src/domain/incidents/blame/incident.js'
import type { BlamedCall, BlameSeries } from '../../../src/domain/incidents/index.js'

/** The kinds of fault. The last three are not caused by a change. */
export const kinds = [
  'step',
  'slow leak',
  'delayed',
  'recovering',
  'silent units',
  'only callers suffer',
  'all at once',
  'outage without a change',
  'everything slows down',
  'began before the changes',
] as const
export type Kind = (typeof kinds)[number]

export interface SyntheticIncident {
  readonly kind: Kind
  /** The id of the change that caused the incident, if one did. */
  readonly guilty: string | undefined
  readonly incident: Incident
}

const services = Array.from({ length: 10 }, (_, at) => `service-${at}`)
const replicasEach = 4
const intervalMs = 10_000
const historyMs = 30 * 60_000
const lengthMs = 60 * 60_000
const begin = Date.UTC(2026, 0, 5)
const signal = 'latency'

/** Returns a generator that is uniform in [0, 1) (mulberry32). */
function randomOf(seed: number): () => number {
  let state = seed
  return () => {
    state = (state + 0x6d2b79f5) | 0
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state)
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4_294_967_296
  }
}

export function makeIncident(kind: Kind, seed: number): SyntheticIncident {
  // Some faults are too small to raise an alert, so draw again until one does.
  for (let attempt = 0; ; attempt += 1) {
    const made = tryIncident(kind, randomOf(seed * 1000 + attempt))
    if (made !== undefined) return made
  }
}

function tryIncident(kind: Kind, random: () => number): SyntheticIncident | undefined {
  const between = (low: number, high: number): number => low + (high - low) * random()
  const pick = <T>(from: readonly T[]): T => from[Math.floor(random() * from.length)]!
  const calls = services.flatMap((caller, at): BlamedCall[] => {
    const below = services.slice(at + 1)
    return below
      .filter((_, far) => far === 0 || random() < 0.2)
      .map((callee) => ({ caller, callee }))
  })
  const unhealthy = pick(services.slice(2))
  const faultAt = begin + historyMs + between(0, 5 * 60_000)
  const isGuilty = kinds.indexOf(kind) < 7

  const rollout = (service: string, at: number, allAtOnce: boolean): Suspect => {
    const stages: BlamedStage[] = []
    for (
      let replica = 0, time = at;
      replica < replicasEach;
      replica += 1, time += between(60_000, 240_000)
    ) {
      stages.push({ at: time, done: time + 15_000, units: [`${service}/${replica}`] })
    }
    return {
      id: `change of ${service}`,
      services: [service],
      stages: allAtOnce ? [{ at }] : stages,
    }
  }
  const innocents = services
    .filter((service) => service !== unhealthy && random() < 0.4)
    .map((service) => {
      const from = kind === 'began before the changes' ? 60_000 : -10 * 60_000
      return rollout(service, faultAt + between(from, 3 * 60_000), random() < 0.3)
    })
  const guilty = isGuilty ? [rollout(unhealthy, faultAt, kind === 'all at once')] : []
  const suspects = [...innocents, ...guilty]
  if (suspects.length === 0) return undefined

  const usual = new Map(services.map((service) => [service, between(5, 50)]))
  const size = between(1, 8)
  const joined = (unit: string): number =>
    guilty[0]?.stages.find(({ units }) => units === undefined || units.includes(unit))?.at ??
    Number.POSITIVE_INFINITY
  /** Returns what the fault adds to a unit's latency, as a multiple of the usual latency. */
  const fault = (service: string, unit: string, at: number): number => {
    if (kind === 'everything slows down') return at > faultAt ? size / 4 : 0
    if (service !== unhealthy) return 0
    const since = at - (isGuilty ? joined(unit) : faultAt)
    if (since <= 0) return 0
    if (kind === 'slow leak') return (size * since) / 600_000
    if (kind === 'delayed') return since > 240_000 ? size : 0
    if (kind === 'recovering') return since % 120_000 < 80_000 ? size : 0
    return size
  }

  const samples = new Map<string, Measurement[]>()
  const add = (key: string, at: number, value: number, requests: number): void => {
    const known = samples.get(key)
    if (known === undefined) samples.set(key, [{ at, value, requests }])
    else known.push({ at, value, requests })
  }
  for (let at = begin; at < begin + lengthMs; at += intervalMs) {
    const extra = new Map<string, number>()
    for (const service of services.toReversed()) {
      const normal = usual.get(service)!
      const fromCallees = calls
        .filter(({ caller }) => caller === service)
        .reduce((sum, { callee }) => sum + extra.get(callee)!, 0)
      let own = 0
      let suffered = 0
      for (let replica = 0; replica < replicasEach; replica += 1) {
        const name = `${service}/${replica}`
        const worse = fault(service, name, at) * normal
        suffered += worse / replicasEach
        const isHidden = kind === 'only callers suffer' && service === unhealthy
        // Like real latencies, the noise is mostly small and has rare outliers.
        const noise =
          normal * 0.1 * (random() + random() + random() - 1.5 + (random() < 0.02 ? 3 : 0))
        const value = normal + noise + (isHidden ? 0 : worse) + fromCallees
        own += value / replicasEach
        if (kind !== 'silent units' || worse === 0) add(name, at + replica * 100, value, 25)
      }
      extra.set(service, suffered + fromCallees)
      add(service, at, own, 100)
    }
  }
  const series = [...samples].map(([name, of]): BlameSeries => {
    const [service = '', unit] = name.split('/')
    return { service, signal, ...(unit === undefined ? {} : { unit: name }), samples: of }
  })
  const above = services.slice(
    0,
    services.indexOf(unhealthy) + (kind === 'only callers suffer' ? 0 : 1),
  )
  const service = pick(above)
  const raised = alertTime(samples.get(service)!, faultAt)
  if (raised === undefined) return undefined
  return {
    kind,
    guilty: guilty[0]?.id,
    incident: { alert: { at: raised, service, signal, direction: 'up' }, suspects, calls, series },
  }
}

/** Returns when a plain threshold fires: three samples in a row above the 98th percentile of the calm half hour. */
function alertTime(samples: readonly Measurement[], faultAt: number): number | undefined {
  const calm = samples.filter(({ at }) => at < begin + historyMs).map(({ value }) => value)
  const limit = calm.toSorted((a, b) => a - b)[Math.floor(calm.length * 0.98)]!
  const third = samples.findIndex(
    ({ at }, row) =>
      at > faultAt &&
      row >= 2 &&
      samples.slice(row - 2, row + 1).every(({ value }) => value > limit),
  )
  return samples[third]?.at
}
