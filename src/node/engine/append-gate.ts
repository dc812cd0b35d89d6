/** Keeps commands in order while the first one waits for earlier entries to be applied. */

interface Waiter {
  readonly isReady: () => boolean
  readonly start: () => void
}

export class AppendGate {
  readonly #queue: Waiter[] = []

  get size(): number {
    return this.#queue.length
  }

  /** Calls `run` in the same turn in which `isReady` becomes true; immediately if it is true and the queue is empty. */
  pass<Result>(
    isReady: () => boolean,
    run: (hasWaited: boolean) => Promise<Result>,
  ): Promise<Result> {
    if (this.#queue.length === 0 && isReady()) return run(false)
    return new Promise((resolve) => {
      this.#queue.push({ isReady, start: () => resolve(run(true)) })
    })
  }

  /** Runs the queued commands that have become ready. */
  recheck(): void {
    while (this.#queue[0]?.isReady() === true) this.#queue.shift()?.start()
  }
}
