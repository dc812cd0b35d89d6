/**
 * Encodes the state's records as attachments (detached parts) for the first leaves of an audit log. The format is lines
 * of `["<key>",<record>]` in key order, cut into parts of equal length, even in the middle of a line.
 */
import { recordHashHex } from '../../audit/state-map-proof.js'
import { StateMap } from '../../audit/state-map.js'
import { fromHex } from '../../signing/base64.js'
import { encodeCanonical } from '../../signing/canonical-json.js'
import { asJson, compareCodeUnits, type Json, type JsonObject } from '../../signing/json.js'
import type { EntryRow } from '../state/records.js'
import { isProven, type State } from '../state/state.js'

/** No larger than the parts of a command, so that the size limits of storage and transport hold. */
const partBytes = 512 * 1024

type StoredRecord = readonly [key: string, value: Uint8Array]

export function encodeStateParts(state: State): readonly Uint8Array[] {
  const records = state
    .tables()
    .filter(({ name }) => isProven(name))
    .flatMap((table) => [...table.records()])
    .sort(([a], [b]) => compareCodeUnits(a, b))
  const lines = records.map(encodeLine)
  const length = lines.reduce((sum, line) => sum + line.length, 0)
  const whole = new Uint8Array(length)
  let at = 0
  for (const line of lines) {
    whole.set(line, at)
    at += line.length
  }
  const parts: Uint8Array[] = []
  for (let from = 0; from < length; from += partBytes) {
    parts.push(whole.slice(from, from + partBytes))
  }
  return parts
}

/** Returns null if a line is not a record of the state map. */
export function recordsInParts(parts: readonly Uint8Array[]): readonly StoredRecord[] | null {
  const decoder = new TextDecoder()
  const text = parts.map((part) => decoder.decode(part, { stream: true })).join('')
  const records = text.split('\n').slice(0, -1).map(decodeLine)
  return records.every((record) => record !== null) ? records : null
}

function encodeLine([key, value]: StoredRecord): Uint8Array {
  const head = new TextEncoder().encode(`[${JSON.stringify(key)},`)
  const line = new Uint8Array(head.length + value.length + 2)
  line.set(head)
  line.set(value, head.length)
  line.set(lineEnd, head.length + value.length)
  return line
}

const lineEnd = new TextEncoder().encode(']\n')

function decodeLine(line: string): StoredRecord | null {
  try {
    const [key, value] = JSON.parse(line) as readonly [unknown, Json]
    if (typeof key !== 'string' || !isProven(key.slice(0, key.indexOf('/')))) return null
    return [key, encodeCanonical(value)]
  } catch {
    return null
  }
}

interface RestoredRecords {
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
