/**
 * Evaluates the learner as it works in a cluster: a change is scored when it is made, and learned from only once its
 * label can be known (Cabral et al., ICSE 2019). The data does not say when a bug was found, so every label arrives
 * after the same delay.
 */
import { PendingLabels, RiskLearner } from '../../../src/risk/models/learner.js'
import { LinearModel } from '../../../src/risk/models/linear-model.js'
import { calibrationError, type Judged } from './measures.js'
import type { CodeChange } from './jit-data.js'

const delaySeconds = 90 * 24 * 60 * 60
/** The base rate of bad changes is taken over this many recent labels. */
const usualOf = 1000

export function judgeOnline(changes: readonly CodeChange[], judgedFrom: number) {
  const learner = new RiskLearner(LinearModel.blank(changes[0]!.features.length).state())
  const labels = new PendingLabels<boolean>()
  const known: boolean[] = []
  const judged: (Judged & { readonly flagged: boolean })[] = []
  changes.forEach((change, at) => {
    known.push(...labels.takeUntil(change.date))
    const judgement = learner.estimate(change.features, change.date)
    if (at >= judgedFrom) {
      const latest = known.slice(-usualOf)
      const usual = latest.filter((bad) => bad).length / Math.max(1, latest.length)
      const score = judgement.chance
      judged.push({ score, bad: change.bad, flagged: score > usual })
    }
    learner.expect(judgement, change, change.date + delaySeconds)
    labels.add(change.bad, change.date + delaySeconds)
  })
  const recall = (bad: boolean): number => {
    const those = judged.filter((each) => each.bad === bad)
    return those.filter(({ flagged }) => flagged === bad).length / Math.max(1, those.length)
  }
  const [recallBad, recallGood] = [recall(true), recall(false)]
  return {
    judged,
    figures: {
      error: calibrationError(judged),
      ...{ recallBad, recallGood, gMean: Math.sqrt(recallBad * recallGood) },
    },
  }
}
