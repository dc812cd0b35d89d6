/** Keeps answers for the next caller. Each is found by its version (node/ports/reading.ts), so none is ever out of date. */

/** Time for which a prepared answer is kept. Exceeded: it is made again. See docs/reference/limits.md#large-answers. Unlisted. */
export const preparedMsMax = 30_000

/** The bookkeeping of one answer is counted too, because anybody can ask for empty lists. */
const overheadBytes = 512

interface Kept<Answer> {
  readonly answer: Answer
  readonly bytes: number
  readonly expiry: NodeJS.Timeout
}

export class PreparedAnswer<Answer> {
  readonly #bytesMax: number
  /** The answer that was used longest ago comes first. */
  readonly #kept = new Map<string, Kept<Answer>>()
  readonly #underWay = new Map<string, Promise<Answer>>()
  #bytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get(version: string): Answer | undefined {
    const kept = this.#kept.get(version)
    if (kept === undefined) return undefined
    this.#kept.delete(version)
    this.#kept.set(version, kept)
    return kept.answer
  }

  keep(version: string, answer: Answer, answerBytes: number): void {
    const bytes = answerBytes + version.length + overheadBytes
    // One huge answer must not push out all the others.
    if (bytes > this.#bytesMax / 3) return
    this.#drop(version)
    const expiry = setTimeout(() => this.#drop(version), preparedMsMax).unref()
    this.#kept.set(version, { answer, bytes, expiry })
    this.#bytes += bytes
    for (const oldest of this.#kept.keys()) {
      if (this.#bytes <= this.#bytesMax) return
      this.#drop(oldest)
    }
  }

  /** Callers that come together share one `make`. Its answer is not kept if `bytesOf` returns null. */
  of(
    version: string,
    make: () => Promise<Answer>,
    bytesOf: (answer: Answer) => number | null,
  ): Promise<Answer> {
    const known = this.get(version) ?? this.#underWay.get(version)
    if (known !== undefined) return Promise.resolve(known)
    const made = make()
      .then((answer) => {
        const bytes = bytesOf(answer)
        if (bytes !== null) this.keep(version, answer, bytes)
        return answer
      })
      .finally(() => this.#underWay.delete(version))
    this.#underWay.set(version, made)
    return made
  }

  #drop(version: string): void {
    const kept = this.#kept.get(version)
    if (kept === undefined) return
    clearTimeout(kept.expiry)
    this.#kept.delete(version)
    this.#bytes -= kept.bytes
  }
}
