import { escapeLine } from '../../client/review/index.js'
import type { Finding, Severity } from '../../risk/index.js'

export const toneOfSeverity = {
  low: 'plain',
  medium: 'warn',
  high: 'bad',
} as const satisfies Record<Severity, string>

/** What an analyser has found, in the words that it signed. `hasPaths`: they do not stand beside their values. */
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
      {findings.map(({ ruleId, severity, path, message, advice }, at) => (
        <li key={at} class={severity}>
          <strong>{severity} risk</strong>
          <p>
            {hasPaths && path !== undefined && <code>{escapeLine(path)}: </code>}
            {escapeLine(message)}
          </p>
          <p class="quiet">
            {escapeLine(advice)} <code class="small">{escapeLine(ruleId)}</code>
          </p>
        </li>
      ))}
    </ul>
  )
}
