/** Edits TOML. A table keeps its form, so a new value goes before the headers of its table whatever the wanted order. */
import { isRawMap, PlainValue, type RawMap, type RawValue } from '../raw-value.js'
import { readToml } from '../read-toml.js'
import { isList, namesOf, type WrittenPlace } from '../write/places.js'
import { doubleQuoted } from '../write/write-json.js'
import { isTables, keyOf, tomlValue } from '../write/write-toml.js'
import { arrangeBrackets } from './arrange-brackets.js'
import { arrangeSections, type LineEntry, type SectionEntry } from './arrange-lines.js'
import { findDifference, isFilled, isSame } from './compare.js'
import { matchMembers } from './match.js'
import { replace, type EditedSource, type LineSpan } from './source.js'
import { newTable, outlineToml, type TomlTable, type Tables, type Value } from './toml-outline.js'

/** What a table or one of its members puts into the file. */
interface Parts {
  readonly settings: readonly LineEntry[]
  readonly sections: readonly SectionEntry[]
}

/** Where a table's settings are written. */
interface Scope {
  /** What stands before a new name: the indentation, and the outer names of a dotted key. */
  readonly lead: string
  readonly isInline: boolean
}

export function editToml(text: string, found: RawValue, wanted: RawValue): string {
  const outline = outlineToml(text)
  const { source } = outline
  const equals = /^[^=]*[^\s=]=\S/.test(source.code) ? '=' : ' = '
  const top = editTable(
    outline.top,
    found,
    namesOf('toml', withoutLossyMarks(wanted)),
    [],
    scopeOf(source, outline.settings),
  )
  return arrangeSections(source, outline, top)

  function editTable(
    table: TomlTable,
    old: RawValue,
    members: RawMap,
    place: WrittenPlace,
    scope: Scope,
  ): Parts {
    const prefersInline =
      scope.isInline ||
      [...table.members.values()].some(
        (each) => each.kind === 'assignment' && each.value.table !== undefined,
      )
    const firstHeader =
      scope.isInline || table.isDotted === true
        ? Infinity
        : firstHeaderIn(table, members, prefersInline && place.length > 0)
    const parts = Array.from(members, ([name, value], at): Parts => {
      const known = table.members.get(name)
      const before = (isRawMap(old) ? old.get(name) : null) ?? null
      const inner = [...place, name]
      if (known?.kind === 'assignment') {
        const edit = replace(known.value, editValue(known.value, before, value, inner))
        return {
          settings: [{ from: known.position, text: source.slice(known, [edit]) }],
          sections: [],
        }
      }
      if (isTables(value) && (known?.kind === 'tables' || at >= firstHeader)) {
        return { settings: [], sections: editTables(known, before, value, inner) }
      }
      const key = scope.lead + keyOf(name)
      if (isRawMap(value) && (known?.kind === 'table' || !prefersInline || at >= firstHeader)) {
        const own = known?.kind === 'table' ? known : { ...newTable(), isDotted: at < firstHeader }
        if (own.isDotted !== true)
          return { settings: [], sections: editSection(own, before, value, inner) }
        if (value.size > 0)
          return editTable(own, before, value, inner, { ...scope, lead: `${key}.` })
      }
      const line = key + equals + tomlValue(value, inner) + (scope.isInline ? '' : '\n')
      return { settings: [{ from: undefined, text: line }], sections: [] }
    })
    return {
      settings: interleave(parts.map(({ settings }) => settings)),
      sections: interleave(parts.map(({ sections }) => sections)),
    }
  }

  function editTables(
    known: TomlTable | Tables | undefined,
    old: RawValue,
    items: readonly RawMap[],
    place: WrittenPlace,
  ): readonly SectionEntry[] {
    const tables = known?.kind === 'tables' ? known.items : []
    const before = isList(old) ? old : []
    return interleave(
      matchMembers(before, items).map(({ step, value, from = -1 }) =>
        editSection(tables[from] ?? newTable(), before[from] ?? null, namesOf('toml', value), [
          ...place,
          step,
        ]),
      ),
    )
  }

  function editSection(
    table: TomlTable,
    old: RawValue,
    members: RawMap,
    place: WrittenPlace,
  ): readonly SectionEntry[] {
    const { header = -1 } = table
    const scope = scopeOf(source, outline.sections[header]?.settings ?? [])
    const { settings, sections } = editTable(table, old, members, place, scope)
    const isItem = typeof place.at(-1) === 'number'
    // The header of an inner table also opens this one.
    if (header === -1 && !isItem && settings.length === 0 && sections.length > 0) return sections
    const name = place
      .filter((step) => typeof step === 'string')
      .map(keyOf)
      .join('.')
    const own = { from: table.header, text: isItem ? `[[${name}]]\n` : `[${name}]\n`, settings }
    return sections.toSpliced(
      sections.findLastIndex(({ from = Infinity }) => from < header) + 1,
      0,
      own,
    )
  }

  function editValue(node: Value, old: RawValue, value: RawValue, place: WrittenPlace): string {
    if (isSame(old, value)) return source.slice(node)
    if (node.table !== undefined && isRawMap(value) && isFilled(old)) {
      const { settings } = editTable(node.table, old, value, place, { lead: '', isInline: true })
      return arrangeBrackets(source, node, settings)
    }
    if (!isList(old) || !isList(value)) return valueLike(node, value, place)
    const entries = matchMembers(old, value).map(({ step, value: item, from }) => {
      const element = node.elements?.[from ?? -1]
      const inner = [...place, step]
      return {
        from,
        text: element
          ? editValue(element, old[from ?? -1] ?? null, item, inner)
          : valueLike(node.items[0] ?? node, item, inner),
      }
    })
    return arrangeBrackets(source, node, entries)
  }

  /** A string gets the quotes of `model` if they can hold it. */
  function valueLike({ start }: LineSpan, value: RawValue, place: WrittenPlace): string {
    const [opening] = /^(?:'''|""")\n?|^'/.exec(text.slice(start, start + 4)) ?? []
    if (typeof value !== 'string' || opening === undefined) return tomlValue(value, place)
    if (opening === "'") return /['\p{Cc}]/u.test(value) ? doubleQuoted(value) : `'${value}'`
    // A line break right after the quotes is no part of the string.
    const gap = opening.endsWith('\n') || value.startsWith('\n') ? '\n' : ''
    if (opening.startsWith("'") && !/'''|'$|[^\P{Cc}\n\t]/u.test(value))
      return `'''${gap}${value}'''`
    const escaped = value.replace(/\\|"(?=""|"?$)|[^\P{Cc}\n\t]/gu, (sign) =>
      doubleQuoted(sign).slice(1, -1),
    )
    return `"""${gap}${escaped}"""`
  }
}

/** A string that was bare in YAML, such as `0x10`, needs quotes if TOML would read it as other digits. */
function withoutLossyMarks(value: RawValue): RawValue {
  if (isList(value)) return value.map(withoutLossyMarks)
  if (isRawMap(value))
    return new Map(Array.from(value, ([name, item]) => [name, withoutLossyMarks(item)]))
  if (!(value instanceof PlainValue) || typeof value.value !== 'string') return value
  const read = namesOf('toml', readToml(`value = ${tomlValue(value, [])}`)).get('value')
  return findDifference(read, value, true) === undefined ? value : value.value
}

function scopeOf(source: EditedSource, [first]: readonly LineSpan[]): Scope {
  return { lead: first === undefined ? '' : source.lineAt(first.start).indent, isInline: false }
}

/**
 * Returns from which member on a new table gets a header: after one that has a header, or after the last value. Beside
 * inline tables, such as the dependencies in `Cargo.toml`, a new table is inline too.
 */
function firstHeaderIn(table: TomlTable, members: RawMap, prefersInline: boolean): number {
  let first = 0
  for (const [at, [name, value]] of [...members].entries()) {
    const known = table.members.get(name)
    const isLine =
      known === undefined
        ? prefersInline
        : known.kind === 'assignment' || (known.kind === 'table' && known.isDotted === true)
    if (isLine || !(isRawMap(value) || isTables(value))) first = at + 1
    else if (known !== undefined) break
  }
  return first
}

/**
 * Joins the entries of a table's members. A file may scatter them, as in `[a.x]`, `[b]`, `[a.y]`. If the members still
 * begin in the right order, each keeps the positions that it had.
 */
function interleave<Each extends LineEntry>(
  members: readonly (readonly Each[])[],
): readonly Each[] {
  const positions = members.map((entries) =>
    entries.flatMap(({ from }) => from ?? []).sort((a, b) => a - b),
  )
  const starts = positions.flatMap(([first]) => first ?? [])
  if (starts.some((start, at) => start < (starts[at - 1] ?? -1))) return members.flat()
  let begun = 0
  let forNew = -1
  const placed = members.flatMap((entries, at) => {
    const own = positions[at] ?? []
    if (own.length > 0) begun++
    forNew = own.findLast((position) => position < (starts[begun] ?? Infinity)) ?? forNew
    let used = 0
    return entries.map((entry) => {
      if (entry.from !== undefined) used++
      return { entry, position: own[Math.max(0, used - 1)] ?? forNew }
    })
  })
  return placed.sort((a, b) => a.position - b.position).map(({ entry }) => entry)
}
