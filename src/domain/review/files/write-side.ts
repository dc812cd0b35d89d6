/** Writes a file as it is before or after a change, with the writers that readers use. */
import { listOfPart, pathOfName, type Path } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import type { FileSyntax } from '../../layouts/index.js'
import {
  fillGaps,
  fitsYamlBlock,
  isRawMap,
  lineWriters,
  PlainValue,
  placeText,
  plainWord,
  treeAt,
  treeOf,
  withoutFilledMappings,
  type PlacedLine,
  type RawMap,
  type RawValue,
} from '../../formats/settings/without-parsers.js'
import type { Json } from '../../../core/signing/index.js'
import { isJsonText, lineColumns, type ComparedLine } from '../../differences/index.js'
import { escapeJson, escapeMore } from '../../wording/index.js'

/** A label in parentheses stands for a value that is not shown, such as a sealed one. */
export type FileSlot = { readonly value: Json } | { readonly label: string }

export interface FileSide {
  readonly prefix: string
  readonly slots: ReadonlyMap<Path, FileSlot>
  /** The layouts of the file, and those above it. */
  readonly layouts: readonly (readonly [Path, Json])[]
}

export interface WrittenLine extends ComparedLine {
  /** The setting that the line shows. A line that opens or closes a section has none. */
  readonly path: Path | undefined
  /** That setting, or else the folder of the section. */
  readonly about: string
  /** The place inside that setting's value: names and list positions, joined by dots. */
  readonly member: string
  /** What the line is a part of, for a reader who does not see the lines above. */
  readonly section: string
}

/** Returns undefined if the settings make no file, or if this syntax would not show them exactly. */
export function writeSide(side: FileSide, syntax: FileSyntax): readonly WrittenLine[] | undefined {
  const { prefix, slots, layouts } = side
  const own = [...slots].filter(([path]) => listOfPart(path) === undefined)
  if (own.length === 0) return []
  const top = prefix.slice(0, -1)
  if (slots.has(top) && own.length > 1) return undefined
  // Every syntax writes `true` as it is, so a label can take its place afterwards.
  const parts = new Map<string, Path>()
  const withLabels = (list: Path, value: Json): Json =>
    fillGaps(list, value, ({ path, place, isInPlace }) => {
      if (!isInPlace || !('label' in (slots.get(path) ?? {}))) return undefined
      parts.set(JSON.stringify([list, ...place]), path)
      return true
    })
  const values = [
    ...layouts,
    ...own.map(
      ([path, slot]) => [path, 'value' in slot ? withLabels(path, slot.value) : true] as const,
    ),
  ]
  // A mapping that has given way has no line, and would be taken for the setting of the lines beneath it.
  if (withoutFilledMappings(values).length < values.length) return undefined
  try {
    const tree = slots.has(top) ? (treeAt(top, values) ?? null) : treeOf(prefix, values)
    if (!showsExactly(syntax, tree)) return undefined
    const lines = lineWriters[syntax](tree).map((line) => locate(line, side, syntax, parts))
    // A part that shares its line with other items has got no label.
    const shown = new Set(lines.map(({ path }) => path))
    return [...parts.values()].every((path) => shown.has(path)) ? lines : undefined
  } catch (thrown) {
    if (thrown instanceof CountersignError) return undefined
    throw thrown
  }
}

function locate(
  { text, place, isVerbatim }: PlacedLine,
  { prefix, slots }: FileSide,
  syntax: FileSyntax,
  parts: ReadonlyMap<string, Path>,
): WrittenLine {
  let path = prefix.slice(0, -1)
  let depth = 0
  while (!slots.has(path) && depth < place.length) path = pathOfName(path, String(place[depth++]))
  const part =
    parts.size === 0 ? undefined : parts.get(JSON.stringify([path, ...place.slice(depth)]))
  if (part !== undefined) {
    path = part
    depth = place.length
  }
  const slot = slots.get(path)
  const shown =
    slot !== undefined && 'label' in slot ? text.replace(/true(?=,?$)/, () => slot.label) : text
  return {
    text: shown,
    // A comma in JSON depends only on the next line.
    key: `${path} ${syntax === 'json' ? shown.replace(/,$/, '') : shown}`,
    escape: isVerbatim === true || syntax === 'env' || syntax === 'ini' ? escapeMore : escapeJson,
    path: slot && path,
    about: path,
    member: place.slice(depth).join('.'),
    section: placeText(isVerbatim === true ? place : place.slice(0, -1)),
  }
}

/** A text that this syntax would put on one long line is easier to review on its own. */
export function needsOwnRow(value: Json, syntax: FileSyntax): boolean {
  if (typeof value !== 'string') return hasLongPlace(value, placeLengthMax)
  if (value.includes('\n')) return syntax !== 'yaml' || !fitsYamlBlock(value)
  return value.length > lineColumns && isJsonText(value)
}

/** Each line repeats the names above it, so a long name over a long list would take gigabytes. */
const placeLengthMax = 512

function hasLongPlace(value: unknown, room: number): boolean {
  if (typeof value !== 'object' || value === null) return false
  return Object.entries(value).some(
    ([name, member]) => name.length > room || hasLongPlace(member, room - name.length),
  )
}

/** The author chooses the syntax, and must not hide a name, a type or an order with one that cannot express it. */
function showsExactly(syntax: FileSyntax, tree: RawValue): boolean {
  if (syntax === 'yaml' || syntax === 'json' || syntax === 'toml') return true
  if (!isRawMap(tree)) return false
  if (syntax === 'properties') return [...tree.values()].every(needsNoQuotes)
  if (syntax === 'ini') return fitsSections(tree)
  return [...tree].every(
    ([name, value]) => /^\w+$/.test(name) && (typeof value === 'string' || needsNoQuotes(value)),
  )
}

function fitsSections(tree: RawMap): boolean {
  const members = [...tree.values()]
  const outside = members.filter((member) => !isRawMap(member))
  const inside = members.filter(isRawMap).flatMap((section) => [...section.values()])
  const sectionsComeLast = !members.slice(0, outside.length).some(isRawMap)
  return (
    sectionsComeLast &&
    [...outside, ...inside].every((value) => value === null || needsNoQuotes(value))
  )
}

/** Without quotes, a string could pass for a number or a label. The masks of secrets are no labels. */
function needsNoQuotes(value: RawValue): boolean {
  if (typeof value !== 'string') return value instanceof PlainValue || typeof value === 'boolean'
  return plainWord(value).value === value && !/^\((?!(new )?secret\)$)|\n/.test(value)
}
