/**
 * Lets the units of a fleet restart in turns. The leader lists the units that have yet to apply each change, in one order
 * for all who ask, so they need no lock. Its answer can only delay a restart, and not for ever.
 */
import { pause } from '../../base/backoff.js'
import type { Unit } from '../../client/config/open-config.js'
import type { Adoption } from '../../incidents/index.js'

/** A fleet restarts in about this many parts. */
const parts = 4
/** More units than this would keep the leader busy with their questions, and chance spreads them well enough. */
const queueMax = 100

interface TurnOptions {
  readonly unit: string
  /** The revision that delivered the change, and the one that the program runs with. */
  readonly revision: number
  readonly running: number
  readonly adoptions: Unit['adoptions']
  /** How long the program has taken to start, and how long it may take to end. */
  readonly startMs: number
  readonly stopMs: number
  readonly signal: AbortSignal
}

export async function awaitTurn(options: TurnOptions, wait = pause): Promise<void> {
  const { startMs, stopMs, signal } = options
  const shortest = new Map<string, number>()
  let stalledMs = 0
  while (!signal.aborted && stalledMs < stopMs + 3 * startMs) {
    const adoptions = await options.adoptions(signal)
    if (adoptions.length === 0 || adoptions.some((one) => pendingOf(one) > queueMax)) break
    const ahead = countAhead(adoptions, options)
    if (adoptions.every(({ units }) => ahead < Math.max(1, Math.floor(units / parts)))) return
    for (const adoption of adoptions) {
      if (pendingOf(adoption) >= (shortest.get(adoption.changeId) ?? Infinity)) continue
      shortest.set(adoption.changeId, pendingOf(adoption))
      stalledMs = 0
    }
    const pauseMs = 300 + 30 * ahead
    await wait(pauseMs, signal)
    stalledMs += pauseMs
  }
  await wait(Math.random() * 2 * parts * startMs, signal)
}

const pendingOf = ({ states }: Adoption): number => states.pending ?? 0

/** The units of earlier changes come first, so a later change lets nobody pass those that are restarting. */
function countAhead(adoptions: readonly Adoption[], own: TurnOptions): number {
  // A unit that fails with the change keeps its turn, which gives the rollback time to come.
  const down = adoptions
    .flatMap(({ stragglers }) => stragglers)
    .filter((one) => one.state === 'failing' && one.revision >= own.revision)
  const ahead = new Set(down.map(({ unit }) => unit))
  let unnamed = 0
  for (const adoption of adoptions) {
    const queue = adoption.stragglers.filter(({ state }) => state === 'pending')
    for (const { unit, revision } of queue) {
      // Until its latest report arrives, a unit is listed at the place that it has just used.
      if (unit === own.unit && revision >= own.running) return ahead.size + unnamed
      ahead.add(unit)
    }
    unnamed = Math.max(unnamed, pendingOf(adoption) - queue.length)
  }
  return ahead.size + unnamed
}
