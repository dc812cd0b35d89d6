/** Wraps one line at spaces. A word or a command is never broken: if it is too long, the terminal wraps it. */
import { blanks, joinWords, widthOf, withoutColours, wordsOf, type Piece } from './width.js'

/** `hang`: the indent of the lines after the first. By default they start under the text, after its label. */
export function wrap(line: string, columns: number, hang?: number): string[] {
  if (widthOf(line) <= columns) return [line]
  const pieces = keepCommands(joinWords(wordsOf(line), isTimeOfDate))
  return fill(pieces, columns, hang ?? hangOf(line, columns))
}

export function fill(pieces: readonly Piece[], columns: number, hang: number): string[] {
  const lines: string[] = []
  const indentMin = Math.min(hang, (pieces[0]?.gap ?? 0) + 2)
  let line = ''
  let width = 0
  for (const { gap, text } of pieces) {
    const needed = widthOf(text)
    // A key or path that fits on no line stays next to its label.
    const isHopeless = width + gap <= hang && indentMin + needed > columns
    if (line === '' || width + gap + needed <= columns || isHopeless) {
      line += blanks(gap) + text
      width += gap + needed
    } else {
      lines.push(line)
      const indent = hang + needed <= columns ? hang : indentMin
      line = blanks(indent) + text
      width = indent + needed
    }
  }
  return [...lines, line]
}

/** Returns the hanging indent: after the gap in `author   alice`, or after a label such as `warning:` or `1.`. */
function hangOf(line: string, columns: number): number {
  const plain = withoutColours(line)
  const afterGap = [...plain.slice(0, columns).matchAll(/(?<=[^ ]) {2,}/g)]
    .map((gap) => widthOf(plain.slice(0, gap.index + gap[0].length)))
    .findLast((column) => column <= columns * 0.4)
  const label = /^ *(?:[a-z]{1,9}:|[-*!]|\d+\.) /.exec(plain)?.[0]
  return afterGap ?? label?.length ?? plain.search(/[^ ]/) + 2
}

/** Keeps `2026-12-24 18:00:00Z` together as one word. */
function isTimeOfDate({ text }: Piece, before: string): boolean {
  return /^\d\d:\d\d/.test(text) && /\d{4}-\d\d-\d\d$/.test(before)
}

/** Joins each command into one piece, so that it can be copied. */
function keepCommands(words: readonly Piece[]): Piece[] {
  const plain = words.map(({ gap, text }) => ({ gap, text: withoutColours(text) }))
  const pieces: Piece[] = []
  let end = -1
  for (const [at, word] of words.entries()) {
    const last = at <= end ? pieces.pop() : undefined
    if (last === undefined) end = commandEnd(plain, at)
    pieces.push(last ? { ...last, text: last.text + blanks(word.gap) + word.text } : word)
  }
  return pieces
}

/**
 * Returns the index of the last word of the command at `start`, or `start` if there is none. A command is in backticks,
 * or runs from `countersign` to the end of its clause.
 */
function commandEnd(words: readonly Piece[], start: number): number {
  const first = words[start]?.text ?? ''
  if (/^[^`]*`[^`]*$/.test(first)) {
    return Math.max(
      start,
      words.findIndex(({ text }, at) => at > start && text.includes('`')),
    )
  }
  if (first !== 'countersign') return start
  let command = ''
  for (let at = start; at < words.length; at += 1) {
    const text = words[at]?.text ?? ''
    command += text
    const endsClause = /[^.][.,;]$/.test(text) || (words[at + 1]?.gap ?? 0) > 1
    if (endsClause && !isInQuotes(command)) return at
  }
  return words.length - 1
}

export function isInQuotes(command: string): boolean {
  return /["']/.test(command.replace(/\\.|"(?:\\.|[^"\\])*"|'[^']*'/g, ''))
}
