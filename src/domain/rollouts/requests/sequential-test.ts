/**
 * A test that stays valid however often it is asked. Each interval brings evidence: a ratio of likelihoods, whose mean is
 * at most 1 if nothing is wrong. Their product then reaches 100 in at most one of 100 runs, however long those last
 * (Ville's inequality).
 */

const sureAt = 100
export const doubtfulAt = 5
/** Faults come in bursts, which a ratio of likelihoods overrates. With this bound, no two intervals decide alone. */
export const evidenceMax = 12

export class SequentialTest {
  #product = 0
  #intervals = 0
  #isRising = false

  add(evidence: number): void {
    // Harm may begin in any interval, so each begins a product of its own. Their weights add up to 1.
    const n = ++this.#intervals
    const weight = 1 / (n * (n + 1))
    const product = (this.#product + weight) * Math.min(evidence, evidenceMax)
    // Without this bound, the end of a long harm would take just as long to show.
    this.#product = Math.min(product, sureAt * evidenceMax)
    this.#isRising = evidence > 1
  }

  get isSure(): boolean {
    return this.#product >= sureAt
  }

  /** True while a few more intervals like the last could make it sure. */
  get isDoubtful(): boolean {
    return this.#isRising && this.#product >= doubtfulAt
  }

  /** An upper bound for the chance of this much evidence if nothing is wrong. */
  get chance(): number {
    return Math.min(1, 1 / this.#product)
  }
}

/** Returns how many intervals with this evidence make a new test sure. Infinity if no number does. */
export function intervalsUntilSure(evidence: number): number {
  if (evidence <= 1) return Infinity
  return Math.ceil(Math.log(2 * sureAt) / Math.log(Math.min(evidence, evidenceMax)))
}
