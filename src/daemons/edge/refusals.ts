/**
 * Tells a copy that cannot follow from one whose upstreams are down. The second keeps serving what it has, and is
 * ready. The first is refusing what they send, so the cluster may have gone on without it.
 */
import type { CountersignError, ErrorCode } from '../../base/errors.js'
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
  /** Since the copy last got on. */
  #run: { readonly fromMs: number; readonly toMs: number; readonly last: CountersignError } | null =
    null

  /** `patienceMs`: long enough to try each upstream, so that one bad node makes no copy unready. */
  constructor(patienceMs: number) {
    this.#patienceMs = patienceMs
  }

  met(error: CountersignError, nowMs: number): void {
    if (!isRefusal(error)) return
    this.#run = { fromMs: this.#current(nowMs)?.fromMs ?? nowMs, toMs: nowMs, last: error }
  }

  gotOn(): void {
    this.#run = null
  }

  /** The latest refusal, if there has been nothing else for too long. */
  stuck(nowMs: number): CountersignError | null {
    const run = this.#current(nowMs)
    return run !== null && run.toMs - run.fromMs >= this.#patienceMs ? run.last : null
  }

  #current(nowMs: number) {
    return this.#run !== null && nowMs - this.#run.toMs <= refusalKeptMs ? this.#run : null
  }
}
