import { caches } from '../../../base/caches.js'

/** Caches the last result per verifier object. The receipts of one watch repeat genesis and membership. */
export class LastCheck<Reader extends object, Outcome> {
  readonly #last = caches.byObject<Reader, { readonly text: string; readonly outcome: Outcome }>()

  /** `check` must depend only on `reader` and `text`. */
  of(reader: Reader, text: string, check: () => Outcome): Outcome {
    const last = this.#last.get(reader)
    if (last?.text === text) return last.outcome
    const outcome = check()
    this.#last.set(reader, { text, outcome })
    return outcome
  }
}
