/**
 * Detects anomalies in a signal online, one sample at a time. The same samples give the same verdicts on every machine.
 * docs/reference/detectors.md#watched-metrics has the design notes.
 */
import type { Direction, Sample } from '../statistics.js'
import {
  AlarmTrigger,
  type AlarmSettings,
  type AlarmState,
  type DetectorVerdict,
  type Classification,
} from './verdict.js'
import {
  aspects,
  byAspect,
  SampleWindow,
  levelSamples,
  type Aspect,
  type ByAspect,
  type SampleWindowState,
} from './aspects.js'
import { AspectHistory, type ExperienceComparison, type AspectHistoryState } from './experience.js'

export interface DetectorSettings extends AlarmSettings {
  readonly direction: Direction
  /** A sample is suspicious if such a deviation is expected at most once in this many samples. */
  readonly onceIn: number
  /** A single sample that is expected at most once in this many raises an alert by itself. */
  readonly aloneOnceIn: number
  /** Set for a critical signal, where a missing sample counts as a bad one. */
  readonly missingIsBad: boolean
}

export const usualSettings: DetectorSettings = {
  direction: 'either',
  onceIn: 1000,
  aloneOnceIn: Number.POSITIVE_INFINITY,
  persistence: { of: 3, samples: 5 },
  refractory: 60,
  missingIsBad: false,
}

const slowIntervalMs = 60_000
const slowAloneOnceIn = 100_000

/** A one-minute fault affects only one sample of a slow signal, so there a single extreme sample can raise an alert. */
export const settingsFor = (intervalMs: number): DetectorSettings =>
  intervalMs < slowIntervalMs ? usualSettings : { ...usualSettings, aloneOnceIn: slowAloneOnceIn }

/** Plain data from which a detector resumes exactly where it stopped. */
interface DetectorState {
  readonly latest: SampleWindowState
  readonly experience: ByAspect<AspectHistoryState>
  readonly deviation: UsualDeviationState
  readonly alarm: AlarmState
}

/** The minimum distance from known values, in usual deviations. Noise often exceeds the known range by a little. */
const deviationsMin = 1

export class Detector {
  readonly #settings: DetectorSettings
  readonly #latest: SampleWindow
  readonly #experience: ByAspect<AspectHistory>
  readonly #deviation: UsualDeviation
  readonly #alarm: AlarmTrigger

  constructor(settings: DetectorSettings = usualSettings, state?: DetectorState) {
    this.#settings = settings
    this.#latest = new SampleWindow(state?.latest)
    // Delay learning, so that a level is compared only with levels that share no sample with it.
    const settlesAfter = (aspect: Aspect): number =>
      aspect === 'value' ? settings.persistence.samples : levelSamples
    this.#experience = byAspect(
      (aspect) => new AspectHistory(settlesAfter(aspect), state?.experience[aspect]),
    )
    this.#deviation = new UsualDeviation(state?.deviation)
    this.#alarm = new AlarmTrigger(settings, state?.alarm)
  }

  /** True during the initial learning phase, in which nothing is reported even if the signal is bad. */
  get learning(): boolean {
    return this.#experience.value.begins
  }

  next({ at, value }: Sample): DetectorVerdict {
    const why = Number.isFinite(value) ? this.#compare(value) : this.#miss()
    const suspicious =
      why.kind === 'missing'
        ? this.#settings.missingIsBad
        : why.kind === 'unlike' && why.onceIn >= this.#settings.onceIn
    const isEnough = why.kind === 'unlike' && why.onceIn >= this.#settings.aloneOnceIn
    return { at, why, ...this.#alarm.next(at, suspicious, isEnough) }
  }

  state(): DetectorState {
    return {
      latest: this.#latest.state(),
      experience: byAspect((aspect) => this.#experience[aspect].state()),
      deviation: this.#deviation.state(),
      alarm: this.#alarm.state(),
    }
  }

  #miss(): Classification {
    this.#latest.miss()
    return { kind: 'missing' }
  }

  #compare(value: number): Classification {
    const replica = this.#deviation.mean
    const level = this.#latest.level
    if (level !== undefined) this.#deviation.learn(Math.abs(value - level))
    const measured = this.#latest.next(value)
    let clearest: (ExperienceComparison & { readonly aspect: Aspect }) | undefined
    for (const aspect of aspects) {
      const seen = measured[aspect]
      if (seen === undefined) continue
      const comparison = this.#experience[aspect].next(seen)
      if (comparison.onceIn === 1 || !this.#matters(aspect, comparison, replica)) continue
      if (clearest === undefined || this.#isClearer(comparison, clearest))
        clearest = { aspect, ...comparison }
    }
    if (clearest === undefined) return { kind: 'usual' }
    const deviations = replica === 0 ? null : (clearest.seen - clearest.nearest) / replica
    return { kind: 'unlike', ...clearest, deviations }
  }

  /** Prefers the rarer aspect or, if both are suspicious, the larger distance, which people can see in a chart. */
  #isClearer(one: ExperienceComparison, other: ExperienceComparison): boolean {
    const areSuspicious = Math.min(one.onceIn, other.onceIn) >= this.#settings.onceIn
    if (!areSuspicious) return one.onceIn > other.onceIn
    return Math.abs(one.seen - one.nearest) > Math.abs(other.seen - other.nearest)
  }

  #matters(aspect: Aspect, { seen, nearest }: ExperienceComparison, replica: number): boolean {
    const distance = seen - nearest
    if (Math.abs(distance) < deviationsMin * replica) return false
    const { direction } = this.#settings
    if (direction === 'either') return true
    // The `unrest` aspect measures jitter, which has no direction.
    return aspect !== 'unrest' && distance > 0 === (direction === 'up')
  }
}

/** A limit of `milli` thousandths of the unit, which must be crossed in `of` of the last `samples` samples. */
export interface Threshold {
  readonly milli: number
  readonly of: number
  readonly samples: number
}

interface ThresholdSettings {
  readonly threshold: Threshold
  /** With `either`, the absolute value is compared with the threshold. */
  readonly direction: Direction
  /** The number of samples after an alert during which no further alert is raised. */
  readonly refractory: number
  readonly missingIsBad: boolean
}

/** Applies the threshold that people have signed in a signal document. */
export class ThresholdDetector {
  readonly #settings: ThresholdSettings
  readonly #alarm: AlarmTrigger

  constructor(settings: ThresholdSettings, state?: AlarmState) {
    this.#settings = settings
    const { threshold, refractory } = settings
    this.#alarm = new AlarmTrigger({ persistence: threshold, refractory }, state)
  }

  next({ at, value }: Sample): DetectorVerdict {
    const { threshold, direction, missingIsBad } = this.#settings
    if (!Number.isFinite(value)) {
      return { at, why: { kind: 'missing' }, ...this.#alarm.next(at, missingIsBad) }
    }
    const limit = threshold.milli / 1000
    const beyond = {
      up: value > limit,
      down: value < limit,
      either: Math.abs(value) > limit,
    }[direction]
    const why = beyond
      ? ({ kind: 'beyond', seen: value, threshold: limit } as const)
      : ({ kind: 'usual' } as const)
    return { at, why, ...this.#alarm.next(at, beyond) }
  }

  state(): AlarmState {
    return this.#alarm.state()
  }
}

interface UsualDeviationState {
  readonly mean: number
  readonly seen: number
}

const wildFrom = 3
/** This many initial samples are not clipped, because there is no usual deviation yet. */
const firstSamples = 100
const freshness = 1 / 2000

/**
 * The usual distance of a sample from the preceding level, which is the unit of all distances. It is a running mean in
 * which an outlier is clipped to three times the mean.
 */
class UsualDeviation {
  #mean: number
  #seen: number

  constructor({ mean, seen }: UsualDeviationState = { mean: 0, seen: 0 }) {
    this.#mean = mean
    this.#seen = seen
  }

  get mean(): number {
    return this.#mean
  }

  learn(deviation: number): void {
    this.#seen += 1
    const plain = this.#seen <= firstSamples || this.#mean === 0
    const counted = plain ? deviation : Math.min(deviation, wildFrom * this.#mean)
    this.#mean += Math.max(1 / this.#seen, freshness) * (counted - this.#mean)
  }

  state(): UsualDeviationState {
    return { mean: this.#mean, seen: this.#seen }
  }
}
