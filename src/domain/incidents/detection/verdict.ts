import { levelSamples, longLevelSamples, type Aspect } from './aspects.js'

export type Classification =
  | { readonly kind: 'usual' }
  | { readonly kind: 'missing' }
  | { readonly kind: 'beyond'; readonly seen: number; readonly threshold: number }
  | {
      readonly kind: 'unlike'
      readonly aspect: Aspect
      readonly seen: number
      /** The nearest known value. */
      readonly nearest: number
      /** The distance between the two, in usual deviations. Null if the signal has been constant so far. */
      readonly deviations: number | null
      /** Such a distance is expected once in this many samples. */
      readonly onceIn: number
    }

export interface DetectorVerdict extends Alarm {
  readonly at: number
  readonly why: Classification
}

const subjects: Readonly<Record<Aspect, string>> = {
  value: 'the value',
  level: `the mean of ${levelSamples} samples`,
  'long-level': `the mean of ${longLevelSamples} samples`,
  shift: `the shift of the mean within ${levelSamples} samples`,
  unrest: `the jitter of ${levelSamples} samples`,
}

/** Explains a verdict to the person on call: "the value is 98.2 ms, the closest seen before is 61.4 ms ..." */
export function explain({ why, suspicious }: DetectorVerdict, unit = ''): string {
  const shown = (value: number): string =>
    `${Number(value.toPrecision(3))}${unit === '' ? '' : ` ${unit}`}`
  const lasting = `; ${suspicious === 1 ? '1 recent sample is' : `${suspicious} recent samples are`} bad`
  switch (why.kind) {
    case 'usual':
      return 'as usual'
    case 'missing':
      return 'there is no sample'
    case 'beyond':
      return `the value is ${shown(why.seen)}, the threshold is ${shown(why.threshold)}${lasting}`
    case 'unlike': {
      const distance =
        why.deviations === null
          ? 'the metric was constant until now'
          : `${Number(Math.abs(why.deviations).toPrecision(2))} times the usual noise away, expected once in ${roughly(why.onceIn)} samples`
      return `${subjects[why.aspect]} is ${shown(why.seen)}, the closest seen before is ${shown(why.nearest)} (${distance})${lasting}`
    }
  }
}

/** An estimate above this is an extrapolation, so no exact figure is shown. */
const manySamples = 1_000_000

function roughly(samples: number): string {
  if (samples >= manySamples) return 'more than a million'
  return String(Number(samples.toPrecision(1))).replace(/(?=(\d{3})$)/, samples < 1000 ? '' : ',')
}

export interface Persistence {
  /** An alert takes `of` suspicious samples among the last `samples`. */
  readonly of: number
  readonly samples: number
}

export interface AlarmSettings {
  readonly persistence: Persistence
  /** The number of samples after an alert during which no further alert is raised. */
  readonly refractory: number
}

export interface AlarmState {
  /** The window, oldest first: the time of each suspicious sample, and null for each normal one. */
  readonly latest: readonly (number | null)[]
  readonly resting: number
}

interface Alarm {
  readonly alert: boolean
  readonly suspicious: number
  /** The time of the first suspicious sample in the window, or null. */
  readonly since: number | null
}

/** Raises an alert when enough recent samples are suspicious or one is extreme, and then stays quiet for a while. */
export class AlarmTrigger {
  readonly #settings: AlarmSettings
  readonly #latest: (number | null)[]
  #resting: number

  constructor(
    settings: AlarmSettings,
    { latest, resting }: AlarmState = { latest: [], resting: 0 },
  ) {
    this.#settings = settings
    this.#latest = [...latest]
    this.#resting = resting
  }

  next(at: number, suspicious: boolean, isEnough = false): Alarm {
    const { persistence, refractory } = this.#settings
    this.#latest.push(suspicious ? at : null)
    if (this.#latest.length > persistence.samples) this.#latest.shift()
    const times = this.#latest.filter((time) => time !== null)
    const alert = suspicious && (isEnough || times.length >= persistence.of) && this.#resting === 0
    this.#resting = alert ? refractory : Math.max(0, this.#resting - 1)
    return { alert, suspicious: times.length, since: times[0] ?? null }
  }

  state(): AlarmState {
    return { latest: [...this.#latest], resting: this.#resting }
  }
}
