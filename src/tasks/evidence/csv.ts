/** The list as CSV (RFC 4180) in which a spreadsheet finds nothing to compute or convert. */
import { timeText } from '../../base/time-text.js'
import { isRoutine, type EvidenceRow } from './rows.js'
import type { CheckedEvidence } from './check-proof.js'

const time = (ms: number | null | undefined): string =>
  ms === null || ms === undefined ? '' : timeText(ms).replace(' ', 'T')

/** An id such as `1234e567…` would be read as a number, so it is written as the log's subject. */
const change = (id: string | null | undefined): string =>
  (id ?? '') === '' ? '' : `change/${id ?? ''}`

const list = (items: readonly string[] = []): string => asText(items.join(', '))

const columns: Readonly<Record<string, (row: EvidenceRow) => string>> = {
  change: (row) => change(row.changeId),
  event: (row) => row.event,
  kind: (row) => row.kind,
  title: (row) => asText(row.title),
  paths: (row) => list(row.paths),
  difference: (row) => asText(row.difference),
  author: (row) => asText(row.author),
  other_authors: (row) => list(row.otherAuthors),
  approvers: (row) => list(row.approvers),
  requested_by: (row) => list(row.requestedBy),
  rules: (row) => list(row.rules),
  risk: (row) => row.risk,
  ticket: (row) => asText(row.ticket),
  proposed_at: (row) => time(row.proposedAt),
  approved_at: (row) => time(row.approvedAt),
  effective_at: (row) => time(row.at),
  emergency: (row) => (row.kind === '' ? '' : row.kind === 'emergency' ? 'yes' : 'no'),
  ratification: (row) => row.ratification,
  ratified_by: (row) => list(row.ratified?.by),
  ratified_at: (row) => time(row.ratified?.at),
  rolled_back_at: (row) => time(row.rolledBack?.at),
  rolled_back_by: (row) => list(row.rolledBack?.by),
  rolled_back_in: (row) => change(row.rolledBack?.changeId),
  rolls_back: (row) => change(row.rollsBack),
  receipt: (row) => row.receipt,
  leaf: (row) => String(row.leaf),
  reason: (row) => asText(row.reason),
}

const routineColumns: typeof columns = {
  standing_approval: (row) => asText(row.standing?.name ?? ''),
  standing_change: (row) => change(row.standing?.changeId),
  standing_approvers: (row) => list(row.standing?.approvers),
  lasts: (row) => asText(row.lasts ?? ''),
  ended_at: (row) => time(row.ended?.at),
  ended_by: (row) => list(row.ended?.by),
}

/** Words that a spreadsheet turns into a truth value or a date. */
const converted =
  /^(?:true|false|(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)\p{L}*[\s\d./,-]*\d)\s*$/iu

/**
 * Puts an apostrophe before a text that does not begin with a letter or a slash, which covers formulas, numbers and most
 * dates. Where the list separator is a semicolon, a spreadsheet starts a cell after each one, whatever the quotes.
 */
export function asText(text: string): string {
  const inner = text.replace(/;(?=[\s"]*[=+\-@＝＋－＠])/g, ";'")
  return /^(?:[\p{L}/]|$)/u.test(text) && !converted.test(text) ? inner : `'${inner}`
}

function lineOf(cells: readonly string[]): string {
  return `${cells.map((cell) => `"${cell.replaceAll('"', '""')}"`).join(',')}\r\n`
}

/** Yields one line at a time. Without the byte order mark, Excel would not read the file as UTF-8. */
export function* csvLines({ rows, hasReasons }: CheckedEvidence): Generator<string> {
  const all = { ...columns, ...(rows.some(isRoutine) && routineColumns) }
  const shown = Object.entries(all).filter(([name]) => hasReasons || name !== 'reason')
  yield `\uFEFF${lineOf(shown.map(([name]) => name))}`
  for (const row of rows) yield lineOf(shown.map(([, cell]) => cell(row)))
}

/** Yields a line for each path of each row. It is a file of its own, because released builds must derive the same list. */
export function* differenceCsvLines({ rows }: CheckedEvidence): Generator<string> {
  yield `\uFEFF${lineOf(['change', 'event', 'effective_at', 'path', 'before', 'after'])}`
  for (const { changeId, event, at, writes } of rows) {
    for (const { path, before, after } of writes)
      yield lineOf([change(changeId), event, time(at), asText(path), asText(before), asText(after)])
  }
}
