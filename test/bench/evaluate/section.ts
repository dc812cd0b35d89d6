/** The report of `npm run evaluate` on one data set. */
import type { Json } from '../../../src/core/signing/index.js'

export interface Table {
  /** Describes the cells, such as "AUC, higher is better". */
  readonly caption: string
  /** The first column names what a row is, such as "project". */
  readonly columns: readonly string[]
  /** Each row has a name and a figure for each further column. Null is a missing figure. */
  readonly rows: readonly (readonly [name: string, ...figures: (number | string | null)[]])[]
  /** Decimal places of the figures. */
  readonly digits: number
}

export interface Section {
  readonly title: string
  /** How to reproduce the figures: which data was used for training, and which for testing. */
  readonly protocol: readonly string[]
  /** Lines about single cases, printed before the tables. */
  readonly details?: readonly string[]
  readonly tables: readonly Table[]
  /** The unrounded figures for `--json`. The protocol is added to them. */
  readonly json: Readonly<Record<string, Json>>
}

/** Evaluates all projects or systems in the folder. Throws if its layout is not the expected one. */
export type Evaluate = (folder: string) => Promise<Section>

export function sectionLines(section: Section): string[] {
  return [
    section.title,
    ...section.protocol.map((sentence) => `  ${sentence}`),
    ...(section.details ?? []),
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
