export interface Allowance {
  readonly burst: number
  readonly perSecond: number
}

const bucketsMax = 10_000

interface Bucket {
  tokens: number
  atMs: number
}

/** Token buckets by name. Full ones are dropped and the rest bounded, so made-up names cannot exhaust memory. */
export class RateLimit {
  readonly #allowance: Allowance
  readonly #nowMs: () => number
  readonly #buckets = new Map<string, Bucket>()

  constructor(allowance: Allowance, nowMs: () => number = () => performance.now()) {
    this.#allowance = allowance
    this.#nowMs = nowMs
  }

  /** Returns the milliseconds until `count` tokens are available, or 0. It takes no tokens. */
  waitMs(name: string, count = 1): number {
    const tokens = this.#tokens(name)
    if (tokens >= count) return 0
    return Math.ceil(((count - tokens) / this.#allowance.perSecond) * 1000)
  }

  charge(name: string, count = 1): void {
    const tokens = Math.max(0, this.#tokens(name) - count)
    // Re-inserted, so that the map stays in order of last use.
    this.#buckets.delete(name)
    this.#buckets.set(name, { tokens, atMs: this.#nowMs() })
    if (this.#buckets.size <= bucketsMax) return
    const [oldest = name] = this.#buckets.keys()
    this.#buckets.delete(oldest)
  }

  /** Puts back tokens that were taken in advance and were not needed. */
  refund(name: string, count = 1): void {
    const bucket = this.#buckets.get(name)
    if (bucket !== undefined) bucket.tokens = Math.min(this.#allowance.burst, bucket.tokens + count)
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
}
