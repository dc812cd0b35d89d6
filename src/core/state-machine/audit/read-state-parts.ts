/** Reads the records that state-parts.ts has attached to the first leaves of an audit log. */
import { recordHashHex } from '../../audit/state-map-proof.js'
import { StateMap } from '../../audit/state-map.js'
import { fromHex } from '../../signing/base64.js'
import { encodeCanonical } from '../../signing/canonical-json.js'
import { asJson, type Json, type JsonObject } from '../../signing/json.js'
import type { EntryRow } from '../state/records.js'
import { isProven } from '../state/state.js'
import type { StatePartRecord } from './state-parts.js'

/** Returns null if a line is not a record of the state map. */
export function recordsInParts(parts: readonly Uint8Array[]): readonly StatePartRecord[] | null {
  const decoder = new TextDecoder()
  const text = parts.map((part) => decoder.decode(part, { stream: true })).join('')
  const records = text.split('\n').slice(0, -1).map(decodeLine)
  return records.every((record) => record !== null) ? records : null
}

function decodeLine(line: string): StatePartRecord | null {
  try {
    const [key, value] = JSON.parse(line) as readonly [unknown, Json]
    if (typeof key !== 'string' || !isProven(key.slice(0, key.indexOf('/')))) return null
    return [key, encodeCanonical(value)]
  } catch {
    return null
  }
}

export interface RestoredRecords {
  /** The records by key, as they are stored. */
  readonly records: JsonObject
  /** The nodes of the state map on the paths to the records. */
  readonly nodes: readonly Uint8Array[]
}

const entryPrefix = 'entry/'

/**
 * The state with which an epoch began, built from the parts attached to the log's first leaves. People have signed its
 * root, so it can prove values from before the restore.
 */
export class RestoredState {
  readonly #map = new StateMap()
  /** The entries of the config tree, grouped by the change that wrote them. */
  readonly #written = new Map<string, Map<string, JsonObject>>()

  constructor(parts: readonly Uint8Array[]) {
    for (const [key, value] of recordsInParts(parts) ?? []) {
      this.#map.set(key, fromHex(recordHashHex(key, value)) ?? new Uint8Array())
      if (!key.startsWith(entryPrefix)) continue
      const row = JSON.parse(new TextDecoder().decode(value)) as EntryRow
      const its = this.#written.get(row.changeId) ?? new Map<string, JsonObject>()
      its.set(key, asJson(row))
      this.#written.set(row.changeId, its)
    }
  }

  /** Returns the change's entries that were still current at the restore, except at the paths `without`. */
  writtenBy(changeId: string, without: readonly string[] = []): RestoredRecords {
    const its = new Map(this.#written.get(changeId))
    for (const path of without) its.delete(`${entryPrefix}${path}`)
    return { records: Object.fromEntries(its), nodes: this.#map.extract(its.keys()) }
  }
}
