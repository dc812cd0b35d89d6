/** Words the status and the comment of a pull request. Users' text appears only in code blocks. */
import { isAtOrBelow, isLayoutPath, isOpen, type ChangeState } from '../../core/approval/index.js'
import { usage } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import type { OpenChange } from '../../client/changes/index.js'
import { codeBlock, forgeLimits, type Report } from '../../tasks/pull-requests/forge/index.js'
import { maskSecrets, pathsWithSecrets } from '../../tasks/file-sync/index.js'
import { openReport } from '../../client/api/index.js'
import { briefVerdictText, severityText, signedLabel } from '../../domain/risk/words/index.js'
import { editNeighbours } from '../../domain/differences/index.js'
import { findingsOfChecks } from '../../domain/checks/index.js'
import { findingsOfMarks } from '../../domain/review/index.js'
import { lackingText, lacksApprovals, shownReport } from '../../domain/changes/index.js'
import { findingsOfTrials, speaksAgainst, trialGist } from '../../domain/trials/index.js'
import { readReport, startWarningGist } from '../../domain/risk/index.js'
import { shortCode, type Json } from '../../core/signing/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { proseBytesMax, summaryOf, quotableTrials } from '../../tasks/pull-requests/index.js'
import { changeLines } from '../present/diff.js'
import { explanationLines } from '../present/state.js'
import { escapeLine, plainStyle } from '../terminal-text.js'
import { trialLines } from '../present/trials.js'

export interface PullRequestReportOptions {
  /** The address of a node's page. */
  readonly page?: string | undefined
  /** Lines of plain text that come first. */
  readonly notes?: readonly string[]
  /** The paths of the settings in the pull request's files. */
  readonly inFiles?: ReadonlySet<string>
  readonly nowMs?: number
}

/** Each of the four short blocks may take this much. The difference takes the rest. */
const blockBytesMax = 6000

export function changeReport(found: OpenChange, options: PullRequestReportOptions = {}): Report {
  const { change, reviewed } = found
  const { page, inFiles, notes = [], nowMs = Date.now() } = options
  const id = shortId(change.changeId)
  const view = shownReport(change)
  const report = view === undefined ? null : (openReport(view).report ?? null)
  const secrets = pathsWithSecrets(reviewed.diff, [report])
  // Those who read the pull request may have no right to the values that are not in its files.
  const diff = editNeighbours(maskSecrets(reviewed.diff, secrets), (neighbours) =>
    neighbours.filter(({ path }) => isLayoutPath(path) || inFiles?.has(path)),
  )
  const masked = new Set(
    diff.flatMap((item, at) =>
      item.before === reviewed.diff[at]?.before && item.after === reviewed.diff[at]?.after
        ? []
        : item.path,
    ),
  )
  const label = view === undefined ? 'no report' : signedLabel(view)
  const link = page === undefined ? undefined : linkOf(page, change)
  const { state, words } = standingOf(change)
  const quotable = withoutQuotes(change, masked)
  const known = [...change.paths, ...(inFiles ?? [])]
  const showsPath = (path: string | undefined): boolean =>
    path !== undefined && known.some((each) => isAtOrBelow(each, path))
  const correction = 'Correct the files and push again, or close the pull request.'
  const standing = explanationLines(quotable, {
    style: plainStyle,
    nowMs,
    showsPath,
    correction,
    isActivatedByMerge: true,
  })
  const trials = quotableTrials(change, showsPath, masked.size > 0)
  const tried = isOpen(change) ? trialGist(trials) : undefined
  const gist = tried === undefined ? '' : ` (${tried})`
  // The list below has these too, because a long difference is cut.
  const findings = [
    ...(readReport(report)?.findings.filter(({ path = '' }) => !masked.has(path)) ?? []),
    ...findingsOfTrials(change).filter(({ path }) => masked.size === 0 && showsPath(path)),
    ...findingsOfChecks(quotable).filter(({ path }) => showsPath(path)),
  ]
  // The report may not be there yet, and it hides its text about a secret. These warnings quote no value.
  const stops = (change.warnings ?? []).filter((text) => startWarningGist(text) !== undefined)
  const undone = findingsOfMarks(reviewed.rationale).map(
    ({ path = '', message }) => `${path}: ${message}`,
  )
  const risk = [...[...stops, ...undone].map(escapeLine), ...findingLines(report, masked)]
  const { notes: times = [], warnings = [] } = change.timing ?? {}
  const timing = [...warnings.map((text) => `warning: ${text}`), ...times].map(escapeLine)
  const diffBytesMax = forgeLimits.commentBytesMax - 4 * blockBytesMax - proseBytesMax
  const parts = [
    `### Countersign: ${stateWords[change.state]}`,
    `Change \`${id}\`, revision ${reviewed.body.revision}, fingerprint \`${shortCode(reviewed.contentDigest)}\`.`,
    link === undefined ? `Review it with \`countersign show ${id}\`.` : `[Review it](<${link}>).`,
    ...blockOf(notes),
    ...(trials.length === 0
      ? []
      : [trials.some(speaksAgainst) ? '**Trial: read this first**' : '**Trial**']),
    ...blockOf(trialLines(change, { style: plainStyle }, trials)),
    '**Difference**',
    codeBlock(
      changeLines(diff, plainStyle, change.state, undefined, { findings }).map(markFirst),
      diffBytesMax,
      'diff',
    ),
    `**Risk: ${label}**`,
    ...blockOf(risk),
    ...(isOpen(change) ? ['**Approvals**'] : []),
    ...blockOf([...standing, ...timing]),
    'This comment only informs. Signatures decide: read the change itself before you sign.',
  ]
  return {
    state,
    summary: summaryOf(`Change ${id}${gist} ${words}`),
    ...(link !== undefined && { link }),
    comment: parts.join('\n\n'),
  }
}

const stateWords: Readonly<Record<ChangeState, string>> = {
  OPEN: 'waits for approval',
  APPROVED: 'approved',
  ACTIVE: 'active',
  ROLLED_BACK: 'rolled back',
  REJECTED: 'rejected',
  WITHDRAWN: 'withdrawn',
  EXPIRED: 'expired',
  STALE: 'stale',
  SUPERSEDED: 'superseded',
  VOIDED: 'voided',
}

/** A status is green only if a merge can activate the change now, or has done so. */
function standingOf(change: ChangeView): { state: Report['state']; words: string } {
  const { state, explanation } = change
  const [obstacle] = explanation.blocked
  if (state === 'ACTIVE' || (state === 'APPROVED' && obstacle === undefined)) {
    return { state: 'success', words: `is ${stateWords[state]}` }
  }
  if (!isOpen(state)) return { state: 'failure', words: `is ${stateWords[state]}` }
  if (obstacle === undefined) return { state: 'pending', words: stateWords.OPEN }
  const words = explanation.blocked.some(lacksApprovals)
    ? `needs ${lackingText(explanation)}`
    : `is blocked (${obstacle.code})`
  return { state: 'pending', words }
}

/** A finding can quote a value, so its text is left out where the difference masks one. */
function findingLines(json: Json, masked: ReadonlySet<string>): string[] {
  const report = readReport(json)
  if (report === null) return []
  const lines = report.findings.map(({ severity, path, message, ruleId }) => {
    const place = path === undefined ? '' : ` ${escapeLine(path)}`
    const mayQuote = path === undefined ? masked.size > 0 : masked.has(path)
    const text = mayQuote ? '' : `: ${escapeLine(message)}`
    return `${severityText(severity)}${place}${text} (${escapeLine(ruleId)})`
  })
  const more = report.omitted === 0 ? [] : [`and ${report.omitted} more`]
  return [...lines, ...more, briefVerdictText(report) ?? []].flat()
}

/** The refusal of a schema and the text of a check can quote a value too. */
function withoutQuotes(change: ChangeView, masked: ReadonlySet<string>): ChangeView {
  if (masked.size === 0) return change
  const blocked = change.explanation.blocked.map((each) =>
    each.code === 'SCHEMA_INVALID' ? { ...each, message: 'A schema refuses a value.' } : each,
  )
  const checks = (change.checks ?? []).map((check) => ({
    ...check,
    results: check.results.map((result) => ({ ...result, detached: [] })),
  }))
  return { ...change, checks, explanation: { ...change.explanation, blocked } }
}

/** A forge colours a line of a difference by its first character. A dash further in starts an item of YAML. */
function markFirst(line: string): string {
  return line.replace(/^( {4})([+-]) /, '$2$1 ')
}

function blockOf(lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : [codeBlock(lines, blockBytesMax)]
}

/** GitLab takes a link of 255 characters. */
function linkOf(page: string, { changeId }: ChangeView): string {
  const url = URL.canParse(page) ? new URL(page) : undefined
  const base = url === undefined ? '' : `${url.origin}${url.pathname.replace(/\/?$/, '/')}`
  if (!/^https?:\/\/[^\s<>\\]{1,200}$/.test(base)) {
    throw usage('The address of the page is not valid.', 'Give one like https://node1.example/.')
  }
  return `${base}#/changes/${changeId}`
}
