/** Measures of how well risk scores predict bad changes. */
import { invariant } from '../../../src/base/invariant.js'

/** A change's score (higher is riskier) and its true label. */
export interface Scored {
  readonly score: number
  readonly bad: boolean
}

/**
 * Returns the area under the ROC curve: the probability that a bad change scores higher than a good one, with a tie
 * counting half (Mann-Whitney). It is undefined unless there are both bad and good changes.
 */
export function areaUnderCurve(scored: readonly Scored[]): number | undefined {
  const ranked = scored.toSorted((a, b) => a.score - b.score)
  let rankSum = 0
  let bad = 0
  for (const { from, to, badInside } of ties(ranked)) {
    rankSum += badInside * ((from + 1 + to) / 2)
    bad += badInside
  }
  const good = ranked.length - bad
  return bad === 0 || good === 0 ? undefined : (rankSum - (bad * (bad + 1)) / 2) / (bad * good)
}

/**
 * Returns the share of bad changes that a gate catches if it holds back the riskiest `gate` (0 to 1) of all changes. A
 * tie at the cut-off counts by its expected share, so the order does not matter.
 */
export function captureAtGate(scored: readonly Scored[], gate: number): number | undefined {
  const ranked = scored.toSorted((a, b) => b.score - a.score)
  const room = gate * ranked.length
  let caught = 0
  let bad = 0
  for (const { from, to, badInside } of ties(ranked)) {
    const inside = Math.min(Math.max(room - from, 0), to - from)
    caught += (badInside * inside) / (to - from)
    bad += badInside
  }
  return bad === 0 ? undefined : caught / bad
}

/** Yields the runs of equal scores, as index ranges [from, to). */
function* ties(
  ranked: readonly Scored[],
): Generator<{ from: number; to: number; badInside: number }> {
  for (let from = 0, to = 0; from < ranked.length; from = to) {
    let badInside = 0
    while (to < ranked.length && ranked[to]?.score === ranked[from]?.score) {
      if (ranked[to]?.bad === true) badInside += 1
      to += 1
    }
    yield { from, to, badInside }
  }
}

/**
 * Returns the expected calibration error: the distance between predicted and observed rates, over `bins` equal groups
 * in score order. The scores must be probabilities.
 */
export function calibrationError(scored: readonly Scored[], bins = 10): number {
  invariant(scored.length > 0, 'calibration is judged on examples')
  const ranked = scored.toSorted((a, b) => a.score - b.score)
  let error = 0
  for (let bin = 0; bin < bins; bin += 1) {
    const group = ranked.slice(
      Math.floor((bin * ranked.length) / bins),
      Math.floor(((bin + 1) * ranked.length) / bins),
    )
    const gap = group.reduce((sum, { score, bad }) => sum + score - (bad ? 1 : 0), 0)
    error += Math.abs(gap) / ranked.length
  }
  return error
}
