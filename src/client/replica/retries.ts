/** When a replica tries again what it has refused. The pauses grow, and begin again with each snapshot. */
import { retryMs } from './limits.js'

export class Retries {
  /** Infinity while none is planned. */
  atMs = Infinity
  #pauseMs = 0

  plan(nowMs: number, pauseMsMax: number): void {
    if (this.atMs !== Infinity) return
    this.#pauseMs = Math.min(Math.max(retryMs.min, 2 * this.#pauseMs), pauseMsMax)
    this.atMs = nowMs + this.#pauseMs
  }

  /** A planned retry only comes closer, or a stream of changes would put it off for ever. */
  restart(nowMs: number): void {
    const isPlanned = this.atMs !== Infinity
    this.#pauseMs = isPlanned ? retryMs.min : 0
    if (isPlanned) this.atMs = Math.min(this.atMs, nowMs + retryMs.min)
  }

  /** Returns true once for each retry whose time has come. */
  take(nowMs: number): boolean {
    if (nowMs < this.atMs) return false
    this.atMs = Infinity
    return true
  }
}
