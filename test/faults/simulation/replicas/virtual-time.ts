/** A clock that jumps from one timer to the next, and lets all promises settle in between. */
import { startMs } from '../../../support/manual-clock.js'

export class VirtualTime {
  nowMs = 0
  /** The next comes last. */
  readonly #timers: { readonly atMs: number; callback: (() => void) | undefined }[] = []

  wallMs(): number {
    return startMs + this.nowMs
  }

  after(ms: number, callback: (() => void) | undefined): () => void {
    const timer = { atMs: this.nowMs + ms, callback }
    this.#timers.splice(this.#timers.findLastIndex(({ atMs }) => atMs > timer.atMs) + 1, 0, timer)
    return () => (timer.callback = undefined)
  }

  async pass(ms: number): Promise<void> {
    const endMs = this.nowMs + ms
    await new Promise(setImmediate)
    while ((this.#timers.at(-1)?.atMs ?? Infinity) <= endMs) {
      const timer = this.#timers.pop()
      if (timer?.callback === undefined) continue
      this.nowMs = timer.atMs
      timer.callback()
      await new Promise(setImmediate)
    }
    this.nowMs = endMs
  }
}
