/** Derives the indexes and the state map of a state store again. */
import type { Hex32 } from '../../approval/types.js'
import { MapBuilder } from '../../audit/state-map-builder.js'
import type { Steps } from '../../../base/steps.js'
import { hashToBytes, writeOfMap } from './guarded-map.js'
import { encodeHead } from './head.js'
import {
  derivedKeys,
  RecordReader,
  type RecordSource,
  type StateWrite,
  type Unsaved,
} from './record-reader.js'
import { makeLoader, requireMeta, tableOf } from './restore.js'
import { isProven, State } from './state.js'

/** Builds the derived data of a state store from its records, without keeping the records in memory. */
export class StateIndexer {
  /** Write this first. It invalidates the earlier derived data, which is then overwritten. */
  static readonly begin: StateWrite = { key: derivedKeys.head, value: null }
  readonly #state: State
  readonly #load: ReturnType<typeof makeLoader>
  readonly #map = new MapBuilder()

  /** `source` is the store that receives the writes. */
  constructor(source: RecordSource) {
    this.#state = new State(new RecordReader(source))
    this.#load = makeLoader(this.#state)
  }

  get digest(): Hex32 {
    return this.#state.journal.digest.hex()
  }

  /** Takes records in any order. Throws STORE_DAMAGED. */
  add(key: string, value: Uint8Array): void {
    const hash = this.#load(key, value)
    if (isProven(tableOf(key))) this.#map.add(key, hashToBytes(hash))
  }

  /** Write the result from time to time, to free its memory. */
  unsaved(): Steps<Unsaved> {
    return this.#state.recordIndex.unsavedInSteps()
  }

  /**
   * Yields the remaining batches, some of them empty. Call it after the last record and {@link unsaved}. Throws
   * STORE_DAMAGED.
   */
  *rest(): Generator<readonly StateWrite[]> {
    requireMeta(this.#state)
    if (!this.#state.isAudited) return
    for (const batch of this.#map.batches(this.digest)) yield batch.map(writeOfMap)
  }

  /** Write this once everything else is durable. It marks the derived data as complete. */
  end(): StateWrite {
    return encodeHead({ digest: this.digest, catalogue: this.#state.recordIndex.top })
  }
}
