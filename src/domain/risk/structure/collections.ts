/** Reads lists and records alike, as collections of entries. */
import type { Json, JsonObject } from '../../../core/signing/index.js'
import { isRecord, type ComparedCollection, type Differences } from '../changes/differences.js'

/** Returns the changed collections that existed before, except those that vanish with their parent. */
export function collectionsOf({ lists, records }: Differences): readonly ComparedCollection[] {
  return [...lists, ...records].filter(
    ({ before, within, ofPaths }) =>
      before !== undefined && within === 'kept' && ofPaths !== 'partly',
  )
}

export function entriesOf({
  before = [],
  after = [],
}: ComparedCollection): readonly [Json[], Json[]] {
  return [Object.values<Json>(before), Object.values<Json>(after)]
}

/** Returns the entries if they are records of one kind: each has most of the fields of the first. */
export function peersOf(entries: readonly Json[]): readonly JsonObject[] {
  const records = entries.filter(isRecord)
  if (records.length < entries.length) return []
  const fields = new Set(Object.keys(records[0] ?? {}))
  const isAlike = (record: JsonObject): boolean => {
    const keys = Object.keys(record)
    return keys.filter((key) => fields.has(key)).length * 2 > Math.max(keys.length, fields.size)
  }
  return records.filter(isAlike).length * 4 >= records.length * 3 ? records : []
}
