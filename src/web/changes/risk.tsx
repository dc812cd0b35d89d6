/** The summary of a risk report. `Differences` shows the findings about a path beside their lines. */
import type { ComponentChildren } from 'preact'
import { basisFacts, escapeLine, unevaluatedTexts, verdictText } from '../../client/review/index.js'
import type { Finding, RiskReport } from '../../risk/index.js'
import { Badge } from '../parts/badge.js'
import { Panel } from '../parts/layout.js'
import { capitalised } from '../parts/phrases.js'
import { RiskFindings, toneOfRating } from '../parts/risk-findings.js'
import { Facts } from '../parts/table.js'

/** With more paths than this, not all findings fit on the screen, so the summary links to them. */
const pathsInSight = 5
const jumpsMax = 8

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
  const { rating, basis, findings, omitted, reasons, wayBack } = report
  const verdict = verdictText(report)
  const unevaluated = unevaluatedTexts(basis)
  const facts = basisFacts(basis)
  const isBeside = ({ path }: Finding): boolean => path !== undefined && paths.includes(path)
  const beside = findings.filter(isBeside)
  const jumps =
    paths.length > pathsInSight ? beside.filter(({ severity }) => severity !== 'low') : []
  return (
    <Panel title="Risk" class="risk" actions={children}>
      <p>
        <Badge tone={toneOfRating[rating]}>{rating}</Badge>{' '}
        <span>
          {verdict !== undefined && `${capitalised(verdict)}. `}
          {findings.length > 0 && countText(findings)}
          {beside.length > 0 && ` ${besideText(beside.length, findings.length)}`}
          {omitted > 0 && ` ${omitted} more are not in the report.`}
        </span>
      </p>
      {jumps.length > 0 && (
        <ul class="risk-jumps">
          {jumps.slice(0, jumpsMax).map(({ path = '', severity, message }, at) => (
            <li key={at}>
              <span class={`tag ${toneOfRating[severity]}`}>{severity}</span>
              <p>
                <button type="button" class="plain" onClick={() => jumpTo(path)}>
                  <code>{escapeLine(path)}</code>
                </button>{' '}
                {escapeLine(message)}
              </p>
            </li>
          ))}
        </ul>
      )}
      <RiskFindings findings={findings.filter((finding) => !isBeside(finding))} hasPaths />
      {facts.length > 0 && (
        <Facts
          label="What the report went by"
          rows={[
            unevaluated.length === 0
              ? null
              : ['Not evaluated', unevaluated.map((text) => <p key={text}>{text}</p>)],
            ...facts.map(([name, text]) => [capitalised(name), text] as const),
          ]}
        />
      )}
      {wayBack.stays.length > 0 && (
        <p>A rollback cannot restore {wayBack.stays.map(escapeLine).join(', ')}.</p>
      )}
      {reasons.map(({ meaning, logOddsMilli }) => (
        <p key={meaning} class="quiet">
          {logOddsMilli > 0 ? 'Raises' : 'Lowers'} the learned risk: {escapeLine(meaning)}
        </p>
      ))}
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

function besideText(beside: number, all: number): string {
  if (beside === all) return `${all === 1 ? 'It' : 'Each'} is shown beside its value.`
  return beside === 1 ? '1 is shown beside its value.' : `${beside} are shown beside their values.`
}

/** An anchor link cannot be used, because the URL fragment holds the route. */
function jumpTo(path: string): void {
  const target = document.querySelector<HTMLElement>(
    `.differences [data-path="${CSS.escape(path)}"]`,
  )
  target?.focus({ preventScroll: true })
  target?.scrollIntoView({ block: 'center' })
}
