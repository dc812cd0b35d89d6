/** Writes JSON in the tree's order, which `JSON.stringify` would not keep for names such as "10". */
import { isRawMap, PlainValue, type RawValue } from '../raw-value.js'
import { cannotHold, isList, type WrittenPlace, type PlacedLine } from './places.js'

const jsonNumber = /^-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?$/

/** Returns one line. */
export function jsonText(value: RawValue): string {
  if (value instanceof PlainValue) {
    return jsonNumber.test(value.text) ? value.text : JSON.stringify(value.value)
  }
  if (isList(value)) return `[${value.map(jsonText).join(',')}]`
  if (!isRawMap(value)) return JSON.stringify(value)
  return `{${[...value].map(([name, item]) => `${JSON.stringify(name)}:${jsonText(item)}`).join(',')}}`
}

export function jsonLines(
  value: RawValue,
  place: WrittenPlace = [],
  comma = '',
): readonly PlacedLine[] {
  const indent = '  '.repeat(place.length)
  const name = place.at(-1)
  const start = typeof name === 'string' ? `${indent}${JSON.stringify(name)}: ` : indent
  const members = isList(value) || isRawMap(value) ? [...value.entries()] : []
  if (members.length === 0) return [{ text: start + jsonText(value) + comma, place }]
  return [
    { text: start + (isList(value) ? '[' : '{'), place },
    ...members.flatMap(([step, item], at) =>
      jsonLines(item, [...place, step], at < members.length - 1 ? ',' : ''),
    ),
    { text: indent + (isList(value) ? ']' : '}') + comma, place },
  ]
}

/** Returns a value for a format that has only texts. A list or a mapping becomes JSON. */
export function writtenText(format: string, value: RawValue, place: WrittenPlace): string {
  if (value === null) throw cannotHold(format, place, 'the format has no null')
  if (value instanceof PlainValue) return value.text
  return typeof value === 'string' ? value : jsonText(value)
}

export const unicodeEscape = (character: string): string =>
  `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`

/** A string for JSON, YAML and TOML. The last two refuse more raw characters than JSON, or read them as line breaks. */
export const doubleQuoted = (text: string): string =>
  JSON.stringify(text).replace(/[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g, unicodeEscape)
