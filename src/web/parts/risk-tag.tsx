import { raisedRiskText } from '../../domain/risk/words/index.js'
import type { Rating } from '../../domain/risk/index.js'
import { toneOfRating } from './risk-findings.js'

/** Marks a raised tier or a missing report. Other changes get no tag, so that a tag is worth a look. */
export function RiskTag({
  risk,
  isAwaited,
}: {
  readonly risk: { readonly tier: string; readonly rating: Rating } | null
  readonly isAwaited: boolean
}) {
  if (risk === null) return isAwaited ? <span class="tag">no risk report</span> : null
  const text = raisedRiskText(risk)
  return text === undefined ? null : <span class={`tag ${toneOfRating[risk.rating]}`}>{text}</span>
}
