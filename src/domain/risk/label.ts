/** Sums up a report for people. The tier `low` only says that the rules found nothing, so no label calls a risk low. */
import { counted } from '../../base/wording.js'
import { ratingOf } from './basis/basis.js'
import type { RiskReport } from './report.js'
import type { Severity } from './subject.js'

/** Returns the words after "Risk:". The report is null if only its signed tier is known. */
export function riskLabel(
  tier: Severity,
  report: Pick<RiskReport, 'basis' | 'findings'> | null,
): string {
  if (tier !== 'low') {
    const rating = ratingOf(tier, report?.basis)
    if (rating === tier) return tier
    return `${rating === 'unknown' ? '' : `${rating}, `}counts as ${tier}`
  }
  if (report === null) return 'no details'
  const { findings } = report
  if (findings.length === 0) return 'no findings'
  const areMinor = findings.every(({ severity }) => severity === 'low')
  return areMinor ? 'notes only' : counted(findings.length, 'finding')
}

/** Says how much of a change the rules could evaluate. It names no path and quotes no value. */
export function coverageText({ basis, findings }: Pick<RiskReport, 'basis' | 'findings'>): string {
  if (basis === null) return 'this report does not say what it could evaluate'
  if (basis.harm !== undefined)
    return 'unseen content (sealed, long or hidden from its author) raises the tier for approvals'
  const { paths, evaluated, unevaluated } = basis
  if (evaluated === paths && unevaluated.length === 0)
    return `general rules checked ${counted(paths, 'path')}, which does not replace a review`
  const isSome = evaluated > 0 && evaluated < paths
  const share = isSome ? `${paths - evaluated} of its ${paths} paths` : 'this change'
  return `no rule could ${findings.length === 0 ? '' : 'fully '}evaluate ${share}`
}
