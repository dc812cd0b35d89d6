/**
 * A value as written in a file, before the type of its unquoted scalars is decided. Options, imports and change files
 * share one rule (docs/guides/files.md): text is a number only if that number prints as exactly this text.
 */
import { numberIn } from '../../../base/numbers.js'
import { isObject } from '../../../base/unknown-json.js'
import { isWellFormed, type Json } from '../../../core/signing/index.js'

export type RawValue = PlainValue | string | boolean | null | readonly RawValue[] | RawMap
export type RawMap = ReadonlyMap<string, RawValue>

type Scalar = string | number | boolean | null

/** An unquoted scalar. */
export class PlainValue {
  readonly text: string
  /** The value by the shared rule above, used when the path's active value does not decide the type. */
  readonly value: Scalar
  /**
   * The value by the file format's own rules. Documents use it, because their fields expect numbers however written.
   */
  readonly inFormat: Scalar

  constructor(text: string, value: Scalar, inFormat = value) {
    this.text = text
    this.value = value
    this.inFormat = inFormat
  }
}

/** A bare word that is spelled as the layout says, in whatever format the file is. */
export class RestoredValue extends PlainValue {}

/** The reason why a file cannot be read, with the line number (from 1). */
export class ParseError extends Error {
  readonly line: number | undefined
  /** The message already says which special space is where. */
  readonly namesSpace: boolean

  constructor(message: string, line?: number, { namesSpace = false } = {}) {
    super(message)
    this.line = line
    this.namesSpace = namesSpace
  }
}

/** Only an escape such as `\ud83d` can produce a lone surrogate, which no signed value can hold. */
export const halfCharacter =
  'a \\u escape gives half of a character (a lone surrogate). Write the character itself, or both halves'

export const secondDocument =
  'a second document begins. Use one file for each document, or store the file as one text with `countersign import --format text`'

export function wholeText(text: string, line: () => number): string {
  if (isWellFormed(text)) return text
  throw new ParseError(halfCharacter, line())
}

export function plainWord(text: string): PlainValue {
  return new PlainValue(
    text,
    text === 'true' || text === 'false' ? text === 'true' : plainNumber(text),
  )
}

/** 2500 and 0.25 become numbers. 1.10, 007, 7423e12 and 1_000 would lose characters, so they stay strings. */
export function plainNumber(text: string): string | number {
  const value = numberIn(text)
  return value !== undefined && String(value) === text ? value : text
}

/** Converts by the file format's own rules, for documents such as people, policies, schemas and clusters. */
export function inFormat(written: RawValue): Json {
  if (written instanceof PlainValue) return written.inFormat
  if (isRawMap(written)) {
    return Object.fromEntries([...written].map(([name, item]) => [name, inFormat(item)]))
  }
  return isList(written) ? written.map(inFormat) : written
}

/** Converts a written value to JSON for a path whose active value is `inEffect`. */
export function valueAt(path: string, written: RawValue, inEffect?: Json): Json {
  return path.startsWith('/sys/') ? inFormat(written) : valueFor(written, inEffect)
}

/** If the active value is a string, so is the new one. A number implies nothing: 1.10 after 1.9 is a version. */
function valueFor(written: RawValue, inEffect?: Json): Json {
  if (written instanceof PlainValue) {
    if (written.value === null) return null
    if (typeof inEffect !== 'string') return written.value
    // The remark on `off` advises to write false, so that must give a boolean.
    return typeof written.value === 'boolean' && isSwitchWord(inEffect)
      ? written.value
      : written.text
  }
  if (isRawMap(written)) {
    const before = isObject(inEffect) ? inEffect : null
    const valueOf = (name: string) =>
      before !== null && Object.hasOwn(before, name) ? before[name] : undefined
    return Object.fromEntries(
      [...written].map(([name, item]) => [name, valueFor(item, valueOf(name))]),
    )
  }
  if (isList(written)) {
    const itemBefore = itemsBefore(Array.isArray(inEffect) ? (inEffect as readonly Json[]) : [])
    return written.map((item) => valueFor(item, itemBefore(item)))
  }
  return written
}

/** Matches list items with their active counterparts. It never matches by position, because items get inserted. */
function itemsBefore(before: readonly Json[]): (item: RawValue) => Json | undefined {
  const isText = (item: Json): boolean => typeof item === 'string'
  if (before.every(isText)) return () => before[0]
  if (before.every((item) => Array.isArray(item))) {
    const inRows = before.flat() as readonly Json[]
    const text = inRows.every(isText) ? inRows.slice(0, 1) : undefined
    return () => text
  }
  const named = new Map<string, Json | undefined>()
  for (const item of before) {
    if (!isObject(item)) continue
    const name = nameOfItem(new Map<string, Json>(Object.entries(item)))
    // A name that appears twice identifies nothing.
    if (name !== undefined) named.set(name, named.has(name) ? undefined : item)
  }
  return (item) => (isRawMap(item) ? named.get(nameOfItem(item) ?? '') : undefined)
}

/** Identifies a list item by its `id` or `name`. */
export function nameOfItem(item: ReadonlyMap<string, RawValue | Json>): string | undefined {
  for (const field of ['id', 'name']) {
    const given = item.get(field)
    const name = given instanceof PlainValue ? given.text : given
    if (typeof name === 'string' || typeof name === 'number') return `${field} ${name}`
  }
  return undefined
}

export const isRawMap = (written: RawValue): written is RawMap => written instanceof Map

const isList = (written: RawValue): written is readonly RawValue[] => Array.isArray(written)

/**
 * Returns warnings about strings that look like numbers or booleans, each with what to write instead. In a format without
 * types, such as .env, a word like `off` gets none: the program reads that text, and may not understand `false`.
 */
export function remarksOn(
  written: RawValue,
  value: Json,
  at: string,
  isTyped = true,
): readonly string[] {
  if (written instanceof PlainValue) {
    if (!isTyped && isSwitchWord(written.text)) return []
    const remark =
      typeof value === 'string' ? (remarkOn(value) ?? remarkOnKept(written, value)) : undefined
    return remark === undefined ? [] : [`${at}: ${remark}`]
  }
  if (typeof value !== 'object' || value === null) return []
  if (isRawMap(written)) {
    const values = new Map(Object.entries(value))
    return [...written].flatMap(([name, item]) =>
      remarksOn(item, values.get(name) ?? null, `${at}.${name}`, isTyped),
    )
  }
  const values = value as readonly Json[]
  return isList(written)
    ? written.flatMap((item, index) =>
        remarksOn(item, values[index] ?? null, `${at}[${index}]`, isTyped),
      )
    : []
}

/** `value` differs from the written text if it is a masked secret, which gets no remark. */
function remarkOnKept(written: PlainValue, value: string): string | undefined {
  if (typeof written.value === 'string' || value !== written.text) return undefined
  return `${value} stays a string, because the active value is one. For a ${typeof written.value}, set it once with \`countersign propose --set\`.`
}

function isSwitchWord(text: string): boolean {
  return /^(yes|no|on|off|true|false)$/i.test(text) && text !== 'true' && text !== 'false'
}

function remarkOn(text: string): string | undefined {
  if (isSwitchWord(text)) {
    return `${text} is a string here. For a boolean, write true or false.`
  }
  if (typeof plainNumber(text) === 'number') return undefined
  const value = /^[-+]?[._]*\d[\d._]*(e[-+]?\d+)?$|^0[xob][\da-f_]+$/i.test(text)
    ? Number(text.replaceAll('_', ''))
    : NaN
  const isRounded = /^-?(0|[1-9]\d*)\.\d+$/.test(text) && numberIn(text) === undefined
  if (isRounded || Math.abs(value) > Number.MAX_SAFE_INTEGER)
    return `${text} is kept as a string, because a number would lose digits.`
  return Number.isNaN(value)
    ? undefined
    : `${text} is kept as a string. For a number, write ${value}.`
}
