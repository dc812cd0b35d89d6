/** Words what a risk report had to go by, alike in the terminal, the page and MCP. Every text is safe to print. */
import { decodeBody, featureLevelMax } from '../../../core/approval/index.js'
import { truncate } from '../../../base/wording.js'
import {
  coverageText,
  ratingOf,
  readReport,
  riskLabel,
  type Basis,
  type BasisCoverage,
  type InputLimit,
  type BasisObstacle,
  type Rating,
  type RiskReport,
  type Severity,
  type Unevaluated,
} from '../index.js'
import type { RiskReportView } from '../../queries/index.js'
import { openReport } from '../../changes/index.js'
import { escapeLine } from '../../wording/index.js'

type SignedReport = Pick<RiskReportView, 'envelope' | 'detached'>

/** The tier is read from the signed bytes. Other bytes count as a report that says nothing. */
function readSigned(view: SignedReport): readonly [tier: Severity, report: RiskReport | null] {
  const decoded = decodeBody(view.envelope, featureLevelMax)
  if (decoded.kind === 'refused' || decoded.signed.word !== 'risk') return ['low', null]
  const { body, report } = openReport(view)
  return [body.tier, readReport(report)]
}

export function signedRating(view: SignedReport): Rating {
  const [tier, report] = readSigned(view)
  return ratingOf(tier, report?.basis)
}

export function signedLabel(view: SignedReport): string {
  return riskLabel(...readSigned(view))
}

/** Returns the mark of a change in a list, or undefined if nothing has raised its tier. */
export function raisedRiskText(risk: {
  readonly tier: string
  readonly rating: Rating
}): string | undefined {
  const { tier, rating } = risk
  if (tier === 'low') return undefined
  return rating === tier ? `${tier} risk` : `counts as ${tier} risk`
}

/** A minor finding is called a note, because "low" beside a value would read as a verdict on that value. */
export function severityText(severity: Severity): string {
  return severity === 'low' ? 'note' : severity
}

/** Says what the rules looked at. Undefined if the findings say it all. */
export function verdictText(report: Pick<RiskReport, 'basis' | 'findings'>): string | undefined {
  const { basis, findings } = report
  const hasGap = basis !== null && (basis.harm !== undefined || basis.evaluated < basis.paths)
  const isGrave = findings.some(({ severity }) => severity !== 'low')
  return isGrave && !hasGap ? undefined : coverageText(report)
}

const obstacles: Readonly<Record<BasisObstacle, string>> = {
  sealed: 'a sealed value',
  unopened: 'a text that is too large to open, or changes its format',
  code: 'a version, image or digest, whose content is not seen',
  new: 'a new value, with no old one to compare it to',
  opaque: 'a name, address or text, which can look right and be wrong',
  removed: 'something is removed, and nothing says whether it is still needed',
  reordered: 'a list changes its order, and nothing says whether that matters',
  related: 'a value no longer matches another, or passes it, which may be chance',
  switch: 'a switch whose effect no rule knows',
  leap: 'an amount more than doubles or halves, and nothing says what the system bears',
}

const briefObstacles: Readonly<Record<BasisObstacle, string>> = {
  sealed: 'a sealed value',
  unopened: 'a large or reformatted text',
  code: 'the content of an image or version',
  new: 'a new value',
  opaque: 'a name or text',
  removed: 'a removal',
  reordered: 'a new order',
  related: 'how two values relate',
  switch: 'the effect of a switch',
  leap: 'a large step of an amount',
}

/** Like `verdictText`, for where no list of what was not evaluated follows. */
export function briefVerdictText(
  report: Pick<RiskReport, 'basis' | 'findings'>,
): string | undefined {
  const { basis } = report
  if (basis === null || basis.unevaluated.length === 0 || basis.harm !== undefined)
    return verdictText(report)
  const groups = basis.unevaluated.map(({ why, inPlan, paths, examples }) => {
    const names = examples.slice(0, briefNamesMax).map(({ path }) => lastSegmentOf(path))
    const where = `${namesText({ count: paths, names })}${inPlan ? ' in the rollback plan' : ''}`
    return `${where} (${textFor(briefObstacles, why)})`
  })
  const isGrave = report.findings.some(({ severity }) => severity !== 'low')
  return `not ${isGrave ? 'fully ' : ''}evaluated: ${groups.join(', ')}`
}

const briefNamesMax = 2

/** The difference beside the report has the full path, which can end in a long digest. */
function lastSegmentOf(path: string): string {
  return truncate(path.slice(path.lastIndexOf('/') + 1), 32)
}

/** Returns a line for each reason that paths could not be evaluated. */
export function unevaluatedTexts(basis: Basis | null): readonly string[] {
  return (basis?.unevaluated ?? []).map((group) => {
    const where = `${placesText(group)}${group.inPlan ? ' in the rollback plan' : ''}`
    return `${where}: ${textFor(obstacles, group.why)}`
  })
}

function placesText({ paths, examples }: Unevaluated): string {
  const places = examples.map(({ path, field }) =>
    field === undefined ? path : `${path} (${field})`,
  )
  return namesText({ count: paths, names: places })
}

const limits: Readonly<Record<InputLimit, string>> = {
  history: 'older changes',
  folder: 'part of a large folder',
  environment: 'part of a large environment',
  'large-values': 'the content of large related values',
  documents: 'some schemas or services',
  restricted: 'related values that fewer people may read',
}

/** Returns what the report went by, what else guards the change, and what the analysis left out. */
export function basisFacts(
  basis: Basis | null,
): readonly (readonly [name: 'based on' | 'safeguards' | 'not read', text: string])[] {
  if (basis === null) return []
  const { paths, documents, signals, checks, stages, unitReports, learned } = basis
  const sources = [
    ...(documents > 0 ? ['a comparison with the rules in force'] : []),
    ...(documents < paths ? sourcesOfValues(basis) : []),
    learned.outcomes >= learned.needed
      ? `a model of ${learned.outcomes} past outcomes`
      : `no learned model (${learned.outcomes} of ${learned.needed} outcomes)`,
  ]
  const guards = [
    ...(stages === undefined ? [] : [`goes out in ${stages} stages`]),
    ...(unitReports ? ['reports of replicas can roll it back'] : []),
    signals.count === 0 ? 'no metric watches it' : `watched by ${namesText(signals)}`,
    checks.count === 0 ? 'no check is required' : `${named('check', checks)} must pass`,
  ]
  const leftOut = basis.limits.map((limit) => textFor(limits, limit))
  return [
    ['based on', sources.join('; ')],
    ...(documents < paths ? [['safeguards', guards.join('; ')] as const] : []),
    ...(leftOut.length > 0 ? [['not read', leftOut.join('; ')] as const] : []),
  ]
}

function sourcesOfValues(basis: Basis): readonly string[] {
  const { paths, firstValues, earlierValues, relatedValues, schemas, services } = basis
  const share = (covered: number): string =>
    covered === paths ? '' : ` (${covered} of ${paths} paths)`
  const first =
    paths === 1
      ? 'first value of this path'
      : `first ${firstValues === 1 ? 'value' : 'values'} of ${firstValues === paths ? 'all' : `${firstValues} of`} ${paths} paths`
  return [
    ...(earlierValues > 0 ? [counted(earlierValues, 'earlier value')] : []),
    ...(firstValues > 0 ? [first] : []),
    counted(relatedValues, 'related value'),
    schemas.count === 0 ? 'no schema' : `${named('schema', schemas)}${share(schemas.paths)}`,
    services.count === 0
      ? 'no described service'
      : `${named('service', services)}${share(services.paths)}`,
  ]
}

function counted(count: number, noun: string): string {
  return count === 1 ? `1 ${noun}` : `${count === 0 ? 'no' : count} ${noun}s`
}

function named(noun: string, coverage: BasisCoverage): string {
  return `${noun}${coverage.count === 1 ? '' : 's'} ${namesText(coverage)}`
}

function namesText({ count, names }: Pick<BasisCoverage, 'count' | 'names'>): string {
  const more = count - names.length
  return `${names.map(escapeLine).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}

/** A word of a later build is shown as it is. */
function textFor(texts: Readonly<Record<string, string>>, word: string): string {
  return (Object.hasOwn(texts, word) ? texts[word] : undefined) ?? escapeLine(word)
}
