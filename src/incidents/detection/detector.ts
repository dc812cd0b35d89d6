/**
 * Detects anomalies in a signal. It gets one sample at a time and knows nothing but the past; the
 * same samples give the same verdicts on every machine. docs/rollback.md has the design notes.
 */
import type { Direction, Sample } from '../statistics.js'
import {
  AlarmBell,
  type AlarmSettings,
  type AlarmState,
  type Verdict,
  type Why,
} from './verdict.js'
import {
  aspects,
  byAspect,
  Latest,
  levelSamples,
  type Aspect,
  type ByAspect,
  type LatestState,
} from './aspects.js'
import { Experience, type Comparison, type ExperienceState } from './experience.js'

export interface DetectorSettings extends AlarmSettings {
  readonly direction: Direction
  /** A sample is suspicious when one so unlike all others comes once in so many. */
  readonly onceIn: number
  /** One that comes once in so many is an alert alone, whatever the others are like. */
  readonly aloneOnceIn: number
  /** Of a critical signal: to have none is as bad as a wrong one. */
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

/** What lasts for a minute is in many samples of a fast signal, and in one of a slow one. */
export const settingsFor = (intervalMs: number): DetectorSettings =>
  intervalMs < slowIntervalMs ? usualSettings : { ...usualSettings, aloneOnceIn: slowAloneOnceIn }

/** Plain data: a detector made from it goes on as if it had never stopped. */
interface DetectorState {
  readonly latest: LatestState
  readonly experience: ByAspect<ExperienceState>
  readonly deviation: UsualDeviationState
  readonly alarm: AlarmState
}

/** In usual deviations. Noise goes a little beyond all that is known again and again. */
const deviationsMin = 1

export class Detector {
  readonly #settings: DetectorSettings
  readonly #latest: Latest
  readonly #experience: ByAspect<Experience>
  readonly #deviation: UsualDeviation
  readonly #alarm: AlarmBell

  constructor(settings: DetectorSettings = usualSettings, state?: DetectorState) {
    this.#settings = settings
    this.#latest = new Latest(state?.latest)
    // A level is compared with others that share no sample with it.
    const settlesAfter = (aspect: Aspect): number =>
      aspect === 'value' ? settings.persistence.samples : levelSamples
    this.#experience = byAspect(
      (aspect) => new Experience(settlesAfter(aspect), state?.experience[aspect]),
    )
    this.#deviation = new UsualDeviation(state?.deviation)
    this.#alarm = new AlarmBell(settings, state?.alarm)
  }

  /** While it learns, nothing is suspicious; that does not mean that all is well. */
  get learning(): boolean {
    return this.#experience.value.begins
  }

  next({ at, value }: Sample): Verdict {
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

  #miss(): Why {
    this.#latest.miss()
    return { kind: 'missing' }
  }

  #compare(value: number): Why {
    const unit = this.#deviation.mean
    const level = this.#latest.level
    if (level !== undefined) this.#deviation.learn(Math.abs(value - level))
    const measured = this.#latest.next(value)
    let clearest: (Comparison & { readonly aspect: Aspect }) | undefined
    for (const aspect of aspects) {
      const seen = measured[aspect]
      if (seen === undefined) continue
      const comparison = this.#experience[aspect].next(seen)
      if (comparison.onceIn === 1 || !this.#matters(aspect, comparison, unit)) continue
      if (clearest === undefined || this.#isClearer(comparison, clearest))
        clearest = { aspect, ...comparison }
    }
    if (clearest === undefined) return { kind: 'usual' }
    const deviations = unit === 0 ? null : (clearest.seen - clearest.nearest) / unit
    return { kind: 'unlike', ...clearest, deviations }
  }

  /** Of two suspicious aspects the one that is farther off, which people see at once; else the rarer one. */
  #isClearer(one: Comparison, other: Comparison): boolean {
    const areSuspicious = Math.min(one.onceIn, other.onceIn) >= this.#settings.onceIn
    if (!areSuspicious) return one.onceIn > other.onceIn
    return Math.abs(one.seen - one.nearest) > Math.abs(other.seen - other.nearest)
  }

  #matters(aspect: Aspect, { seen, nearest }: Comparison, unit: number): boolean {
    const distance = seen - nearest
    if (Math.abs(distance) < deviationsMin * unit) return false
    const { direction } = this.#settings
    if (direction === 'either') return true
    // Unrest has no direction.
    return aspect !== 'unrest' && distance > 0 === (direction === 'up')
  }
}

/** As in a signal document: `milli` thousandths of the unit, in `of` of `samples`. */
export interface Threshold {
  readonly milli: number
  readonly of: number
  readonly samples: number
}

interface ThresholdSettings {
  readonly threshold: Threshold
  /** With `either` the distance from 0 counts. */
  readonly direction: Direction
  /** So many samples after an alert there is no other. */
  readonly refractory: number
  readonly missingIsBad: boolean
}

/** The plain rule that people put into a signal and sign: beyond a value in so many of the latest samples. */
export class ThresholdDetector {
  readonly #settings: ThresholdSettings
  readonly #alarm: AlarmBell

  constructor(settings: ThresholdSettings, state?: AlarmState) {
    this.#settings = settings
    const { threshold, refractory } = settings
    this.#alarm = new AlarmBell({ persistence: threshold, refractory }, state)
  }

  next({ at, value }: Sample): Verdict {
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
/** So many are taken as they are: there is no usual one yet. */
const firstSamples = 100
const freshness = 1 / 2000

/**
 * How far a sample is from the level before it, usually: the unit in which distances are given. A running mean
 * in which one wild sample counts as three usual ones.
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
