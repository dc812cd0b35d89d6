/** Builds a state from stored records: those of the state store at startup, or of a snapshot. */
import type { Hex32, Revision } from '../../approval/types.js'
import type { StatedTree } from '../../audit/checkpoint/check-tree.js'
import { makeFrontier, computeRoot } from '../../audit/merkle/tree.js'
import { MapBuilder } from '../../audit/state-map-builder.js'
import { recordHashHex } from '../../audit/state-map-proof.js'
import { CountersignError } from '../../base/errors.js'
import type { Steps } from '../../base/steps.js'
import { fromHex } from '../../signing/base64.js'
import { decodeCanonical } from '../../signing/canonical-json.js'
import type { Json } from '../../signing/json.js'
import { MultisetDigest, toBigInt } from './digest.js'
import { hashToBytes, writeOfMap } from './guarded-map.js'
import { decodeHead, encodeHead } from './head.js'
import { epochRowId, treeRowId, type EpochRow } from './records.js'
import {
  derivedKeys,
  RecordReader,
  type RecordSource,
  type StateWrite,
  type Unsaved,
} from './record-reader.js'
import { isProven, State } from './state.js'

type StoredRecord = readonly [key: string, value: Uint8Array]

/** Builds a state in memory from records in any order, and computes its digest. Throws STORE_DAMAGED. */
export function stateFrom(records: Iterable<StoredRecord>): State {
  const state = new State()
  const load = makeLoader(state)
  for (const [key, value] of records) load(key, value)
  requireMeta(state)
  if (state.isAudited) state.beginMap()
  return state
}

/**
 * Opens the stored state with this digest, and reads only the current documents and unfinished changes. Returns null if
 * the derived data belongs to another state; {@link StateIndexer} rebuilds it. Throws STORE_DAMAGED.
 */
export function openStoredState(
  source: RecordSource,
  digest: Hex32,
  cacheShare?: number,
): State | null {
  const bytes = source.get(derivedKeys.head)
  const head = bytes === undefined ? null : decodeHead(bytes)
  return head?.digest === digest ? new State(new RecordReader(source, cacheShare), head) : null
}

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

/** Returns a function that loads one record and returns its hash. */
function makeLoader(state: State): (key: string, value: Uint8Array) => Hex32 {
  const tables = new Map(state.tables().map((table) => [table.name, table]))
  return (key, value) => {
    const table = tables.get(tableOf(key))
    if (table === undefined) throw damaged(`The state record ${key} belongs to no table.`)
    const hash = recordHashHex(key, value)
    state.journal.digest.add(toBigInt(hash))
    table.load(key.slice(table.name.length + 1), value, hash)
    return hash
  }
}

const tableOf = (key: string): string => key.slice(0, key.indexOf('/'))

function requireMeta(state: State): void {
  if (!state.isInitialised()) throw damaged('The state store holds no meta record.')
}

/** Throws STORE_DAMAGED unless the state has this index and digest. */
export function checkState(
  state: State | null,
  expected: { readonly index: Revision; readonly digest: Hex32 },
): asserts state is State {
  if (state === null) throw damaged('The state store does not hold the state of the snapshot.')
  const { appliedIndex } = state.stored
  if (appliedIndex !== expected.index) {
    throw damaged(
      `The snapshot holds the state of index ${appliedIndex}, not of ${expected.index}.`,
    )
  }
  const digest = state.journal.digest.hex()
  if (digest !== expected.digest) {
    throw damaged(`The snapshot's records have the digest ${digest}, not ${expected.digest}.`)
  }
}

function damaged(message: string): CountersignError {
  return new CountersignError('STORE_DAMAGED', message)
}

/**
 * Computes the digest and the audit tree of a state from a stream of its records, without keeping them. It verifies
 * another node's state before that replaces the local one.
 */
export class StateSum {
  readonly #digest = new MultisetDigest()
  readonly #map = new MapBuilder()
  #treeRow: Uint8Array | null = null
  #epochRow: Uint8Array | null = null

  add(key: string, value: Uint8Array): void {
    const hash = recordHashHex(key, value)
    this.#digest.add(toBigInt(hash))
    if (isProven(tableOf(key))) this.#map.add(key, hashToBytes(hash))
    if (key === `tree/${treeRowId}`) this.#treeRow = value
    if (key === `epoch/${epochRowId}`) this.#epochRow = value
  }

  get digest(): Hex32 {
    return this.#digest.hex()
  }

  /** The signed restore with which its epoch began. Null if the cluster was never restored. */
  get epoch(): Json {
    return this.#epochRow && readEpoch(this.#epochRow)
  }

  /** Call this only once. Returns null if the state has no tree, because it has no audit log yet or is forged. */
  *tree(): Steps<StatedTree | null> {
    const named = this.#treeRow && readTree(this.#treeRow)
    return named && { ...named, post: yield* this.#map.root() }
  }
}

/** The bytes are untrusted. */
function readEpoch(bytes: Uint8Array): Json {
  const decoded = decodeCanonical(bytes)
  const row = decoded.kind === 'ok' ? decoded.value : null
  return (row as Partial<EpochRow> | null)?.signed ?? null
}

function readTree(bytes: Uint8Array): Pick<StatedTree, 'size' | 'root'> | null {
  try {
    const { size, frontier } = JSON.parse(new TextDecoder().decode(bytes)) as {
      readonly size: number
      readonly frontier: readonly string[]
    }
    const hashes = frontier.map((hash) => fromHex(hash) ?? new Uint8Array())
    const tree = Number.isSafeInteger(size) && size > 0 ? makeFrontier(BigInt(size), hashes) : null
    return tree && { size, root: computeRoot(tree) }
  } catch {
    return null
  }
}
