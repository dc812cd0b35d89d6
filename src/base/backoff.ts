import { setTimeout as delay } from 'node:timers/promises'
import { doubledDelayMs, jitteredMs } from './doubled-delay.js'

interface BackoffOptions {
  readonly minMs: number
  readonly maxMs: number
  /** Uniform in [0, 1). */
  readonly random: () => number
  /** Attempts before the delay doubles, such as one per address that is tried in turn. */
  readonly perRound?: number
}

/** Exponential backoff up to a maximum. Each delay is random within the upper half of its range. */
export class Backoff {
  readonly #options: BackoffOptions
  #attempts = 0

  constructor(options: BackoffOptions) {
    this.#options = options
  }

  nextMs(): number {
    const { random, perRound = 1 } = this.#options
    const round = Math.floor(this.#attempts / Math.max(1, perRound))
    this.#attempts += 1
    return jitteredMs(doubledDelayMs(this.#options, round), random())
  }

  reset(): void {
    this.#attempts = 0
  }
}

/** Sleeps for `ms`. If the signal aborts, it returns early and does not throw. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await delay(Math.max(0, ms), undefined, { signal }).catch((error: unknown) => {
    if (!signal.aborted) throw error
  })
}
