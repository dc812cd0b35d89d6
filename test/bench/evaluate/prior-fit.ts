/** Fits one linear model for unseen projects. A new cluster starts with it. */
import { magnitude } from '../../../src/domain/risk/models/portable-math.js'
import type { Project } from './jit-data.js'
import { fitLogistic, type LogisticFit } from './logistic-fit.js'
import { momentsOf, standardised, type Moments } from './moments.js'

export type Prior = LogisticFit & Moments

/** Projects differ in scale, so each is standardised separately. The prior stores the average of their moments. */
export function fitPrior(projects: readonly Project[]): Prior {
  const tables = projects.map(({ changes }) =>
    changes.map(({ features }) => features.map(magnitude)),
  )
  const moments = tables.map(momentsOf)
  const meanOf = (rows: readonly (readonly number[])[]): readonly number[] => momentsOf(rows).means
  return {
    ...fitLogistic(
      tables.flatMap(standardised),
      projects.flatMap(({ changes }) => changes.map(({ bad }) => bad)),
    ),
    means: meanOf(moments.map(({ means }) => means)),
    variances: meanOf(moments.map(({ variances }) => variances)),
  }
}

export function priorLogOdds(prior: Prior, features: readonly number[]): number {
  return features.reduce((sum, feature, at) => {
    const deviation = (magnitude(feature) - prior.means[at]!) / Math.sqrt(prior.variances[at]!)
    return sum + deviation * prior.weights[at]!
  }, prior.bias)
}
