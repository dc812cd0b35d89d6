/** Whether a signal is bad, and since when: first by one source, sample by sample, then by all of them. */
import {
  Detector,
  settingsFor,
  ThresholdDetector,
  usualSettings,
  type Threshold,
} from './detection/detector.js'
import { explain } from './detection/verdict.js'
import type { Direction, Sample } from './statistics.js'
import type { UnitsFound } from './unit-comparison.js'

/** No source is punctual. */
const overdueIntervals = 1.5

export interface WatchedSource {
  readonly id: string
  /** Samples come from it. */
  readonly isHeard: boolean
  /** Of the latest sample; null: none has ever come. */
  readonly lastAt: number | null
  readonly symptom: Symptom | null
}

interface Pace {
  readonly intervalMs: number
  readonly nowMs: number
}

export interface SignalAlert {
  /** Those that show it. */
  readonly sources: readonly string[]
  readonly since: number
  /** What took effect later did not begin it. */
  readonly confirmed: number
  readonly latest: number
  readonly why: string
}

/**
 * Null while all is well, and while only one of several sources that are heard shows it: the state machine
 * wants two between all nodes, and what is said too early cannot be said again at once.
 */
export function alertOf(sources: readonly WatchedSource[]): SignalAlert | null {
  const heard = sources.filter(({ isHeard }) => isHeard)
  const bad = heard.flatMap(({ id, symptom }) =>
    symptom?.alert == null ? [] : [{ id, ...symptom, why: symptom.alert }],
  )
  if (bad.length === 0 || bad.length < Math.min(2, heard.length)) return null
  return {
    sources: bad.map(({ id }) => id),
    since: Math.min(...bad.map(({ since }) => since)),
    confirmed: Math.min(...bad.map(({ confirmed, latest }) => confirmed ?? latest)),
    latest: Math.max(...bad.map(({ latest }) => latest)),
    why: bad.map(({ id, why }) => `${id}: ${why}`).join('; '),
  }
}

/**
 * Of a critical signal, of which nothing is heard any more: as bad as a wrong value. Null for one that this
 * node has never heard of: it cannot tell when that began.
 */
export function silenceOf(
  sources: readonly WatchedSource[],
  { intervalMs, nowMs }: Pace,
): SignalAlert | null {
  const heardAt = sources.flatMap(({ lastAt }) => lastAt ?? [])
  if (heardAt.length === 0 || sources.some(({ isHeard }) => isHeard)) return null
  const last = Math.max(...heardAt)
  return {
    sources: sources.map(({ id }) => id),
    since: last + intervalMs,
    confirmed: last + 2 * intervalMs,
    latest: nowMs,
    why: `no source has sent a sample for ${Math.round((nowMs - last) / 1000)} s`,
  }
}

/**
 * What is no alert yet, and may become one. Of a critical signal a sample that is overdue counts: who asks a
 * service that has just died hears nothing, while its callers fail already.
 */
export function sicknessOf(
  sources: readonly WatchedSource[],
  { intervalMs, nowMs, critical }: Pace & { readonly critical: boolean },
): Sickness | null {
  const [first, ...others] = sources.flatMap(({ isHeard, symptom }) =>
    isHeard && symptom !== null ? [symptom] : [],
  )
  if (first !== undefined) {
    return others.reduce((one, other) => (other.since < one.since ? other : one), first)
  }
  const last = Math.max(...sources.map(({ lastAt }) => lastAt ?? Infinity))
  const isOverdue = critical && nowMs - last > overdueIntervals * intervalMs
  return isOverdue ? { since: last + intervalMs, confirmed: null } : null
}

/** A signal that is no longer well. */
export interface Sickness {
  /** The first bad sample. */
  readonly since: number
  /** The second one; null: there was none yet, and it may pass. */
  readonly confirmed: number | null
}

/** What a node knows of one of its signals at one moment. */
export interface SignalState {
  readonly name: string
  /** The service that it is of; empty when nothing says so. */
  readonly service: string
  /** Null: it is well. */
  readonly sickness: Sickness | null
}

/** A signal as people have described it. */
interface WatchedSignal {
  readonly name: string
  readonly unit: string
  readonly direction: Direction
  readonly intervalMs: number
  /** Without one, whatever never was before is suspicious. */
  readonly threshold?: Threshold
}

export interface Symptom {
  /** The first bad sample. */
  readonly since: number
  /** The second one: what took effect later did not begin it. Null: there was no second one yet. */
  readonly confirmed: number | null
  readonly latest: number
  /** What there was to say when it became an alert; null: it is none yet. */
  readonly alert: string | null
}

/** One source of one signal, sample by sample. */
export class SourceWatch {
  readonly #signal: WatchedSignal
  readonly #detector: Pick<Detector, 'next'>
  #symptom: Symptom | null = null

  constructor(signal: WatchedSignal) {
    const { threshold, direction, intervalMs } = signal
    this.#signal = signal
    this.#detector =
      threshold === undefined
        ? new Detector({ ...settingsFor(intervalMs), direction })
        : // An alert lasts until the signal is well again, so none needs to be held back.
          new ThresholdDetector({ threshold, direction, refractory: 0, missingIsBad: false })
  }

  /** Null: the latest samples are fine. */
  get symptom(): Symptom | null {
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
      alert: before.alert ?? (verdict.alert ? explain(verdict, this.#signal.unit) : null),
    }
  }
}

/** What one source shows of the units that have a change. */
export interface ComparedSource {
  readonly id: string
  readonly found: UnitsFound
}

/**
 * What the sources of a signal say together of the units that have a change. Null while they are as well as the others, and while only one of several sources that can tell shows it. That
 * nothing is heard of them counts for a critical signal only.
 */
export function unitsAlertOf(
  sources: readonly ComparedSource[],
  signal: { readonly unit: string; readonly critical: boolean },
  nowMs: number,
): SignalAlert | null {
  const able = sources.filter(({ found }) => found.verdict !== 'no data')
  const bad = able.filter(
    ({ found: { verdict } }) => verdict === 'worse' || (verdict === 'silent' && signal.critical),
  )
  if (bad.length === 0 || bad.length < Math.min(2, able.length)) return null
  const since = Math.min(...bad.map(({ found }) => found.worseSince ?? nowMs))
  return {
    sources: bad.map(({ id }) => id),
    since,
    confirmed: since,
    latest: nowMs,
    why: bad.map(({ id, found }) => `${id}: ${sentenceOf(found, signal.unit)}`).join('; '),
  }
}

function sentenceOf({ verdict, units, shift, usual }: UnitsFound, unit: string): string {
  if (verdict === 'silent') {
    return `the units with the change stopped reporting, while ${units.without} others still report`
  }
  const way = shift > 0 ? 'more' : 'less'
  const usually = `the usual value per unit is ${shown(usual)}`
  return `the ${units.with} units with the change measure ${shown(Math.abs(shift))} ${unit} ${way} than before, compared with ${units.without} others; ${usually}`
}

const shown = (value: number): string => String(Number(value.toPrecision(3)))
