/** Answers the calls of those who join, however the calls have reached the founder. */
import { EventEmitter } from 'node:events'
import type { FoundingAnswer } from './answer.js'
import type { Arrival, ArrivalStep } from './arrival.js'

export interface Founder {
  /** `from` says where the call came from, such as an IP address. */
  readonly answer: (arrival: Arrival, from: string) => Promise<FoundingAnswer>
  readonly done: (arrival: Arrival) => Promise<void>
}

/** How long a call waits for news. It is well under `connectionMsMax`. */
const holdMs = 10_000

export class Reception {
  readonly #founder: Founder
  readonly #news = new EventEmitter().setMaxListeners(0)
  readonly #unanswered = new Set<Promise<unknown>>()

  constructor(founder: Founder) {
    this.#founder = founder
  }

  async respond(step: ArrivalStep, arrival: Arrival, from: string): Promise<FoundingAnswer> {
    const { answer, done } = this.#founder
    // Listen first, so that news during the first answer is not missed.
    const hold = this.#holdUntilNews()
    try {
      let said = await this.#noted(answer(arrival, from))
      if (step === 'wait' && said.state === 'waiting') {
        await hold.ended
        said = await this.#noted(answer(arrival, from))
      }
      if (step === 'done' && said.state === 'created') await this.#noted(done(arrival))
      return said
    } finally {
      hold.end()
    }
  }

  /** Answers the callers that wait for news. */
  wake(): void {
    this.#news.emit('news')
  }

  /** An answer may wait for a slow disk. A joiner that loses its first answer would give up. */
  async finish(): Promise<void> {
    this.wake()
    await Promise.allSettled(this.#unanswered)
  }

  #noted<Result>(work: Promise<Result>): Promise<Result> {
    this.#unanswered.add(work)
    return work.finally(() => this.#unanswered.delete(work))
  }

  #holdUntilNews(): { readonly ended: Promise<void>; readonly end: () => void } {
    let end = (): void => undefined
    const ended = new Promise<void>((resolve) => {
      end = () => {
        clearTimeout(timer)
        this.#news.off('news', end)
        resolve()
      }
      const timer = setTimeout(end, holdMs).unref()
      this.#news.on('news', end)
    })
    return { ended, end }
  }
}
