import { checkLabel, isOfCheck } from '../../domain/checks/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { severityText } from '../../domain/risk/words/index.js'
import type { Finding, Rating } from '../../domain/risk/index.js'
import { Advice } from './advice.js'
import { Unbroken } from './diff-line.js'

export const toneOfRating = {
  unknown: 'plain',
  low: 'plain',
  medium: 'warn',
  high: 'bad',
} as const satisfies Record<Rating, string>

/** Identifies a finding on the page, so that a list can lead to it. */
export function findingKey({
  path = '',
  message,
}: {
  readonly path?: string | undefined
  readonly message: string
}): string {
  return `${path} ${message}`
}

/** Lists findings of the risk report, then of checks. Set `hasPaths` if they are not shown beside their values. */
export function RiskFindings({
  findings,
  hasPaths = false,
}: {
  readonly findings: readonly Finding[]
  readonly hasPaths?: boolean
}) {
  if (findings.length === 0) return null
  return (
    <ul class="risk-findings">
      {findings
        .filter((finding) => !isOfCheck(finding))
        .map(({ ruleId, severity, path, message, advice }, at) => (
          <li key={at} class={severity} data-finding={findingKey({ path, message })}>
            <strong>{severity === 'low' ? severityText(severity) : `${severity} risk`}</strong>
            <p>
              {hasPaths && path !== undefined && <code>{escapeLine(path)}: </code>}
              <Unbroken text={escapeLine(message)} />
            </p>
            <p class="quiet" title={ruleId}>
              <Advice of={escapeLine(advice)} />
            </p>
          </li>
        ))}
      {findings.filter(isOfCheck).map((finding, at) => (
        <li key={`check ${at}`} class={finding.severity}>
          <strong>{checkLabel(finding)}</strong>
          <p>
            <q>{escapeLine(finding.message)}</q>
          </p>
        </li>
      ))}
    </ul>
  )
}
