/** One linear model for projects that it has not seen: what a new cluster begins with. */
import { magnitude } from '../../../src/risk/models/portable-math.js'
import type { Project } from './jit-data.js'
import { fitLogistic, type LogisticFit } from './logistic-fit.js'
import { momentsOf, standardised, type Moments } from './moments.js'

export type Prior = LogisticFit & Moments

/** What is usual differs from project to project, so each is measured by itself; the prior has the means. */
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
