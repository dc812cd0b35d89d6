/** Tracks the longest iteration of the event loop. During an iteration, the node reads no messages and sends no heartbeats. */

const minuteMs = 60_000

/** Reports the maximum over this minute and the previous one, so that every scraper sees it and no scrape resets it. */
export class LongestIteration {
  #minute = 0
  #inThisMs = 0
  #inLastMs = 0

  add(ms: number, nowMs: number): void {
    this.#moveTo(nowMs)
    this.#inThisMs = Math.max(this.#inThisMs, ms)
  }

  ms(nowMs: number): number {
    this.#moveTo(nowMs)
    return Math.max(this.#inThisMs, this.#inLastMs)
  }

  #moveTo(nowMs: number): void {
    const minute = Math.floor(nowMs / minuteMs)
    if (minute === this.#minute) return
    this.#inLastMs = minute === this.#minute + 1 ? this.#inThisMs : 0
    this.#inThisMs = 0
    this.#minute = minute
  }
}
