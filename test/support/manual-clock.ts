import type { Clock } from '../../src/server/node/ports/index.js'

/** The wall-clock time at the start. */
export const startMs = 1_700_000_000_000

/** A clock that advances only in `pass`. Timers fire in order. */
export class ManualClock implements Clock {
  nowMs = 0
  skewMs = 0
  #timers: { readonly at: number; readonly callback: () => void }[] = []

  monotonicMs = (): number => this.nowMs
  wallMs = (): number => startMs + this.nowMs + this.skewMs
  after = (ms: number, callback: () => void): (() => void) => {
    const timer = { at: this.nowMs + ms, callback }
    this.#timers.push(timer)
    return () => {
      this.#timers = this.#timers.filter((each) => each !== timer)
    }
  }

  pass(ms: number): void {
    const end = this.nowMs + ms
    for (;;) {
      const due = this.#timers.filter(({ at }) => at <= end).sort((a, b) => a.at - b.at)[0]
      if (due === undefined) break
      this.#timers = this.#timers.filter((each) => each !== due)
      this.nowMs = Math.max(this.nowMs, due.at)
      due.callback()
    }
    this.nowMs = end
  }
}
