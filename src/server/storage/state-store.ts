/**
 * The interface to the stored replicated state, with one record per key. Records are written in one unsynced batch with
 * their applied index. A hole after a power cut is detected at startup and repaired by replaying the log.
 *
 * Keys that begin with `~` are not records, but data that the state machine derives from them.
 */
import type { CountersignError } from '../../base/errors.js'

export interface StoreWrite {
  readonly key: string
  /** Null deletes the key. */
  readonly value: Uint8Array | null
  /** The hex hash of the record that was there before, as it counts in the state digest. */
  readonly replaced?: string | undefined
}

export const isDerivedKey = (key: string): boolean => key.startsWith('~')

export interface AppliedPoint {
  readonly index: number
  readonly term: number
  /** The hex state digest after this index. */
  readonly digest: string
}

/**
 * Sees every completed write. If the store is cleared, the reader keeps the old data until it is closed, so that a node
 * can serve its old state while it installs a snapshot.
 */
export interface StateReader {
  /** Does not verify the value. Throws STORE_DAMAGED, STORE_FAILED or NODE_STOPPING. */
  get(key: string): Uint8Array | undefined
  close(): void
}

export interface StateStore {
  /** Why the stored data was discarded on opening. Absent if it was kept. */
  readonly thrownAway?: string
  /** Returns null if nothing was ever applied. */
  readApplied(): Promise<AppliedPoint | null>
  /** Yields every record in code-unit order of the keys. Writes after the iteration has started are not visible. */
  readAll(): AsyncIterable<readonly [key: string, value: Uint8Array]>
  /**
   * Like `readAll`, but yields one write for each record that changed after this applied index. `settle` forgets
   * earlier writes, and others may be unknown too, so the caller must check the result against the state digest.
   */
  readChanged(after: number): AsyncIterable<StoreWrite>
  reader(): StateReader
  /**
   * Returns true if `settle` has run, no write was lost since, and no damage was reported. Otherwise the node has to
   * verify all records at startup.
   */
  isWhole(): Promise<boolean>
  /** Makes all writes durable. `index` is an applied index up to which all writes were verified. */
  settle(index: number): Promise<void>
  /**
   * Records damage. `isWhole` stays false, even across restarts, until a new reader is created and `settle` runs. This
   * is synchronous, because the process may exit in the same iteration.
   */
  distrust(error: CountersignError): void
  write(writes: readonly StoreWrite[], applied: AppliedPoint): Promise<void>
  /** Discards everything, so that the state can be rebuilt from the log. */
  clear(): Promise<void>
  close(): Promise<void>
}

export interface VerifiableState {
  /** True if the files were too large to be checked on opening. */
  readonly isUnchecked: boolean
  /** Checks the files without blocking the writer, and awaits `rest` after each. Rejects with STORE_DAMAGED. */
  verify(rest: () => Promise<void>): Promise<void>
  onDistrusted(listener: (error: CountersignError) => void): void
}

/** The applied index before and after one write. */
export interface StoreStep {
  readonly from: number
  readonly to: number
}

/**
 * Returns true if these steps, in log order, lead from `settled` to `applied` without a gap. A null step is damaged.
 */
export function leadsTo(
  settled: number,
  steps: readonly (StoreStep | null)[],
  applied: number,
): boolean {
  let at = settled
  for (const step of steps) {
    if (step?.from !== at) return false
    at = step.to
  }
  return at === applied
}
