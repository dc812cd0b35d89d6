/** The result of comparing the old and the new values of a change. The rules read it, and walk no value themselves. */
import { compareCodeUnits, type Json, type JsonObject } from '../../../core/signing/index.js'
import type { RiskEdit } from '../subject.js'

export type ComparedScalar = string | number | boolean | null

/** A side is undefined if nothing is there. */
export interface DifferenceSides<Value> {
  readonly before: Value | undefined
  readonly after: Value | undefined
}

/** A folder, a path, a member or an item. */
export interface Node extends DifferenceSides<Json> {
  readonly parent: Node | undefined
  readonly depth: number
  /** The configuration path that holds the value. */
  readonly path: string
  /** The location within the value, such as `listeners[0].tls`, with the new positions. Empty for the value itself. */
  readonly inside: string
  /** The nearest name as it is written. The items of a list have the name of the list. */
  readonly key: string
  readonly isItem: boolean
  /** What tells an item of a changed list from the others, such as the value of its `name`. */
  readonly identity?: string | undefined
  /** Set for a folder: the paths below it. */
  readonly paths?: readonly RiskEdit[] | undefined
}

/** Where a changed node is, with the names and the record around it. */
export interface DifferencePlace extends Pick<Node, 'path' | 'inside' | 'key' | 'isItem'> {
  /** The lower-case words of `key`. */
  readonly name: readonly string[]
  /** The words of the enclosing names, from the last two segments of the path on, followed by `name`. */
  readonly words: readonly string[]
  /** The identity of the nearest enclosing list item, such as the value of its `name`. */
  readonly item: string | undefined
  /** The record that has `key`. For the value of a path, that is the record of its sibling paths. */
  readonly record: DifferenceSides<JsonObject>
  /** The place of the enclosing record or list. Undefined for the value of a path. */
  readonly parent: DifferencePlace | undefined
  /** Whether the enclosing record or list is itself added or removed by the change. */
  readonly within: 'kept' | 'added' | 'removed'
}

/** A single value that was set, removed or replaced. */
export interface ChangedLeaf extends DifferencePlace, DifferenceSides<ComparedScalar> {}

/** A list, a record or a folder, with those of its entries that differ. */
export interface ComparedCollection<Value = JsonObject | readonly Json[]>
  extends DifferencePlace, DifferenceSides<Value> {
  readonly added: readonly Node[]
  readonly removed: readonly Node[]
  readonly edited: readonly Node[]
  readonly isReordered: boolean
  /** Set if the members are the paths below `path`. `partly` means that some unchanged ones are left out. */
  readonly ofPaths?: 'all' | 'partly'
}

export type ChangedList = ComparedCollection<readonly Json[]>
export type ChangedRecord = ComparedCollection<JsonObject>

/** A text that holds a document or a list on at least one side. */
export interface ChangedText extends DifferencePlace, DifferenceSides<string> {
  readonly format: DifferenceSides<Format>
  /** True if a side was too long to be parsed, so its format is unknown. */
  readonly isTooLong: boolean
}

export type Format = 'json' | 'yaml' | 'settings' | 'blocks' | 'arguments' | 'list' | 'lines'

/** A value that is a record, a list or a single value on one side, and another of these on the other. */
export interface ChangedType extends DifferencePlace {
  readonly before: Json
  readonly after: Json
}

export interface Differences {
  readonly leaves: readonly ChangedLeaf[]
  readonly lists: readonly ChangedList[]
  readonly records: readonly ChangedRecord[]
  readonly texts: readonly ChangedText[]
  readonly types: readonly ChangedType[]
}

export function isScalar(value: Json | undefined): value is ComparedScalar {
  return value === null || (value !== undefined && typeof value !== 'object')
}

export function isList(value: Json | undefined): value is readonly Json[] {
  return Array.isArray(value)
}

export function isRecord(value: Json | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Ignores inherited members, because users choose the keys, and `constructor` is a valid one. */
export function memberOf(record: JsonObject | undefined, key: string): Json | undefined {
  return record !== undefined && Object.hasOwn(record, key) ? record[key] : undefined
}

/** Returns a text that is equal for equal values, whatever the order of their members. */
export function contentOf(value: Json | undefined): string {
  if (!isList(value) && !isRecord(value)) return value === undefined ? '' : JSON.stringify(value)
  const known = largeContents.get(value)
  if (known !== undefined) return known
  const content = isList(value) ? `[${value.map(contentOf).join()}]` : contentOfRecord(value)
  if (content.length > largeLengthMin) largeContents.set(value, content)
  return content
}

/** Each list around a large value asks for its content again. */
const largeContents = new WeakMap<object, string>()
const largeLengthMin = 16_000

function contentOfRecord(record: JsonObject): string {
  const members = Object.keys(record)
    .sort(compareCodeUnits)
    .map((key) => `${JSON.stringify(key)}:${contentOf(record[key])}`)
  return `{${members.join()}}`
}
