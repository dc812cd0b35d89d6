/** Renders the settings of a change as their file, with findings and comments at their lines. */
import { isLayoutPath } from '../../core/approval/index.js'
import {
  foldFile,
  splitIntoFiles,
  summarizeFile,
  type ShownFile,
} from '../../domain/review/index.js'
import { isOfCheck } from '../../domain/checks/index.js'
import type { ShownDiff } from '../../domain/differences/index.js'
import type { Finding } from '../../domain/risk/index.js'
import type { Detail } from '../output.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { checkNote } from './checks.js'
import { lineText, sentenceLines } from './diff-rows.js'
import { findRepeated, type Repeated } from './repeated-settings.js'
import { advisedText } from './risk.js'

/** A note is indented less than the lines of a file, so no value can pose as one. */
export interface FileNotes {
  readonly findings?: readonly Finding[]
  /** Returns the lines of the comments on a path. */
  readonly commentsOn?: (path: string) => readonly string[]
  /** `whole` if absent. */
  readonly detail?: Detail
  /** The files that the same review has printed already. */
  readonly above?: readonly ShownFile[]
}

/** Returns the paths whose findings and comments stand in a file, so that no list repeats them. */
export function pathsInFiles(diff: readonly ShownDiff[]): ReadonlySet<string> {
  return new Set(splitIntoFiles(diff).files.flatMap(({ writes }) => writes.map(({ path }) => path)))
}

const contextLines = 2
/** Without colours, changed words are pointed out in a further line. A short line needs none. */
const unmarkedColumnsMax = 40

export function fileLines(
  file: ShownFile,
  style: Style,
  { findings = [], commentsOn, above = [] }: FileNotes,
): string[] {
  const { rows, rest } = foldFile(file, { findings, contextLines })
  const marked = new Set(
    rows.flatMap((row) => ('folded' in row || row.findings.length === 0 ? [] : row.path)),
  )
  const repeated = findRepeated(
    file,
    above,
    (path) => marked.has(path) || (commentsOn?.(path) ?? []).length > 0,
  )
  const mark = file.lines.every((line) => line.mark === '+') ? '+' : '~'
  const head = (mark === '+' ? style.green : style.yellow)(`${mark} ${escapeLine(file.prefix)}`)
  const noteLine = ({ path: _atItsLine, ...finding }: Finding): string =>
    isOfCheck(finding) ? checkNote(finding, style) : `  ! ${advisedText(finding, style)}`
  return [
    head + style.dim(`  (${summarizeFile(file)})`),
    ...rest.map(noteLine),
    ...file.writes.flatMap(({ path }) => (isLayoutPath(path) ? (commentsOn?.(path) ?? []) : [])),
    ...rows.flatMap((row) => {
      if ('folded' in row) {
        const next = row.section && `, then in ${row.section}`
        return style.dim(`    ... ${row.folded.length} unchanged lines${next}`)
      }
      if (repeated?.paths.has(row.path ?? '')) return []
      const comments = row.anchors === undefined ? undefined : commentsOn?.(row.anchors)
      const isShort = row.parts.map(({ text }) => text).join('').length <= unmarkedColumnsMax
      return [
        ...lineText(row, style).slice(0, isShort ? 1 : 2),
        ...row.findings.map(noteLine),
        ...(comments ?? []),
      ]
    }),
    ...(repeated === undefined ? [] : [repeatedLine(file, repeated, style)]),
    ...sentenceLines(file.sentences, style),
  ]
}

function repeatedLine(file: ShownFile, { prefix, paths }: Repeated, style: Style): string {
  const names = Array.from(paths, (path) => escapeLine(path.slice(file.prefix.length)))
  return style.green(
    `  * ${paths.size} more are new, with the same values as in ${escapeLine(prefix)} above (--verbose prints them): ${names.join(', ')}`,
  )
}

/** Renders what a closed change wrote into a file. */
export function writtenFileLines({ prefix, lines, sentences }: ShownFile, style: Style): string[] {
  return [
    style.green(escapeLine(prefix)),
    ...lines.map(({ parts }) => `    ${parts.map(({ text }) => text).join('')}`),
    ...sentenceLines(sentences, style),
  ]
}
