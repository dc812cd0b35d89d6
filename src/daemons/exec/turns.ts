/**
 * Lets the units of a fleet restart in turns. The leader lists the units that have yet to apply a change, in one order
 * for all who ask, so they need no lock. Its answer can only delay a restart, and not for ever.
 */
import { pause } from '../../base/backoff.js'
import type { Unit } from '../../client/config/open-config.js'

/** A fleet restarts in about this many parts. */
const parts = 4
/** More units than this would keep the leader busy with their questions, and chance spreads them well enough. */
const queueMax = 100

interface TurnOptions {
  readonly unit: string
  /** The revision that delivered the change. */
  readonly revision: number
  readonly adoption: Unit['adoption']
  /** How long the program has taken to start, and how long it may take to end. */
  readonly startMs: number
  readonly stopMs: number
  readonly signal: AbortSignal
}

export async function awaitTurn(options: TurnOptions, wait = pause): Promise<void> {
  const { unit, revision, startMs, stopMs, signal } = options
  let shortest = Infinity
  let stalledMs = 0
  while (!signal.aborted && stalledMs < stopMs + 3 * startMs) {
    const adoption = await options.adoption(signal)
    const pending = adoption?.states.pending ?? 0
    if (adoption === undefined || pending > queueMax) break
    const { stragglers, units } = adoption
    // A unit that fails with the change keeps its turn, which gives the rollback time to come.
    const down = stragglers.filter((one) => one.state === 'failing' && one.revision >= revision)
    const queue = stragglers.filter(({ state }) => state === 'pending')
    const place = queue.findIndex((one) => one.unit === unit)
    const ahead = down.length + (place < 0 ? pending : place)
    if (ahead < Math.max(1, Math.floor(units / parts))) return
    if (pending < shortest) [shortest, stalledMs] = [pending, 0]
    const pauseMs = 300 + 30 * ahead
    await wait(pauseMs, signal)
    stalledMs += pauseMs
  }
  await wait(Math.random() * 2 * parts * startMs, signal)
}
