/**
 * Reads the records that are not in memory. A read is synchronous, and either returns what was written or throws, so
 * `apply` stays a function of state and entry.
 */
import { CountersignError } from '../../../base/errors.js'

/** The state store, as the state machine reads it. */
export interface RecordSource {
  /** Takes the key of a record or of derived data. */
  get(key: string): Uint8Array | undefined
  /** Reports that a read did not return what was written. The error is also thrown to the caller. */
  damaged(error: CountersignError): void
  /** Called when another state has replaced this one. */
  close(): void
}

/** One changed record for the state store. A null value deletes it. */
export interface StateWrite {
  readonly key: string
  readonly value: Uint8Array | null
  /** The hash of the record that was there before. */
  readonly replaced?: string | undefined
}

/** Derived data that must go into the same batch as the changed records. */
export interface Unsaved {
  readonly writes: readonly StateWrite[]
  /** Call this once the store has the batch. Until then all of it stays in memory. */
  readonly saved: () => void
}

/** The keys of derived data, which is outside the digest and snapshots. No table name begins with `~`. */
export const derivedKeys = {
  head: '~head',
  page: (number: number): string => `~page/${number}`,
  map: (name: string): string => `~map/${name}`,
} as const

/** The hex digits of a SHA-256 that are enough to detect damage. */
export const checksumDigits = 12

export class RecordReader {
  readonly #source: RecordSource | null
  readonly #cacheShare: number
  #failure: Error | null = null

  /** Without a source, everything stays in memory. `cacheShare` scales the cache sizes. */
  constructor(source: RecordSource | null = null, cacheShare = 1) {
    this.#source = source
    this.#cacheShare = source === null ? Infinity : cacheShare
  }

  get isStored(): boolean {
    return this.#source !== null
  }

  cacheBytes(usual: number): number {
    return usual * this.#cacheShare
  }

  get(key: string): Uint8Array | undefined {
    try {
      return this.#source?.get(key)
    } catch (thrown) {
      throw this.failed(thrown)
    }
  }

  /** Records the damage, and returns the error to throw. */
  damaged(key: string, problem: string): Error {
    const message =
      `The record ${key} of the state store ${problem}. ` +
      'Start the node again: it rebuilds the state from snapshot and log.'
    return this.failed(new CountersignError('STORE_DAMAGED', message, { details: { key } }))
  }

  /**
   * Records the failure, and returns the error to throw. A read may fail in the middle of a write, so all later writes
   * are refused.
   */
  failed(thrown: unknown): Error {
    const error = thrown instanceof Error ? thrown : CountersignError.from(thrown)
    if (this.#failure !== null) return error
    this.#failure = error
    if (error instanceof CountersignError && error.code === 'STORE_DAMAGED') {
      this.#source?.damaged(error)
    }
    return error
  }

  requireUndamaged(): void {
    if (this.#failure !== null) throw this.#failure
  }

  isClosed = false

  close(): void {
    this.isClosed = true
    this.#source?.close()
  }
}
