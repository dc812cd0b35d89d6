/** Divides the failed requests of one replica into ordinary restarts, the accident's own effect, and harm. */
import type { Answer } from './requests.js'

/** A time in which all requests failed. */
interface Gap {
  readonly fromMs: number
  toMs: number
  isHarm: boolean
}

export class Downtime {
  /** A replica that gives no answer for longer than this is not in an ordinary restart. */
  restartMsMax = 15_000
  /** Until this time, requests fail because of the accident, whatever Countersign does. */
  excusedUntilMs = -Infinity
  readonly #gaps: Gap[] = []
  #open: Gap | undefined

  get harmedMs(): number {
    return this.#gaps.reduce((sum, gap) => sum + (gap.isHarm ? gap.toMs - gap.fromMs : 0), 0)
  }

  /** True if the latest request was part of the harm. */
  get isHarmed(): boolean {
    return this.#open?.isHarm ?? false
  }

  /** Records a request that was sent at `fromMs`. The next one follows at `toMs`. */
  note(kind: Answer['kind'], fromMs: number, toMs: number): void {
    if (kind === 'good' || fromMs < this.excusedUntilMs) {
      this.#open = undefined
      return
    }
    if (this.#open === undefined) {
      this.#open = { fromMs, toMs, isHarm: false }
      this.#gaps.push(this.#open)
    }
    this.#open.toMs = toMs
    this.#open.isHarm ||= kind === 'error' || toMs - this.#open.fromMs > this.restartMsMax
  }
}
