/** What a change does to the current values, line by line. Computed from raw data, never fetched. */
import stringWidth from 'string-width'
import type { ChangeState } from '../../approval/index.js'
import {
  compareContents,
  compareLines,
  keyFacts,
  type DiffLine,
  type RevisionDifference,
  type Written,
} from '../../client/review/index.js'
import type { DiffView } from '../../state-machine/index.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { contentLine, contentLines, type Content } from './content.js'
import { isOpenState } from './state.js'

export function diffLines(diff: readonly DiffView[], style: Style): string[] {
  return diff.flatMap((item) => itemLines(item, style))
}

/**
 * Of an open change the difference against the current values. When it is closed, that difference would
 * say nothing (an active one differs from nothing): then what it wrote, or would have written.
 */
export function changeLines(diff: readonly DiffView[], style: Style, state: ChangeState): string[] {
  if (isOpenState(state)) return diffLines(diff, style)
  const hasWritten = state === 'ACTIVE' || state === 'ROLLED_BACK'
  const heading = hasWritten ? 'What it wrote:' : 'What it would have written:'
  return [style.dim(heading), ...writtenLines(diff, style)]
}

/** What the ops write, without the current values. */
export function writtenLines(diff: readonly DiffView[], style: Style): string[] {
  return diff.flatMap(({ path, after }) =>
    after === undefined
      ? [`${style.red(escapeLine(path))} (deletes it)`]
      : [style.green(escapeLine(path)), ...linesAt(path, after).map((line) => `    ${line}`)],
  )
}

const namesMax = 10

/** In one line, however many there are. */
export function namesOf(paths: readonly string[]): string {
  const more = paths.length > namesMax ? ` and ${String(paths.length - namesMax)} more` : ''
  return paths.slice(0, namesMax).map(escapeLine).join(', ') + more
}

/** Paths whose value would stay exactly as it is. */
export function unchangedPaths(diff: readonly DiffView[]): string[] {
  return diff
    .filter(
      ({ before, after }) => before !== undefined && after !== undefined && isSame(before, after),
    )
    .map(({ path }) => path)
}

function itemLines(item: DiffView, style: Style): string[] {
  const { before, after } = item
  const path = escapeLine(item.path)
  if (before === undefined && after === undefined)
    return [`${style.yellow(`- ${path}`)}  (deletes it, but it does not exist)`]
  if (before === undefined) {
    return [style.green(`+ ${path}`), ...marked(linesAt(item.path, after), '+', style.green)]
  }
  const revision = style.dim(`  (revision ${String(item.modRevision)})`)
  if (after === undefined) {
    return [style.red(`- ${path}`) + revision, ...marked(linesOf(before), '-', style.red)]
  }
  if (isSame(before, after)) return [`= ${path}${revision}  unchanged`]
  if (textOf(before) === textOf(after)) {
    const [line = ''] = linesOf(after)
    return [
      style.yellow(`~ ${path}`) + revision,
      ...marked([`${line}, sealed again`], '~', style.yellow),
    ]
  }
  const [oldKey, newKey] = [keyLines(item.path, before), keyLines(item.path, after)]
  const { form, rows, isExact } =
    oldKey === undefined || newKey === undefined
      ? compareContents(before, after)
      : { form: 'value', ...compareLines(oldKey, newKey) }
  const isFormat = form === 'json' && rows.every((row) => 'leftOut' in row || row.mark === ' ')
  const remarks = [
    ...(form === 'value' ? [] : [form === 'text' ? 'text' : 'JSON text']),
    ...(isFormat ? ['only the formatting changes'] : []),
    ...(isExact ? [] : ['too different to detect moved lines']),
  ]
  const head = [style.yellow(`~ ${path}`) + revision, remarks.join(', ')].filter(Boolean).join('  ')
  if (isFormat) return [head]
  return [
    head,
    ...rows.flatMap((row) =>
      'leftOut' in row
        ? [style.dim(`    ... ${String(row.leftOut)} unchanged lines`)]
        : lineText(row, style),
    ),
  ]
}

/** Two sealed values may look the same and hold different secrets. */
function isSame(before: Content, after: Content): boolean {
  if (before.kind === 'sealed' && after.kind === 'sealed') {
    return before.ciphertext === after.ciphertext
  }
  return textOf(before) === textOf(after)
}

function textOf(content: Content): string {
  return linesOf(content).join('\n')
}

function linesOf(content: Content | undefined): string[] {
  return content === undefined ? [] : contentLines(content)
}

function linesAt(path: string, content: Content | undefined): string[] {
  return keyLines(path, content) ?? linesOf(content)
}

function keyLines(path: string, content: Content | undefined): string[] | undefined {
  return keyFacts(path, content)?.map(({ name, text }) => `${name.padEnd(11)} ${text}`)
}

function marked(
  lines: readonly string[],
  mark: string,
  colour: (text: string) => string,
): string[] {
  return lines.map((line) => colour(`    ${mark} ${line}`))
}

function lineText({ mark, parts }: DiffLine, style: Style): string[] {
  const lead = `    ${mark} `
  const text = parts.map((part) => (part.isMarked ? style.bold(part.text) : part.text)).join('')
  if (mark === ' ') return [style.dim(lead + text)]
  const line = (mark === '+' ? style.green : style.red)(lead + text)
  const isPlain = style.bold('.') === '.'
  return isPlain && parts.some(({ isMarked }) => isMarked) ? [line, underlined(parts)] : [line]
}

/** A terminal wraps longer lines, and the marks would no longer be under their words. */
const underlinedColumnsMax = 100

/** Without colours the changed words are underlined. No line of a value begins with the colon of this one. */
function underlined(parts: DiffLine['parts']): string {
  if (stringWidth(parts.map(({ text }) => text).join('')) > underlinedColumnsMax) {
    const words = parts.filter(({ isMarked }) => isMarked).map(({ text }) => text)
    return `    : differs in: ${words.join(' ... ')}`
  }
  const marks = parts.map(({ text, isMarked }) => (isMarked ? '^' : ' ').repeat(stringWidth(text)))
  return `    : ${marks.join('')}`.trimEnd()
}

type WriteDifference = RevisionDifference['writes'][number]

/** What a later revision of a change does differently, in as few lines as it takes. */
export function revisionDifferenceLines(
  { writes, rollbackWrites, terms }: RevisionDifference,
  style: Style,
): string[] {
  return [
    ...writes.flatMap((item) => writeLines(item, style)),
    ...(rollbackWrites.length === 0 ? [] : ['  its rollback:']),
    ...rollbackWrites.flatMap((item) => writeLines(item, style).map((line) => `  ${line}`)),
    ...terms.map(({ name, before, after }) => `  ${name}: ${before ?? none} -> ${after ?? none}`),
  ]
}

const none = '(none)'

function writeLines({ path, before, after }: WriteDifference, style: Style): string[] {
  const name = escapeLine(path)
  if (after === undefined) return [`  ${name}: no longer changed`]
  const [was, is] = [before && writtenLine(before), writtenLine(after)]
  if (was === undefined) return [`  ${name}: ${is} (added)`]
  const isShort = was.length + is.length <= shortColumns
  if (isShort || !isContent(before) || !isContent(after)) return [`  ${name}: ${was} -> ${is}`]
  const [, ...lines] = diffLines([{ path, modRevision: 0, before, after }], style)
  return lines.length === 0 ? [`  ${name}: only the formatting differs`] : [`  ${name}:`, ...lines]
}

/** Of both values in one line. */
const shortColumns = 60

type StoredContent = Exclude<Written, { readonly kind: 'deleted' | 'missing' }>

function isContent(written: Written | undefined): written is StoredContent {
  return written !== undefined && written.kind !== 'deleted' && written.kind !== 'missing'
}

function writtenLine(written: Written): string {
  return written.kind === 'missing' ? '(value not available)' : contentLine(written)
}
