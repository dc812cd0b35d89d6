/** Builds a state from stored records: those of the state store at startup, or of a snapshot. */
import type { Hex32, Revision } from '../../approval/types.js'
import { recordHashHex } from '../../audit/state-map-proof.js'
import { CountersignError } from '../../../base/errors.js'
import { toBigInt } from './digest.js'
import { decodeHead } from './head.js'
import { derivedKeys, RecordReader, type RecordSource } from './record-reader.js'
import { State } from './state.js'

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

/** Returns a function that loads one record and returns its hash. */
export function makeLoader(state: State): (key: string, value: Uint8Array) => Hex32 {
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

export const tableOf = (key: string): string => key.slice(0, key.indexOf('/'))

export function requireMeta(state: State): void {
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
