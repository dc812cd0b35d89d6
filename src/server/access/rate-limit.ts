import type { ErrorCode } from '../../base/errors.js'

/** Tokens at once, and per second. */
export interface Allowance {
  readonly burst: number
  readonly perSecond: number
}

const bucketsMax = 10_000

interface Bucket {
  tokens: number
  atMs: number
}

/**
 * Token buckets by name. Full buckets are forgotten and the number of buckets is bounded, so that invented
 * names cannot make the node grow.
 */
export class RateLimit {
  readonly #allowance: Allowance
  readonly #nowMs: () => number
  readonly #buckets = new Map<string, Bucket>()

  constructor(allowance: Allowance, nowMs: () => number = () => performance.now()) {
    this.#allowance = allowance
    this.#nowMs = nowMs
  }

  /** Milliseconds until this name may try again; 0 when it may now. Takes nothing. */
  waitMs(name: string): number {
    const tokens = this.#tokens(name)
    if (tokens >= 1) return 0
    return Math.ceil(((1 - tokens) / this.#allowance.perSecond) * 1000)
  }

  /** Takes one token. */
  charge(name: string): void {
    const tokens = Math.max(0, this.#tokens(name) - 1)
    // Re-inserted, so that the map stays in order of last use.
    this.#buckets.delete(name)
    this.#buckets.set(name, { tokens, atMs: this.#nowMs() })
    if (this.#buckets.size > bucketsMax) this.#forgetOldest()
  }

  /** Gives one back: it was taken for what turned out to be nothing of this name. */
  refund(name: string): void {
    const bucket = this.#buckets.get(name)
    if (bucket !== undefined) bucket.tokens = Math.min(this.#allowance.burst, bucket.tokens + 1)
  }

  get size(): number {
    return this.#buckets.size
  }

  #tokens(name: string): number {
    const bucket = this.#buckets.get(name)
    if (bucket === undefined) return this.#allowance.burst
    const refilled =
      bucket.tokens + ((this.#nowMs() - bucket.atMs) / 1000) * this.#allowance.perSecond
    if (refilled < this.#allowance.burst) return refilled
    this.#buckets.delete(name)
    return this.#allowance.burst
  }

  #forgetOldest(): void {
    for (const name of this.#buckets.keys()) {
      this.#buckets.delete(name)
      return
    }
  }
}

/** Refused by checks 1 to 6 of docs/protocol.md#approval-model, or before: nobody is known to have said it. */
const noiseCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'NON_CANONICAL',
  'BAD_TYPE',
  'VALUE_NOT_CANONICAL',
  'TOO_LARGE',
  'BODY_INVALID',
  'KIND_MISMATCH',
  'WRONG_CLUSTER',
  'FEATURE_LEVEL',
  'UNKNOWN_KEY',
  'BAD_SIGNATURE',
  'MALFORMED_REQUEST',
  'INPUT_INVALID',
])

/** A server that forwards messages is charged for the noise in them, so it must recognise noise as the node does. */
export function isNoise(code: ErrorCode): boolean {
  return noiseCodes.has(code)
}
