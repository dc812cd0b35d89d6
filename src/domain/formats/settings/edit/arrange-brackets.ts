/** Adds, removes and moves entries that stand between brackets, with commas: in JSON, TOML and YAML's flow style. */
import { arrangeLines, type LineEntry } from './arrange-lines.js'
import { unmovedOf } from './match.js'
import { replace, type EditedSource, type LineSpan } from './source.js'

/** The span includes the brackets. */
export interface Brackets extends LineSpan {
  readonly items: readonly LineSpan[]
}

interface Item extends LineSpan {
  /** The offset after its comma, or `end` if it has none. */
  readonly after: number
}

/** True if the brackets span several lines, and no item shares a line with anything but comments. */
export function hasItemsOnOwnLines(source: EditedSource, brackets: Brackets): boolean {
  return (
    source.lineAt(brackets.start).end < brackets.end &&
    itemsOf(source, brackets).every(
      ({ start, end, after }) =>
        source.lineAt(start).codeStart === start && source.lineAt(end).codeEnd === after,
    )
  )
}

/** Returns the new text of `brackets`. `step` is one level of indentation, and `space` follows a new comma. */
export function arrangeBrackets(
  source: EditedSource,
  brackets: Brackets,
  entries: readonly LineEntry[],
  { step = '  ', space = ' ' } = {},
): string {
  if (entries.length === brackets.items.length && entries.every(({ from }, at) => from === at)) {
    return source.slice(
      brackets,
      brackets.items.map((item, at) => replace(item, entries[at]?.text ?? '')),
    )
  }
  const items = itemsOf(source, brackets)
  const last = items.at(-1)
  const commas = last !== undefined && last.after > last.end ? entries.length : entries.length - 1
  const withCommas = entries.map(({ from, text }, at): LineEntry => {
    const item = items[from ?? -1]
    const gap = item === undefined ? '' : source.text.slice(item.end, item.after - 1)
    return { from, text: text + gap + (at < commas ? ',' : '') }
  })
  const text = hasItemsOnOwnLines(source, brackets)
    ? lineByLine(source, brackets, items, withCommas, step)
    : inRows(source, brackets, items, withCommas, space)
  return text.replace(/^(.)\s+(.)$/, '$1$2')
}

function itemsOf(source: EditedSource, brackets: Brackets): readonly Item[] {
  return brackets.items.map(({ start, end }, at) => {
    const gap = source.code.slice(end, brackets.items[at + 1]?.start ?? brackets.end)
    return { start, end, after: end + gap.indexOf(',') + 1 }
  })
}

function lineByLine(
  source: EditedSource,
  brackets: LineSpan,
  items: readonly Item[],
  entries: readonly LineEntry[],
  step: string,
): string {
  const opening = source.lineAt(brackets.start)
  const indent =
    items[0] === undefined ? opening.indent + step : source.lineAt(items[0].start).indent
  const lines = entries.map(({ from, text }): LineEntry => {
    const item = items[from ?? -1]
    if (item === undefined)
      return { from, text: `${indent}${text.replaceAll('\n', `\n${indent}`)}\n` }
    return {
      from,
      text: source.slice(source.linesOf(item), [{ start: item.start, end: item.after, text }]),
    }
  })
  const old = items.map((item) => source.linesOf(item))
  const room = { start: opening.end, firstAt: source.lineAt(brackets.end - 1).start }
  return source.slice(brackets, arrangeLines(source, old, lines, room))
}

/** Where items share lines, a comment may be about any of them. So comments and line breaks stay where they are. */
function inRows(
  source: EditedSource,
  brackets: LineSpan,
  items: readonly Item[],
  entries: readonly LineEntry[],
  space: string,
): string {
  const unmoved = unmovedOf(entries.map(({ from }) => from))
  const gaps = [...items, { start: brackets.end - 1 }].map(({ start }, at) =>
    source.text.slice(items[at - 1]?.after ?? brackets.start + 1, start),
  )
  const usual = gaps.slice(1, -1).find((gap) => /^ ?$/.test(gap)) ?? space
  let text = source.text.charAt(brackets.start)
  let used = 0
  for (const [at, { from = -1, text: entry }] of entries.entries()) {
    const upTo = unmoved.has(from) ? from + 1 : Math.max(used, 1)
    const due = gaps.slice(used, upTo)
    text += joinGaps(due, (at === 0 ? due[0] : due.at(-1)) ?? usual) + entry
    used = upTo
  }
  const due = gaps.slice(used)
  return text + joinGaps(due, due.at(-1) ?? '') + source.text.charAt(brackets.end - 1)
}

/** Joins the gaps around items that are gone, without the lines that these leave empty. */
function joinGaps(gaps: readonly string[], otherwise: string): string {
  const kept = gaps.filter((gap) => /[\S\n]/.test(gap))
  if (kept.length === 0) return otherwise
  return kept
    .map((gap, at) => (/^[ \t]*\n/.test(kept[at + 1] ?? '') ? gap.trimEnd() : gap))
    .join('')
}
