/**
 * Writes YAML that means the same in versions 1.1 and 1.2. The one exception is a name or scalar that was bare in the
 * imported file, such as `no` or `0755`. It is bare again, so that each reader sees what it saw there.
 */
import { isRawMap, Plain, type RawMap, type RawValue } from '../raw-value.js'
import { spellingOf } from '../spelling.js'
import { isList } from './places.js'
import { doubleQuoted } from './write-json.js'

export const writeYaml = (tree: RawValue): string =>
  `${(blockLines(tree, '') ?? [yamlValue(tree)]).join('\n')}\n`

/** Returns one line. Its strings are quoted, so it is also right inside brackets. */
export function yamlValue(value: RawValue): string {
  // YAML 1.1 reads an exponent only after a dot.
  if (value instanceof Plain) {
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

const isBare = (mapping: RawMap, name: string): boolean =>
  spellingOf(mapping, name)?.isBareName === true

/** YAML needs a `?` before a key of more than 1024 characters. */
const keyLengthMax = 1000

/** Returns the lines of a mapping or a list, or undefined for any other value and for an empty one. */
function blockLines(value: RawValue, indent: string): readonly string[] | undefined {
  const inner = `${indent}  `
  if (isList(value) && value.length > 0) {
    return value.map((item) => {
      const lines = blockLines(item, inner)
      return `${indent}- ${lines?.join('\n').slice(inner.length) ?? scalar(item, inner)}`
    })
  }
  if (!isRawMap(value) || value.size === 0) return undefined
  return [...value].map(([name, item]) => {
    const key = isBare(value, name) ? name : word(name)
    const start = key.length > keyLengthMax ? `${indent}? ${key}\n${indent}:` : `${indent}${key}:`
    const lines = blockLines(item, inner)
    return lines === undefined ? `${start} ${scalar(item, inner)}` : `${start}\n${lines.join('\n')}`
  })
}

function scalar(value: RawValue, indent: string): string {
  if (typeof value !== 'string') return yamlValue(value)
  const fitsBlock =
    /^\S/.test(value) &&
    value.includes('\n') &&
    !/[^\P{C}\n\t]|[\u2028\u2029]|[ \t]\n|[ \t]$|\n\n$/u.test(value)
  if (!fitsBlock) return word(value)
  const lines = value.replace(/\n$/, '').split('\n')
  const header = value.endsWith('\n') ? '|' : '|-'
  return [header, ...lines.map((line) => (line === '' ? '' : indent + line))].join('\n')
}

function word(text: string): string {
  const isSafe =
    /^(?:[A-Za-z]|\/\w)[\w ./@+=-]*$/.test(text) &&
    !text.endsWith(' ') &&
    !/^(y|n|yes|no|on|off|true|false|null|e[-+]?\d+)$/i.test(text)
  return isSafe ? text : doubleQuoted(text)
}
