/** Selects the risk report to show. An approval names it by digest, so a node must not be able to choose another. */
import { decodeBody, featureLevelMax } from '../../core/approval/index.js'
import { messageDigest } from '../../core/signing/index.js'
import type { ChangeView, RiskReportView } from '../queries/index.js'

/**
 * Returns the report that an approval would name, or else the latest, which came too late to count. Tier and signer are
 * read from the signed bytes.
 */
export function shownReport({
  reports,
  riskDigest,
  contentDigest,
}: Pick<ChangeView, 'reports' | 'riskDigest' | 'contentDigest'>): RiskReportView | undefined {
  const ofThis = reports.flatMap((view) => {
    const { envelope } = view
    const decoded = decodeBody(envelope, featureLevelMax)
    if (decoded.kind === 'refused' || decoded.signed.word !== 'risk') return []
    const { body } = decoded.signed
    if (body.contentDigest !== contentDigest) return []
    const counts = messageDigest(envelope.type, envelope.body) === riskDigest
    return { ...view, tier: body.tier, person: body.person, counts }
  })
  return ofThis.find(({ counts }) => counts) ?? ofThis.at(-1)
}
