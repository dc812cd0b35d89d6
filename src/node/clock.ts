/** Real time for the node: the monotonic clock drives Raft's ticks, the wall clock only stamps. */
import { performance } from 'node:perf_hooks'
import { pauseWindowMs } from '../incidents/index.js'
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
 * Calls back every `everyMs` until the returned function is called. Rounds fall on multiples of `everyMs`, so that
 * all parts of a node share one wake-up: at rest, waking costs more than their work.
 */
export function inRounds(
  clock: Pick<Clock, 'monotonicMs' | 'after'>,
  everyMs: number,
  round: () => void,
): () => void {
  let cancel = plan()
  function plan(): () => void {
    const restMs = everyMs - (Math.floor(clock.monotonicMs()) % everyMs)
    // A timer that fired early, or very late, does not make two rounds of one.
    return clock.after(restMs < everyMs / 2 ? restMs + everyMs : restMs, () => {
      cancel = plan()
      round()
    })
  }
  return () => {
    cancel()
  }
}

/** For how long the event loop of this node stood still lately. */
export class PauseWatch {
  readonly #nowMs: () => number
  #pauses: readonly { readonly atMs: number; readonly ms: number }[] = []

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  stood(ms: number): void {
    this.#pauses = [...this.#recent(), { atMs: this.#nowMs(), ms }]
  }

  /** A pause counts whole while its end lies in the window, but for no more than that. */
  recentMs(): number {
    const sumMs = this.#recent().reduce((sum, { ms }) => sum + ms, 0)
    return Math.min(sumMs, pauseWindowMs)
  }

  #recent(): readonly { readonly atMs: number; readonly ms: number }[] {
    const sinceMs = this.#nowMs() - pauseWindowMs
    return this.#pauses.filter(({ atMs }) => atMs > sinceMs)
  }
}

/** Waiting between pieces of work in the background, which ends early when the node stops. */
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

  /** The one under way, and all that would come. */
  end(): void {
    this.#isOver = true
    this.#end()
  }
}
