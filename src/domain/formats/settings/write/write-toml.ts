/** Writes TOML 1.0 in the tree's order. */
import { isRawMap, PlainValue, type RawMap, type RawValue } from '../raw-value.js'
import {
  cannotHold,
  isList,
  namesOf,
  sectionLines,
  withoutFirstGap,
  type WrittenPlace,
  type PlacedLine,
} from './places.js'
import { doubleQuoted } from './write-json.js'

export const tomlLines = (tree: RawValue): readonly PlacedLine[] =>
  withoutFirstGap(tableLines(namesOf('toml', tree), []))

/** No value can follow a header in its own table, so a table that comes before a value has dotted names. */
function tableLines(table: RawMap, place: WrittenPlace): readonly PlacedLine[] {
  const members = [...table]
  const lastValue = members.findLastIndex(([, value]) => !isRawMap(value) && !isTables(value))
  return members.flatMap(([name, value], at) =>
    at <= lastValue
      ? assignments(keyOf(name), value, [...place, name])
      : underHeader(value, [...place, name]),
  )
}

export const isTables = (value: RawValue): value is readonly RawMap[] =>
  isList(value) && value.length > 0 && value.every(isRawMap)

function assignments(key: string, value: RawValue, place: WrittenPlace): readonly PlacedLine[] {
  if (!isRawMap(value) || value.size === 0)
    return [{ text: `${key} = ${tomlValue(value, place)}`, place }]
  return [...value].flatMap(([name, item]) =>
    assignments(`${key}.${keyOf(name)}`, item, [...place, name]),
  )
}

function underHeader(value: RawValue, place: WrittenPlace): readonly PlacedLine[] {
  const header = place
    .filter((step) => typeof step === 'string')
    .map(keyOf)
    .join('.')
  if (isTables(value)) {
    return value.flatMap((item, at) =>
      sectionLines(`[[${header}]]`, [...place, at], tableLines(item, [...place, at])),
    )
  }
  const body = tableLines(namesOf('toml', value), place)
  // The header of an inner table also opens this one.
  return body[0]?.text === '' ? body : sectionLines(`[${header}]`, place, body)
}

export const keyOf = (name: string): string => (/^[\w-]+$/.test(name) ? name : doubleQuoted(name))

/** Returns one line. */
export function tomlValue(value: RawValue, place: WrittenPlace): string {
  if (value === null) throw cannotHold('toml', place, 'the format has no null')
  if (value instanceof PlainValue) return isBare(value.text) ? value.text : doubleQuoted(value.text)
  if (isList(value)) {
    return `[${value.map((item, at) => tomlValue(item, [...place, at])).join(', ')}]`
  }
  if (!isRawMap(value)) return typeof value === 'string' ? doubleQuoted(value) : String(value)
  const members = [...value].map(
    ([name, item]) => `${keyOf(name)} = ${tomlValue(item, [...place, name])}`,
  )
  return members.length === 0 ? '{}' : `{ ${members.join(', ')} }`
}

/** A scalar that was bare in another format, such as `no` in YAML, may not be TOML. */
function isBare(text: string): boolean {
  const day = dateTime.exec(text)?.[1]
  if (day === undefined) return otherScalars.some((pattern) => pattern.test(text))
  const ms = Date.parse(day)
  return !Number.isNaN(ms) && new Date(ms).toISOString().startsWith(day)
}

const minute = String.raw`([01]\d|2[0-3]):[0-5]\d`
const time = String.raw`${minute}:[0-5]\d(\.\d+)?`
const dateTime = new RegExp(String.raw`^(\d{4}-\d\d-\d\d)([T ]${time}(Z|[-+]${minute})?)?$`, 'i')

const otherScalars = [
  /^[-+]?(0|[1-9](_?\d)*)(\.\d(_?\d)*)?([eE][-+]?\d(_?\d)*)?$/,
  /^(0x[\da-fA-F](_?[\da-fA-F])*|0o[0-7](_?[0-7])*|0b[01](_?[01])*)$/,
  /^([-+]?(inf|nan)|true|false)$/,
  new RegExp(`^${time}$`),
]
