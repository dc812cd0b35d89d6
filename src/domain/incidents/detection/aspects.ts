/**
 * The features that the detector derives from a signal. `value` shows a spike, and the two levels show a lasting
 * change. `shift` shows a jump within the usual range, such as a night that is suddenly as busy as noon. `unrest` shows
 * jitter.
 */
import { sortedIndex } from '../statistics.js'

export const aspects = ['value', 'level', 'long-level', 'shift', 'unrest'] as const
export type Aspect = (typeof aspects)[number]

export type ByAspect<T> = Readonly<Record<Aspect, T>>

export function byAspect<T>(make: (aspect: Aspect) => T): ByAspect<T> {
  return {
    value: make('value'),
    level: make('level'),
    'long-level': make('long-level'),
    shift: make('shift'),
    unrest: make('unrest'),
  }
}

export const levelSamples = 12
export const longLevelSamples = 36

export interface SampleWindowState {
  readonly values: readonly number[]
  readonly steps: readonly number[]
  readonly levels: readonly number[]
  /** The current number of consecutive missing samples. */
  readonly missing: number
}

const nothing: SampleWindowState = { values: [], steps: [], levels: [], missing: 0 }

/** A sliding window over the latest samples, which computes their aspects. */
export class SampleWindow {
  #short: TrimmedMean
  #long: TrimmedMean
  /** The absolute differences between consecutive samples. */
  #steps: TrimmedMean
  #levels: number[]
  #missing: number

  constructor({ values, steps, levels, missing }: SampleWindowState = nothing) {
    this.#short = new TrimmedMean(levelSamples, values.slice(-levelSamples))
    this.#long = new TrimmedMean(longLevelSamples, values)
    this.#steps = new TrimmedMean(levelSamples, steps)
    this.#levels = [...levels]
    this.#missing = missing
  }

  /** The level: the trimmed mean of the latest samples. Undefined while there are too few. */
  get level(): number | undefined {
    return this.#levels.at(-1)
  }

  /** Adds a sample and returns the aspects. An aspect is undefined until it has enough samples. */
  next(value: number): ByAspect<number | undefined> {
    this.#missing = 0
    const last = this.#short.last
    if (last !== undefined) this.#steps.add(Math.abs(value - last))
    this.#short.add(value)
    this.#long.add(value)
    const level = this.#short.mean()
    const before = this.#levels.length === levelSamples ? this.#levels.shift() : undefined
    if (level !== undefined) this.#levels.push(level)
    return {
      value,
      level,
      'long-level': this.#long.mean(),
      shift: level === undefined || before === undefined ? undefined : level - before,
      unrest: this.#steps.mean(),
    }
  }

  /** Records a missing sample. A long gap empties the windows, because the signal may have moved in the meantime. */
  miss(): void {
    this.#missing += 1
    if (this.#missing !== levelSamples) return
    this.#short = new TrimmedMean(levelSamples)
    this.#long = new TrimmedMean(longLevelSamples)
    this.#steps = new TrimmedMean(levelSamples)
    this.#levels = []
  }

  state(): SampleWindowState {
    return {
      values: this.#long.state(),
      steps: this.#steps.state(),
      levels: [...this.#levels],
      missing: this.#missing,
    }
  }
}

/** Values dropped at each end of the trimmed mean. It is two because one outlier causes two large steps. */
const trimmed = 2

/** The trimmed mean of the latest values, which a spike of one sample does not move. */
class TrimmedMean {
  readonly #length: number
  readonly #inOrder: number[]
  readonly #rising: number[]

  constructor(length: number, inOrder: readonly number[] = []) {
    this.#length = length
    this.#inOrder = [...inOrder]
    this.#rising = [...inOrder].sort((a, b) => a - b)
  }

  get last(): number | undefined {
    return this.#inOrder.at(-1)
  }

  add(value: number): void {
    this.#inOrder.push(value)
    this.#rising.splice(sortedIndex(value, this.#rising), 0, value)
    const oldest = this.#inOrder.length > this.#length ? this.#inOrder.shift() : undefined
    if (oldest !== undefined) this.#rising.splice(sortedIndex(oldest, this.#rising), 1)
  }

  mean(): number | undefined {
    if (this.#rising.length < this.#length) return undefined
    let sum = 0
    for (let place = trimmed; place < this.#length - trimmed; place += 1) {
      sum += this.#rising[place] ?? 0
    }
    return sum / (this.#length - 2 * trimmed)
  }

  state(): readonly number[] {
    return [...this.#inOrder]
  }
}
