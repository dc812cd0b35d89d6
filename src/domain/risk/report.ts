/** Combines the findings of all analyses into one report with one risk tier (docs/reference/risk.md). */
import { auditFromPath, featureLevelPath } from '../../core/approval/index.js'
import { pushAll } from '../../base/lists.js'
import { listOf, membersOf, textOf } from '../../base/unknown-json.js'
import { compareCodeUnits, type Json } from '../../core/signing/index.js'
import { ratingOf, readBasis, type Basis, type Rating } from './basis/basis.js'
import { isAboutUnseen } from './changed-paths.js'
import { fitted } from './fitted.js'
import { findLayoutEffects, withoutLayouts } from './layouts.js'
import { planFindings, planSubjects } from './own-plan.js'
import { severities, type RiskEdit, type Finding, type Severity, type Subject } from './subject.js'
import { choiceFindings, choiceSubjects, findUnratedChoices } from './choices.js'

interface Forecast {
  /** The probability of a bad outcome, in parts per million. */
  readonly chancePpm: number
  /** The number of past outcomes that the model learned from. */
  readonly labels: number
  /** The SHA-256 of the model, which can be reproduced from the log. */
  readonly modelDigest: string
  /** The features with the largest effect, in thousandths of the log odds. */
  readonly reasons: readonly Reason[]
}

interface Reason {
  readonly meaning: string
  readonly logOddsMilli: number
}

export interface Analyses {
  readonly find: readonly ((subject: Subject) => readonly Finding[])[]
  readonly predict?: (subject: Subject) => Forecast
  /** `plan` is the change's own rollback plan, as a change of the current values. */
  readonly explain?: (subject: Subject, plan?: Subject) => Omit<Basis, 'learned'>
}

export interface RiskReport {
  /** Policies count by it. People are shown `riskLabel`. */
  readonly tier: Severity
  readonly rating: Rating
  /** Null in the report of an older build. */
  readonly basis: Basis | null
  readonly scorePpm: number
  /** The most severe finding comes first. */
  readonly findings: readonly Finding[]
  /** The number of findings that were dropped because of the limit. */
  readonly omitted: number
  readonly reasons: readonly Reason[]
  readonly wayBack: {
    /** The number of paths that a rollback restores to their current values. */
    readonly restores: number
    /** The paths that a rollback cannot restore. */
    readonly stays: readonly string[]
  }
  readonly models: readonly { readonly name: string; readonly digest: string }[]
  /** The version of the build that made the report. */
  readonly analyser: string
}

const whole = 1_000_000

/** The score of one finding of each severity, which is also the threshold of that tier. */
const scoreOf: Readonly<Record<Severity, number>> = { low: 50_000, medium: 300_000, high: 700_000 }

/** With fewer labels the predicted probability is not calibrated, and does not count for the score. */
const labelsMin = 100

const findingsMax = 100

/** The score is the highest of the change's, its rollback plan's and those of its choices. */
export function assess(
  subject: Subject,
  analyses: Analyses,
  analyser: string,
  analysesOfPlan: Analyses = analyses,
): RiskReport {
  const own = rate(subject, analyses)
  const plans = planSubjects(subject)
  const planned = plans.map((each) => rate(each, analysesOfPlan))
  // The model is trained for each rating, which is wasted until its prediction counts.
  const isLearned = (own.forecast?.labels ?? 0) >= labelsMin
  const ofChoices = isLearned ? analysesOfPlan : { find: analysesOfPlan.find }
  const chosen = choiceSubjects(subject).map((each) => rate(each, ofChoices))
  const later = [...planned, ...chosen]
  const found = [
    ...own.found,
    ...planFindings(planned.map((each) => each.found)),
    ...choiceFindings(
      subject,
      chosen.map((each) => each.found),
    ),
  ]
    .map((one): Finding => (isAboutUnseen(one) ? { ...one, severity: 'low' } : one))
    .sort(bySeverity)
  const findings = listed(found).map((one) => ({
    ...one,
    message: fitted(one.message),
    advice: fitted(one.advice),
  }))
  const { scorePpm, reasons } = later.reduce((a, b) => (b.scorePpm > a.scorePpm ? b : a), own)
  const { forecast } = own
  const stays = found.flatMap(({ ruleId, path }) =>
    ruleId.startsWith('way-back.') && path !== undefined ? [path] : [],
  )
  pushAll(
    stays,
    subject.edits.filter(isFinal).map(({ path }) => path),
  )
  const written = subject.edits.length + (subject.sealed?.length ?? 0)
  const tier = tierOf(scorePpm)
  const explained = analyses.explain?.(subject, plans.at(-1))
  const learned = { outcomes: forecast?.labels ?? 0, needed: labelsMin }
  const harm = tierOf(later.reduce((most, each) => Math.max(most, each.harmPpm), own.harmPpm))
  const basis =
    explained === undefined ? null : { ...explained, learned, ...(harm !== tier && { harm }) }
  return {
    tier,
    rating: ratingOf(tier, basis),
    basis,
    scorePpm,
    findings,
    omitted: found.length - findings.length,
    reasons,
    wayBack: { restores: written - new Set(stays).size, stays: [...new Set(stays)] },
    models: forecast === undefined ? [] : [{ name: 'changes', digest: forecast.modelDigest }],
    analyser,
  }
}

/** The nodes never lower these numbers, and never bring back a removed person or a revoked key. */
const isFinal = ({ path, after }: RiskEdit): boolean =>
  [featureLevelPath, auditFromPath].includes(path) ||
  (/^\/sys\/(people|keys)\//.test(path) &&
    ['removed', 'revoked'].includes(membersOf(after)['status'] as string))

/** Every rule keeps its most severe finding, so that a hundred findings of one rule cannot push out those of another. */
function listed(sorted: readonly Finding[]): readonly Finding[] {
  const kept = new Set(new Map(sorted.toReversed().map((one) => [one.ruleId, one])).values())
  for (const one of sorted) if (kept.size < findingsMax) kept.add(one)
  return sorted.filter((one) => kept.has(one)).slice(0, findingsMax)
}

interface Score {
  /** The most severe finding comes first. */
  readonly found: readonly Finding[]
  readonly scorePpm: number
  /** The score without the findings about unseen content. */
  readonly harmPpm: number
  readonly forecast: Forecast | undefined
  readonly reasons: readonly Reason[]
}

function rate(subject: Subject, analyses: Analyses): Score {
  const settings = withoutLayouts(subject)
  const found = analyses.find.flatMap((find) => find(settings))
  pushAll(found, findLayoutEffects(subject))
  pushAll(found, findUnratedChoices(subject))
  pushAll(found, subject.undeliverable ?? [])
  found.sort(bySeverity)
  const forecast = analyses.predict?.(subject)
  const learned = forecast !== undefined && forecast.labels >= labelsMin ? [forecast.chancePpm] : []
  const scorePpm = together([scoreOfAll(found), ...learned])
  const harmPpm = together([scoreOfAll(found.filter((one) => !isAboutUnseen(one))), ...learned])
  // Omit the model's reasons if its prediction does not count for the score.
  return {
    found,
    scorePpm,
    harmPpm,
    forecast,
    reasons: learned.length === 0 ? [] : reasonsOf(forecast),
  }
}

function reasonsOf(forecast: Forecast | undefined): readonly Reason[] {
  return forecast?.reasons.map(({ meaning, logOddsMilli }) => ({ meaning, logOddsMilli })) ?? []
}

function tierOf(scorePpm: number): Severity {
  return severities.findLast((severity) => scorePpm >= scoreOf[severity]) ?? 'low'
}

/** Many doubts do not make a certainty, so findings stay within the tier of the most severe one. */
function scoreOfAll(sorted: readonly Finding[]): number {
  const next = severities[severities.indexOf(sorted[0]?.severity ?? 'low') + 1]
  return Math.min(together(worstOfEachRule(sorted)), next === undefined ? whole : scoreOf[next] - 1)
}

/** Each rule counts once, by its most severe finding, so that one mistake in a hundred paths counts as one. */
function worstOfEachRule(sorted: readonly Finding[]): readonly number[] {
  const seen = new Map<string, number>()
  for (const { ruleId, severity } of sorted) {
    if (!seen.has(ruleId)) seen.set(ruleId, scoreOf[severity])
  }
  return [...seen.values()]
}

/** Returns the probability that at least one of these independent risks occurs, in integer arithmetic. */
function together(scores: readonly number[]): number {
  const none = scores.reduce((left, ppm) => Math.floor((left * (whole - ppm)) / whole), whole)
  return whole - none
}

function bySeverity(a: Finding, b: Finding): number {
  return (
    severities.indexOf(b.severity) - severities.indexOf(a.severity) ||
    compareCodeUnits(a.ruleId, b.ruleId) ||
    compareCodeUnits(a.path ?? '', b.path ?? '')
  )
}

/** Returns null if the JSON is not a report. Unknown fields, which later versions may add, are ignored. */
export function readReport(json: Json | undefined): RiskReport | null {
  const {
    tier,
    scorePpm,
    findings,
    omitted,
    reasons,
    wayBack: rollback,
    models,
    analyser,
  } = membersOf(json)
  const { restores, stays } = membersOf(rollback)
  const severity = severityOf(tier)
  if (severity === null || typeof scorePpm !== 'number') return null
  const basis = readBasis(membersOf(json)['basis'])
  return {
    tier: severity,
    rating: ratingOf(severity, basis),
    basis,
    scorePpm,
    findings: listOf(findings).flatMap((each) => findingOf(each) ?? []),
    omitted: typeof omitted === 'number' ? omitted : 0,
    reasons: listOf(reasons).flatMap((each) => {
      const { meaning, logOddsMilli } = membersOf(each)
      const isReason = typeof meaning === 'string' && typeof logOddsMilli === 'number'
      return isReason ? [{ meaning, logOddsMilli }] : []
    }),
    wayBack: {
      restores: typeof restores === 'number' ? restores : 0,
      stays: listOf(stays).filter((path) => typeof path === 'string'),
    },
    models: listOf(models).flatMap((each) => {
      const { name, digest } = membersOf(each)
      return typeof name === 'string' && typeof digest === 'string' ? [{ name, digest }] : []
    }),
    analyser: textOf(analyser),
  }
}

function findingOf(json: unknown): Finding | null {
  const { ruleId, severity: said, path, message, advice } = membersOf(json)
  const severity = severityOf(said)
  if (severity === null || typeof ruleId !== 'string' || typeof message !== 'string') return null
  return {
    ruleId,
    severity,
    message,
    advice: textOf(advice),
    ...(typeof path === 'string' && { path }),
  }
}

function severityOf(json: unknown): Severity | null {
  return severities.find((severity) => severity === json) ?? null
}
