/** Decides which values a service's cache holds: the last ones with which it was well. */
import { CountersignError } from '../../base/errors.js'
import { isUnset, type KeptValues } from '../unit/index.js'
import type { CacheFile, CachedValues } from './cache-file.js'
import { keepConfirmedEveryMs, probationMs } from './limits.js'

interface LastGoodOptions {
  readonly cache: Pick<CacheFile, 'write'>
  /** What the cache held at the start. */
  readonly kept: KeptValues | null
  /** How far the unit has followed the cluster. */
  readonly progress: () => Required<Pick<CachedValues, 'received' | 'confirmedAt'>> &
    Pick<CachedValues, 'skipped'>
  /** The revision of the latest rollback that has reached the unit. */
  readonly rolledBackAt: () => number
  readonly problem: (error: CountersignError) => void
  readonly nowMs?: () => number
}

/** No method rejects. */
export class LastGood {
  readonly #options: LastGoodOptions
  readonly #nowMs: () => number
  #values: KeptValues | null
  /** The values to return to if the service fails soon after it took the cached ones. */
  #former: { readonly values: KeptValues; readonly untilMs: number } | undefined
  #confirmedAt = 0
  #hasFailed = false

  constructor(options: LastGoodOptions) {
    this.#options = options
    this.#nowMs = options.nowMs ?? (() => performance.now())
    this.#values = options.kept
  }

  get isEmpty(): boolean {
    return isUnset(this.#values?.values ?? [])
  }

  well(values: KeptValues): Promise<void> {
    const before = this.#values
    if (before !== null && !this.isEmpty && before.revision !== values.revision) {
      this.#former = { values: before, untilMs: this.#nowMs() + probationMs }
    }
    this.#values = values
    return this.write()
  }

  /** A failure long after a change has other causes, and the values from before it may have stopped working. */
  async unwell(revision: number): Promise<void> {
    const former = this.#former
    if (former === undefined || revision !== this.#values?.revision) return
    if (this.#nowMs() > former.untilMs || this.#options.rolledBackAt() > former.values.revision)
      return
    this.#values = former.values
    this.#former = undefined
    await this.write()
  }

  /** Now and then renews the time at which the values were last confirmed. */
  async confirmed(): Promise<void> {
    const { confirmedAt } = this.#options.progress()
    if (confirmedAt - this.#confirmedAt >= keepConfirmedEveryMs) await this.write()
  }

  async write(): Promise<void> {
    const { cache, progress, problem } = this.#options
    if (this.#values === null) return
    const cached = { ...this.#values, ...progress() }
    this.#confirmedAt = cached.confirmedAt
    try {
      await cache.write(cached)
      this.#hasFailed = false
    } catch (thrown) {
      if (!this.#hasFailed) problem(CountersignError.from(thrown))
      this.#hasFailed = true
    }
  }
}
