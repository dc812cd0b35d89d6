/**
 * Distinguishes a stuck copy from one whose upstreams are down. With upstreams down, the copy stays ready and serves
 * its data. A stuck copy keeps refusing what the upstreams send, so the cluster may have moved on without it.
 */
import type { ErrorCode } from '../../base/error-table.js'
import type { CountersignError } from '../../base/errors.js'
import { refusalKeptMs } from './limits.js'

const refusals: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'UNPROVEN',
  'COMPACTED',
  'LOG_CONTRADICTED',
  'CHECKPOINT_MALFORMED',
  'CHECKPOINT_INVALID',
  'CHECKPOINT_UNDECIDED',
  'TOKEN_NEEDED',
  'NOT_A_READER',
])

export const isRefusal = ({ code }: CountersignError): boolean => refusals.has(code)

export class Refusals {
  readonly #patienceMs: number
  /** The current series of refusals, since the copy last made progress. */
  #run: { readonly fromMs: number; readonly toMs: number; readonly last: CountersignError } | null =
    null

  /** `patienceMs` must be long enough to try each upstream, so that one bad node cannot make the copy unready. */
  constructor(patienceMs: number) {
    this.#patienceMs = patienceMs
  }

  record(error: CountersignError, nowMs: number): void {
    if (!isRefusal(error)) return
    this.#run = { fromMs: this.#current(nowMs)?.fromMs ?? nowMs, toMs: nowMs, last: error }
  }

  reset(): void {
    this.#run = null
  }

  /** Returns the latest refusal if the series has lasted for `patienceMs`, and otherwise null. */
  stuck(nowMs: number): CountersignError | null {
    const run = this.#current(nowMs)
    return run !== null && run.toMs - run.fromMs >= this.#patienceMs ? run.last : null
  }

  #current(nowMs: number) {
    return this.#run !== null && nowMs - this.#run.toMs <= refusalKeptMs ? this.#run : null
  }
}
