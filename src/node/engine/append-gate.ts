/** Keeps commands in order while the first one waits for earlier entries to be applied. */

interface Turn {
  readonly isReady: () => boolean
  readonly go: () => void
}

export class AppendGate {
  readonly #turns: Turn[] = []

  get size(): number {
    return this.#turns.length
  }

  /** Calls `run` in the same turn in which `isReady` becomes true; immediately if it is true and the queue is empty. */
  pass<Result>(
    isReady: () => boolean,
    run: (hasWaited: boolean) => Promise<Result>,
  ): Promise<Result> {
    if (this.#turns.length === 0 && isReady()) return run(false)
    return new Promise((resolve) => {
      this.#turns.push({ isReady, go: () => resolve(run(true)) })
    })
  }

  /** Runs the queued commands that have become ready. */
  look(): void {
    while (this.#turns[0]?.isReady() === true) this.#turns.shift()?.go()
  }
}
