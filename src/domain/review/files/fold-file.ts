/** Puts findings at the lines of a file, and folds the lines that are far from any change, finding or comment. */
import type { Path } from '../../../core/approval/index.js'
import { groupedBy } from '../../../base/grouped-by.js'
import type { Finding } from '../../risk/index.js'
import { isOfCheck } from '../../checks/index.js'
import { foldLines } from '../../differences/index.js'
import { escapeLine } from '../../wording/index.js'
import { lineAbout, lineOfCheck } from '../../risk/words/index.js'
import type { FileLine, ShownFile } from './shown-files.js'

export interface FileRow extends FileLine {
  readonly findings: readonly Finding[]
  /** Set on the last changed line of a written setting, where its comments stand. */
  readonly anchors: Path | undefined
}

export interface Fold {
  readonly folded: readonly FileRow[]
  /** The section of the line after the fold, safe to print. Empty at the top level. */
  readonly section: string
}

export interface FoldedFile {
  readonly rows: readonly (FileRow | Fold)[]
  /** Findings about the file as a whole. */
  readonly rest: readonly Finding[]
}

interface Folding {
  readonly findings: readonly Finding[]
  readonly contextLines: number
  /** Keeps only the changes of these paths in view. */
  readonly only?: ReadonlySet<Path> | undefined
}

export function foldFile(
  { lines, writes, ownRows }: ShownFile,
  { findings, contextLines, only }: Folding,
): FoldedFile {
  const written = new Set<Path | undefined>(writes.map(({ path }) => path))
  const byPath = groupedBy(lines, ({ path }) => path)
  const anchors = new Map(
    Array.from(written, (path) => [path, byPath.get(path)?.findLast(({ mark }) => mark !== ' ')]),
  )
  const bySubject = groupedBy(lines, ({ about }) => about)
  // A linter may blame a line that the change leaves as it is.
  const belongs = (finding: Finding): boolean =>
    written.has(finding.path) ||
    (isOfCheck(finding) && bySubject.has(finding.path ?? '') && !ownRows.has(finding.path ?? ''))
  const byLine = groupedBy(findings.filter(belongs), (finding) => {
    const members = (bySubject.get(finding.path ?? '') ?? []).map((line) => ({
      line,
      member: line.member,
    }))
    if (isOfCheck(finding)) return lineOfCheck(finding, members) ?? members.at(-1)?.line
    return lineAbout(finding, members) ?? anchors.get(finding.path)
  })
  const annotated = lines.map((line) => ({
    findings: byLine.get(line) ?? [],
    anchors: anchors.get(line.path) === line ? line.path : undefined,
    ...line,
  }))
  const matters = (row: FileRow): boolean =>
    (row.mark !== ' ' || row.findings.length > 0) && only?.has(row.path ?? '') !== false
  const rows = foldLines(annotated, matters, contextLines).map((row, at, all) => {
    if (!('leftOut' in row)) return row
    const next = all[at + 1]
    return { folded: row.lines, section: next && 'section' in next ? escapeLine(next.section) : '' }
  })
  return { rows, rest: byLine.get(undefined) ?? [] }
}
