/** The summary of a risk report. `Differences` shows the findings about a path beside their lines. */
import type { ComponentChildren } from 'preact'
import { basisFacts, escapeLine, unevaluatedTexts, verdictText } from '../../client/review/index.js'
import type { Finding, RiskReport } from '../../risk/index.js'
import { Badge } from '../parts/badge.js'
import { Panel } from '../parts/layout.js'
import { capitalised } from '../parts/phrases.js'
import { RiskFindings, toneOfRating } from '../parts/risk-findings.js'
import { Facts } from '../parts/table.js'

export function RiskSummary({
  report,
  paths,
  children,
}: {
  readonly report: RiskReport
  readonly paths: readonly string[]
  /** The source of the report. */
  readonly children?: ComponentChildren
}) {
  const { rating, basis, findings, omitted, reasons, wayBack: rollback } = report
  const verdict = verdictText(report)
  const unevaluated = unevaluatedTexts(basis)
  const facts = basisFacts(basis)
  const isBeside = ({ path }: Finding): boolean => path !== undefined && paths.includes(path)
  return (
    <Panel title="Risk" class="risk" actions={children}>
      <p>
        <Badge tone={toneOfRating[rating]}>{rating}</Badge>{' '}
        <span>
          {verdict !== undefined && `${capitalised(verdict)}. `}
          {findings.length > 0 && countText(findings)}
          {omitted > 0 && ` ${omitted} more are not in the report.`}
        </span>
      </p>
      <RiskFindings findings={findings.filter((finding) => !isBeside(finding))} hasPaths />
      {rollback.stays.length > 0 && (
        <p>A rollback cannot restore {rollback.stays.map(escapeLine).join(', ')}.</p>
      )}
      {facts.length + reasons.length > 0 && (
        <details>
          <summary>What the report went by</summary>
          <Facts
            label="What the report went by"
            rows={[
              unevaluated.length === 0
                ? null
                : ['Not evaluated', unevaluated.map((text) => <p key={text}>{text}</p>)],
              ...facts.map(([name, text]) => [capitalised(name), text] as const),
            ]}
          />
          {reasons.map(({ meaning, logOddsMilli }) => (
            <p key={meaning} class="quiet">
              {logOddsMilli > 0 ? 'Raises' : 'Lowers'} the learned risk: {escapeLine(meaning)}
            </p>
          ))}
        </details>
      )}
    </Panel>
  )
}

function countText(findings: readonly Finding[]): string {
  if (findings.length === 1) return '1 finding.'
  const counts = (['high', 'medium', 'low'] as const).flatMap((level) => {
    const { length } = findings.filter(({ severity }) => severity === level)
    const word = level === 'low' ? `note${length === 1 ? '' : 's'}` : level
    return length === 0 ? [] : `${length} ${word}`
  })
  return `${findings.length} findings: ${counts.join(', ')}.`
}
