/**
 * Writes YAML that means the same in versions 1.1 and 1.2. The one exception is a name or scalar that was bare in the
 * imported file, such as `no` or `0755`. It is bare again, so that each reader sees what it saw there.
 */
import { isRawMap, PlainValue, type RawMap, type RawValue } from '../raw-value.js'
import { spellingOf } from '../spelling.js'
import { isList, joinLines, type WrittenPlace, type PlacedLine } from './places.js'
import { doubleQuoted } from './write-json.js'

export const writeYaml = (tree: RawValue): string => joinLines(yamlLines(tree))

export const yamlLines = (tree: RawValue): readonly PlacedLine[] =>
  blockLines(tree, []) ?? [{ text: yamlValue(tree), place: [] }]

/** Returns one line. Its strings are quoted, so it is also right inside brackets. */
export function yamlValue(value: RawValue): string {
  // YAML 1.1 reads an exponent only after a dot.
  if (value instanceof PlainValue) {
    return typeof value.value === 'number' ? value.text.replace(/^(-?\d+)e/, '$1.0e') : value.text
  }
  if (isList(value)) return `[${value.map(yamlValue).join(', ')}]`
  if (!isRawMap(value)) return typeof value === 'string' ? doubleQuoted(value) : String(value)
  const members = [...value].map(([name, item]) => {
    const key = isBare(value, name) ? name : doubleQuoted(name)
    return `${key.length > keyLengthMax ? '? ' : ''}${key}: ${yamlValue(item)}`
  })
  return `{${members.join(', ')}}`
}

export const isBare = (mapping: RawMap, name: string): boolean =>
  spellingOf(mapping, name)?.isBareName === true

/** YAML needs a `?` before a key of more than 1024 characters. */
const keyLengthMax = 1000

/** Returns the lines of a mapping or a list, or undefined for any other value and for an empty one. */
function blockLines(value: RawValue, outer: WrittenPlace): readonly PlacedLine[] | undefined {
  const indent = indentAt(outer)
  if (isList(value) && value.length > 0) {
    return value.flatMap((item, index) => {
      const place = [...outer, index]
      const lines = blockLines(item, place) ?? []
      const [first] = lines
      if (first === undefined) return scalarLines(`${indent}-`, item, place)
      return lines.with(0, { ...first, text: `${indent}- ${first.text.trimStart()}` })
    })
  }
  if (!isRawMap(value) || value.size === 0) return undefined
  return [...value].flatMap(([name, item]) => {
    const place = [...outer, name]
    const key = isBare(value, name) ? name : word(name)
    const start = key.length > keyLengthMax ? `${indent}? ${key}\n${indent}:` : `${indent}${key}:`
    const lines = blockLines(item, place)
    return lines === undefined
      ? scalarLines(start, item, place)
      : [{ text: start, place }, ...lines]
  })
}

const indentAt = (place: WrittenPlace): string => '  '.repeat(place.length)

/** Reports whether a string is written line by line. */
export const fitsYamlBlock = (text: string): boolean =>
  /^\S/.test(text) &&
  text.includes('\n') &&
  !/[^\P{C}\n\t]|[\u2028\u2029]|[ \t]\n|[ \t]$|\n\n$/u.test(text)

function scalarLines(start: string, value: RawValue, place: WrittenPlace): readonly PlacedLine[] {
  if (typeof value !== 'string') return [{ text: `${start} ${yamlValue(value)}`, place }]
  if (!fitsYamlBlock(value)) return [{ text: `${start} ${word(value)}`, place }]
  const lines = value.replace(/\n$/, '').split('\n')
  return [
    { text: `${start} ${value.endsWith('\n') ? '|' : '|-'}`, place },
    ...lines.map((line) => ({
      text: line && indentAt(place) + line,
      place,
      isVerbatim: true as const,
    })),
  ]
}

function word(text: string): string {
  const isSafe =
    /^(?:[A-Za-z]|\/\w)[\w ./@+=-]*$/.test(text) &&
    !text.endsWith(' ') &&
    !/^(y|n|yes|no|on|off|true|false|null|e[-+]?\d+)$/i.test(text)
  return isSafe ? text : doubleQuoted(text)
}
