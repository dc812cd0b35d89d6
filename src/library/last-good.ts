/** Decides which values a service's cache holds: the last ones with which it was well. */
import { CountersignError } from '../base/errors.js'
import { isUnset, type KeptValues } from '../unit/index.js'
import type { CacheFile, CachedValues } from './cache-file.js'
import { formerKeptMs, keepConfirmedEveryMs, probationMs } from './limits.js'

interface LastGoodOptions {
  readonly cache: Pick<CacheFile, 'write'>
  /** What the cache held at the start. */
  readonly kept: Omit<CachedValues, 'confirmedAt'> | null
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
  /** They are in the file too, because the process that fails may be another one, such as the server after its job. */
  #former: CachedValues['former']
  /** Since when this process has been healthy with the cached values. */
  #healthyAtMs: number | undefined
  #confirmedAt = 0
  #hasFailed = false

  constructor(options: LastGoodOptions) {
    this.#options = options
    this.#nowMs = options.nowMs ?? (() => Date.now())
    const { former, ...values } = options.kept ?? { revision: 0, values: [] }
    this.#values = options.kept && values
    this.#former = former
  }

  get isEmpty(): boolean {
    return isUnset(this.#values?.values ?? [])
  }

  well(values: KeptValues): Promise<void> {
    const before = this.#values
    const nowMs = this.#nowMs()
    if (before !== null && !this.isEmpty && before.revision !== values.revision) {
      // Values that only a job has used are no better than those before them.
      const older = this.#healthyAtMs === undefined ? this.#formerNow() : undefined
      this.#former = older ?? { ...before, untilMs: nowMs + formerKeptMs }
      this.#healthyAtMs = nowMs
    }
    this.#healthyAtMs ??= nowMs
    this.#values = values
    return this.write()
  }

  async unwell(revision: number): Promise<void> {
    const former = this.#formerNow()
    if (former === undefined || revision !== this.#values?.revision) return
    const { untilMs: _untilMs, ...values } = former
    this.#values = values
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
    const cached = { ...this.#values, ...progress(), former: this.#formerNow() }
    this.#confirmedAt = cached.confirmedAt
    try {
      await cache.write(cached)
      this.#hasFailed = false
    } catch (thrown) {
      if (!this.#hasFailed) problem(CountersignError.from(thrown))
      this.#hasFailed = true
    }
  }

  /** A failure long after a change has other causes, and the values from before it may have stopped working. */
  #formerNow(): CachedValues['former'] {
    const former = this.#former
    if (former === undefined || this.#options.rolledBackAt() > former.revision) return undefined
    const untilMs = Math.min(former.untilMs, (this.#healthyAtMs ?? Infinity) + probationMs)
    return this.#nowMs() <= untilMs ? former : undefined
  }
}
