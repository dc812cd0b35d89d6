/**
 * Port: the replicated state as it was applied, one record a key. Written with its applied index
 * in one batch, not synced; a hole after a power cut is found at the start and healed by replay.
 *
 * Keys that begin with `~` are no records: the state machine derives that data from them.
 */
import type { CountersignError } from '../base/errors.js'

export interface StateWrite {
  readonly key: string
  /** Null deletes. */
  readonly value: Uint8Array | null
}

export const isDerivedKey = (key: string): boolean => key.startsWith('~')

export interface AppliedPoint {
  readonly index: number
  readonly term: number
  /** State digest after this index, hex. */
  readonly digest: string
}

/**
 * Sees each write that has resolved. When the store is cleared it keeps what was there before, until it is closed: a
 * node answers from its old state while a snapshot is installed.
 */
export interface StateReader {
  /** Not checked. Throws STORE_DAMAGED, STORE_FAILED, NODE_STOPPING. */
  get(key: string): Uint8Array | undefined
  close(): void
}

export interface StateStore {
  /** Why what had been stored was thrown away when the store was opened; absent when it was not. */
  readonly thrownAway?: string
  /** Null when nothing was ever applied. */
  readApplied(): Promise<AppliedPoint | null>
  /** Every record, by key in code-unit order, as of the first step: later writes do not show. */
  readAll(): AsyncIterable<readonly [key: string, value: Uint8Array]>
  reader(): StateReader
  /**
   * It was settled once, has lost no write since, and nobody has found damage. Else a start has to read everything
   * to know.
   */
  isWhole(): Promise<boolean>
  /** Makes all that was written durable. `index`: an applied point at which all records were found to be right. */
  settle(index: number): Promise<void>
  /**
   * It is not whole, also for the next start, until it is settled behind a new reader. At once: the process may end
   * in the same turn.
   */
  distrust(error: CountersignError): void
  write(writes: readonly StateWrite[], applied: AppliedPoint): Promise<void>
  /** Throws away everything, so that it can be rebuilt from the log. */
  clear(): Promise<void>
  close(): Promise<void>
}

/** For the scrub. */
export interface VerifiableState {
  /** Its files were too large to be checked when it was opened. */
  readonly isUnchecked: boolean
  /** Checks its files, beside the writer, with a `rest` after each. Rejects with STORE_DAMAGED. */
  verify(rest: () => Promise<void>): Promise<void>
  onDistrusted(listener: (error: CountersignError) => void): void
}

/** Which applied points a write led from and to. */
export interface Step {
  readonly from: number
  readonly to: number
}

/** Whether these writes, in log order, lead from one index to another without a gap. Null: one that is damaged. */
export function leadsTo(
  settled: number,
  steps: readonly (Step | null)[],
  applied: number,
): boolean {
  let at = settled
  for (const step of steps) {
    if (step?.from !== at) return false
    at = step.to
  }
  return at === applied
}
