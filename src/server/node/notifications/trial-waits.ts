/** Holds a request for approval back while a trial is under way, so that its author sees the result first. */
import type { Clock } from '../ports/index.js'
import { trialPatienceMs } from './limits.js'

export class TrialWaits {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #isUnderWay: (changeId: string) => boolean
  /** The soonest first. Log time moves in steps of ten seconds, so the node's own clock measures the wait. */
  readonly #untilMs = new Map<string, number>()
  #hasPostponed = false

  constructor(clock: Pick<Clock, 'monotonicMs'>, isUnderWay: (changeId: string) => boolean) {
    this.#clock = clock
    this.#isUnderWay = isUnderWay
  }

  proposed(changeId: string): void {
    const nowMs = this.#clock.monotonicMs()
    for (const [earlier, untilMs] of this.#untilMs) {
      if (untilMs > nowMs) break
      this.#untilMs.delete(earlier)
    }
    this.#untilMs.delete(changeId)
    this.#untilMs.set(changeId, nowMs + trialPatienceMs)
  }

  holds(changeId: string): boolean {
    const isRecent = this.#clock.monotonicMs() < (this.#untilMs.get(changeId) ?? -Infinity)
    const holds = isRecent && this.#isUnderWay(changeId)
    this.#hasPostponed ||= holds
    return holds
  }

  /** Reports whether a request was held back since the last call. */
  takePostponed(): boolean {
    const hasPostponed = this.#hasPostponed
    this.#hasPostponed = false
    return hasPostponed
  }
}
