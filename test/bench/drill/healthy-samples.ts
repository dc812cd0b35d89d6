/**
 * Generates the samples of a healthy service, in multiples of its signal's threshold: noise, a daily load cycle, and
 * rare spikes far beyond the threshold. All nodes see the same true value, each with its own measuring error. Sometimes
 * a node's source does not answer.
 */
import { SeededRandom } from '../../support/random.js'

export const forms = ['errors', 'latency'] as const
export type Form = (typeof forms)[number]

export interface SampleQuery {
  readonly node: number
  readonly query: string
  readonly atMs: number
}

/** The true value is constant for this long. */
const slotMs = 5000
const dayMs = 24 * 60 * 60 * 1000
/** The shares of slots with a spike, and without an answer. */
const spikeShare = 1 / 500
const unansweredShare = 0.01
/** The source of a node is down for a minute, about twice a day. */
const outageMs = 60_000
const outageShare = 2 * (outageMs / dayMs)

export function measuredValue(form: Form, seed: number, request: SampleQuery): number | null {
  const { node, query, atMs } = request
  const slot = Math.floor(atMs / slotMs)
  const metric = hashOf(query)
  const own = seededBy(seed, metric, slot, node)
  const isDown = seededBy(seed, node, Math.floor(atMs / outageMs)).chance(outageShare)
  if (isDown || own.chance(unansweredShare)) return null
  const shared = seededBy(seed, metric, slot)
  const spike = shared.chance(spikeShare) ? shared.between(1, 4) : 0
  const hours = atMs / dayMs + seededBy(seed).next()
  const load = 1 + 0.4 * Math.sin(2 * Math.PI * hours)
  const usual =
    form === 'latency'
      ? 0.3 * (0.8 + 0.2 * load) * Math.exp(0.25 * noise(shared)) * (1 + 0.03 * noise(own))
      : Math.max(0, 0.15 * load * (1 + 0.4 * noise(shared)) * (1 + 0.1 * noise(own)))
  return usual + spike
}

/** Returns nearly normal noise with mean 0 and deviation 1. */
const noise = (random: SeededRandom): number =>
  (random.next() + random.next() + random.next() + random.next() - 2) * Math.sqrt(3)

/** Returns a generator that depends only on the numbers, so the order of queries does not matter. */
const seededBy = (...of: readonly number[]): SeededRandom =>
  new SeededRandom(of.reduce((mixed, one) => Math.imul(mixed ^ one, 0x9e3779b1), 7))

const numbers = new Map<string, number>()

/** Hashes a text with FNV-1a. */
function hashOf(text: string): number {
  const known = numbers.get(text)
  if (known !== undefined) return known
  const bytes = new TextEncoder().encode(text)
  const number = bytes.reduce((mixed, byte) => Math.imul(mixed ^ byte, 0x01000193), 0x811c9dc5)
  numbers.set(text, number)
  return number
}
