/** The longest turn of the event loop: for so long the node has heard nobody and sent no heartbeat. */

const minuteMs = 60_000

/** The longest turn of this minute and the one before, so that every scraper sees it and none resets it for another. */
export class LongestTurn {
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
