/** Finds the values around a changed one, changed or not, for the rules that compare two settings. */
import type { Json, JsonObject } from '../../signing/index.js'
import type { Compared } from '../changes/compare.js'
import { isList, isRecord, type Place, type Sides } from '../changes/differences.js'
import { openList, openText } from '../changes/open-value.js'
import { siblingsOf } from '../changes/sibling-paths.js'
import { phraseOf } from './changed-setting.js'

export interface Neighbour extends Sides<string> {
  /** Its place within the enclosing record, as written. */
  readonly keys: readonly string[]
  /** The words of its last two names. */
  readonly name: string
  readonly after: string
}

export interface Surroundings {
  /** Returns the record of the paths one level above the siblings of a path. */
  above(path: string): Sides<JsonObject> | undefined
  /** Yields the values of each enclosing record, from the nearest on. A list of single values counts as its length. */
  around(place: Place): Iterable<readonly Neighbour[]>
}

/** These bound the work for one report. */
const recordsMax = 400
const searchesMax = 2000
const valuesMax = 200
const levelsMax = 4

export function surroundingsOf({ edits, configuration }: Compared): Surroundings {
  const folders = new Map<string, Sides<JsonObject>>()
  const known = new Map<Sides<JsonObject>, readonly Neighbour[]>()
  let searches = 0
  const above = (path: string): Sides<JsonObject> | undefined => {
    const prefix = path.replace(/[^/]*\/[^/]*$/, '')
    // The paths of a whole environment belong to different services.
    if (prefix.split('/').length < 4) return undefined
    if (!folders.has(prefix) && folders.size < recordsMax) {
      const below = edits.filter((edit) => edit.path.startsWith(prefix))
      folders.set(prefix, siblingsOf(prefix, below, configuration))
    }
    return folders.get(prefix)
  }
  const valuesOf = (record: Sides<JsonObject> | undefined): readonly Neighbour[] => {
    if (record === undefined) return []
    if (!known.has(record) && known.size < recordsMax) known.set(record, neighboursIn(record))
    return known.get(record) ?? []
  }
  return {
    above,
    *around(place) {
      if (++searches > searchesMax) return
      const records = new Set<Sides<JsonObject>>()
      for (let at: Place | undefined = place; at && records.size < levelsMax; at = at.parent)
        records.add(at.record)
      for (const record of records) yield valuesOf(record)
      if (records.size < 3) yield valuesOf(above(place.path))
    },
  }
}

function neighboursIn(record: Sides<JsonObject>): readonly Neighbour[] {
  const old = flattened(record.before)
  return [...flattened(record.after)].map(([place, after]) => {
    const keys = place.split('\n').slice(1)
    return { keys, name: keys.slice(-2).map(phraseOf).join(' '), before: old.get(place), after }
  })
}

/** The keys are the names that lead to a value, each after a line feed. */
function flattened(record: JsonObject | undefined): ReadonlyMap<string, string> {
  const values = new Map<string, string>()
  const queue: (readonly [string, Json | undefined])[] = [['', record]]
  for (const [place, written] of queue) {
    const value = opened(written)
    if (
      isList(value) &&
      /(members|nodes|voters|servers|brokers|hosts|peers|replicas|seeds)$/i.test(place)
    ) {
      values.set(place, String(value.length))
    } else if (isList(value) || isRecord(value)) {
      for (const [key, inner] of Object.entries<Json>(value).slice(0, valuesMax - queue.length)) {
        queue.push([`${place}\n${key.slice(0, 120)}`, inner])
      }
    } else if (value != null) values.set(place, String(value))
  }
  return values
}

function opened(value: Json | undefined): Json | undefined {
  if (isList(value)) return (value.length <= valuesMax ? openList(value) : undefined) ?? value
  if (typeof value !== 'string' || value.length > 2000) return value
  return openText(value, { characters: 0, refusals: 0 })?.value ?? value
}
