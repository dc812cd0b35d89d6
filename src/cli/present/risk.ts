import { isOpen } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { timeText } from '../../base/time-text.js'
import { counted } from '../../base/wording.js'
import type { Reviewed } from '../../client/changes/index.js'
import { openReport } from '../../client/api/index.js'
import {
  basisFacts,
  briefVerdictText,
  severityText,
  signedLabel,
  signedRating,
  unevaluatedTexts,
  verdictText,
} from '../../domain/risk/words/index.js'
import { repeats, sentencesOf } from '../../domain/review/index.js'
import { shownReport } from '../../domain/changes/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import {
  readReport,
  riskLabel,
  type Finding,
  type Rating,
  type RiskReport,
  type Severity,
} from '../../domain/risk/index.js'
import { asJson, type Json } from '../../core/signing/index.js'
import type { Detail } from '../output.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { joinCommon } from './common-findings.js'

type Paths = ReadonlySet<string | undefined>

/** The diff that is printed above a report. */
type DiffAbove = Pick<Reviewed, 'diff' | 'defaults'>

/** The findings about `placed` paths are only counted, because they stand at the lines of a file. */
export function riskLines(
  change: ChangeView,
  style: Style,
  detail: Detail,
  placed: Paths = new Set(),
  above?: DiffAbove,
): string[] {
  const isStillOpen = isOpen(change)
  const view = shownReport(change)
  if (view === undefined) {
    if (!isStillOpen || change.tier === 'none') return []
    return [
      'Risk: no report yet. Wait a moment: an approval signed before the report will not count.',
    ]
  }
  const late = view.counts ? '' : '; it came too late and does not change the required approvals'
  const head = `Risk: ${coloured(signedRating(view), style, signedLabel(view))} (by ${escapeLine(view.person)}${late})`
  const report = readReport(openReport(view).report)
  if (report === null) return [head, '  the details of the report are not available']
  return reportLines[detail](head, report, style, placed, isStillOpen ? above : undefined)
}

export function riskJson(change: ChangeView): Json {
  const view = shownReport(change)
  if (view === undefined) return null
  const { person, tier, counts } = view
  const report = asJson(readReport(openReport(view).report))
  return { person, tier, rating: signedRating(view), counts, report }
}

/** Renders the unsigned report of a preview. */
export function previewLines(
  json: Json,
  style: Style,
  detail: Detail,
  placed: Paths = new Set(),
  above?: DiffAbove,
): string[] {
  const report = readReport(json)
  if (report === null) return []
  return reportLines[detail](
    `Risk: ${coloured(report.rating, style, riskLabel(report.tier, report))}`,
    report,
    style,
    placed,
    above,
  )
}

/** What the question before a signature repeats of a report. */
export interface RiskGist {
  readonly tier?: Severity
  readonly rating?: Rating
  /** The most severe finding. */
  readonly worst?: Finding
}

export function gistOf(change: ChangeView): RiskGist {
  const view = shownReport(change)
  if (view === undefined) return {}
  return { ...gistIn(openReport(view).report), tier: view.tier, rating: signedRating(view) }
}

/** A report lists its most severe finding first. */
export function gistIn(json: Json | undefined): RiskGist {
  const report = readReport(json)
  return definedFields({
    tier: report?.tier,
    rating: report?.rating,
    worst: report?.findings[0],
  })
}

const reportLines = { brief: briefLines, whole: wholeLines } as const

const briefNotesMax = 2

/** Most edits follow a bake and have a reader. The state says if a bake blocks. */
const usualNotes: ReadonlySet<string> = new Set(['conflict.bake', 'impact.blast-radius'])

/** Every finding above a note is shown. */
function briefFindings(findings: readonly Finding[]): readonly Finding[] {
  const notes = findings.filter(
    ({ severity, ruleId }) => severity === 'low' && !usualNotes.has(ruleId),
  )
  return [
    ...findings.filter(({ severity }) => severity !== 'low'),
    ...notes.slice(0, briefNotesMax),
  ]
}

/** Returns the findings of a report that are shown at this level of detail. */
export function shownFindings(json: Json | undefined, detail: Detail): readonly Finding[] {
  const findings = readReport(json)?.findings ?? []
  return detail === 'brief' ? joinCommon(briefFindings(findings)) : findings
}

function withoutRepeats(findings: readonly Finding[], above?: DiffAbove): readonly Finding[] {
  if (above === undefined) return findings
  const said = sentencesOf(above.diff, { timeText, defaults: above.defaults })
  return findings.filter(
    (one) => !(said.get(one.path ?? '') ?? []).some((sentence) => repeats(one, sentence)),
  )
}

function briefLines(
  head: string,
  report: RiskReport,
  style: Style,
  placed: Paths,
  above?: DiffAbove,
): string[] {
  const { findings, omitted, reasons, rating, wayBack: rollback, basis } = report
  const kept = briefFindings(findings)
  const shown = joinCommon(withoutRepeats(kept, above))
  const left = findings.length - kept.length
  const summary = [
    head,
    placedText(shown, placed),
    briefVerdictText(report) ?? [],
    basisFacts(basis).flatMap(([name, text]) => (name === 'not read' ? `${name}: ${text}` : [])),
    left === 0 ? [] : `--verbose adds ${counted(left, 'note')}`,
  ]
  // The model's reasons matter only where no finding accounts for the rating.
  const isLearned = (rating === 'medium' || rating === 'high') && findings[0]?.severity !== rating
  return [
    summary.flat().join('; '),
    ...shown
      .filter(({ path }) => !placed.has(path))
      .map((finding) => `  ${advisedText(finding, style)}`),
    ...(omitted === 0 ? [] : [`  and ${omitted} more`]),
    ...(isLearned ? reasonLines(reasons, style) : []),
    ...(rollback.stays.length === 0
      ? []
      : [`  not reversible: ${shortHashes(rollback.stays.map(escapeLine).join(', '))}`]),
  ]
}

function reasonLines(reasons: RiskReport['reasons'], style: Style): string[] {
  return reasons.map(({ meaning, logOddsMilli }) => {
    const way = logOddsMilli > 0 ? 'raises' : 'lowers'
    return style.dim(`  ${way} the learned risk: ${escapeLine(meaning)}`)
  })
}

function wholeLines(head: string, report: RiskReport, style: Style, placed: Paths): string[] {
  const { findings, omitted, reasons, wayBack: rollback, basis } = report
  const verdict = verdictText(report)
  const { restores, stays } = rollback
  return [
    [head, ...placedText(findings, placed)].join('; '),
    ...findings
      .filter(({ path }) => !placed.has(path))
      .flatMap((finding) => [
        `  ${findingText(finding, style)}`,
        ...(finding.advice === '' ? [] : [`    ${escapeLine(finding.advice)}`]),
      ]),
    ...(omitted === 0 ? [] : [`  and ${omitted} more`]),
    ...(verdict === undefined ? [] : [`  ${verdict}`]),
    ...unevaluatedTexts(basis).map((text) => `    ${shortHashes(text)}`),
    ...basisFacts(basis).map(([name, text]) => `  ${name}: ${text}`),
    ...reasonLines(reasons, style),
    stays.length === 0
      ? `  reversible: ${counted(restores, 'path')}`
      : restores === 0
        ? `  not reversible: ${stays.map(escapeLine).join(', ')}`
        : `  reversible: ${counted(restores, 'path')}, but not ${stays.map(escapeLine).join(', ')}`,
  ]
}

function placedText(findings: readonly Finding[], placed: Paths): readonly string[] {
  const { length } = findings.filter(({ path }) => placed.has(path))
  return length === 0 ? [] : [`${counted(length, 'finding')} marked with ! above`]
}

export const advisedText = (finding: Finding, style: Style): string =>
  `${findingText(finding, style)} ${escapeLine(finding.advice)}`.trimEnd()

function findingText({ ruleId, severity, path, message }: Finding, style: Style): string {
  const place = path === undefined ? '' : ` ${shortHashes(escapeLine(path))}`
  return `${coloured(severity, style, severityText(severity))}${place}: ${shortHashes(escapeLine(message))} ${style.dim(`(${escapeLine(ruleId)})`)}`
}

/** Shortens hashes to eight digits, enough to tell them apart. The diff shows the full path. */
export function shortHashes(text: string): string {
  return text.replace(/\b([0-9a-f]{8})[0-9a-f]{56}\b/g, '$1...')
}

function coloured(rating: Rating, style: Style, text: string): string {
  if (rating === 'high') return style.red(text)
  return rating === 'medium' ? style.yellow(text) : text
}
