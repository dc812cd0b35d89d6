/** Compares two Kubernetes objects field by field. Two different objects always differ in at least one field. */
import { isObject } from '../../base/unknown-json.js'
import {
  canonicalText,
  compareCodeUnits,
  type Json,
  type JsonObject,
} from '../../core/signing/index.js'

export interface FieldDifference {
  /** Such as `spec.containers[web].image`. A name that could be misread is quoted. It is not escaped. */
  readonly place: string
  /** Set if the values are not those of the field, but say where the items of a list stand. */
  readonly about?: 'order' | 'position'
  readonly before?: Json
  readonly after?: Json
}

/** A value that is added or removed is shown whole up to this length, and field by field beyond it. */
const wholeLengthMax = 72

type Side = Json | undefined
type List = readonly Json[]

export function compareFields(before: JsonObject, after: JsonObject): readonly FieldDifference[] {
  return [...membersOf('', before, after)]
}

function* fieldsOf(place: string, before: Side, after: Side): Generator<FieldDifference> {
  if (before === after) return
  const isOneSided = before === undefined || after === undefined
  const both = <Kind extends Json>(is: (side: Side) => side is Kind, empty: Kind): Kind[] =>
    [before, after].map((side) => (side === undefined ? empty : side)).filter(is)
  // `selector: {}` does not mean the same as no selector, so what becomes empty is shown whole.
  const isEmptied = typeof after === 'object' && Object.keys(after ?? {}).length === 0
  if (
    isOneSided ? lengthUpTo(before ?? after ?? null, wholeLengthMax) > wholeLengthMax : !isEmptied
  ) {
    const [was, is] = both((side): side is JsonObject => isObject(side), {})
    const [old, now] = both((side): side is List => Array.isArray(side), [])
    const inner =
      was && is ? membersOf(place, was, is) : old && now && itemsOf(place, old, now, isOneSided)
    if (inner) {
      yield* inner
      return
    }
  }
  if (!isOneSided && canonicalText(before) === canonicalText(after)) return
  yield { place, ...(before !== undefined && { before }), ...(after !== undefined && { after }) }
}

function* membersOf(place: string, was: JsonObject, is: JsonObject): Generator<FieldDifference> {
  const names = new Set([...Object.keys(was), ...Object.keys(is)])
  for (const name of [...names].sort(compareCodeUnits)) {
    const step = /^[A-Za-z_][\w-]*$/.test(name) ? name : canonicalText(name)
    yield* fieldsOf(place === '' ? step : `${place}.${step}`, own(was, name), own(is, name))
  }
}

function own(object: JsonObject, name: string): Side {
  return Object.hasOwn(object, name) ? object[name] : undefined
}

/** Returns undefined if the lists are easier to read whole, as the arguments of a command are. */
function itemsOf(
  place: string,
  old: List,
  now: List,
  isOneSided: boolean,
): Iterable<FieldDifference> | undefined {
  if (![...old, ...now].every(isObject)) return undefined
  for (const field of identities) {
    const was = byIdentity(old, field)
    const is = byIdentity(now, field)
    if (was && is) return namedItemsOf(place, was, is)
  }
  if (!isOneSided && old.length !== now.length) return undefined
  return (old.length > 0 ? old : now).flatMap((_, at) => [
    ...fieldsOf(`${place}[${at}]`, old[at], now[at]),
  ])
}

/** A volume can be mounted twice, and a port need not have a name. */
const identities = ['name', 'mountPath', 'containerPort', 'port'] as const

type Named = ReadonlyMap<string, Json>

/** Returns undefined unless the field tells all items apart. */
function byIdentity(items: List, field: string): Named | undefined {
  const named = new Map<string, Json>()
  for (const item of items) {
    const name = own(item as JsonObject, field)
    if (typeof name !== 'string' && typeof name !== 'number') return undefined
    const isPlain = field === 'name' && typeof name === 'string' && /^[A-Za-z_][\w.-]*$/.test(name)
    named.set(isPlain ? name : `${field}=${canonicalText(name)}`, item)
  }
  return named.size === items.length ? named : undefined
}

/** The order is signed too, and it decides which init container runs first and which variable can use another. */
function* namedItemsOf(place: string, was: Named, is: Named): Generator<FieldDifference> {
  const old = [...was.keys()]
  const now = [...is.keys()]
  const kept = old.filter((name) => is.has(name))
  const isReordered = now.filter((name) => was.has(name)).some((name, at) => name !== kept[at])
  if (isReordered) yield { place, about: 'order', before: old, after: now }
  const lastKept = now.findLastIndex((name) => was.has(name))
  for (const name of old.filter((each) => !is.has(each))) {
    yield* fieldsOf(`${place}[${name}]`, was.get(name), undefined)
  }
  for (const [at, name] of now.entries()) {
    yield* fieldsOf(`${place}[${name}]`, was.get(name), is.get(name))
    if (!isReordered && !was.has(name) && at < lastKept) {
      yield { place: `${place}[${name}]`, about: 'position', after: at + 1 }
    }
  }
}

/** Estimates the length of a value as JSON, and stops counting above `most`. An empty value is always short. */
function lengthUpTo(value: Json, most: number): number {
  if (typeof value !== 'object' || value === null) return String(value).length + 2
  let length = 2
  for (const [name, inner] of Object.entries<Json>(value)) {
    if (length > most) break
    length += (Array.isArray(value) ? 1 : name.length + 4) + lengthUpTo(inner, most - length)
  }
  return length
}
