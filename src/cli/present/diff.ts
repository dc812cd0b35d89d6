/** Renders the diff of a change. It is computed locally from the values, never fetched from a node. */
import {
  isLayoutPath,
  isOpen,
  isSystemPath,
  type ChangeKind,
  type ChangeState,
  type Genesis,
} from '../../core/approval/index.js'
import { timeText } from '../../base/time-text.js'
import {
  approvedImages,
  hasFields,
  planDiff,
  releaseContext,
  sentencesOf,
  shownRelease,
  splitIntoFiles,
  unverifiedReleaseText,
  type RevisionDifference,
} from '../../domain/review/index.js'
import {
  compareContents,
  exactLine,
  fieldLines,
  isSameWritten,
  retypedText,
  unverifiedText,
  wholeContent,
  type ShownDiff,
  type WrittenContent,
} from '../../domain/differences/index.js'
import { isOfCheck } from '../../domain/checks/index.js'
import { isShownAsDiff } from '../../domain/changes/index.js'
import type { Detail } from '../output.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { contentLine, type PresentedContent } from './content.js'
import { differenceLines, goneLine, sentenceLines } from './diff-rows.js'
import { fileLines, writtenFileLines, type FileNotes } from './file.js'
import { releaseLines } from './release.js'

export { namesOf } from '../../client/changes/path-names.js'

interface DiffOptions extends FileNotes {
  /** The deadlines from genesis, which a rule's own are compared with. */
  readonly defaults?: Genesis['defaults'] | undefined
  /** Where the JSON of a document can be read. If absent, the JSON follows the document's sentences. */
  readonly jsonHint?: string | undefined
  /** Where the folded fields of a release can be read. If absent, none is folded. */
  readonly wholeHint?: string | undefined
  /** What the sentences about a closed change are computed from. */
  readonly pastDiff?: readonly ShownDiff[] | undefined
}

export function diffLines(
  diff: readonly ShownDiff[],
  style: Style,
  options: DiffOptions = {},
): string[] {
  const { files, rows } = splitIntoFiles(diff)
  return [
    ...files.flatMap((file) => fileLines(file, style, options)),
    ...describedLines(rows, rows, (item) => itemLines(item, style, options), style, options),
  ]
}

/** `render` returns the heading of a path, and then its JSON. */
function describedLines(
  diff: readonly ShownDiff[],
  verified: readonly ShownDiff[],
  render: (item: ShownDiff) => readonly string[],
  style: Style,
  { defaults, jsonHint, wholeHint, findings = [], detail }: DiffOptions,
): string[] {
  const described = sentencesOf(verified, { timeText, defaults })
  const context = releaseContext(verified)
  const byPath = new Map(verified.map((item) => [item.path, item]))
  const lines = diff.flatMap((item) => {
    if (context.images.has(item.path)) return []
    const checked = byPath.get(item.path)
    const release = checked && shownRelease(checked)
    if (checked !== undefined && release !== undefined) {
      const images = approvedImages(context, item.path)
      return [
        ...releaseHead(checked, style),
        ...releaseLines(release, style, { images, wholeHint }),
      ]
    }
    const [head = '', ...json] = render(item)
    const warning = context.warnings.get(item.path)
    if (warning !== undefined) return [head, `  ${style.red(`! ${warning}`)}`, ...json]
    const sentences = described.get(item.path)
    if (sentences === undefined)
      return [head, ...json, ...sentenceLines(item.delivery ?? [], style)]
    const said = [head, ...sentenceLines(sentences, style, detailAt(item.path, detail))]
    // What a check says about a flag stands at its lines.
    const isChecked =
      !isSystemPath(item.path) &&
      !isLayoutPath(item.path) &&
      findings.some((one) => one.path === item.path && isOfCheck(one))
    return jsonHint === undefined || isChecked ? [...said, style.dim('  As JSON:'), ...json] : said
  })
  return described.size === 0 || jsonHint === undefined ? lines : [...lines, style.dim(jsonHint)]
}

function releaseHead(item: ShownDiff, style: Style): string[] {
  const { before, after, unverified, modRevision } = item
  const path = escapeLine(item.path)
  if (unverified !== undefined) {
    return [
      style.yellow(`~ ${path}`),
      `  ${style.yellow(`! ${unverifiedReleaseText(unverified)}`)}`,
    ]
  }
  if (before === undefined) return [style.green(`+ ${path}`)]
  const head = after === undefined ? style.red(`- ${path}`) : style.yellow(`~ ${path}`)
  return [head + style.dim(`  (index ${modRevision})`)]
}

/** Renders the diff of an open change, or what a closed change wrote or would have written. */
export function changeLines(
  diff: readonly ShownDiff[],
  style: Style,
  state: ChangeState,
  kind?: ChangeKind,
  options: DiffOptions = {},
): string[] {
  if (isOpen(state)) return diffLines(diff, style, options)
  const hasWritten = state === 'ACTIVE' || state === 'ROLLED_BACK'
  const heading = hasWritten ? 'What it wrote:' : 'What it would have written:'
  if (isShownAsDiff(state, kind))
    return [style.dim(heading), ...diffLines(diff, style, { wholeHint: options.wholeHint })]
  // The old values are those of today, which say nothing about a closed change.
  const { files, rows } = splitIntoFiles(
    diff.map(({ before: _current, ...item }) => item),
    true,
  )
  const written = (item: ShownDiff): string[] => writtenLines([item], style)
  return [
    style.dim(heading),
    ...files.flatMap((file) => writtenFileLines(file, style)),
    ...describedLines(rows, options.pastDiff ?? [], written, style, options),
  ]
}

export function writtenLines(diff: readonly ShownDiff[], style: Style): string[] {
  return diff.flatMap(({ path, after, missing }) => {
    if (missing !== undefined) return missingLine(path, style)
    return after === undefined
      ? [`${style.red(escapeLine(path))} (deletes it)`]
      : [style.green(escapeLine(path)), ...linesOf(after).map((line) => `    ${line}`)]
  })
}

/** Renders the writes of a change's own rollback plan, each document followed by how it differs from the change's. */
export function planLines(
  diff: readonly ShownDiff[],
  planned: readonly ShownDiff[],
  style: Style,
  { defaults }: DiffOptions,
): string[] {
  const described = sentencesOf(planDiff(diff, planned), { timeText, defaults })
  return planned.flatMap((item) => [
    ...writtenLines([item], style),
    ...sentenceLines(described.get(item.path) ?? item.delivery ?? [], style),
  ])
}

function missingLine(path: string, style: Style): string {
  return `${style.red(`? ${escapeLine(path)}`)}  (the node did not send the new value)`
}

/** What a document under `/sys/` has held is a protection, so it is never folded. */
function detailAt(path: string, detail: Detail = 'whole'): Detail {
  return isSystemPath(path) ? 'whole' : detail
}

function itemLines(item: ShownDiff, style: Style, notes: FileNotes): string[] {
  const findings = notes.findings?.filter(({ path }) => path === item.path)
  const detail = detailAt(item.path, notes.detail)
  const { before, after, unverified, missing } = item
  if (missing !== undefined) return [missingLine(item.path, style)]
  if (unverified !== undefined) return unverifiedLines(item, unverified, style)
  const path = escapeLine(item.path)
  if (before === undefined && after === undefined)
    return [`${style.yellow(`- ${path}`)}  (deletes it, but it does not exist)`]
  if (before === undefined) {
    return differenceLines(style.green(`+ ${path}`), wholeContent(after), style, findings)
  }
  const revision = style.dim(`  (index ${item.modRevision})`)
  if (after === undefined) {
    const old = marked(linesOf(before), '-', style.red)
    return [style.red(`- ${path}`) + revision, goneLine(old.length, style, detail) ?? old].flat()
  }
  if (isSameWritten(before, after)) return [`= ${path}${revision}  unchanged`]
  const head = style.yellow(`~ ${path}`) + revision
  const retyped = retypedText(before, after)
  const warning = retyped === undefined ? [] : [`  ${style.yellow('warning')}: ${retyped}`]
  if (after.kind === 'sealed' && contentLine(before) === contentLine(after)) {
    const line = exactLine(after).replace(/ (#\w+)$/, ', replaced $1')
    return [head, ...marked([line], '~', style.yellow), ...warning]
  }
  return [
    ...differenceLines(head, compareContents(before, after), style, findings, detail),
    ...warning,
  ]
}

function unverifiedLines({ path, after }: ShownDiff, why: string, style: Style): string[] {
  const warning = `  ${style.yellow('warning')}: ${unverifiedText(why, after === undefined)}`
  if (after === undefined) return [`${style.red(`- ${escapeLine(path)}`)}  (deletes it)`, warning]
  const whole = wholeContent(after)
  return [...differenceLines(style.yellow(`~ ${escapeLine(path)}`), whole, style), warning]
}

function linesOf(content: PresentedContent | undefined): string[] {
  if (content === undefined) return []
  return 'value' in content ? fieldLines(content.value) : [exactLine(content)]
}

function marked(
  lines: readonly string[],
  mark: string,
  colour: (text: string) => string,
): string[] {
  return lines.map((line) => colour(`    ${mark} ${line}`))
}

type WriteDifference = RevisionDifference['writes'][number]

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
  const was = before && writtenLine(before)
  const is = writtenLine(after)
  if (was === undefined && isContent(after) && hasFields(after)) {
    return [`  ${name}:`, ...marked(linesOf(after), '+', style.green)]
  }
  if (was === undefined) return [`  ${name}: ${is} (added)`]
  // Only the full diff points out look-alike characters, so the short form is limited to ASCII.
  const isShort = was.length + is.length <= shortColumns && /^[ -~]*$/.test(was + is)
  const isFlat = !hasFields(before) && !hasFields(after)
  if ((isShort && isFlat) || !isContent(before) || !isContent(after))
    return [`  ${name}: ${was} -> ${is}`]
  const [, ...lines] = diffLines([{ path, modRevision: 0, before, after }], style)
  return [`  ${name}:`, ...lines]
}

/** The maximum combined width of both values in the short form. */
const shortColumns = 60

type StoredContent = Exclude<WrittenContent, { readonly kind: 'deleted' | 'missing' }>

function isContent(written: WrittenContent | undefined): written is StoredContent {
  return written !== undefined && written.kind !== 'deleted' && written.kind !== 'missing'
}

function writtenLine(written: WrittenContent): string {
  return written.kind === 'missing' ? '(value not available)' : exactLine(written)
}
