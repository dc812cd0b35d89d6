/** Finds the structure in a value that is written another way: a document in a text, or a record as a list. */
import { isSecretName } from '../../../base/secret-names.js'
import type { Json, JsonObject } from '../../../core/signing/index.js'
import { isList, isRecord, memberOf, type Format, type DifferenceSides } from './differences.js'
import { readJson, readYaml, type YamlBudget } from './read-documents.js'
import {
  linesOf,
  readArguments,
  readAssignments,
  readBlocks,
  readDirectives,
  recordOf,
} from './read-settings.js'

interface Opened {
  readonly format: Format
  readonly value: Json
}

/** Returns undefined for a text that is a single value. */
function openText(whole: string, budget: YamlBudget): Opened | undefined {
  const text = whole.trim()
  if (!/[\s,;=[{]/.test(text) && !text.startsWith('-')) return undefined
  const json = as('json', readJson(text))
  if (json !== undefined) return json
  if (!whole.includes('\n')) return openLine(text)
  const lines = linesOf(text)
  const isYaml = /^(---|- |["']?[\w./-]+["']?:(\s|$))/.test(lines[0] ?? '')
  const { refusals } = budget
  const yaml = isYaml ? as('yaml', readYaml(whole, budget)) : undefined
  if (yaml !== undefined || budget.refusals > refusals) return yaml
  const hasBraces = lines.some((line) => line.endsWith('{'))
  return (
    (hasBraces ? undefined : as('settings', readAssignments(lines))) ??
    as('blocks', readBlocks(text)) ??
    (text.includes('\n') ? undefined : openLine(text)) ??
    (hasBraces ? undefined : as('settings', readDirectives(text))) ??
    (text.includes('\n') ? as('lines', lines) : undefined)
  )
}

function as(format: Format, value: Json | undefined): Opened | undefined {
  return value === undefined ? undefined : { format, value }
}

function openLine(text: string): Opened | undefined {
  const words = text.match(/(?:"[^"]{0,400}"|'[^']{0,400}'|\S){1,2000}/g) ?? []
  const options = as('arguments', readArguments(words))
  if (options !== undefined) return options
  if (/^[\w ./~-]+\{.*\}$/.test(text) && text.includes(';')) return as('blocks', readBlocks(text))
  const parts = (/[;,]/.test(text) ? text.split(text.includes(';') ? ';' : ',') : words)
    .map((part) => part.trim())
    .filter((part) => part !== '')
  if (parts.length < 2) return undefined
  if (parts.every(isAssignment)) return as('settings', readAssignments(parts))
  // Commas also occur in sentences, in patterns and in numbers.
  const isItem = (part: string): boolean => /^[\w.:/@*=+-]+$/.test(part)
  const isNumber = text.length < 20 && /^\d{1,3}(,\d{3})+$|^\d+,\d\d?$/.test(text)
  return /[;,]/.test(text) && parts.every(isItem) && !isNumber ? as('list', parts) : undefined
}

const isAssignment = (text: string): boolean => /^[A-Za-z_][\w.-]*=(?!=)/.test(text)

/** Returns the record that a list spells out: `{name, value}` items, `NAME=value` items, or options. */
export function openList(list: readonly Json[]): JsonObject | undefined {
  if (list.length === 0) return undefined
  if (list.every((item) => typeof item === 'string')) {
    return list.every(isAssignment) ? readAssignments(list) : readArguments(list)
  }
  const pairs = list.map(namedValue).filter((pair) => pair !== undefined)
  return pairs.length === list.length ? recordOf(pairs) : undefined
}

function namedValue(item: Json): readonly [string, Json] | undefined {
  if (!isRecord(item) || Object.keys(item).length !== 2) return undefined
  const name = item['name'] ?? item['key'] ?? item['Name'] ?? item['Key']
  if (typeof name !== 'string') return undefined
  if (Object.hasOwn(item, 'valueFrom')) return [name, { valueFrom: item['valueFrom'] ?? null }]
  const value = memberOf(item, Object.hasOwn(item, 'value') ? 'value' : 'Value')
  return value === undefined || isList(value) ? undefined : [name, value]
}

/** Returns the parameters of a URL, which are settings in the address of a database. */
export function openQuery(text: Json | undefined): JsonObject | undefined {
  if (typeof text !== 'string' || !/^[a-z][\w+:-]{0,30}:\/\/\S+$/i.test(text)) return undefined
  const at = text.indexOf('?')
  return at < 0 ? {} : readAssignments(text.slice(at + 1).split('&'))
}

export interface OpenedTexts {
  readonly format: DifferenceSides<Format>
  /** True if a side was too long to be parsed, so its format is unknown. */
  readonly isTooLong: boolean
  /** Undefined if the two texts have no structure in common. */
  readonly contents: DifferenceSides<Json> | undefined
}

/** Opens the old and the new text of a setting alike. Returns undefined if both are single values. */
export function openTexts(
  key: string,
  { before, after }: DifferenceSides<string>,
  budget: YamlBudget,
): OpenedTexts | undefined {
  const { refusals } = budget
  const old = openText(before ?? '', budget)
  const now = before === after ? old : openText(after ?? '', budget)
  const isTooLong = budget.refusals > refusals
  if (old === undefined && now === undefined) return undefined
  if (isSecretLine(key, before, old) || isSecretLine(key, after, now)) return undefined
  const format = { before: old?.format, after: now?.format }
  const from = contentsOf(before, old, now)
  const to = contentsOf(after, now, old)
  const isComparable =
    from === undefined ||
    to === undefined ||
    (isList(from) === isList(to) && (format.before === 'lines') === (format.after === 'lines')) ||
    (isList(from) && isList(to) && (old === undefined || now === undefined))
  const isOpen = isComparable && from !== null && to !== null
  return { format, isTooLong, contents: isOpen ? { before: from, after: to } : undefined }
}

/** A password such as `a=b;c=d` would be read as a record, and findings name the members of a record. */
function isSecretLine(key: string, text = '', opened?: Opened): boolean {
  if (opened === undefined || opened.format === 'json' || isList(opened.value)) return false
  return isSecretName(key) && !text.trim().includes('\n')
}

/** A text that is too short to show its format is read like the other side. Returns null if that fails. */
function contentsOf(
  text: string | undefined,
  own: Opened | undefined,
  other: Opened | undefined,
): Json | undefined {
  if (text === undefined || own !== undefined) return own?.value
  const line = text.trim()
  if (line === '') return isList(other?.value) ? [] : {}
  if (other?.format === 'list') return /\s/.test(line) ? null : [line]
  if (other?.format === 'lines') return line.includes('\n') ? null : [line]
  if (other?.format === 'arguments') return { arguments: line.split(/\s+/) }
  return other?.format === 'settings' ? (openList([line]) ?? null) : null
}
