/** What the customers of a fleet have suffered. */

export interface Harm {
  readonly units: number
  /** From the first failed request to the end of the last one. */
  readonly lastedMs: number
}

export abstract class MeasuredFleet<Unit> {
  readonly #harmed = new Set<Unit>()
  #span = { fromMs: Infinity, toMs: -Infinity }

  /** The harm since `forgetHarm`. */
  get harm(): Harm {
    const { fromMs, toMs } = this.#span
    return { units: this.#harmed.size, lastedMs: Math.max(0, toMs - fromMs) }
  }

  forgetHarm(): void {
    this.#harmed.clear()
    this.#span = { fromMs: Infinity, toMs: -Infinity }
  }

  protected noteHarm(replica: Unit, fromMs: number, toMs: number): void {
    this.#harmed.add(replica)
    this.#span = { fromMs: Math.min(this.#span.fromMs, fromMs), toMs }
  }
}
