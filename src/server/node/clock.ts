/** Monotonic time drives Raft's ticks; wall time is used only for timestamps. */
import { performance } from 'node:perf_hooks'
import { pauseWindowMs } from '../../domain/incidents/index.js'
import type { Clock } from './ports/index.js'

export const systemClock: Clock = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  after: (ms, callback) => {
    const timer = setTimeout(callback, ms)
    return () => {
      clearTimeout(timer)
    }
  },
}

/**
 * Calls `round` every `everyMs` until the returned function is called. Rounds fall on multiples of `everyMs`, so all
 * parts of a node share one wake-up. In an idle node, waking costs more than their work.
 */
export function inRounds(
  clock: Pick<Clock, 'monotonicMs' | 'after'>,
  everyMs: number,
  round: () => void,
): () => void {
  let cancel = plan()
  function plan(): () => void {
    const restMs = everyMs - (Math.floor(clock.monotonicMs()) % everyMs)
    // Skip a slot that is too close, so that an early or very late timer does not run two rounds back to back.
    return clock.after(restMs < everyMs / 2 ? restMs + everyMs : restMs, () => {
      cancel = plan()
      round()
    })
  }
  return () => {
    cancel()
  }
}

/** Sums the recent pauses of this node's event loop. */
export class PauseWatch {
  readonly #nowMs: () => number
  #pauses: readonly { readonly atMs: number; readonly ms: number }[] = []

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  paused(ms: number): void {
    this.#pauses = [...this.#recent(), { atMs: this.#nowMs(), ms }]
  }

  /** A pause counts in full if it ended within the window. The sum is capped at the window's length. */
  recentMs(): number {
    const sumMs = this.#recent().reduce((sum, { ms }) => sum + ms, 0)
    return Math.min(sumMs, pauseWindowMs)
  }

  #recent(): readonly { readonly atMs: number; readonly ms: number }[] {
    const sinceMs = this.#nowMs() - pauseWindowMs
    return this.#pauses.filter(({ atMs }) => atMs > sinceMs)
  }
}

/** A sleep for background work that ends early when the node stops. */
export class Pause {
  readonly #clock: Clock
  #isOver = false
  #end: () => void = () => undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  async for(ms: number): Promise<void> {
    if (this.#isOver) return
    await new Promise<void>((resolve) => {
      const cancel = this.#clock.after(ms, resolve)
      this.#end = () => {
        cancel()
        resolve()
      }
    })
  }

  /** Ends the current sleep and all later ones. */
  end(): void {
    this.#isOver = true
    this.#end()
  }
}
