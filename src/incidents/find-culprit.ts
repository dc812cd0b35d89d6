/** Which of the active changes made a signal go bad; none, when that is unclear. */
import { shortId } from '../base/short-id.js'
import { blame, type SuspectVerdict } from './blame/blame.js'
import type { Call, Series } from './blame/incident.js'
import type { Sickness, SignalAlert, SignalState } from './signal-alert.js'
import type { Direction } from './statistics.js'

export interface BlameContext extends Surroundings {
  readonly signal: {
    readonly name: string
    readonly direction: Direction
    readonly intervalMs: number
  }
  readonly changes: readonly Suspected[]
  readonly calls: readonly Call[]
  readonly series: readonly Series[]
}

export interface Culprit {
  /** Null: nobody is blamed, for this reason. */
  readonly changeId: string | null
  readonly why: string
  /** While nobody is blamed: the latest of several that may have done it. Null: there are none. */
  readonly suspected: string | null
  /** The most suspicious first; those with a veto behind all others. Empty where there is nothing to sign. */
  readonly ranking: readonly SuspectVerdict[]
  /** Parts per million. */
  readonly score: number
  readonly lead: number
}

/** Most faults show at once: what took effect so shortly before is suspected before all that is older. */
const freshIntervals = 3
const freshMs = 10_000

/**
 * Blames the only change that is not ruled out, or the only one that took effect just before. Of two at the same
 * moment neither is blamed: rolling back a healthy change does harm too, and the bad one would stay.
 */
export function findCulprit(alert: SignalAlert, context: BlameContext): Culprit {
  const { signal } = context
  const { suspects, vetoes, began, explainsAll } = evaluateSuspects(alert, context.changes, context)
  const nobody = (why: string, suspected: string | null = null): Culprit => ({
    changeId: null,
    why,
    suspected,
    score: 0,
    lead: 0,
    ranking: suspected === null ? [] : rank(alert, context, vetoes),
  })
  const freshSince = began - freshIntervals * signal.intervalMs - freshMs
  const fresh = suspects.filter(({ at }) => at >= freshSince)
  const [only, another] = fresh.length > 0 ? fresh : suspects
  if (only === undefined) return nobody('no change that can be rolled back explains it')
  if (another !== undefined) {
    const latest = suspects.findLast(({ triggers }) => triggers.includes(signal.name))
    return nobody(`any of ${suspects.length} changes may be the cause`, latest?.changeId ?? null)
  }
  const { changeId, triggers } = only
  if (fresh.length === 0 && !explainsAll(only)) {
    return nobody(`${shortId(changeId)} is not recent and does not explain all bad signals`)
  }
  if (!triggers.includes(signal.name))
    return nobody(`${shortId(changeId)} is the likely cause, but this signal cannot roll it back`)
  const ranking = rank(alert, context, vetoes)
  const scoreOf = (id: string): number => ranking.find((one) => one.id === id)?.score ?? 0
  const others = suspects.filter((one) => one !== only).map((one) => scoreOf(one.changeId))
  // 0 is for those that are only suspected.
  const score = Math.max(1, scoreOf(changeId))
  return {
    changeId,
    suspected: null,
    ranking,
    score,
    lead: Math.max(0, score - Math.max(0, ...others)),
    why:
      others.length > 0 ? 'no other change took effect just before' : 'no other change explains it',
  }
}

function rank(
  { latest }: SignalAlert,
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
export interface Suspected {
  readonly changeId: string
  readonly at: number
  /** Services that read what it wrote; empty when nothing says so. */
  readonly services: readonly string[]
  /** Signals by which it may be rolled back now. */
  readonly triggers: readonly string[]
}

interface Surroundings {
  /** The signal that raised the alert, and the service that it is of; empty when nothing says so. */
  readonly signal: { readonly name: string }
  readonly service: string
  /** All that this node hears of. */
  readonly signals: readonly SignalState[]
  /** Whether a service calls another one, directly or not; it depends on itself too. */
  readonly dependsOn: (caller: string, callee: string) => boolean
}

interface Evaluation {
  /** In the order in which they were given. */
  readonly suspects: readonly Suspected[]
  /** What speaks for the others, by the id of the change. */
  readonly vetoes: ReadonlyMap<string, string>
  /** When the first signal went wrong that may have the same cause. */
  readonly began: number
  readonly explainsAll: (change: Suspected) => boolean
}

interface Sick extends Sickness, Pick<SignalState, 'name' | 'service'> {}

/** What had been sick for longer when this began is another story. */
const togetherMs = 5 * 60_000

/**
 * Who cannot have done it. A bad change makes the service sick that reads it, and those that depend on that
 * one: a change that leaves a bad signal unexplained, or whose own service is healthy, is innocent.
 * Where services are not described, the signals that watch a change stand for those that it can make sick.
 */
function evaluateSuspects(
  alert: SignalAlert,
  changes: readonly Suspected[],
  around: Surroundings,
): Evaluation {
  const sick = sickTogether(alert, around)
  const vetoes = new Map<string, string>()
  const pass = (change: Suspected, veto: string | undefined): boolean => {
    if (veto !== undefined) vetoes.set(change.changeId, veto)
    return veto === undefined
  }
  const possible = changes.filter((change) =>
    pass(change, vetoOf(change, sick, around) ?? vetoByTime(change, sick, around)),
  )
  const suspects = possible.filter((change) =>
    pass(change, isDescribed(change, around) ? undefined : outdone(change, possible, sick)),
  )
  return {
    suspects,
    vetoes,
    began: Math.min(...sick.map(({ since }) => since)),
    explainsAll: (change) => sick.every((one) => explains(change, one, around)),
  }
}

/** The signal of the alert is the first one. */
function sickTogether(
  { since, confirmed }: SignalAlert,
  { signal: { name }, service, signals }: Surroundings,
): readonly Sick[] {
  const others = signals.flatMap(({ sickness, ...one }) =>
    sickness !== null && one.name !== name && sickness.since >= since - togetherMs
      ? [{ ...one, ...sickness }]
      : [],
  )
  return [{ name, service, since, confirmed }, ...others]
}

const isDescribed = ({ services }: Suspected, { service }: Pick<Sick, 'service'>): boolean =>
  service !== '' && services.length > 0

function explains(change: Suspected, sick: Sick, { dependsOn }: Surroundings): boolean {
  const { services, triggers } = change
  return isDescribed(change, sick)
    ? services.some((one) => dependsOn(sick.service, one))
    : triggers.includes(sick.name)
}

function vetoOf(
  change: Suspected,
  sick: readonly Sick[],
  around: Surroundings,
): string | undefined {
  const { services, triggers } = change
  const { signals, dependsOn } = around
  if (!isDescribed(change, around)) {
    return sick.some(({ name }) => triggers.includes(name))
      ? undefined
      : 'all signals that watch it are healthy'
  }
  // A service does not make those sick that it calls.
  const deeper = sick.find(
    ({ service: of }) =>
      of !== '' &&
      services.some((one) => dependsOn(one, of)) &&
      !services.some((one) => dependsOn(of, one)),
  )
  if (deeper !== undefined) return `${deeper.service}, which it depends on, is unhealthy too`
  const unexplained = sick.find(
    (one) => one.confirmed !== null && isDescribed(change, one) && !explains(change, one, around),
  )
  if (unexplained !== undefined) {
    return `${unexplained.service} is unhealthy and does not depend on ${services.join(' or ')}`
  }
  const own = signals.filter(({ service: of }) => services.includes(of))
  const areSick = own.some(({ name }) => sick.some((one) => one.name === name))
  return own.length === 0 || areSick
    ? undefined
    : `${services.join(' and ')} ${services.length === 1 ? 'is' : 'are'} healthy`
}

/** One bad sample may be chance; two of them, also of different signals, are not. */
function vetoByTime(
  change: Suspected,
  sick: readonly Sick[],
  around: Surroundings,
): string | undefined {
  const isKnown = isDescribed(change, around)
  const [, second = Infinity] = sick
    .filter((one) => !isKnown || explains(change, one, around))
    .flatMap(({ since, confirmed }) => [since, confirmed ?? Infinity])
    .sort((a, b) => a - b)
  return change.at > second ? 'the symptom began before it' : undefined
}

/** Of another change all the same signals are sick, and more: those of this one are well. */
function outdone(
  change: Suspected,
  others: readonly Suspected[],
  sick: readonly Sick[],
): string | undefined {
  const sickOf = ({ triggers }: Suspected): readonly Sick[] =>
    sick.filter(({ name }) => triggers.includes(name))
  const own = sickOf(change)
  if (own.length === change.triggers.length) return undefined
  const worse = others.find((other) => {
    const all = sickOf(other)
    return all.length > own.length && own.every((one) => all.includes(one))
  })
  return worse && `${shortId(worse.changeId)} explains more of the bad signals`
}

/** How often this cluster's blame was right. */
interface BlameRecord {
  /** Blamed changes that people then rolled back. */
  readonly right: number
  /** Those that they left as they were. */
  readonly wrong: number
}

/** What decides how far a node may go on its own. */
interface Occasion {
  /** Else it is one of several that may have done it. */
  readonly isBlamed: boolean
  /** People have signed what is bad: a threshold, or that silence is. */
  readonly isRuleOfPeople: boolean
  readonly record: BlameRecord
  /** It cannot be rolled back: something was written since. */
  readonly isConflict: boolean
  /** The rules of the change let detectors freeze what they cover. */
  readonly mayFreeze: boolean
}

/**
 * What a node may do about a change that it blames: people have allowed some of it beforehand. Null: people are
 * notified, and nothing more. Anomaly detection rolls a change back only once this
 * cluster has seen it to be right: docs/rollback.md.
 */
export function chooseAction(occasion: Occasion): 'rollback' | 'freeze' | null {
  const { isBlamed, isRuleOfPeople, record, isConflict, mayFreeze } = occasion
  const isTrusted = isRuleOfPeople || provenShare(record) >= shareMin
  if (isBlamed && isTrusted && !isConflict) return 'rollback'
  return mayFreeze ? 'freeze' : null
}

const shareMin = 0.9

/** Of a normal distribution: 95 % lie within so many standard deviations. */
const z = 1.96

/** The lower end of Wilson's interval: 35 right out of 35 are the fewest that reach .9. */
export function provenShare({ right, wrong }: BlameRecord): number {
  const count = right + wrong
  if (count === 0) return 0
  const share = right / count
  const middle = share + z ** 2 / (2 * count)
  const reach = z * Math.sqrt((share * (1 - share)) / count + z ** 2 / (4 * count ** 2))
  return (middle - reach) / (1 + z ** 2 / count)
}
