import { isOpen } from '../../approval/index.js'
import { openReport } from '../../client/index.js'
import { shownReport } from '../../client/review/index.js'
import type { ChangeView } from '../../state-machine/index.js'
import { readReport, type Finding, type RiskReport, type Severity } from '../../risk/index.js'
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
  const head = `Risk: ${tierText(view.tier, style)} (by ${escapeLine(view.person)}${late})`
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
  return { person, tier, counts, report }
}

/** Renders the unsigned report of a preview. */
export function previewLines(json: Json, style: Style): string[] {
  const report = readReport(json)
  if (report === null) return []
  return [`Risk: ${tierText(report.tier, style)}`, ...reportLines(report, style)]
}

export function worstFinding(change: ChangeView): Finding | undefined {
  const view = shownReport(change)
  return view === undefined ? undefined : worstIn(openReport(view).report)
}

/** A report lists its most severe finding first. */
export function worstIn(json: Json | undefined): Finding | undefined {
  return readReport(json)?.findings[0]
}

function reportLines(report: RiskReport, style: Style): string[] {
  const { findings, omitted, reasons, wayBack } = report
  const { restores, stays } = wayBack
  return [
    ...findings.flatMap((finding) => findingLines(finding, style)),
    ...(omitted === 0 ? [] : [`  and ${omitted} more`]),
    ...(findings.length === 0 ? ['  no findings'] : []),
    ...reasons.map(({ meaning, logOddsMilli }) => {
      const way = logOddsMilli > 0 ? 'raises' : 'lowers'
      return style.dim(`  ${way} the learned risk: ${escapeLine(meaning)}`)
    }),
    stays.length === 0
      ? `  reversible: ${paths(restores)}`
      : `  reversible: ${paths(restores)}, but not ${stays.map(escapeLine).join(', ')}`,
  ]
}

function findingLines({ ruleId, severity, path, message, advice }: Finding, style: Style) {
  const place = path === undefined ? '' : ` ${shortHashes(escapeLine(path))}`
  return [
    `  ${tierText(severity, style)}${place}: ${shortHashes(escapeLine(message))} ${style.dim(`(${escapeLine(ruleId)})`)}`,
    ...(advice === '' ? [] : [`    ${escapeLine(advice)}`]),
  ]
}

/** Shortens hashes to eight digits, enough to tell them apart. The diff shows the full path. */
export function shortHashes(text: string): string {
  return text.replace(/\b([0-9a-f]{8})[0-9a-f]{56}\b/g, '$1...')
}

function paths(count: number): string {
  return count === 1 ? '1 path' : `${count} paths`
}

function tierText(tier: Severity, style: Style): string {
  if (tier === 'low') return tier
  return tier === 'high' ? style.red(tier) : style.yellow(tier)
}
