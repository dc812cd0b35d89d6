/**
 * The learner as it works in a cluster: each change is judged when it is made, and learned from only when its
 * label can be known (Cabral et al., ICSE 2019). When a bug was found is not in the data, so every label
 * comes after the same time.
 */
import { PendingLabels, RiskLearner } from '../../../src/risk/models/learner.js'
import { LinearModel } from '../../../src/risk/models/linear-model.js'
import { calibrationError, type Judged } from './measures.js'
import type { CodeChange } from './jit-data.js'

const delaySeconds = 90 * 24 * 60 * 60
/** The share of bad changes among so many latest labels is the usual one. */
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
