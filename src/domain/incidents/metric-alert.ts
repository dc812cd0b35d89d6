/** Decides whether a metric is bad and since when: for each source sample by sample, and then across all sources. */
import { maxOf, minOf } from '../../base/lists.js'
import {
  Detector,
  settingsFor,
  ThresholdDetector,
  usualSettings,
  type Threshold,
} from './detection/detector.js'
import { explain } from './detection/verdict.js'
import type { Direction, Sample } from './statistics.js'
import type { ReplicasVerdict } from './replica-comparison.js'

/** A sample is overdue after this many intervals, which allows for jitter. */
const overdueIntervals = 1.5

export interface WatchedSource {
  readonly id: string
  /** True while the source delivers samples. */
  readonly isHeard: boolean
  readonly lastAt: number | null
  readonly symptom: AlertSymptom | null
}

interface Pace {
  readonly intervalMs: number
  readonly nowMs: number
}

export interface MetricAlert {
  /** The sources that show the symptom. */
  readonly sources: readonly string[]
  readonly since: number
  /** A change that took effect after this time cannot be the cause. */
  readonly confirmed: number
  readonly latest: number
  readonly why: string
}

/**
 * Returns null if the metric is healthy, or if only one of several reporting sources shows the symptom. The state
 * machine requires two sources across all nodes, and a detector that reports too early cannot report again at once.
 */
export function alertOf(sources: readonly WatchedSource[]): MetricAlert | null {
  const reporting = sources.filter(({ isHeard }) => isHeard)
  const bad = reporting.flatMap(({ id, symptom }) =>
    symptom?.alert == null ? [] : [{ id, ...symptom, why: symptom.alert }],
  )
  if (bad.length === 0 || bad.length < Math.min(2, reporting.length)) return null
  return {
    sources: bad.map(({ id }) => id),
    since: minOf(bad.map(({ since }) => since)),
    confirmed: minOf(bad.map(({ confirmed, latest }) => confirmed ?? latest)),
    latest: maxOf(bad.map(({ latest }) => latest)),
    why: bad.map(({ id, why }) => `${id}: ${why}`).join('; '),
  }
}

/**
 * Returns an alert if all sources of a critical metric have stopped reporting. Returns null for a metric that this node
 * has never received, because the start of the silence is then unknown.
 */
export function silenceOf(
  sources: readonly WatchedSource[],
  { intervalMs, nowMs }: Pace,
): MetricAlert | null {
  const heardAt = sources.flatMap(({ lastAt }) => lastAt ?? [])
  if (heardAt.length === 0 || sources.some(({ isHeard }) => isHeard)) return null
  const last = maxOf(heardAt)
  return {
    sources: sources.map(({ id }) => id),
    since: last + intervalMs,
    confirmed: last + 2 * intervalMs,
    latest: nowMs,
    why: `no source has sent a sample for ${Math.round((nowMs - last) / 1000)} s`,
  }
}

/**
 * Returns an early symptom, which may not be an alert yet. For a critical metric an overdue sample counts too, because
 * a service that has just died reports nothing while its callers are already failing.
 */
export function healthProblemOf(
  sources: readonly WatchedSource[],
  { intervalMs, nowMs, critical }: Pace & { readonly critical: boolean },
): HealthProblem | null {
  const [first, ...others] = sources.flatMap(({ isHeard, symptom }) =>
    isHeard && symptom !== null ? [symptom] : [],
  )
  if (first !== undefined) {
    return others.reduce((one, other) => (other.since < one.since ? other : one), first)
  }
  const last = maxOf(sources.map(({ lastAt }) => lastAt ?? Infinity))
  const isOverdue = critical && nowMs - last > overdueIntervals * intervalMs
  return isOverdue ? { since: last + intervalMs, confirmed: null } : null
}

export interface HealthProblem {
  /** The time of the first bad sample. */
  readonly since: number
  /** The time of the second bad sample. Null while there is only one, which may be transient. */
  readonly confirmed: number | null
}

export interface MetricState {
  readonly name: string
  /** The service that the metric measures. Empty if it is not known. */
  readonly service: string
  /** Null while the metric is healthy. */
  readonly problem: HealthProblem | null
}

interface WatchedMetric {
  readonly name: string
  readonly unit: string
  readonly direction: Direction
  readonly intervalMs: number
  /** Without a threshold, anomaly detection is used. */
  readonly threshold?: Threshold
}

export interface AlertSymptom {
  /** The time of the first bad sample. */
  readonly since: number
  /** The time of the second bad sample, or null. A change that took effect later cannot be the cause. */
  readonly confirmed: number | null
  readonly latest: number
  /** The explanation at the moment when the symptom became an alert. Null until then. */
  readonly alert: string | null
}

export class SourceWatch {
  readonly #metric: WatchedMetric
  readonly #detector: Pick<Detector, 'next'>
  #symptom: AlertSymptom | null = null

  constructor(metric: WatchedMetric) {
    const { threshold, direction, intervalMs } = metric
    this.#metric = metric
    this.#detector =
      threshold === undefined
        ? new Detector({ ...settingsFor(intervalMs), direction })
        : // An alert lasts until the metric is healthy again, so no refractory period is needed.
          new ThresholdDetector({ threshold, direction, refractory: 0, missingIsBad: false })
  }

  /** Null while the latest samples are normal. */
  get symptom(): AlertSymptom | null {
    return this.#symptom
  }

  next(sample: Sample): void {
    const verdict = this.#detector.next(sample)
    const { at, since, why } = verdict
    if (since === null) {
      this.#symptom = null
      return
    }
    const before = this.#symptom ?? { since, confirmed: null, latest: since, alert: null }
    const isBad =
      why.kind === 'beyond' || (why.kind === 'unlike' && why.onceIn >= usualSettings.onceIn)
    this.#symptom = {
      since: before.since,
      confirmed: before.confirmed ?? (isBad && at > before.since ? at : null),
      latest: isBad ? at : before.latest,
      alert: before.alert ?? (verdict.alert ? explain(verdict, this.#metric.unit) : null),
    }
  }
}

/** One source's comparison of the replicas with and without a change. */
export interface ComparedSource {
  readonly id: string
  readonly found: ReplicasVerdict
  /** True if it has the data for a verdict, even if that is not due yet. */
  readonly isComparing: boolean
}

/**
 * Combines the comparisons of all sources of a metric. Returns null if the replicas with the change are as healthy as the
 * others, or if only one of several sources with data shows a difference. Silent replicas count only for a critical
 * metric.
 */
export function replicasAlertOf(
  sources: readonly ComparedSource[],
  metric: { readonly unit: string; readonly critical: boolean },
  nowMs: number,
): MetricAlert | null {
  const able = sources.filter(({ found, isComparing }) => isComparing || found.verdict === 'silent')
  const bad = able.filter(
    ({ found: { verdict } }) => verdict === 'worse' || (verdict === 'silent' && metric.critical),
  )
  if (bad.length === 0 || bad.length < Math.min(2, able.length)) return null
  const since = minOf(bad.map(({ found }) => found.worseSince ?? nowMs))
  return {
    sources: bad.map(({ id }) => id),
    since,
    confirmed: since,
    latest: nowMs,
    why: bad.map(({ id, found }) => `${id}: ${sentenceOf(found, metric.unit)}`).join('; '),
  }
}

function sentenceOf({ verdict, units, shift, usual }: ReplicasVerdict, unit: string): string {
  if (verdict === 'silent') {
    return `the replicas with the change stopped reporting, while ${units.without} others still report`
  }
  const way = shift > 0 ? 'more' : 'less'
  const usually = `the usual value per replica is ${shown(usual)}`
  return `the ${units.with} replicas with the change measure ${shown(Math.abs(shift))} ${unit} ${way} than before, compared with ${units.without} others; ${usually}`
}

const shown = (value: number): string => String(Number(value.toPrecision(3)))
