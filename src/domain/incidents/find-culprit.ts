/** Finds the active change that made a metric go bad, if the evidence is clear. */
import { maxOf, minOf } from '../../base/lists.js'
import { shortId } from '../../base/short-id.js'
import { blame, type SuspectVerdict } from './blame/blame.js'
import type { BlamedCall, BlameSeries } from './blame/incident.js'
import type { HealthProblem, MetricAlert, MetricState } from './metric-alert.js'
import type { Direction } from './statistics.js'

export interface BlameContext extends MetricContext {
  readonly signal: {
    readonly name: string
    readonly direction: Direction
    readonly intervalMs: number
  }
  readonly changes: readonly CandidateChange[]
  readonly calls: readonly BlamedCall[]
  readonly series: readonly BlameSeries[]
}

export interface Culprit {
  /** Null if no change is blamed. `why` gives the reason in both cases. */
  readonly changeId: string | null
  readonly why: string
  /** If no change is blamed because several are possible causes, the latest of them. Otherwise null. */
  readonly suspected: string | null
  /** The most suspicious change comes first, and vetoed changes last. Empty if no change is blamed or suspected. */
  readonly ranking: readonly SuspectVerdict[]
  /** Parts per million. */
  readonly score: number
  readonly lead: number
}

/** Most faults appear immediately, so a change that took effect this shortly before the symptom is suspected first. */
const freshIntervals = 3
const freshMs = 10_000

/**
 * Blames the only change that is not ruled out, or the only one that took effect just before the symptom. Of two
 * simultaneous changes neither is blamed: rolling back the healthy one would do harm and leave the bad one active.
 */
export function findCulprit(alert: MetricAlert, context: BlameContext): Culprit {
  const { signal } = context
  const { suspects, vetoes, began, explainsAll } = evaluateSuspects(alert, context.changes, context)
  const noCulprit = (why: string, suspected: string | null = null): Culprit => ({
    changeId: null,
    why,
    suspected,
    score: 0,
    lead: 0,
    ranking: suspected === null ? [] : rank(alert, context, vetoes),
  })
  const freshSince = began - freshIntervals * signal.intervalMs - freshMs
  const fresh = suspects.filter(({ at }) => at >= freshSince)
  // Values that were replaced well before the symptom did not cause it, unless their replacement is ruled out.
  const inEffect = suspects.filter(
    ({ replacedBy }) => !suspects.some(({ changeId }) => changeId === replacedBy),
  )
  const [only, another] = fresh.length > 0 ? fresh : inEffect
  if (only === undefined) return noCulprit('no change that can be rolled back explains it')
  if (another !== undefined) {
    const latest = suspects.findLast(({ triggers }) => triggers.includes(signal.name))
    return noCulprit(`any of ${suspects.length} changes may be the cause`, latest?.changeId ?? null)
  }
  const { changeId, triggers } = only
  if (fresh.length === 0 && !explainsAll(only)) {
    return noCulprit(`${shortId(changeId)} is not recent and does not explain all bad metrics`)
  }
  if (!triggers.includes(signal.name))
    return noCulprit(
      `${shortId(changeId)} is the likely cause, but this metric cannot roll it back`,
    )
  const ranking = rank(alert, context, vetoes)
  const scoreOf = (id: string): number => ranking.find((one) => one.id === id)?.score ?? 0
  const others = suspects.filter((one) => one !== only).map((one) => scoreOf(one.changeId))
  // A score of 0 is reserved for a change that is only suspected.
  const score = Math.max(1, scoreOf(changeId))
  return {
    changeId,
    suspected: null,
    ranking,
    score,
    lead: Math.max(0, score - maxOf([0, ...others])),
    why:
      others.length > 0 && fresh.length > 0
        ? 'no other change took effect just before'
        : 'no other change explains it',
  }
}

function rank(
  { latest }: MetricAlert,
  { signal, service, changes, calls, series }: BlameContext,
  vetoes: ReadonlyMap<string, string>,
): readonly SuspectVerdict[] {
  const { ranking } = blame({
    alert: { at: latest, service, signal: signal.name, direction: signal.direction },
    suspects: changes.map(({ changeId, services, at }) => ({
      id: changeId,
      services,
      stages: [{ at }],
    })),
    calls,
    series,
  })
  const hasVeto = (verdict: SuspectVerdict): number => Number(verdict.vetoes.length > 0)
  return ranking
    .map((verdict) => {
      const veto = vetoes.get(verdict.id)
      return veto === undefined ? verdict : { ...verdict, vetoes: [veto, ...verdict.vetoes] }
    })
    .sort((a, b) => hasVeto(a) - hasVeto(b))
}

/** A change that took effect before the alert. */
export interface CandidateChange {
  readonly changeId: string
  readonly at: number
  /** The services that read what the change wrote. Empty if none is known. */
  readonly services: readonly string[]
  /** The metrics that can currently trigger its rollback. */
  readonly triggers: readonly string[]
  /** The later change that has written all its paths. */
  readonly replacedBy?: string
}

interface MetricContext {
  /** The metric that raised the alert, and its service. The service is empty if it is not known. */
  readonly signal: { readonly name: string }
  readonly service: string
  /** All metrics that this node receives. */
  readonly signals: readonly MetricState[]
  /** Returns true if `caller` calls `callee` directly or indirectly, or if both are the same service. */
  readonly dependsOn: (caller: string, callee: string) => boolean
}

interface Evaluation {
  readonly suspects: readonly CandidateChange[]
  /** The reason why each other change is ruled out, by change id. */
  readonly vetoes: ReadonlyMap<string, string>
  /** The earliest onset among the bad metrics that may share a cause. */
  readonly began: number
  readonly explainsAll: (change: CandidateChange) => boolean
}

interface BadMetric extends HealthProblem, Pick<MetricState, 'name' | 'service'> {}

/** A metric that went bad more than this long before the alert's metric belongs to another incident. */
const togetherMs = 5 * 60_000

/**
 * Rules out changes. A bad change degrades the services that read it and their callers. So a change is ruled out if it
 * does not explain a bad metric, or if its own services are healthy. Where the services are not known, a change is
 * assumed to affect the metrics that can trigger its rollback.
 */
function evaluateSuspects(
  alert: MetricAlert,
  changes: readonly CandidateChange[],
  context: MetricContext,
): Evaluation {
  const bad = badTogether(alert, context)
  const vetoes = new Map<string, string>()
  const pass = (change: CandidateChange, veto: string | undefined): boolean => {
    if (veto !== undefined) vetoes.set(change.changeId, veto)
    return veto === undefined
  }
  const possible = changes.filter((change) =>
    pass(change, vetoOf(change, bad, context) ?? vetoByTime(change, bad, context)),
  )
  const suspects = possible.filter((change) =>
    pass(change, isDescribed(change, context) ? undefined : vetoByBetterFit(change, possible, bad)),
  )
  return {
    suspects,
    vetoes,
    began: minOf(bad.map(({ since }) => since)),
    explainsAll: (change) => bad.every((one) => explains(change, one, context)),
  }
}

/** Returns the bad metrics of this incident, with the alert's metric first. */
function badTogether(
  { since, confirmed }: MetricAlert,
  { signal: { name }, service, signals }: MetricContext,
): readonly BadMetric[] {
  const others = signals.flatMap(({ problem, ...one }) =>
    problem !== null && one.name !== name && problem.since >= since - togetherMs
      ? [{ ...one, ...problem }]
      : [],
  )
  return [{ name, service, since, confirmed }, ...others]
}

const isDescribed = (
  { services }: CandidateChange,
  { service }: Pick<BadMetric, 'service'>,
): boolean => service !== '' && services.length > 0

function explains(change: CandidateChange, bad: BadMetric, { dependsOn }: MetricContext): boolean {
  const { services, triggers } = change
  return isDescribed(change, bad)
    ? services.some((one) => dependsOn(bad.service, one))
    : triggers.includes(bad.name)
}

function vetoOf(
  change: CandidateChange,
  bad: readonly BadMetric[],
  context: MetricContext,
): string | undefined {
  const { services, triggers } = change
  const { signals, dependsOn } = context
  if (!isDescribed(change, context)) {
    return bad.some(({ name }) => triggers.includes(name))
      ? undefined
      : 'all metrics that watch it are healthy'
  }
  // A service cannot degrade the services that it calls.
  const deeper = bad.find(
    ({ service: of }) =>
      of !== '' &&
      services.some((one) => dependsOn(one, of)) &&
      !services.some((one) => dependsOn(of, one)),
  )
  if (deeper !== undefined) return `${deeper.service}, which it depends on, is unhealthy too`
  const unexplained = bad.find(
    (one) => one.confirmed !== null && isDescribed(change, one) && !explains(change, one, context),
  )
  if (unexplained !== undefined) {
    return `${unexplained.service} is unhealthy and does not depend on ${services.join(' or ')}`
  }
  const own = signals.filter(({ service: of }) => services.includes(of))
  const areBad = own.some(({ name }) => bad.some((one) => one.name === name))
  return own.length === 0 || areBad
    ? undefined
    : `${services.join(' and ')} ${services.length === 1 ? 'is' : 'are'} healthy`
}

/** Rules out a change that took effect after two bad samples, counted across metrics. One may be chance. */
function vetoByTime(
  change: CandidateChange,
  bad: readonly BadMetric[],
  context: MetricContext,
): string | undefined {
  const isKnown = isDescribed(change, context)
  const [, second = Infinity] = bad
    .filter((one) => !isKnown || explains(change, one, context))
    .flatMap(({ since, confirmed }) => [since, confirmed ?? Infinity])
    .sort((a, b) => a - b)
  return change.at > second ? 'the symptom began before it' : undefined
}

/** Rules out a change with a healthy trigger metric, if another change has all of its bad triggers and more. */
function vetoByBetterFit(
  change: CandidateChange,
  others: readonly CandidateChange[],
  bad: readonly BadMetric[],
): string | undefined {
  const badOf = ({ triggers }: CandidateChange): readonly BadMetric[] =>
    bad.filter(({ name }) => triggers.includes(name))
  const own = badOf(change)
  if (own.length === change.triggers.length) return undefined
  const worse = others.find((other) => {
    const all = badOf(other)
    return all.length > own.length && own.every((one) => all.includes(one))
  })
  return worse && `${shortId(worse.changeId)} explains more of the bad metrics`
}

/** How often this cluster's blame was right. */
export interface BlameRecord {
  /** The number of blamed changes that people then rolled back. */
  readonly right: number
  /** The number of blamed changes that people left active. */
  readonly wrong: number
}

interface ActionContext {
  /** False if the change is only one of several suspects. */
  readonly isBlamed: boolean
  /** True for a signed rule (a threshold, or a silent critical metric), and false for anomaly detection. */
  readonly isSignedRule: boolean
  readonly record: BlameRecord
  /** True if the change cannot be rolled back because one of its paths was written since. */
  readonly isConflict: boolean
  /** True if the change's rules allow detectors to freeze the paths that they cover. */
  readonly mayFreeze: boolean
}

/**
 * Chooses among the automatic actions that people have approved in advance. Null means to notify only. Anomaly
 * detection may roll back only once it has a good record in this cluster (docs/guides/rollback.md).
 */
export function chooseAction(context: ActionContext): 'rollback' | 'freeze' | null {
  const { isBlamed, isSignedRule, record, isConflict, mayFreeze } = context
  const isTrusted = isSignedRule || provenShare(record) >= shareMin
  if (isBlamed && isTrusted && !isConflict) return 'rollback'
  return mayFreeze ? 'freeze' : null
}

const shareMin = 0.9

/** The z-score of a two-sided 95% confidence interval. */
const z = 1.96

/** Returns the lower bound of the Wilson score interval. Reaching 0.9 takes at least 35 correct out of 35. */
export function provenShare({ right, wrong }: BlameRecord): number {
  const count = right + wrong
  if (count === 0) return 0
  const share = right / count
  const middle = share + z ** 2 / (2 * count)
  const reach = z * Math.sqrt((share * (1 - share)) / count + z ** 2 / (4 * count ** 2))
  return (middle - reach) / (1 + z ** 2 / count)
}
