/**
 * Learns from changes as they happen. Each is estimated first and learned from later, when its label is ripe:
 * a model that learns from labels that nobody had yet looks better than it is (Cabral 2019). The estimates from before
 * the labels were known also say how to calibrate the model.
 */
import { sigmoid } from './portable-math.js'
import { LinearModel, type Example, type LinearState, type Opinion } from './linear-model.js'

/** What was thought of a change before it was known how it ends. */
export interface RiskEstimate {
  /** That the change turns out bad, 0 to 1. */
  readonly chance: number
  readonly opinion: Opinion
}

/** An example with what was thought of it before its end was known. */
interface Trial extends Example {
  readonly logOdds: number
}

/** The latest ripe changes by which the model is calibrated. */
const trialsMax = 3000
const labelsBetweenCalibrations = 100

export class RiskLearner {
  readonly #model: LinearModel
  #calibration: Calibration = uncalibrated
  readonly #pending = new Ripening<Trial>()
  #trials: Trial[] = []
  #labels = 0

  /** `start`: a model fitted before, for the time until there are labels of one's own. */
  constructor(start: LinearState) {
    this.#model = new LinearModel(start)
  }

  get labels(): number {
    return this.#labels
  }

  /** By all labels that are ripe at this moment, in any unit of time. */
  estimate(features: readonly number[], now: number): RiskEstimate {
    for (const trial of this.#pending.takeUntil(now)) this.#learn(trial)
    const opinion = this.#model.opinion(features)
    return { chance: chanceOf(this.#calibration, opinion.logOdds), opinion }
  }

  /** The change took effect after that estimate. Give changes in the order in which they ripen. */
  expect({ opinion }: RiskEstimate, example: Example, ripeAt: number): void {
    this.#model.observe(example.features)
    this.#pending.add({ ...example, logOdds: opinion.logOdds }, ripeAt)
  }

  /**
   * All that the next estimate depends on, as plain data. Reports carry its digest, so its form stays: `trees` and
   * `champion` belong to it though there is one model only.
   */
  state(): {
    readonly linear: LinearState
    readonly trees: null
    readonly champion: 'linear'
    readonly calibration: Calibration
  } {
    return {
      linear: this.#model.state(),
      trees: null,
      champion: 'linear',
      calibration: this.#calibration,
    }
  }

  #learn(trial: Trial): void {
    this.#labels += 1
    this.#model.learn(trial)
    this.#trials.push(trial)
    if (this.#labels % labelsBetweenCalibrations !== 0) return
    this.#trials = this.#trials.slice(-trialsMax)
    this.#calibration = calibrate(this.#trials)
  }
}

/**
 * Turns the log odds of a model into a chance that can be taken at its word (Platt 1999): of a hundred
 * changes that get 20 %, about twenty turn out bad. Two numbers, rising, so the order of the changes stays.
 */
interface Calibration {
  readonly slope: number
  readonly offset: number
}

/** Takes the log odds as they are. */
const uncalibrated: Calibration = { slope: 1, offset: 0 }

const roundsMax = 30
/** Below it another round changes no digit that anybody sees. */
const stepMin = 1e-9
const slopeMin = 0.05
/** Where there are few examples, the log odds stay about as they are. */
const slopePull = 5
const offsetPull = 0.5
/** Far from the goal the loss is flat, and a full step would leap past it. */
const stepMax = 1

/** Newton's method on the logistic loss; a few rounds are enough for two numbers. */
export function calibrate(
  trials: readonly { readonly logOdds: number; readonly bad: boolean }[],
): Calibration {
  let { slope, offset } = uncalibrated
  for (let round = 0; round < roundsMax; round += 1) {
    let [slopeGradient, offsetGradient] = [slopePull * (slope - 1), offsetPull * offset]
    let [slopeTwice, mixed, offsetTwice] = [slopePull, 0, offsetPull]
    for (const { logOdds, bad } of trials) {
      const chance = sigmoid(slope * logOdds + offset)
      const error = chance - (bad ? 1 : 0)
      const curvature = chance * (1 - chance)
      slopeGradient += error * logOdds
      offsetGradient += error
      slopeTwice += curvature * logOdds * logOdds
      mixed += curvature * logOdds
      offsetTwice += curvature
    }
    const determinant = slopeTwice * offsetTwice - mixed * mixed
    const slopeStep = bounded((offsetTwice * slopeGradient - mixed * offsetGradient) / determinant)
    const offsetStep = bounded((slopeTwice * offsetGradient - mixed * slopeGradient) / determinant)
    slope -= slopeStep
    offset -= offsetStep
    if (Math.abs(slopeStep) + Math.abs(offsetStep) < stepMin) break
  }
  // A model that is wrong more often than right is not turned around: its order is kept, its say is small.
  return { slope: Math.max(slope, slopeMin), offset }
}

function bounded(step: number): number {
  return Math.max(-stepMax, Math.min(stepMax, step))
}

export function chanceOf({ slope, offset }: Calibration, logOdds: number): number {
  return sigmoid(slope * logOdds + offset)
}

/** Things that may not be known before their moment has come. */
export class Ripening<Thing> {
  #waiting: { readonly thing: Thing; readonly ripeAt: number }[] = []

  /** Give them in the order in which they ripen. */
  add(thing: Thing, ripeAt: number): void {
    this.#waiting.push({ thing, ripeAt })
  }

  /** Each is given once. */
  takeUntil(now: number): Thing[] {
    const unripe = this.#waiting.findIndex(({ ripeAt }) => ripeAt > now)
    const count = unripe === -1 ? this.#waiting.length : unripe
    return this.#waiting.splice(0, count).map(({ thing }) => thing)
  }
}
