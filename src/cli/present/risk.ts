import { isOpen } from '../../approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { counted } from '../../base/wording.js'
import { openReport } from '../../client/index.js'
import {
  basisFacts,
  severityText,
  shownReport,
  signedRating,
  unevaluatedTexts,
  verdictText,
} from '../../client/review/index.js'
import type { ChangeView } from '../../queries/index.js'
import { readReport, type Finding, type Rating, type RiskReport } from '../../risk/index.js'
import type { Json } from '../../signing/index.js'
import { escapeLine, type Style } from '../terminal-text.js'

export function riskLines(change: ChangeView, style: Style): string[] {
  const isStillOpen = isOpen(change)
  const view = shownReport(change)
  if (view === undefined) {
    if (!isStillOpen || change.tier === 'none') return []
    return [
      'Risk: no report yet. Wait a moment: an approval signed before the report will not count.',
    ]
  }
  const late = view.counts ? '' : '; it came too late and does not change the required approvals'
  const head = `Risk: ${coloured(signedRating(view), style)} (by ${escapeLine(view.person)}${late})`
  const report = readReport(openReport(view).report)
  return [
    head,
    ...(report === null
      ? ['  the details of the report are not available']
      : reportLines(report, style)),
  ]
}

export function riskJson(change: ChangeView): Json {
  const view = shownReport(change)
  if (view === undefined) return null
  const { person, tier, counts } = view
  const report = readReport(openReport(view).report) as unknown as Json
  return { person, tier, rating: signedRating(view), counts, report }
}

/** Renders the unsigned report of a preview. */
export function previewLines(json: Json, style: Style): string[] {
  const report = readReport(json)
  if (report === null) return []
  return [`Risk: ${coloured(report.rating, style)}`, ...reportLines(report, style)]
}

/** What the question before a signature repeats of a report. */
export interface RiskGist {
  readonly rating?: Rating
  /** The most severe finding. */
  readonly worst?: Finding
}

export function gistOf(change: ChangeView): RiskGist {
  const view = shownReport(change)
  if (view === undefined) return {}
  return { ...gistIn(openReport(view).report), rating: signedRating(view) }
}

/** A report lists its most severe finding first. */
export function gistIn(json: Json | undefined): RiskGist {
  const report = readReport(json)
  return definedFields({ rating: report?.rating, worst: report?.findings[0] })
}

function reportLines(report: RiskReport, style: Style): string[] {
  const { findings, omitted, reasons, wayBack, basis } = report
  const verdict = verdictText(report)
  const { restores, stays } = wayBack
  return [
    ...findings.flatMap((finding) => findingLines(finding, style)),
    ...(omitted === 0 ? [] : [`  and ${omitted} more`]),
    ...(verdict === undefined ? [] : [`  ${verdict}`]),
    ...unevaluatedTexts(basis).map((text) => `    ${shortHashes(text)}`),
    ...basisFacts(basis).map(([name, text]) => `  ${name}: ${text}`),
    ...reasons.map(({ meaning, logOddsMilli }) => {
      const way = logOddsMilli > 0 ? 'raises' : 'lowers'
      return style.dim(`  ${way} the learned risk: ${escapeLine(meaning)}`)
    }),
    stays.length === 0
      ? `  reversible: ${counted(restores, 'path')}`
      : restores === 0
        ? `  not reversible: ${stays.map(escapeLine).join(', ')}`
        : `  reversible: ${counted(restores, 'path')}, but not ${stays.map(escapeLine).join(', ')}`,
  ]
}

function findingLines({ ruleId, severity, path, message, advice }: Finding, style: Style) {
  const place = path === undefined ? '' : ` ${shortHashes(escapeLine(path))}`
  return [
    `  ${coloured(severity, style, severityText(severity))}${place}: ${shortHashes(escapeLine(message))} ${style.dim(`(${escapeLine(ruleId)})`)}`,
    ...(advice === '' ? [] : [`    ${escapeLine(advice)}`]),
  ]
}

/** Shortens hashes to eight digits, enough to tell them apart. The diff shows the full path. */
export function shortHashes(text: string): string {
  return text.replace(/\b([0-9a-f]{8})[0-9a-f]{56}\b/g, '$1...')
}

function coloured(rating: Rating, style: Style, text: string = rating): string {
  if (rating === 'high') return style.red(text)
  return rating === 'medium' ? style.yellow(text) : text
}
