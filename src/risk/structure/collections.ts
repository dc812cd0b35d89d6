/** Reads lists and records alike, as collections of entries. */
import type { Json, JsonObject } from '../../signing/index.js'
import {
  isRecord,
  memberOf,
  type ChangedList,
  type ChangedRecord,
  type Differences,
  type Place,
} from '../changes/differences.js'

export interface Collection {
  readonly place: Place
  readonly kind: 'list' | 'record' | 'paths'
  readonly before: readonly Json[]
  readonly after: readonly Json[]
  /** True if the collection itself is removed, and not only its entries. */
  readonly isRemoved: boolean
  readonly removed: readonly (readonly [key: string, value: Json | undefined])[]
  /** The entries that are new or changed. */
  readonly written: readonly Entry[]
}

export interface Entry {
  readonly place: Pick<Place, 'path' | 'inside'>
  readonly before: Json | undefined
  readonly after: Json | undefined
}

const known = new WeakMap<Differences, readonly Collection[]>()

/** Returns the changed collections that existed before, except those that vanish with their parent. */
export function collectionsOf(differences: Differences): readonly Collection[] {
  const existed = ({ before, within }: ChangedList | ChangedRecord): boolean =>
    before !== undefined && within === 'kept'
  const collections = known.get(differences) ?? [
    ...differences.lists.filter(existed).map(ofList),
    ...differences.records
      .filter((record) => existed(record) && record.ofPaths !== 'partly')
      .map(ofRecord),
  ]
  known.set(differences, collections)
  return collections
}

function ofList(list: ChangedList): Collection {
  const { path, inside, key, before = [], after = [] } = list
  const entry = (to: number, old: Json | undefined): Entry => ({
    place: { path, inside: `${inside}[${to}]` },
    before: old,
    after: after[to],
  })
  return {
    place: list,
    kind: 'list',
    before,
    after,
    isRemoved: list.after === undefined,
    removed: list.removed.map((from) => [key, before[from]]),
    written: [
      ...list.added.map((to) => entry(to, undefined)),
      ...list.edited.map(({ from, to }) => entry(to, before[from])),
    ],
  }
}

function ofRecord(record: ChangedRecord): Collection {
  const { before = {}, after = {} } = record
  return {
    place: record,
    kind: record.ofPaths === undefined ? 'record' : 'paths',
    before: Object.values(before),
    after: Object.values(after),
    isRemoved: record.after === undefined,
    removed: record.removed.map((key) => [key, memberOf(before, key)]),
    written: [...record.added, ...record.changed].map((key) => ({
      place: memberPlace(record, key),
      before: memberOf(before, key),
      after: memberOf(after, key),
    })),
  }
}

export function memberPlace(
  { path, inside, ofPaths }: ChangedRecord,
  key: string,
): Pick<Place, 'path' | 'inside'> {
  if (ofPaths !== undefined) return { path: `${path === '/' ? '' : path}/${key}`, inside: '' }
  return { path, inside: inside === '' ? key : `${inside}.${key}` }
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
