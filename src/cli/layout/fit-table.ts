/** Fits a table that is too wide for the terminal: its last column wraps, or each row becomes a block. */
import { blanks, joinWords, widthOf, withoutColours, wordsOf, type Piece } from './width.js'
import { fill, wrap } from './wrap.js'

interface Column {
  readonly name: string
  readonly start: number
}

export interface TerminalTable {
  readonly head: readonly Column[]
  readonly rows: readonly (readonly string[])[]
  /** The original lines from `table` in columns.ts, heading first. */
  readonly lines: readonly string[]
}

/** Parses the table whose heading is at line `start`. A heading has names in capitals, two or more spaces apart. */
export function tableAt(lines: readonly string[], start: number): TerminalTable | undefined {
  const heading = withoutColours(lines[start] ?? '')
  if (!/^ *[A-Z][^a-z]* {2}[A-Z][^a-z]*$/.test(heading)) return undefined
  const head = cellsOf(heading).map(({ text, start }) => ({ name: text, start }))
  const rows: string[][] = []
  for (;;) {
    const row = rowOf(lines[start + 1 + rows.length] ?? '', head)
    if (row === undefined) break
    rows.push(row)
  }
  if (rows.length === 0) return undefined
  return { head, rows, lines: lines.slice(start, start + 1 + rows.length) }
}

/** Returns undefined if the line does not align with the columns, which ends the table. */
function rowOf(line: string, head: readonly Column[]): string[] | undefined {
  const row = head.map(() => '')
  let isAligned = false
  for (const { text, start } of cellsOf(line)) {
    const at = head.findLastIndex((column) => column.start <= start)
    const endMax = (head[at + 1]?.start ?? Infinity) - 2
    if (at < 0 || start + widthOf(text) > endMax) return undefined
    row[at] = row[at] === '' ? text : `${row[at] ?? ''}  ${text}`
    isAligned ||= at > 0 && start === head[at]?.start
  }
  return isAligned ? row : undefined
}

function cellsOf(line: string): { readonly text: string; readonly start: number }[] {
  let end = 0
  return joinWords(wordsOf(line), ({ gap }) => gap === 1).map(({ gap, text }) => {
    const start = end + gap
    end = start + widthOf(text)
    return { text, start }
  })
}

/** Text in a narrower column than this is harder to read than a block. */
const lastColumnMin = 20

export function fitTable({ head, rows, lines }: TerminalTable, columns: number): readonly string[] {
  if (lines.every((line) => widthOf(line) <= columns)) return lines
  const start = head.at(-1)?.start ?? 0
  if (columns - start >= lastColumnMin) {
    const wrapped = lines.map((line) => wrap(line, columns, start))
    const staysInColumn = (line: string, at: number): boolean =>
      widthOf(line) <= columns && (at === 0 || line.startsWith(blanks(start)))
    if (wrapped.every((row) => row.every(staysInColumn))) return wrapped.flat()
  }
  return rows.flatMap((row) => blockOf(row, head, columns))
}

/** The first cell is the title of the block. The others follow as `name: value`, as many in a line as fit. */
function blockOf(row: readonly string[], head: readonly Column[], columns: number): string[] {
  const indent = head[0]?.start ?? 0
  const [title = '', ...facts] = head.map(({ name }, at) =>
    row[at] === '' ? '' : `${name.toLowerCase()}: ${row[at] ?? ''}`,
  )
  const pieces = facts
    .filter((fact) => fact !== '')
    .map((text, at): Piece => ({ gap: at === 0 ? indent + 2 : 3, text }))
  return [
    ...(title === '' ? [] : wrap(blanks(indent) + title, columns)),
    ...fill(pieces, columns, indent + 2).flatMap((line) => wrap(line, columns, indent + 4)),
  ]
}
