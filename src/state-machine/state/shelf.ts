/**
 * Where the records of a state lie that are not in memory. Reading them is synchronous and gives what was written,
 * or throws: so `apply` stays a function of state and entry.
 */
import { CountersignError } from '../../base/errors.js'

/** Port: the state store, as the state machine reads it. */
export interface RecordSource {
  /** By the key of a record, or of derived data. */
  get(key: string): Uint8Array | undefined
  /** What was read is not what was written. The error is thrown as well, at whoever asked. */
  damaged(error: CountersignError): void
  /** Another state has taken the place of this one. */
  close(): void
}

/** One changed record for the state store; null deletes. */
export interface StateWrite {
  readonly key: string
  readonly value: Uint8Array | null
}

/** What has to go into one batch of the state store, beside the records that have changed. */
export interface Unsaved {
  readonly writes: readonly StateWrite[]
  /** To be called once the store has the batch; until then all of it stays in memory. */
  readonly saved: () => void
}

/** Keys of what is derived from the records: outside of the digest and of snapshots. No table begins so. */
export const derivedKeys = {
  head: '~head',
  page: (number: number): string => `~page/${number}`,
  map: (name: string): string => `~map/${name}`,
} as const

/** Hex digits of a SHA-256 that are enough to notice damage. */
export const checksumDigits = 12

export class Shelf {
  readonly #source: RecordSource | null
  readonly #cacheShare: number
  #failure: Error | null = null

  /** Without a source everything stays in memory. `cacheShare`: of the usual sizes of the caches. */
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

  /** To be thrown. */
  damaged(key: string, problem: string): Error {
    const message =
      `The record ${key} of the state store ${problem}. ` +
      'Start the node again: it rebuilds the state from snapshot and log.'
    return this.failed(new CountersignError('STORE_DAMAGED', message, { details: { key } }))
  }

  /** To be thrown. A read may fail in the middle of a write, so nothing is written from here on. */
  failed(thrown: unknown): Error {
    const error = thrown instanceof Error ? thrown : CountersignError.from(thrown)
    if (this.#failure !== null) return error
    this.#failure = error
    if (error instanceof CountersignError && error.code === 'STORE_DAMAGED') {
      this.#source?.damaged(error)
    }
    return error
  }

  /** Throws what a read has failed with. */
  requireSound(): void {
    if (this.#failure !== null) throw this.#failure
  }

  close(): void {
    this.#source?.close()
  }
}
