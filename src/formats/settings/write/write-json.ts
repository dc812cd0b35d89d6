/** Writes JSON in the tree's order, which `JSON.stringify` would not keep for names such as "10". */
import { isRawMap, Plain, type RawValue } from '../raw-value.js'
import { cannotHold, isList, type Place } from './places.js'

const jsonNumber = /^-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?$/

/** Without `indent`, the text is one line. */
export function jsonText(value: RawValue, indent?: string): string {
  if (value instanceof Plain) {
    return jsonNumber.test(value.text) ? value.text : JSON.stringify(value.value)
  }
  const inner = indent === undefined ? undefined : `${indent}  `
  const joined = (parts: readonly string[]): string =>
    indent === undefined || parts.length === 0
      ? parts.join(',')
      : `\n${indent}  ${parts.join(`,\n${indent}  `)}\n${indent}`
  if (isList(value)) return `[${joined(value.map((item) => jsonText(item, inner)))}]`
  if (!isRawMap(value)) return JSON.stringify(value)
  const colon = indent === undefined ? ':' : ': '
  return `{${joined([...value].map(([name, item]) => JSON.stringify(name) + colon + jsonText(item, inner)))}}`
}

/** Returns a value for a format that has only texts. A list or a mapping becomes JSON. */
export function textOf(format: string, value: RawValue, place: Place): string {
  if (value === null) throw cannotHold(format, place, 'the format has no null')
  if (value instanceof Plain) return value.text
  return typeof value === 'string' ? value : jsonText(value)
}

export const unicodeEscape = (character: string): string =>
  `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`

/** A string for JSON, YAML and TOML. The last two refuse more raw characters than JSON, or read them as line breaks. */
export const doubleQuoted = (text: string): string =>
  JSON.stringify(text).replace(/[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g, unicodeEscape)
