/** Breaks a line of a value where the terminal would break it inside a number. Other lines are left to the terminal. */
import { numbersIn } from '../../domain/wording/index.js'
import { widthOf, withoutColours } from './width.js'

/** Says that the line above goes on, with nothing in between. No line of a value or a diff starts like this. */
const continuation = '    \\ '

export function breakValue(line: string, columns: number): readonly string[] {
  const plain = withoutColours(line)
  if (widthOf(plain) <= columns) return [line]
  const inNumber = new Uint8Array(plain.length)
  for (const [start, end] of numbersIn(plain)) inNumber.fill(1, start + 1, end)
  if (!breaksOf(plain, columns, 0, () => true).some((at) => inNumber[at] === 1)) return [line]
  // A space at the end of a line could not be seen.
  const mayBreak = (at: number): boolean => inNumber[at] === 0 && plain[at - 1] !== ' '
  const breaks = new Set(breaksOf(plain, columns, continuation.length, mayBreak))
  const lines = ['']
  let at = 0
  for (const [part] of line.matchAll(/\u001b\[[0-9;]*m|[^]/gu)) {
    const isCode = part.length > 2
    if (!isCode && breaks.has(at)) lines.push(continuation + part)
    else lines.push(`${lines.pop() ?? ''}${part}`)
    if (!isCode) at += part.length
  }
  return lines
}

/** Returns the offsets at which a row starts, each as late as `mayBreak` allows. Later rows lose `indent` columns. */
function breaksOf(
  text: string,
  columns: number,
  indent: number,
  mayBreak: (at: number) => boolean,
): readonly number[] {
  const breaks: number[] = []
  let at = 0
  let width = 0
  let last: { readonly at: number; readonly width: number } | undefined
  for (const character of text) {
    const needed = widthOf(character)
    if (needed > 0 && width > continuation.length && mayBreak(at)) last = { at, width }
    if (width + needed > columns && last !== undefined) {
      breaks.push(last.at)
      width += indent - last.width
      last = undefined
    }
    width += needed
    at += character.length
  }
  return breaks
}
