/** Keeps commands in their order while the first of them waits for entries that are not applied yet. */

interface Turn {
  readonly isReady: () => boolean
  readonly go: () => void
}

export class AppendGate {
  readonly #turns: Turn[] = []

  get size(): number {
    return this.#turns.length
  }

  /** Calls `run` in the very turn in which `isReady` holds, and at once if nobody waits. */
  pass<Result>(
    isReady: () => boolean,
    run: (hasWaited: boolean) => Promise<Result>,
  ): Promise<Result> {
    if (this.#turns.length === 0 && isReady()) return run(false)
    return new Promise((resolve) => {
      this.#turns.push({ isReady, go: () => resolve(run(true)) })
    })
  }

  /** To be called when the first one may have become ready. */
  look(): void {
    while (this.#turns[0]?.isReady() === true) this.#turns.shift()?.go()
  }
}
