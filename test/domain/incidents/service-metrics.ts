/** Simulates a stage of five minutes, in which one replica has a change, as Prometheus would measure it. */
import { ReplicaComparison, type Round } from '../../../src/domain/incidents/index.js'
import { noise, uniform } from './metrics.js'

/** Returns whether a replica suffers in the five seconds from `second` on. The change reaches replica 0 at second 0. */
type Suffers = (replica: number, second: number) => boolean

export interface Story {
  /** The share of requests that fail while a replica suffers, and how many times as long its answers take. */
  readonly errorRate: number
  readonly slowdown: number
  /** `onset` is a random second in the first four minutes of the stage. */
  readonly suffers: (onset: number) => Suffers
}

const harm = { errorRate: 0.05, slowdown: 5 }

export const harmful: Story = {
  ...harm,
  suffers: () => (replica, second) => replica === 0 && second >= 0,
}

export const harmless = {
  'nothing happens': { ...harm, suffers: () => () => false },
  'a cold start': {
    errorRate: 0.2,
    slowdown: 10,
    suffers: () => (replica, second) => replica === 0 && second >= 0 && second < 15,
  },
  'a shared outage': { ...harm, suffers: (onset) => (_replica, second) => second >= onset },
  'one burst': {
    errorRate: 0.5,
    slowdown: 10,
    suffers: (onset) => (replica, second) => replica === 0 && second >= onset && second < onset + 5,
  },
  'a host that was already bad': { ...harm, suffers: () => (replica) => replica === 0 },
} as const satisfies Readonly<Record<string, Story>>

export interface Service {
  readonly metric: 'errors' | 'latency'
  readonly replicas: number
  /** Requests in a second on each replica, on average. */
  readonly perSecond: number
  readonly query: { readonly intervalMs: number; readonly windowMs: number }
}

export const queries = {
  '[10s] every 5 s': { intervalMs: 5000, windowMs: 10_000 },
  '[1m] every 15 s': { intervalMs: 15_000, windowMs: 60_000 },
} as const

const tickSeconds = 5
const pastSeconds = 600
const stageSeconds = 300
const usualErrorRate = 0.001
/** Errors come in clusters of this mean size. */
const clusterSize = 2

interface Tick {
  readonly requests: number
  readonly errors: number
  readonly totalMs: number
}

/** Returns the values of all replicas in each interval, from ten minutes before the change on. */
export function simulate(service: Service, story: Story, seed: number): readonly Round[] {
  const { intervalMs, windowMs } = service.query
  const draw = uniform(1 + ((seed * 2_654_435_761) % 2_147_483_646))
  const normal = noise(Math.ceil(draw() ** 2 * 2_147_483_646))
  const suffers = story.suffers(draw() * 240)
  const poisson = (mean: number): number => {
    let count = 0
    for (let rest = mean + Math.log(draw()); rest > 0; rest += Math.log(draw())) count += 1
    return count
  }
  const ticksOf = (replica: number): readonly Tick[] => {
    // Replicas differ in load and speed.
    const expected = service.perSecond * tickSeconds * (0.8 + 0.4 * draw())
    const usualMs = 40 + 20 * draw()
    return Array.from({ length: (pastSeconds + stageSeconds) / tickSeconds }, (_, tick) => {
      const isBad = suffers(replica, tick * tickSeconds - pastSeconds)
      const requests = Math.max(1, Math.round(expected + Math.sqrt(expected) * normal()))
      let errors = 0
      const rate = isBad ? story.errorRate : usualErrorRate
      for (let clusters = poisson((requests * rate) / clusterSize); clusters > 0; clusters -= 1) {
        errors += Math.ceil(Math.log(draw()) / Math.log(1 - 1 / clusterSize))
      }
      // Single durations have a long tail, and those of one tick share a part of their luck.
      const luck = Math.exp(normal() * Math.sqrt(0.02 + 1 / requests))
      const totalMs = requests * usualMs * luck * (isBad ? story.slowdown : 1)
      return { requests, errors: Math.min(errors, requests), totalMs }
    })
  }
  const replicas = Array.from({ length: service.replicas }, (_, replica) => ticksOf(replica))
  const valueOf = (window: readonly Tick[]): number => {
    const sum = (field: keyof Tick): number => window.reduce((all, tick) => all + tick[field], 0)
    return service.metric === 'errors'
      ? sum('errors') / (windowMs / 1000)
      : sum('totalMs') / sum('requests')
  }
  const tickAt = (ms: number): number => (ms / 1000 + pastSeconds) / tickSeconds
  const rounds: Round[] = []
  for (let at = windowMs - pastSeconds * 1000; at <= stageSeconds * 1000; at += intervalMs) {
    const values = replicas.map((ticks) => valueOf(ticks.slice(tickAt(at - windowMs), tickAt(at))))
    rounds.push({ at, values: new Map(values.map((value, replica) => [String(replica), value])) })
  }
  return rounds
}

/** Returns the seconds until the replica with the change is called worse, for each seed in which it is. */
export function secondsUntilWorse(
  service: Service,
  story: Story,
  seeds: readonly number[],
): readonly number[] {
  return seeds.flatMap((seed) => {
    const rounds = simulate(service, story, seed)
    const comparison = new ReplicaComparison({
      ...service.query,
      direction: 'up',
      has: (replica) => replica === '0',
      before: rounds.filter(({ at }) => at <= 0),
    })
    for (const round of rounds.filter(({ at }) => at > 0)) {
      comparison.next(round)
      if (comparison.found.verdict === 'worse') return round.at / 1000
    }
    return []
  })
}
