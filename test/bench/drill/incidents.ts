/**
 * Plans incidents from a seed. A plan has a few services that call each other, several changes at about the same time,
 * and one of ten kinds of trouble. The trouble of a service spreads to its callers.
 */
import { SeededRandom } from '../../support/random.js'
import type { Form } from './healthy-samples.js'

/** A change is the cause in all kinds but the last two. */
export const drillKinds = [
  'step',
  'slow leak',
  'delayed',
  'error bursts',
  'latency',
  'silence',
  'only some nodes see it',
  'recovers by itself',
  'everything slows down',
  'began before the change',
] as const
export type DrillKind = (typeof drillKinds)[number]

export interface PlannedService {
  readonly name: string
  /** The services that it calls, each with the share of that service's trouble that spreads to it. */
  readonly calls: readonly { readonly service: string; readonly share: number }[]
}

export interface PlannedChange {
  readonly service: string
  readonly atMs: number
}

export interface Plan {
  readonly kind: DrillKind
  readonly seed: number
  readonly nodes: number
  readonly form: Form
  readonly rule: { readonly of: number; readonly samples: number }
  /** The first service is the front end. */
  readonly services: readonly PlannedService[]
  /** True if `/sys/services/` describes the services and their signals. */
  readonly areDescribed: boolean
  /** The signals that watch a service's changes: its own, the front end's, or both. */
  readonly watch: 'own' | 'front' | 'both'
  /** Sorted by time. */
  readonly changes: readonly PlannedChange[]
  /** The change that causes the incident, if any. */
  readonly guilty: PlannedChange | undefined
  readonly faulty: string
  readonly beginsMs: number
  /** Returns how bad a service is at a time, in multiples of its signal's threshold, or null if it sends no samples. */
  readonly trouble: (request: {
    readonly service: string
    readonly node: number
    readonly sinceMs: number
  }) => number | null
}

const second = 1000
const minute = 60 * second
/** For this long at the start, all services are healthy and nothing changes. */
export const calmMs = 5 * minute
export const intervalMs = 5 * second

/** A signal is bad when it is beyond its threshold in `of` out of `samples` samples. */
export const rules = [
  { of: 2, samples: 3 },
  { of: 3, samples: 5 },
] as const

export function planIncident(kind: DrillKind, seed: number): Plan {
  const random = new SeededRandom(seed * drillKinds.length + drillKinds.indexOf(kind))
  for (;;) {
    const plan = tryPlan(kind, seed, random)
    if (isSeen(plan)) return plan
  }
}

/** Checks that the trouble shows in a signal that watches the guilty change. Otherwise no detector could notice it. */
function isSeen({ guilty, watch, services, faulty, kind }: Plan): boolean {
  if (guilty === undefined || watch !== 'front') return true
  return kind !== 'silence' && shareOf(services, services[0]?.name ?? '', faulty) > 0.6
}

function tryPlan(kind: DrillKind, seed: number, random: SeededRandom): Plan {
  const names = ['shop', 'search', 'cart', 'payment', 'stock']
  const services = names.map((name, at) => ({
    name,
    calls: names
      .slice(at + 1)
      .filter((_, far) => random.chance(far === 0 ? 0.8 : 0.3))
      .map((service) => ({ service, share: random.between(0.3, 1) })),
  }))
  const faulty = random.pick(names)
  const isGuilty = drillKinds.indexOf(kind) < 8
  const changedMs = calmMs + random.between(4 * minute, 5 * minute)
  const beginsMs = isGuilty ? changedMs + random.between(0, 8 * second) : changedMs
  const guilty = isGuilty ? { service: faulty, atMs: changedMs } : undefined
  const [earliest, latest] =
    kind === 'began before the change' ? [15 * second, 2 * minute] : [-4 * minute, minute]
  const others = Array.from({ length: random.int(1, 3) }, () => ({
    service: random.pick(names),
    atMs: changedMs + random.between(earliest, latest),
  }))
  const nodes = random.pick([3, 5])
  return {
    kind,
    seed,
    nodes,
    services,
    faulty,
    beginsMs,
    guilty,
    form: kind === 'latency' ? 'latency' : 'errors',
    rule: random.pick(rules),
    areDescribed: random.chance(0.5),
    watch: random.pick(['own', 'front', 'both'] as const),
    changes: [...others, ...(guilty === undefined ? [] : [guilty])].sort((a, b) => a.atMs - b.atMs),
    trouble: troubleOf({ kind, services, faulty, nodes }, random),
  }
}

function troubleOf(
  { kind, services, faulty, nodes }: Pick<Plan, 'kind' | 'services' | 'faulty' | 'nodes'>,
  random: SeededRandom,
): Plan['trouble'] {
  const size = random.between(1.8, 6)
  const delayMs = random.between(30 * second, 3 * minute)
  const periodMs = random.between(30 * second, minute)
  const shortMs = random.between(5 * second, 30 * second)
  const seenBy = random.sample(
    Array.from({ length: nodes }, (_, at) => at + 1),
    random.int(2, nodes - 1),
  )
  const shares = new Map(services.map(({ name }) => [name, shareOf(services, name, faulty)]))
  const bad = (sinceMs: number): number => {
    if (kind === 'slow leak') return (size * sinceMs) / (2 * minute)
    if (kind === 'delayed') return sinceMs > delayMs ? size : 0
    if (kind === 'error bursts') return sinceMs % periodMs < 0.7 * periodMs ? size : 0
    if (kind === 'recovers by itself') return sinceMs < shortMs ? size : 0
    return size
  }
  return ({ service, node, sinceMs }) => {
    if (sinceMs < 0) return 0
    if (kind === 'everything slows down') return bad(sinceMs)
    if (kind === 'silence' && service === faulty) return null
    if (kind === 'only some nodes see it' && !seenBy.includes(node)) return 0
    return bad(sinceMs) * (shares.get(service) ?? 0)
  }
}

/** Returns the share of the faulty service's trouble that reaches `service`, along the strongest call path. */
function shareOf(services: readonly PlannedService[], service: string, faulty: string): number {
  if (service === faulty) return 1
  const calls = services.find(({ name }) => name === service)?.calls ?? []
  return Math.max(0, ...calls.map((call) => call.share * shareOf(services, call.service, faulty)))
}
