/** How good scores are, once it is known which changes were bad. */
import { invariant } from '../../../src/base/invariant.js'

/** A score, higher for what is thought riskier, and what came of it. */
export interface Judged {
  readonly score: number
  readonly bad: boolean
}

/**
 * Area under the ROC curve: the chance that a bad change scores higher than a good one, where a tie counts
 * one half (Mann-Whitney). Undefined without one of each kind.
 */
export function areaUnderCurve(judged: readonly Judged[]): number | undefined {
  const ranked = judged.toSorted((a, b) => a.score - b.score)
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
 * The share of all bad changes that is among the riskiest `gate` (0 to 1) of them: what a gate finds that
 * holds so many back. Of a tie at the gate's edge the expected share counts, whatever the order.
 */
export function captureAtGate(judged: readonly Judged[], gate: number): number | undefined {
  const ranked = judged.toSorted((a, b) => b.score - a.score)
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

/** Runs of equal scores: [from, to) in the order given. */
function* ties(
  ranked: readonly Judged[],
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
 * Expected calibration error: how far predicted chances are from observed shares, over `bins` groups of
 * equal size in the order of the scores, which must be probabilities.
 */
export function calibrationError(judged: readonly Judged[], bins = 10): number {
  invariant(judged.length > 0, 'calibration is judged on examples')
  const ranked = judged.toSorted((a, b) => a.score - b.score)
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
