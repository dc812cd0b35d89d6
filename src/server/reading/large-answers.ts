/** Bounds the memory of large answers: each takes a place from when it grows large until its caller has it. */

/** Who waits for an answer. */
export interface Caller {
  /** It has gone, or has all of its answer. */
  isOver(): boolean
  whenOver(callback: () => void): void
  disconnect(): void
}

export class LargeAnswers {
  readonly #stallMs: number
  readonly #waiting: (() => void)[] = []
  #free: number

  constructor(places: number, stallMs: number) {
    this.#free = places
    this.#stallMs = stallMs
  }

  /** False when all places are taken. */
  take(): boolean {
    if (this.#free === 0) return false
    this.#free -= 1
    return true
  }

  /** Resolves with a place taken; first come, first served. */
  async wait(): Promise<void> {
    if (!this.take()) await new Promise<void>((resolve) => this.#waiting.push(resolve))
  }

  leave(): void {
    const next = this.#waiting.shift()
    if (next === undefined) this.#free += 1
    else next()
  }

  /** Leaves the place when the caller has its answer. What it returns does so at once. */
  leaveWhenSent(caller: Caller): () => void {
    let isLeft = false
    const leave = (): void => {
      if (isLeft) return
      isLeft = true
      clearInterval(timer)
      this.leave()
    }
    const timer = setInterval(() => {
      if (!caller.isOver()) {
        if (this.#waiting.length === 0) return
        caller.disconnect()
      }
      leave()
    }, this.#stallMs).unref()
    caller.whenOver(leave)
    return leave
  }
}
