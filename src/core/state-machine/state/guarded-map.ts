/** Wraps the state map (the Merkle tree over the state's records), so its damaged pages count as store damage. */
import type { Hex32 } from '../../approval/types.js'
import type { MapProof } from '../../audit/state-map-proof.js'
import type { MapWrite } from '../../audit/state-map-tree.js'
import { StateMap } from '../../audit/state-map.js'
import { derivedKeys, type RecordReader, type StateWrite, type Unsaved } from './record-reader.js'

export class GuardedMap {
  readonly #map: StateMap
  readonly #recordReader: RecordReader

  private constructor(map: StateMap, recordReader: RecordReader) {
    this.#map = map
    this.#recordReader = recordReader
  }

  static empty(recordReader: RecordReader): GuardedMap {
    return new GuardedMap(
      new StateMap(recordReader.isStored ? pagesOn(recordReader) : undefined),
      recordReader,
    )
  }

  /** Opens the map that was stored with the state of this digest. Throws STORE_DAMAGED, as may every method. */
  static open(recordReader: RecordReader, digest: Hex32): GuardedMap {
    const map = StateMap.open(pagesOn(recordReader), digest)
    if (map === null)
      throw recordReader.damaged(derivedKeys.map(''), 'is not the map of this state')
    return new GuardedMap(map, recordReader)
  }

  /** A null hash deletes the record. */
  follow(key: string, hash: Hex32 | null): void {
    this.#guarded((map) => (hash === null ? map.delete(key) : map.set(key, hashToBytes(hash))))
  }

  /** Reads the pages on the path to this key into the cache. */
  load(key: string): void {
    this.#guarded((map) => map.has(key, new Uint8Array(32)))
  }

  fork(): GuardedMap {
    return new GuardedMap(this.#map.fork(), this.#recordReader)
  }

  adopt(fork: GuardedMap): void {
    this.#map.adopt(fork.#map)
  }

  root(): Uint8Array {
    return this.#guarded((map) => map.root())
  }

  prove(key: string): MapProof {
    return this.#guarded((map) => map.prove(key))
  }

  extract(keys: Iterable<string>): readonly Uint8Array[] {
    return this.#guarded((map) => map.extract(keys))
  }

  /** Other nodes sign the root, so this detects a record that was altered together with its checksum. */
  verify(key: string, hash: Hex32): void {
    if (this.#guarded((map) => map.has(key, hashToBytes(hash)))) return
    throw this.#recordReader.damaged(key, 'is not what the state map has')
  }

  unsaved(digest: Hex32): Unsaved {
    const batch = this.#guarded((map) => map.takeWrites(digest))
    return { writes: batch.writes.map(writeOfMap), saved: () => batch.stored() }
  }

  #guarded<Result>(use: (map: StateMap) => Result): Result {
    try {
      return use(this.#map)
    } catch (thrown) {
      throw this.#recordReader.failed(thrown)
    }
  }
}

const pagesOn = (recordReader: RecordReader) => (name: string) =>
  recordReader.get(derivedKeys.map(name))

export function writeOfMap({ key, value }: MapWrite): StateWrite {
  return { key: derivedKeys.map(key), value }
}

/** The hash was computed here, so it needs no validation. */
export const hashToBytes = (hash: Hex32): Uint8Array => Buffer.from(hash, 'hex')
