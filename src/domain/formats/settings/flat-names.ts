/** The names that formats without nesting give to the places of a tree, in both directions. */
import { badInput } from '../../../base/failures.js'
import type { Json } from '../../../core/signing/index.js'
import type { SettingsFormat } from './formats.js'
import { isRawMap, plainWord, type RawMap, type RawValue } from './raw-value.js'
import { setMember, spellingOf } from './spelling.js'
import { treeAt, treeOf } from './tree.js'
import { isList, leavesOf, placeText, type WrittenPlace } from './write/places.js'
import { envValue, flatVariableName } from './write/write-env.js'
import { writtenText } from './write/write-json.js'

export const isFlat = (format: SettingsFormat): boolean =>
  !['json', 'yaml', 'toml', 'text'].includes(format)

const isEnv = (format: SettingsFormat): boolean => format === 'env' || format === 'docker-env'

const flatName = (format: SettingsFormat, place: WrittenPlace): string =>
  isEnv(format) ? flatVariableName(place) : placeText(place, '.')

/**
 * Returns the values under `prefix` as the parser of `format` would see them in a file. A name that `file` has stays
 * as it is written there, although a printed variable would have `_` for its `.` or `-`.
 */
export function treeAsParsed(
  format: SettingsFormat,
  prefix: string,
  values: ReadonlyMap<string, Json>,
  file: RawValue = null,
): RawValue {
  const tree = treeAt(prefix.slice(0, -1), values) ?? treeOf(prefix, values)
  if (!isFlat(format) || !isRawMap(tree)) return tree
  const nameOf = (place: WrittenPlace): string =>
    isRawMap(file) && file.has(place.join('/')) ? place.join('/') : flatName(format, place)
  const flatten = (mapping: RawMap, spelled = mapping): Map<string, RawValue> => {
    const flat = new Map<string, RawValue>()
    const how = { format, nameOf, ...(format === 'properties' && { opensLists: true as const }) }
    for (const [name, { value, place }] of leavesOf(mapping, how)) {
      const quote = format === 'ini' ? spellingOf(spelled, name)?.quote : undefined
      if (quote !== undefined && typeof value === 'string') setMember(flat, name, value, { quote })
      else flat.set(name, parsedText(format, value, place))
    }
    return flat
  }
  if (format !== 'ini') return flatten(tree)
  const top = flatten(new Map([...tree].filter(([, value]) => !isRawMap(value))), tree)
  for (const [name, section] of tree) if (isRawMap(section)) top.set(name, flatten(section))
  return top
}

function parsedText(format: SettingsFormat, value: RawValue, place: WrittenPlace): RawValue {
  if (format === 'ini' && value === null) return null
  const text = writtenText(format, value, place)
  const isQuoted =
    format === 'configmap' ||
    (format === 'env' && envValue(value, place) !== text) ||
    (format === 'ini' && text.includes('\n'))
  return isQuoted ? text : plainWord(text)
}

export interface Nesting {
  readonly format: SettingsFormat
  /** Whether this is a sealed value that may have names inside. */
  readonly isClosed: (value: RawValue) => boolean
  /** Whether this mapping of the active tree is one value, and no folder. */
  readonly isOneValue: (names: WrittenPlace) => boolean
}

/** Puts the lines of a flat file at the places of `active` that print their names. Other lines stay as they are. */
export function nestLike(
  file: RawMap,
  active: RawMap,
  how: Nesting,
  above: WrittenPlace = [],
): RawMap {
  const hasSections = how.format === 'ini' && above.length === 0
  const places = hasSections ? undefined : placesOfLines(file, active, how, above)
  const top = new Map<string, RawValue>()
  const lists = new Set<RawValue>()
  for (const [name, value] of file) {
    const place = places?.get(name) ?? [name]
    let mapping = top
    for (const [at, step] of place.slice(0, -1).entries()) {
      const inner = mapping.get(String(step)) ?? new Map<string, RawValue>()
      if (!isRawMap(inner)) throw bothError(name)
      if (inner.size === 0 && typeof place[at + 1] === 'number') lists.add(inner)
      if (lists.has(inner) !== (typeof place[at + 1] === 'number')) throw bothError(name)
      mapping.set(String(step), inner)
      mapping = inner as Map<string, RawValue>
    }
    const last = String(place.at(-1))
    if (mapping.has(last)) throw bothError(name)
    const section = active.get(name) ?? null
    const isSection = isRawMap(value) && isRawMap(section)
    const nested = isSection ? nestLike(value, section, how, [name]) : value
    setMember(mapping, last, nested, spellingOf(file, name))
  }
  const withLists = (value: RawValue): RawValue => {
    if (!isRawMap(value)) return value
    if (lists.has(value))
      return [...value].sort(([a], [b]) => Number(a) - Number(b)).map(([, one]) => withLists(one))
    for (const [name, one] of value) (value as Map<string, RawValue>).set(name, withLists(one))
    return value
  }
  return withLists(top) as RawMap
}

const bothError = (name: string): Error =>
  badInput(
    `${name} and another line of the file set the same value, or one sets a part of the other.`,
    'Remove or rename one of the two.',
  )

/** A name of more steps is no printed one, and would make a deep value from one line. */
const stepsMax = 64

function placesOfLines(
  file: RawMap,
  active: RawMap,
  { format, isClosed, isOneValue }: Nesting,
  above: WrittenPlace,
): ReadonlyMap<string, WrittenPlace> {
  const places = new Map<string, WrittenPlace>()
  /** The lists and mappings inside values, by the start of their members' names. A new line can add to them. */
  const starts = new Map<string, { readonly place: WrittenPlace; readonly owner: WrittenPlace }>()
  const inFile = new Set<WrittenPlace | undefined>()
  const separator = isEnv(format) ? '_' : '.'
  const visit = (value: RawValue, place: WrittenPlace, outer?: WrittenPlace): void => {
    // A name that the file spells as the cluster does is that setting, whatever else would print it.
    if (file.has(place.join('/'))) return
    const name = flatName(format, place)
    const isFolder = outer === undefined && isRawMap(value) && !isOneValue([...above, ...place])
    const owner = isFolder ? undefined : (outer ?? place)
    const isOpenList = format === 'properties' && isList(value)
    const members = isRawMap(value) || isOpenList ? [...value.entries()] : []
    if (file.has(name) && !active.has(name) && !(isRawMap(value) && value.size > 0)) {
      places.set(name, place)
      inFile.add(owner)
      return
    }
    if (owner !== undefined) {
      const isHidden = isClosed(value)
      if (isHidden || isRawMap(value)) starts.set(name + separator, { place, owner })
      if (isHidden || isOpenList) starts.set(`${name}[`, { place, owner })
      if (owner === place && (isHidden || isOpenList)) inFile.add(owner)
    }
    for (const [step, item] of members) visit(item, [...place, step], owner)
  }
  for (const [name, value] of active) visit(value, [name])
  for (const name of starts.size === 0 ? [] : file.keys()) {
    if (places.has(name) || active.has(name)) continue
    const ends = Array.from(name.matchAll(/[_.[]/g), ({ index }) => index)
    if (ends.length > stepsMax) continue
    const end = ends.findLast((at) => starts.has(name.slice(0, at + 1))) ?? -1
    const start = starts.get(name.slice(0, end + 1))
    // A file that has nothing else of a mapping does not mean to replace it.
    if (start === undefined || !inFile.has(start.owner)) continue
    const steps = isEnv(format) ? [name.slice(end + 1)] : dottedSteps(name.slice(end))
    if (steps !== undefined) places.set(name, [...start.place, ...steps])
  }
  return places
}

/** `[2].host` gives 2 and `host`. */
function dottedSteps(text: string): WrittenPlace | undefined {
  const steps = [...text.matchAll(/\[(0|[1-9]\d{0,8})\]|\.([^.[]+)/gy)]
  if (steps.map(([all]) => all).join('') !== text) return undefined
  return steps.map(([, index, name]) => name ?? Number(index))
}
