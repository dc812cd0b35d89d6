/** What `npm run evaluate` says about one public data set. */
import type { Json } from '../../../src/signing/index.js'

export interface Table {
  /** What the cells are: "AUC, higher is better". */
  readonly caption: string
  /** The first names what a row stands for: "project". */
  readonly columns: readonly string[]
  /** A name, then a figure for each further column; null: there is none. */
  readonly rows: readonly (readonly [name: string, ...figures: (number | string | null)[]])[]
  /** Decimal places of the figures. */
  readonly digits: number
}

export interface Section {
  readonly title: string
  /** How the figures were made, so that somebody else gets the same: what was learned from, what was judged. */
  readonly protocol: readonly string[]
  readonly tables: readonly Table[]
  /** The same figures for programs, not rounded; the protocol is added to them. */
  readonly json: Readonly<Record<string, Json>>
}

/** Judges whatever projects or systems the folder has; throws when it is not laid out as expected. */
export type Evaluate = (folder: string) => Promise<Section>

export function sectionLines(section: Section): string[] {
  return [
    section.title,
    ...section.protocol.map((sentence) => `  ${sentence}`),
    ...section.tables.flatMap((table) => ['', ...tableLines(table)]),
  ]
}

function tableLines({ caption, columns, rows, digits }: Table): string[] {
  const cells = rows.map((row) =>
    row.map((cell) =>
      typeof cell === 'number' ? cell.toFixed(digits) : cell === null ? '-' : cell,
    ),
  )
  const widths = columns.map((column, at) =>
    Math.max(column.length, ...cells.map((row) => row[at]?.length ?? 0)),
  )
  const line = (row: readonly string[]): string =>
    `  ${row
      .map((cell, at) => (at === 0 ? cell.padEnd(widths[at] ?? 0) : cell.padStart(widths[at] ?? 0)))
      .join('  ')
      .trimEnd()}`
  return [`  ${caption}`, line(columns), ...cells.map(line)]
}
