/** Text in columns. */
import { maxOf } from '../base/lists.js'
import stringWidth from './string-width.cjs'

/**
 * Columns that line up. Cells are already escaped; colour codes in them take no room. Write the headings in capitals:
 * that is how layout/fit-table.ts finds a table that is too wide for the terminal.
 */
export function table(
  head: readonly string[],
  rows: readonly (readonly string[])[],
  options: { readonly indent?: number } = {},
): string[] {
  if (rows.length === 0) return []
  const all = head.length === 0 ? rows : [head, ...rows]
  const columns = maxOf(all.map((row) => row.length)) - 1
  const widths = Array.from({ length: columns }, (_, column) =>
    maxOf(all.map((row) => stringWidth(row[column] ?? ''))),
  )
  const indent = ' '.repeat(options.indent ?? 0)
  return all.map((row) => {
    const cells = row.map((cell, column) =>
      column === row.length - 1
        ? cell
        : cell + ' '.repeat((widths[column] ?? 0) - stringWidth(cell)),
    )
    return (indent + cells.join('  ')).trimEnd()
  })
}

/** Truncates text to `columns` with an ellipsis. All colour codes are kept, so colours are still reset. */
export function cut(text: string, columns: number): string {
  if (stringWidth(text) <= columns) return text
  let kept = ''
  let width = 0
  for (const part of text.split(colourCode).flatMap(charactersOf)) {
    const step = stringWidth(part)
    if (step === 0) {
      kept += part
      continue
    }
    if (width <= columns - 1 && width + step > columns - 1) kept += '…'
    width += step
    if (width <= columns - 1) kept += part
  }
  return kept
}

/** The capture group makes `split` keep the codes, at the odd indices. */
const colourCode = /(\u001b\[[0-9;]*m)/

/** Splits text into graphemes, so that an emoji of several code points stays whole. An odd `at` marks a colour code. */
function charactersOf(text: string, at: number): readonly string[] {
  if (at % 2 === 1) return [text]
  if (/^[ -~]*$/.test(text)) return Array.from(text)
  return Array.from(new Intl.Segmenter().segment(text), ({ segment }) => segment)
}

/** Returns the rows for cells that have several lines. */
export function sideBySide(cells: readonly (readonly string[])[]): readonly (readonly string[])[] {
  const length = maxOf(cells.map((lines) => lines.length))
  return Array.from({ length }, (_, at) => cells.map((lines) => lines[at] ?? ''))
}
