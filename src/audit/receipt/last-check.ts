/**
 * The receipts of one watch repeat most of what is dear to check: genesis, and the changes of the nodes. The outcome
 * of the last check is kept for as long as its reader lives, and serves the same text again.
 */
export class LastCheck<Reader extends object, Outcome> {
  readonly #last = new WeakMap<Reader, { readonly text: string; readonly outcome: Outcome }>()

  /** `check` must depend on nothing but the reader and what `text` says. */
  of(reader: Reader, text: string, check: () => Outcome): Outcome {
    const last = this.#last.get(reader)
    if (last?.text === text) return last.outcome
    const outcome = check()
    this.#last.set(reader, { text, outcome })
    return outcome
  }
}
