/**
 * The expiry of signed messages. Nodes check it against log time, the cluster's clock, which follows a majority of the
 * nodes. If that is ahead, a message dated only by its signer's clock could be expired before it is sent.
 */
import type { Ms } from '../../core/approval/index.js'
import type { CallOptions, CountersignClient } from './types.js'

export const messageLifeMs: Ms = 24 * 60 * 60 * 1000

/** Synchronized clocks differ by less than this. */
export const clocksDifferMs: Ms = 5 * 60 * 1000

/**
 * How far ahead of the local clock a single node's time is trusted. This bounds how long a lying node can keep a
 * signature usable.
 */
export const trustedAheadMs: Ms = 400 * 24 * 60 * 60 * 1000

/** Returns `notAfter` for a caller that gets the cluster's time from a single node, as the page does. */
export function notAfterBy(ownMs: Ms, logTime: Ms): Ms {
  return Math.max(ownMs, Math.min(logTime, ownMs + trustedAheadMs)) + messageLifeMs
}

/** The deadline for each node that is asked to confirm a time far ahead. */
const confirmDeadlineMs = 5_000
const knownForMs = 5_000

export interface SigningTimeOptions {
  readonly addressesNow: () => readonly string[]
  readonly status: CountersignClient['status']
  /** Called whenever the cluster's time is more than `clocksDifferMs` ahead of the local clock. */
  readonly clusterAhead: (aheadMs: Ms) => void
  readonly wallMs?: () => Ms
}

export class SigningTime {
  readonly #options: SigningTimeOptions
  readonly #wallMs: () => Ms
  /** How far the cluster's time is ahead of the local clock, cached for a few seconds. */
  #known: { readonly aheadMs: Promise<Ms>; readonly untilMs: number } | null = null

  constructor(options: SigningTimeOptions) {
    this.#options = options
    this.#wallMs = options.wallMs ?? (() => Date.now())
  }

  async now(): Promise<Ms> {
    const nowMs = performance.now()
    if (this.#known === null || nowMs > this.#known.untilMs) {
      this.#known = { aheadMs: this.#ask(), untilMs: nowMs + knownForMs }
    }
    return this.#wallMs() + (await this.#known.aheadMs)
  }

  async #ask(): Promise<Ms> {
    const ownMs = this.#wallMs()
    // Ignore a failure here. The call that sends the message will report it.
    const logTime = (await this.#logTimeOf(undefined, {})) ?? 0
    if (logTime <= ownMs + clocksDifferMs) return Math.max(0, logTime - ownMs)
    const aheadMs = Math.max(0, (await this.#confirmed(logTime, ownMs)) - ownMs)
    if (aheadMs > clocksDifferMs) this.#options.clusterAhead(aheadMs)
    return aheadMs
  }

  /** The latest time that a majority has reached, so that one node cannot obtain a long-lived signature. */
  async #confirmed(logTime: Ms, ownMs: Ms): Promise<Ms> {
    const addresses = this.#options.addressesNow()
    if (addresses.length === 1) return Math.min(logTime, ownMs + trustedAheadMs)
    const all = await Promise.all(addresses.map((address) => this.#logTimeOf(address)))
    const falling = all.flatMap((ms) => ms ?? []).sort((a, b) => b - a)
    return falling[Math.floor(addresses.length / 2)] ?? ownMs
  }

  async #logTimeOf(
    address: string | undefined,
    how: CallOptions = { deadlineMs: confirmDeadlineMs },
  ): Promise<Ms | undefined> {
    const status = await this.#options.status(address, how).catch(() => undefined)
    return status?.logTime
  }
}
