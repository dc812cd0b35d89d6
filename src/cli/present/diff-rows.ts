/** Renders the lines of a comparison, with its changed words marked. */
import {
  compareValues,
  type ContentDifference,
  type DiffLine,
} from '../../domain/differences/index.js'
import { isOfCheck } from '../../domain/checks/index.js'
import { placeFindings } from '../../domain/risk/words/index.js'
import { reviewLimits } from '../../domain/review/index.js'
import type { Sentence } from '../../domain/wording/index.js'
import type { Finding } from '../../domain/risk/index.js'
import type { Detail } from '../output.js'
import stringWidth from '../string-width.cjs'
import type { Style } from '../terminal-text.js'
import { checkNote } from './checks.js'

export function differenceLines(
  head: string,
  difference: ContentDifference,
  style: Style,
  findings: readonly Finding[] = [],
  detail: Detail = 'whole',
): string[] {
  const { form, isExact } = difference
  const remarks = [
    ...(form === 'value' ? [] : [form === 'text' ? 'text' : 'JSON text']),
    ...difference.remarks,
    ...(isExact ? [] : ['too different to detect moved lines']),
  ]
  return [
    [head, remarks.join(', ')].filter(Boolean).join('  '),
    ...rowLines(difference, style, findings, detail),
  ]
}

/** Only the findings of checks stand in a row. The risk report lists its own. */
export function rowLines(
  difference: ContentDifference,
  style: Style,
  findings: readonly Finding[] = [],
  detail: Detail = 'whole',
): string[] {
  const { rows, rest } = placeFindings(difference, findings.filter(isOfCheck))
  const notes = (its: readonly Finding[]): string[] =>
    its.filter(isOfCheck).map((finding) => checkNote(finding, style))
  const added = rows.flatMap((row) => ('folded' in row || row.mark !== '+' ? [] : row))
  const removed = rows.filter((row) => !('folded' in row) && row.mark === '-')
  // If more than a line takes its place, the signer has to compare the two.
  const isGone = added.length <= 1 && added.length + removed.length === rows.length
  const gone =
    isGone && !findings.some(isOfCheck) ? goneLine(removed.length, style, detail) : undefined
  if (gone !== undefined) return [gone, ...added.flatMap((row) => lineText(row, style).slice(0, 1))]
  const lines = rows.flatMap((row) =>
    'folded' in row
      ? [style.dim(`    ... ${row.folded.length} unchanged lines`)]
      : [...lineText(row, style), ...notes(row.findings)],
  )
  return [...lines, ...notes(rest)]
}

/** An old value is not signed, and the fate of each of its lines is the same. So padding can hide nothing here. */
export function goneLine(lines: number, style: Style, detail: Detail): string | undefined {
  if (detail === 'whole' || lines <= reviewLimits.goneLinesMax) return undefined
  return style.red(`    ... all ${lines} lines of the old value go. --verbose prints them.`)
}

export function lineText({ mark, parts }: DiffLine, style: Style): string[] {
  const lead = `    ${mark} `
  const text = parts.map((part) => (part.isMarked ? style.bold(part.text) : part.text)).join('')
  if (mark === ' ') return [style.dim(lead + text)]
  const line = (mark === '+' ? style.green : style.red)(lead + text)
  const isPlain = style.bold('.') === '.'
  return isPlain && parts.some(({ isMarked }) => isMarked) ? [line, underlined(parts)] : [line]
}

/** A terminal wraps longer lines, and the marks would no longer be under their words. */
const underlinedColumnsMax = 100

/** Underlines changed words when there are no colours. The leading colon keeps a value from imitating this line. */
function underlined(parts: DiffLine['parts']): string {
  if (stringWidth(parts.map(({ text }) => text).join('')) > underlinedColumnsMax) {
    const words = parts.filter(({ isMarked }) => isMarked).map(({ text }) => text)
    return `    : differs in: ${words.join(' ... ')}`
  }
  const marks = parts.map(({ text, isMarked }) => (isMarked ? '^' : ' ').repeat(stringWidth(text)))
  return `    : ${marks.join('')}`.trimEnd()
}

/** A value is indented further than any sentence, so it cannot pose as one. */
export function sentenceLines(
  sentences: readonly Sentence[],
  style: Style,
  detail: Detail = 'whole',
): string[] {
  return sentences.flatMap(({ text, weakens, before, after }) => [
    weakens === undefined ? `  * ${text}` : `  ${style.red('! weakens')} ${style.bold(text)}`,
    ...rowLines(compareValues(before, after), style, [], weakens === undefined ? detail : 'whole'),
  ])
}
