/** The text of a file, with its lines and comments. Every line ends in a line feed. */
import type { LineSpan } from '../line-setting.js'

export type { LineSpan }

export interface SourceEdit extends LineSpan {
  readonly text: string
}

interface Line extends LineSpan {
  readonly indent: string
  readonly kind: 'blank' | 'comment' | 'code'
  /** What is neither a blank nor a comment lies between these offsets. */
  readonly codeStart: number
  readonly codeEnd: number
}

/** Such a comment speaks to a program about the whole file, so it stays at the top. */
const directive = /^#(!|:schema|cloud-config|\s*(yaml-language-server|vim?):|\s*-\*-)/

export class EditedSource {
  readonly text: string
  /** The text with blanks in place of its comments. A comment over several lines joins them into one. */
  readonly code: string
  readonly #lines: Line[] = []

  constructor(text: string, comments: readonly LineSpan[]) {
    this.text = text
    this.code = withBlanks(text, comments)
    let start = 0
    for (const code of this.code.split('\n')) {
      const end = Math.min(start + code.length + 1, text.length)
      const whole = text.slice(start, end)
      this.#lines.push({
        start,
        end,
        indent: /^[ \t]*/.exec(whole)?.[0] ?? '',
        kind: /\S/.test(code) ? 'code' : /\S/.test(whole) ? 'comment' : 'blank',
        codeStart: start + code.length - code.trimStart().length,
        codeEnd: start + code.trimEnd().length,
      })
      start = end
    }
  }

  /** An empty line stands at the end of the text. */
  lineAt(offset: number): Line {
    let low = 0
    let high = this.#lines.length - 1
    while (low < high) {
      const middle = (low + high + 1) >> 1
      if ((this.#lines[middle]?.start ?? 0) <= offset) low = middle
      else high = middle - 1
    }
    return this.#lines[low] as Line
  }

  /** Widens a span to whole lines. */
  linesOf({ start, end }: LineSpan): LineSpan {
    return { start: this.lineAt(start).start, end: this.lineAt(end).end }
  }

  /** Returns where the comment lines begin that stand right above the line at `start`, but not before `limit`. */
  startOfComments(start: number, limit: number): number {
    let first = start
    while (first > limit) {
      const line = this.lineAt(first - 1)
      if (line.kind !== 'comment' || directive.test(this.slice(line))) break
      first = line.start
    }
    return first
  }

  commentLinesIn({ start, end }: LineSpan): string {
    let comments = ''
    for (let line = this.lineAt(start); line.start < end; line = this.lineAt(line.end)) {
      if (line.kind === 'comment') comments += this.slice(line)
    }
    return comments
  }

  /** Returns the comment at the end of a line, with the blanks before it. */
  commentAfter(offset: number): string {
    const { codeEnd, end } = this.lineAt(offset)
    const rest = this.text.slice(codeEnd, end - 1)
    return rest.trim() === '' ? '' : rest
  }

  slice(span: LineSpan, edits: readonly SourceEdit[] = []): string {
    return applyEdits(this.text, edits, span)
  }
}

/** Insertions at one offset keep their order, and come before a replacement that starts there. */
export function applyEdits(
  text: string,
  edits: readonly SourceEdit[],
  within: LineSpan = { start: 0, end: text.length },
): string {
  let result = ''
  let at = within.start
  for (const edit of edits.toSorted((a, b) => a.start - b.start || a.end - b.end)) {
    result += text.slice(at, edit.start) + edit.text
    at = Math.max(at, edit.end)
  }
  return result + text.slice(at, within.end)
}

export const replace = ({ start, end }: LineSpan, text: string): SourceEdit => ({
  start,
  end,
  text,
})

export const insert = (at: number, text: string): SourceEdit => ({ start: at, end: at, text })

export const withBlanks = (text: string, spans: readonly LineSpan[]): string =>
  applyEdits(
    text,
    spans.map((span) => replace(span, ' '.repeat(span.end - span.start))),
  )

export const spansOf = (text: string, pattern: RegExp): readonly LineSpan[] =>
  Array.from(text.matchAll(pattern), ({ index, 0: found }) => ({
    start: index,
    end: index + found.length,
  }))
