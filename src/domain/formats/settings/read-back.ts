/**
 * Printing loses what a format cannot say: nesting, types, quotes, or the order of sections. This reads a file against
 * the active tree, and takes all that from the tree, so that only an edit is a difference.
 */
import { isFlat, nestLike, type Nesting } from './flat-names.js'
import type { SettingsFormat } from './formats.js'
import {
  isRawMap,
  nameOfItem,
  ParseError,
  PlainValue,
  plainWord,
  RestoredValue,
  type RawMap,
  type RawValue,
} from './raw-value.js'
import { parseTyped } from './read-values.js'
import { setMember, spellingOf } from './spelling.js'
import { isList } from './write/places.js'
import { jsonText } from './write/write-json.js'
import { quotedTreeFor } from './write/write-settings.js'

/** These stand in the active tree for sealed values. No signed value has half a character. */
export const closedText = '\ud800text'
export const closedJson = '\ud800json'

export function readBack(
  file: RawMap,
  active: RawMap,
  format: SettingsFormat,
  isOneValue: Nesting['isOneValue'],
): RawValue {
  const isClosed = (value: RawValue): boolean => value === closedJson
  const nested = isFlat(format) ? nestLike(file, active, { format, isClosed, isOneValue }) : file
  return restoreMapping(nested, active, format, format === 'ini' || format === 'toml')
}

function restore(written: RawValue, active: RawValue, format: SettingsFormat): RawValue {
  if (isRawMap(written)) {
    return isRawMap(active) ? restoreMapping(written, active, format, format === 'toml') : written
  }
  if (isList(written)) return isList(active) ? restoreList(written, active, format) : written
  if (written === null || typeof written === 'boolean') return written
  const text = written instanceof PlainValue ? written.text : written
  // Only a ConfigMap prints a number in quotes. Elsewhere, quotes are an edit that asks for a string.
  const isWord = written instanceof PlainValue || format === 'configmap'
  if (active instanceof PlainValue) {
    const isSame = text === active.text
    if (isSame && (isWord || losesBareness(active, format)))
      return new RestoredValue(text, active.value)
    const isFloat = typeof active.value === 'number' && active.text.endsWith('.0')
    if (isWord && isFloat && /^-?[1-9]\d{0,14}\.0$/.test(text))
      return new RestoredValue(text, Number(text))
  }
  if (!isFlat(format) || active === null) return written
  if (active === closedJson || isList(active) || isRawMap(active)) {
    const data = dataIn(text)
    if (data !== undefined) return restore(data, active, 'json')
    if (active !== closedJson) return written
  } else if (typeof (active instanceof PlainValue ? active.value : active) === 'string') {
    return written instanceof PlainValue && (text === active || active === closedText)
      ? new PlainValue(text, text)
      : written
  }
  return isWord ? plainWord(text) : written
}

function losesBareness(active: PlainValue, format: SettingsFormat): boolean {
  if (typeof active.value !== 'string' || format === 'yaml') return false
  return (format !== 'json' && format !== 'toml') || quotedTreeFor(format, active) !== active.text
}

function dataIn(text: string): RawValue | undefined {
  try {
    const data = parseTyped(text)
    return isList(data) || isRawMap(data) ? data : undefined
  } catch (error) {
    if (error instanceof ParseError) return undefined
    throw error
  }
}

function restoreMapping(
  written: RawMap,
  active: RawMap,
  format: SettingsFormat,
  hasSections: boolean,
): RawMap {
  const mapping = new Map<string, RawValue>()
  for (const name of hasSections || format === 'yaml'
    ? restoreOrder(written, active, format)
    : written.keys()) {
    const value = written.get(name) ?? null
    const before = active.get(name) ?? null
    const isBareName = spellingOf(format === 'yaml' ? written : active, name)?.isBareName
    let quote = spellingOf(format === 'ini' ? written : active, name)?.quote
    // INI has no escapes, so a string that has quotes of its own is printed with them.
    const hasOwnQuotes =
      format === 'ini' && typeof value === 'string' && quote && before === quote + value + quote
    if (hasOwnQuotes) quote = undefined
    const expands = spellingOf(written, name)?.expands
    const spelling = {
      ...(isBareName && { isBareName }),
      ...(quote && { quote }),
      ...(expands && { expands }),
    }
    const item = hasOwnQuotes ? before : restore(value, before, format)
    setMember(mapping, name, item, (isBareName ?? quote ?? expands) && spelling)
  }
  return mapping
}

/** Sections of INI and TOML come after the other names, and so do merged names in YAML. That alone is no new order. */
function restoreOrder(written: RawMap, active: RawMap, format: SettingsFormat): readonly string[] {
  const comesLast = (name: string): boolean => {
    if (format === 'yaml') return spellingOf(written, name)?.isMerged === true
    const value = written.get(name) ?? null
    const isTables = format === 'toml' && isList(value) && value.length > 0 && value.every(isRawMap)
    return isRawMap(value) || isTables
  }
  const names = [...written.keys()]
  const known = [...active.keys()].filter((name) => written.has(name))
  const printed = [...known.filter((name) => !comesLast(name)), ...known.filter(comesLast)]
  if (names.filter((name) => active.has(name)).some((name, at) => name !== printed[at]))
    return names
  let next = 0
  const restored = names.map((name) => (active.has(name) ? (known[next++] ?? name) : name))
  const again = [...restored.filter((name) => !comesLast(name)), ...restored.filter(comesLast)]
  return again.every((name, at) => name === names[at]) ? restored : names
}

/** An item is matched by its name or its text. Its position counts only if no item was added or removed. */
function restoreList(
  written: readonly RawValue[],
  active: readonly RawValue[],
  format: SettingsFormat,
): RawValue {
  const keyOf = (item: RawValue): string =>
    (isRawMap(item) ? nameOfItem(item) : undefined) ?? jsonText(item).replaceAll('"', '')
  const keys = active.map(keyOf)
  const positions = new Map(keys.map((key, at) => [key, at]))
  return written.map((item, at) => {
    const key = keyOf(item)
    const found = keys[at] === key ? at : positions.get(key)
    const position = found ?? (written.length === active.length ? at : -1)
    return restore(item, active[position] ?? null, format)
  })
}
