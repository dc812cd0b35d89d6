/** Virtual time, which jumps to the next timer once all pending promises have settled. */
import type { Clock } from '../../../src/server/node/ports/index.js'

interface Timer {
  readonly atMs: number
  /** Timers that are due at the same time fire in the order in which they were set. */
  readonly order: number
  readonly callback: () => void
  isCancelled: boolean
}

export class VirtualTime {
  nowMs = 0
  /** A binary heap with the next timer first. */
  readonly #timers: Timer[] = []
  #set = 0

  after(ms: number, callback: () => void): () => void {
    const timer = { atMs: this.nowMs + ms, order: this.#set++, callback, isCancelled: false }
    this.#push(timer)
    return () => {
      timer.isCancelled = true
    }
  }

  /** The clock of one machine. */
  clock(startMs: number, skewMs: number): Clock {
    return {
      monotonicMs: () => this.nowMs,
      wallMs: () => startMs + skewMs + Math.round(this.nowMs),
      after: (ms, callback) => this.after(ms, callback),
    }
  }

  async pass(ms: number): Promise<void> {
    const endMs = this.nowMs + ms
    for (let next = this.#timers[0]; next !== undefined && next.atMs <= endMs;) {
      this.#shift()
      if (!next.isCancelled) {
        this.nowMs = next.atMs
        next.callback()
        await settled()
      }
      next = this.#timers[0]
    }
    this.nowMs = endMs
  }

  #push(timer: Timer): void {
    const timers = this.#timers
    let place = timers.push(timer) - 1
    while (place > 0) {
      const above = (place - 1) >> 1
      const other = timers[above]
      if (other === undefined || isBefore(other, timer)) break
      timers[place] = other
      place = above
    }
    timers[place] = timer
  }

  #shift(): void {
    const timers = this.#timers
    const last = timers.pop()
    if (last === undefined || timers.length === 0) return
    let place = 0
    for (;;) {
      const left = timers[2 * place + 1]
      const right = timers[2 * place + 2]
      if (left === undefined) break
      const isRight = right !== undefined && isBefore(right, left)
      const next = isRight ? right : left
      if (isBefore(last, next)) break
      timers[place] = next
      place = 2 * place + (isRight ? 2 : 1)
    }
    timers[place] = last
  }
}

const isBefore = (one: Timer, other: Timer): boolean =>
  one.atMs < other.atMs || (one.atMs === other.atMs && one.order < other.order)

/** Waits for pending promises: Node runs the next tick only when the microtask queue is empty. */
const settled = (): Promise<void> =>
  new Promise((resolve) => {
    process.nextTick(resolve)
  })
