/**
 * What a file says, before it is decided what an unquoted text is. One rule for options, imports and change
 * files (docs/cli.md#files-and-values): it is a number only where the number is written in just these characters.
 */
import { numberIn } from '../../base/numbers.js'
import { isWellFormed, type Json } from '../../signing/index.js'
import { escapeLine } from '../../cli/terminal-text.js'

export type Written = Plain | string | boolean | null | readonly Written[] | WrittenNames
export type WrittenNames = ReadonlyMap<string, Written>

type Scalar = string | number | boolean | null

/** A text without quotes. */
export class Plain {
  readonly text: string
  /** By the rule, when nothing else is known. */
  readonly value: Scalar
  /** What the format itself takes it for: fields of documents ask for numbers, however written. */
  readonly inFormat: Scalar

  constructor(text: string, value: Scalar, inFormat = value) {
    this.text = text
    this.value = value
    this.inFormat = inFormat
  }
}

/** Why a file cannot be read, and where. The first line is 1. */
export class Misread extends Error {
  readonly line: number | undefined

  constructor(message: string, line?: number) {
    super(message)
    this.line = line
  }
}

/** Only an escape such as `\ud83d` can write half of a character. No signed value can hold it. */
export const halfCharacter =
  'a \\u escape gives half of a character (a lone surrogate). Write the character itself, or both halves'

export function wholeText(text: string, line: () => number): string {
  if (isWellFormed(text)) return text
  throw new Misread(halfCharacter, line())
}

export function plainWord(text: string): Plain {
  return new Plain(text, text === 'true' || text === 'false' ? text === 'true' : plainNumber(text))
}

/** 2500 and 0.25 are numbers. 1.10, 007, 7423e12 and 1_000 would lose characters, so they stay texts. */
export function plainNumber(text: string): string | number {
  const value = numberIn(text)
  return value !== undefined && String(value) === text ? value : text
}

/** For documents whose fields ask for numbers: those of people, policies, schemas, clusters. */
export function inFormat(written: Written): Json {
  if (written instanceof Plain) return written.inFormat
  if (isNames(written)) {
    return Object.fromEntries([...written].map(([name, item]) => [name, inFormat(item)]))
  }
  return isList(written) ? written.map(inFormat) : written
}

/** The value at a path, beside what is in effect there. */
export function valueAt(path: string, written: Written, inEffect?: Json): Json {
  return path.startsWith('/sys/') ? inFormat(written) : valueFor(written, inEffect)
}

/**
 * The value for a place that holds `inEffect` now: a text there stays a text when the next version looks like
 * a number. A number there says nothing of the next text: 1.10 behind 1.9 is a version.
 */
function valueFor(written: Written, inEffect?: Json): Json {
  if (written instanceof Plain) {
    if (written.value === null) return null
    return typeof inEffect === 'string' ? written.text : written.value
  }
  if (isNames(written)) {
    const before = typeof inEffect === 'object' && !Array.isArray(inEffect) ? inEffect : null
    const valueOf = (name: string) =>
      before !== null && Object.hasOwn(before, name)
        ? (before as Readonly<Record<string, Json>>)[name]
        : undefined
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

/** What an item of a list is compared with. Never what stands at its place: items are put in between. */
function itemsBefore(before: readonly Json[]): (item: Written) => Json | undefined {
  const isText = (item: Json): boolean => typeof item === 'string'
  if (before.every(isText)) return () => before[0]
  if (before.every((item) => Array.isArray(item))) {
    const inRows = before.flat() as readonly Json[]
    const text = inRows.every(isText) ? inRows.slice(0, 1) : undefined
    return () => text
  }
  const named = new Map<string, Json | undefined>()
  for (const item of before) {
    if (typeof item !== 'object' || item === null || Array.isArray(item)) continue
    const name = nameOfItem(new Map<string, Json>(Object.entries(item)))
    // A name that appears twice identifies nothing.
    if (name !== undefined) named.set(name, named.has(name) ? undefined : item)
  }
  return (item) => (isNames(item) ? named.get(nameOfItem(item) ?? '') : undefined)
}

/** What people tell the items of a list apart by. */
function nameOfItem(item: ReadonlyMap<string, Written | Json>): string | undefined {
  for (const field of ['id', 'name']) {
    const given = item.get(field)
    const name = given instanceof Plain ? given.text : given
    if (typeof name === 'string' || typeof name === 'number') return `${field} ${name}`
  }
  return undefined
}

export const isNames = (written: Written): written is WrittenNames => written instanceof Map

const isList = (written: Written): written is readonly Written[] => Array.isArray(written)

/** Texts that may have been meant as something else, each with what to write then. */
export function remarksOn(written: Written, value: Json, at: string): readonly string[] {
  if (written instanceof Plain) {
    const remark = typeof value === 'string' ? remarkOn(value) : undefined
    return remark === undefined ? [] : [`${at}: ${remark}`]
  }
  if (typeof value !== 'object' || value === null) return []
  if (isNames(written)) {
    const values = new Map(Object.entries(value))
    return [...written].flatMap(([name, item]) =>
      remarksOn(item, values.get(name) ?? null, `${at}.${name}`),
    )
  }
  const values = value as readonly Json[]
  return isList(written)
    ? written.flatMap((item, index) => remarksOn(item, values[index] ?? null, `${at}[${index}]`))
    : []
}

function remarkOn(text: string): string | undefined {
  if (/^(yes|no|on|off)$/i.test(text)) {
    return `${text} is a string here. For a boolean, write true or false.`
  }
  if (typeof plainNumber(text) === 'number') return undefined
  const value = /^[-+]?[._]*\d[\d._]*(e[-+]?\d+)?$|^0[xob][\da-f_]+$/i.test(text)
    ? Number(text.replaceAll('_', ''))
    : NaN
  return Number.isNaN(value)
    ? undefined
    : `${text} is kept as a string. For a number, write ${value}.`
}

/** A file of many such values needs no line for each. */
export function shortened(remarks: readonly string[]): readonly string[] {
  const more = remarks.length - remarksMax
  const shown = remarks.slice(0, remarksMax).map(escapeLine)
  return more > 0 ? [...shown, `${more} more strings look like numbers or booleans.`] : shown
}

const remarksMax = 5
