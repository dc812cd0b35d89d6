/**
 * Online logistic regression, so that yesterday's incident counts today.
 *
 * Features are log-scaled, then standardised by a running mean and variance. Step sizes follow AdaGrad (Duchi 2011), so
 * a rarely active feature keeps large steps.
 */
import { magnitude, sigmoid } from './portable-math.js'
import { codeChangeModel } from './code-change-model.js'

/** Plain data from which a model resumes exactly where it stopped. */
export interface LinearState {
  readonly weights: readonly number[]
  readonly bias: number
  /** The sums of squared gradients. The last one belongs to the bias. */
  readonly squares: readonly number[]
  readonly means: readonly number[]
  readonly variances: readonly number[]
  /** The number of changes that the means and variances summarise. */
  readonly seen: number
}

/** A change with a known outcome. The features are in the model's input order. */
export interface Example {
  readonly features: readonly number[]
  readonly bad: boolean
}

export interface Prediction {
  /** The natural logarithm of the odds of a bad outcome. */
  readonly logOdds: number
  /** Each feature's contribution to the log odds. The remainder is the bias. */
  readonly contributions: readonly number[]
}

const stepSize = 0.1
const shrinkage = 1e-4
const firstSquare = 1
/** The minimum weight of a new observation. Changes beyond the last thousand fade, because a team's habits change. */
const freshness = 1e-3
/** Features are clipped to this many standard deviations, so that one outlier cannot decide alone. */
const deviationMax = 4
const varianceMin = 1e-6

export class LinearModel {
  readonly #weights: number[]
  #bias: number
  readonly #squares: number[]
  readonly #means: number[]
  readonly #variances: number[]
  #seen: number

  constructor(start: LinearState) {
    this.#weights = [...start.weights]
    this.#bias = start.bias
    this.#squares = [...start.squares]
    this.#means = [...start.means]
    this.#variances = [...start.variances]
    this.#seen = start.seen
  }

  static blank(featureCount: number): LinearModel {
    const fill = (value: number): number[] => new Array<number>(featureCount).fill(value)
    return new LinearModel({
      weights: fill(0),
      bias: 0,
      squares: [...fill(firstSquare), firstSquare],
      means: fill(0),
      variances: fill(1),
      seen: 0,
    })
  }

  /** Updates the means and variances, which does not require the change's outcome. */
  observe(features: readonly number[]): void {
    this.#seen += 1
    const share = Math.max(1 / this.#seen, freshness)
    features.forEach((feature, at) => {
      const mean = this.#means[at] ?? 0
      const off = magnitude(feature) - mean
      this.#means[at] = mean + share * off
      // A single value has no variance.
      if (this.#seen > 1) {
        this.#variances[at] = (1 - share) * ((this.#variances[at] ?? 0) + share * off * off)
      }
    })
  }

  learn({ features, bad }: Example): void {
    const deviations = this.#standardised(features)
    const error = sigmoid(this.#logOdds(deviations)) - (bad ? 1 : 0)
    deviations.forEach((deviation, at) => {
      const weight = this.#weights[at] ?? 0
      this.#weights[at] = weight - this.#step(at, error * deviation + shrinkage * weight)
    })
    this.#bias -= this.#step(deviations.length, error)
  }

  opinion(features: readonly number[]): Prediction {
    const deviations = this.#standardised(features)
    return {
      logOdds: this.#logOdds(deviations),
      contributions: deviations.map((deviation, at) => deviation * (this.#weights[at] ?? 0)),
    }
  }

  state(): LinearState {
    return {
      weights: [...this.#weights],
      bias: this.#bias,
      squares: [...this.#squares],
      means: [...this.#means],
      variances: [...this.#variances],
      seen: this.#seen,
    }
  }

  #step(at: number, gradient: number): number {
    const square = (this.#squares[at] ?? firstSquare) + gradient * gradient
    this.#squares[at] = square
    return (stepSize * gradient) / Math.sqrt(square)
  }

  #standardised(features: readonly number[]): number[] {
    return features.map((feature, at) => {
      const spread = Math.sqrt((this.#variances[at] ?? 0) + varianceMin)
      const deviation = (magnitude(feature) - (this.#means[at] ?? 0)) / spread
      return Math.max(-deviationMax, Math.min(deviationMax, deviation))
    })
  }

  #logOdds(deviations: readonly number[]): number {
    return deviations.reduce((sum, each, at) => sum + each * (this.#weights[at] ?? 0), this.#bias)
  }
}

/** After this many changes, a cluster's own feature statistics count as much as those of the prior. */
const changesOfPrior = 30

/** Returns the initial model, which was trained on code changes. Features unknown to it start with weight zero. */
export function priorFor(names: readonly string[]): LinearState {
  const known = names.map((name) => codeChangeModel.features.findIndex((each) => each === name))
  const take = (values: readonly number[], otherwise: number): number[] =>
    known.map((at) => values[at] ?? otherwise)
  return {
    weights: take(codeChangeModel.weights, 0),
    bias: codeChangeModel.bias,
    squares: new Array<number>(names.length + 1).fill(1),
    means: take(codeChangeModel.means, 0),
    variances: take(codeChangeModel.variances, 1),
    seen: changesOfPrior,
  }
}
