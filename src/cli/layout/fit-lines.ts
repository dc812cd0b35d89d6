/**
 * Fits a command's output to the terminal. Commands format their lines without a width, as for a pipe. Tables, values
 * and prose are recognized here by their form, so commands need not know about the terminal.
 */
import { breakValue } from './break-value.js'
import { fitTable, tableAt } from './fit-table.js'
import { widthOf, withoutColours } from './width.js'
import { wrap } from './wrap.js'

export function fitLines(texts: readonly string[], columns: number): readonly string[] {
  const lines = texts.flatMap((text) => text.split('\n'))
  if (lines.every((line) => widthOf(line) <= columns)) return lines
  const parts: (readonly string[])[] = []
  const isValue = markValues(lines)
  for (let at = 0; at < lines.length; at += 1) {
    const line = lines[at] ?? ''
    if (isValue[at] === true) {
      parts.push(breakValue(line, columns))
      continue
    }
    const table = tableAt(lines, at)
    parts.push(table === undefined ? wrap(line, columns) : fitTable(table, columns))
    at += table?.rows.length ?? 0
  }
  return parts.flat()
}

/** Says of each line whether it shows a value. */
export function markValues(lines: readonly string[]): readonly boolean[] {
  let isUnderPath = false
  return lines.map((line) => {
    const plain = withoutColours(line)
    const isValue: boolean = isUnderPath && plain.startsWith('    ')
    isUnderPath = isValue || pathHeading.test(plain) || (isUnderPath && sentence.test(plain))
    return isValue || pathWithValue.test(plain)
  })
}

// Values are not wrapped like prose: people sign what they read, so a space must not turn into a line break.
// present/diff.ts produces the forms below.

/** `~ /prod/a  (revision 7)`, `/prod/a` or `  /prod/a:`. The value or its diff follows, indented by four. */
const pathHeading = /^(?:[-+~] \/|\/\S*$| +\/\S*:$)/

/** A sentence about the path above it. Values may follow. */
const sentence = /^ {2}(?:[*!] |As JSON:$)/

/** `/prod/a = 1`, `/prod/a: 1 -> 2` or `/prod/a: 1 (added)`. */
const pathWithValue = /^ *\/\S*(?: = |: .*(?: -> | \(added\)$))/
