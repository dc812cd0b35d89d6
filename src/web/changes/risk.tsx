/** The summary of a risk report. `Differences` shows the findings about a path beside their lines. */
import type { ComponentChildren } from 'preact'
import { counted } from '../../base/wording.js'
import {
  basisFacts,
  briefVerdictText,
  raisedRiskText,
  unevaluatedTexts,
} from '../../domain/risk/words/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { findingsOfChecks } from '../../domain/checks/index.js'
import { findingsOfMarks } from '../../domain/review/index.js'
import { shownReport } from '../../domain/changes/index.js'
import { findingsOfTrials } from '../../domain/trials/index.js'
import { riskLabel, type Finding, type RiskReport, type Severity } from '../../domain/risk/index.js'
import { Badge } from '../parts/badge.js'
import { Fold } from '../parts/layout.js'
import { capitalised } from '../parts/phrases.js'
import { RiskFindings, toneOfRating } from '../parts/risk-findings.js'
import { Facts } from '../parts/table.js'
import type { OpenedChange } from './open-answer.js'

/** A mere note changes no decision, so it stands in the summary and not between the lines. An earlier failure may. */
export const isBesideLine = ({ severity, ruleId }: Finding): boolean =>
  severity !== 'low' || ruleId === 'history.ended-badly'

/** Returns all that is shown beside the lines of a change's difference. */
export function findingsOf({ change, opened, report }: OpenedChange): readonly Finding[] {
  return [
    ...(report?.findings.filter(isBesideLine) ?? []),
    ...findingsOfTrials(change),
    ...findingsOfChecks(change),
    ...findingsOfMarks(opened.rationale),
  ]
}

/** The rating of a change in a line, and the findings that its difference does not show. */
export function RiskLine({ shown: { change, report } }: { readonly shown: OpenedChange }) {
  const signed = shownReport(change)
  if (signed === undefined) return <p class="quiet">It has no risk report.</p>
  if (report === null) return <WithoutDetails tier={signed.tier} />
  const label = raisedRiskText(report) ?? `Risk: ${riskLabel(report.tier, report)}`
  return <RiskVerdict report={report} paths={change.paths} label={`${capitalised(label)}.`} />
}

export function WithoutDetails({ tier }: { readonly tier: Severity }) {
  return (
    <p>{tier !== 'low' && `The risk is ${tier}. `}The details of the report are not available.</p>
  )
}

export function RiskSummary({
  report,
  paths,
  isLate = false,
  children,
}: {
  readonly report: RiskReport
  readonly paths: readonly string[]
  /** True if it came too late to change the required approvals. */
  readonly isLate?: boolean
  /** The source of the report. */
  readonly children?: ComponentChildren
}) {
  const { tier, basis, reasons, findings, wayBack: rollback } = report
  const label = riskLabel(tier, report)
  const isOpen =
    (isLate && tier !== 'low') ||
    rollback.stays.length > 0 ||
    basis?.harm !== undefined ||
    findings.some((finding) => isBesideLine(finding) && !isAbout(finding, paths))
  const unevaluated = unevaluatedTexts(basis)
  const facts = basisFacts(basis)
  return (
    <Fold title="Risk" class="risk" gist={gistOf(report, label)} isOpen={isOpen}>
      <RiskVerdict report={report} paths={paths} label={label} />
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
      {children}
    </Fold>
  )
}

function gistOf({ tier, findings }: RiskReport, label: string): string {
  if (findings.length === 0) return label
  return tier === 'low' && !findings.some(isBesideLine)
    ? countText(findings)
    : `${label}. ${countText(findings)}`
}

const isAbout = ({ path }: Finding, paths: readonly string[]): boolean =>
  path !== undefined && paths.includes(path)

function RiskVerdict({
  report,
  paths,
  label,
}: {
  readonly report: RiskReport
  readonly paths: readonly string[]
  readonly label: string
}) {
  const { rating, findings, omitted, wayBack: rollback } = report
  const verdict = briefVerdictText(report)
  const isBeside = (finding: Finding): boolean => isBesideLine(finding) && isAbout(finding, paths)
  return (
    <>
      <p>
        <Badge tone={toneOfRating[rating]}>{label}</Badge>{' '}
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
    </>
  )
}

function countText(findings: readonly Finding[]): string {
  if (findings.every(({ severity }) => severity === 'low'))
    return `${counted(findings.length, 'note')}.`
  if (findings.length === 1) return '1 finding.'
  const counts = (['high', 'medium', 'low'] as const).flatMap((level) => {
    const { length } = findings.filter(({ severity }) => severity === level)
    const word = level === 'low' ? `note${length === 1 ? '' : 's'}` : level
    return length === 0 ? [] : `${length} ${word}`
  })
  return `${findings.length} findings: ${counts.join(', ')}.`
}
