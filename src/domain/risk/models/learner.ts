/**
 * Learns from changes online. Each change is estimated first and learned from only once its label is available, because
 * training on labels from the future makes a model look better than it is (Cabral 2019). The earlier estimates are also
 * used to calibrate the model.
 */
import { sigmoid } from './portable-math.js'
import { LinearModel, type Example, type LinearState, type Prediction } from './linear-model.js'

export interface RiskEstimate {
  /** The probability of a bad outcome, from 0 to 1. */
  readonly chance: number
  readonly opinion: Prediction
}

/** An example with the estimate that was made before its outcome was known. */
interface ScoredExample extends Example {
  readonly logOdds: number
}

/** The number of recent labelled changes used for calibration. */
const scoredMax = 3000
const labelsBetweenCalibrations = 100

export class RiskLearner {
  readonly #model: LinearModel
  #calibration: Calibration = uncalibrated
  readonly #pending = new PendingLabels<ScoredExample>()
  #scored: ScoredExample[] = []
  #labels = 0

  /** `start` is a pretrained model, which serves until the cluster has labels of its own. */
  constructor(start: LinearState) {
    this.#model = new LinearModel(start)
  }

  get labels(): number {
    return this.#labels
  }

  /** Estimates a change, after learning from all labels that are available at `now`. Any unit of time will do. */
  estimate(features: readonly number[], now: number): RiskEstimate {
    for (const example of this.#pending.takeUntil(now)) this.#learn(example)
    const opinion = this.#model.opinion(features)
    return { chance: chanceOf(this.#calibration, opinion.logOdds), opinion }
  }

  /** Schedules an activated change for learning. Changes must be added in order of `knownAt`. */
  expect({ opinion }: RiskEstimate, { features, bad }: Example, knownAt: number): void {
    this.#model.observe(features)
    this.#pending.add({ features, bad, logOdds: opinion.logOdds }, knownAt)
  }

  /**
   * Returns everything that the next estimate depends on. Reports contain its digest, so its shape must not change:
   * `trees` and `champion` stay although there is only one model.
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

  #learn(example: ScoredExample): void {
    this.#labels += 1
    this.#model.learn(example)
    this.#scored.push(example)
    if (this.#labels % labelsBetweenCalibrations !== 0) return
    this.#scored = this.#scored.slice(-scoredMax)
    this.#calibration = calibrate(this.#scored)
  }
}

/**
 * Platt scaling (Platt 1999) turns log odds into a calibrated probability: of a hundred changes rated 20%, about twenty
 * turn out bad. The slope is positive, so the order of the changes is preserved.
 */
interface Calibration {
  readonly slope: number
  readonly offset: number
}

const uncalibrated: Calibration = { slope: 1, offset: 0 }

const roundsMax = 30
/** Iteration stops below this step, where no displayed digit changes. */
const stepMin = 1e-9
const slopeMin = 0.05
/** Regularisation keeps the calibration near the identity while there are few examples. */
const slopePull = 5
const offsetPull = 0.5
/** Far from the optimum the loss is flat, and a full Newton step would overshoot. */
const stepMax = 1

/** Minimises the logistic loss with Newton's method. Two parameters need only a few rounds. */
export function calibrate(
  scored: readonly { readonly logOdds: number; readonly bad: boolean }[],
): Calibration {
  let { slope, offset } = uncalibrated
  for (let round = 0; round < roundsMax; round += 1) {
    let slopeGradient = slopePull * (slope - 1)
    let offsetGradient = offsetPull * offset
    let slopeTwice = slopePull
    let mixed = 0
    let offsetTwice = offsetPull
    for (const { logOdds, bad } of scored) {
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
  // A model that is worse than chance is not inverted. It keeps its order but gets little weight.
  return { slope: Math.max(slope, slopeMin), offset }
}

function bounded(step: number): number {
  return Math.max(-stepMax, Math.min(stepMax, step))
}

export function chanceOf({ slope, offset }: Calibration, logOdds: number): number {
  return sigmoid(slope * logOdds + offset)
}

/** A queue of labels, each of which may be used only from a given time on. */
export class PendingLabels<T> {
  #waiting: { readonly item: T; readonly knownAt: number }[] = []

  /** Items must be added in order of their times. */
  add(item: T, knownAt: number): void {
    this.#waiting.push({ item, knownAt })
  }

  takeUntil(now: number): T[] {
    const firstUnknown = this.#waiting.findIndex(({ knownAt }) => knownAt > now)
    const count = firstUnknown === -1 ? this.#waiting.length : firstUnknown
    return this.#waiting.splice(0, count).map(({ item }) => item)
  }
}
