/** Finds where the tables and values of a valid TOML text are. Its parser gives no positions, so the reader's tokens do. */
import { parse } from 'smol-toml'
import { tomlTokens } from '../read-toml.js'
import type { Brackets } from './arrange-brackets.js'
import type { Section } from './arrange-lines.js'
import { EditedSource, spansOf, type LineSpan } from './source.js'

/** A table without a header of its own is made by dotted keys, or implied by the headers of its inner tables. */
export interface TomlTable {
  readonly kind: 'table'
  readonly members: Map<string, TomlTable | Tables | TomlAssignment>
  /** The position of its header among all headers. */
  header?: number
  isDotted?: boolean
}

export interface Tables {
  readonly kind: 'tables'
  readonly items: TomlTable[]
}

/** The span is whole lines, except in an inline table. */
export interface TomlAssignment extends LineSpan {
  readonly kind: 'assignment'
  /** Its position in its section or inline table. */
  readonly position: number
  readonly value: Value
}

export interface Value extends Brackets {
  readonly elements?: readonly Value[]
  readonly table?: TomlTable
}

export interface TomlOutline {
  readonly source: EditedSource
  readonly top: TomlTable
  /** The assignments before the first header. */
  readonly settings: readonly LineSpan[]
  readonly sections: readonly Section[]
}

export const newTable = (): TomlTable => ({ kind: 'table', members: new Map() })

export function outlineToml(text: string): TomlOutline {
  const all = spansOf(text, tomlTokens)
  const source = new EditedSource(
    text,
    all.filter(({ start }) => text[start] === '#'),
  )
  const tokens = all.filter(({ start }) => !'#\n,'.includes(text.charAt(start)))
  let at = 0
  const peek = (): LineSpan => tokens[at] ?? { start: text.length, end: text.length }
  const skip = (sign: string): boolean => {
    const isThere = text[peek().start] === sign
    if (isThere) at++
    return isThere || at >= tokens.length
  }
  const top = newTable()
  const settings = readSettings(top)
  const sections: Section[] = []
  while (at < tokens.length) {
    const header = source.linesOf(peek())
    const table = readHeader()
    table.header = sections.length
    sections.push({ header, settings: readSettings(table) })
  }
  return { source, top, settings, sections }

  function readSettings(table: TomlTable): readonly LineSpan[] {
    const spans: LineSpan[] = []
    while (!skip('[')) spans.push(readAssignment(table, spans.length, true))
    return spans
  }

  /** Starts after the first bracket. */
  function readHeader(): TomlTable {
    if (!skip('[')) return readNames(']').reduce(tableIn, top)
    const names = readNames(']')
    skip(']')
    const name = names.pop() ?? ''
    const { members } = names.reduce(tableIn, top)
    const known = members.get(name)
    const table = newTable()
    if (known?.kind === 'tables') known.items.push(table)
    else members.set(name, { kind: 'tables', items: [table] })
    return table
  }

  function readNames(until: string): string[] {
    const words: string[] = []
    for (; !skip(until); at++) words.push(source.slice(peek()))
    return words.flatMap((word) =>
      /^["']/.test(word)
        ? [parse(`name = ${word}`)['name'] as string]
        : (word.match(/[^.]+/g) ?? []),
    )
  }

  function readAssignment(outer: TomlTable, position: number, hasOwnLines: boolean): LineSpan {
    const { start } = peek()
    const names = readNames('=')
    const name = names.pop() ?? ''
    let table = outer
    for (const each of names) {
      table = tableIn(table, each)
      table.isDotted = true
    }
    const value = readValue()
    const span = hasOwnLines ? source.linesOf({ start, end: value.end }) : { start, end: value.end }
    table.members.set(name, { kind: 'assignment', ...span, position, value })
    return span
  }

  function readValue(): Value {
    const { start } = peek()
    const spanSoFar = (): LineSpan => ({ start, end: tokens[at - 1]?.end ?? start })
    if (skip('[')) {
      const elements: Value[] = []
      while (!skip(']')) elements.push(readValue())
      return { ...spanSoFar(), items: elements, elements }
    }
    const items: LineSpan[] = []
    if (skip('{')) {
      const table = newTable()
      while (!skip('}')) items.push(readAssignment(table, items.length, false))
      return { ...spanSoFar(), items, table }
    }
    at++
    return { ...spanSoFar(), items }
  }
}

/** The name of an array of tables stands for its last table. */
function tableIn({ members }: TomlTable, name: string): TomlTable {
  const known = members.get(name)
  const found = known?.kind === 'tables' ? known.items.at(-1) : known
  if (found?.kind === 'table') return found
  const table = newTable()
  members.set(name, table)
  return table
}
