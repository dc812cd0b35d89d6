/**
 * Evaluates the learner as it works in a cluster: a change is scored when it is made, and learned from only once its
 * label can be known (Cabral et al., ICSE 2019). The data does not say when a bug was found, so every label arrives
 * after the same delay.
 */
import { PendingLabels, RiskLearner } from '../../../src/domain/risk/models/learner.js'
import { LinearModel } from '../../../src/domain/risk/models/linear-model.js'
import { calibrationError, type Scored } from './measures.js'
import type { CodeChange } from './jit-data.js'

const delaySeconds = 90 * 24 * 60 * 60
/** The base rate of bad changes is taken over this many recent labels. */
const baseRateLabels = 1000

export function scoreOnline(changes: readonly CodeChange[], scoredFrom: number) {
  const learner = new RiskLearner(LinearModel.blank(changes[0]!.features.length).state())
  const labels = new PendingLabels<boolean>()
  const known: boolean[] = []
  const scored: (Scored & { readonly flagged: boolean })[] = []
  changes.forEach((change, at) => {
    known.push(...labels.takeUntil(change.date))
    const estimate = learner.estimate(change.features, change.date)
    if (at >= scoredFrom) {
      const latest = known.slice(-baseRateLabels)
      const usual = latest.filter((bad) => bad).length / Math.max(1, latest.length)
      const score = estimate.chance
      scored.push({ score, bad: change.bad, flagged: score > usual })
    }
    learner.expect(estimate, change, change.date + delaySeconds)
    labels.add(change.bad, change.date + delaySeconds)
  })
  const recall = (bad: boolean): number => {
    const those = scored.filter((each) => each.bad === bad)
    return those.filter(({ flagged }) => flagged === bad).length / Math.max(1, those.length)
  }
  const recallBad = recall(true)
  const recallGood = recall(false)
  return {
    scored,
    figures: {
      error: calibrationError(scored),
      recallBad,
      recallGood,
      gMean: Math.sqrt(recallBad * recallGood),
    },
  }
}
