/** Says why healthy units do not take a change or a rollback that has reached them. */
import { filterInSteps, groupInSteps } from '../../base/lists-in-steps.js'
import type { Steps } from '../../base/steps.js'
import { isAwaitingTurn, serviceOf } from './own-labels.js'
import { progressOf, usualApplied } from './progress.js'
import type { Reach } from './reach.js'
import type { Standing } from './standing.js'

const stoppedTexts = {
  change: [
    'The change has harmed a unit that was healthy, so the others keep their values until that unit recovers. Roll it back, or propose a fix.',
  ],
  rollback: [
    'The rollback has harmed a unit that was healthy, so the others keep the values of the change. The old values may have stopped working.',
    'A unit that starts now gets the old values. Make them work again, or propose values that do.',
  ],
}

export function* explainQueues(
  reach: Reach,
  readers: readonly Standing[],
  applied: number = usualApplied,
): Steps<readonly string[]> {
  const { rolledBackAt } = reach.change
  const isQueued = ({ state, unit, at = 0 }: Standing): boolean =>
    state === 'pending' && isAwaitingTurn(unit, rolledBackAt ?? at)
  if ((yield* filterInSteps(readers, isQueued)).length === 0) return []
  for (const service of (yield* groupInSteps(readers, ({ unit }) => serviceOf(unit))).values()) {
    if (!service.some(isQueued) || !(yield* progressOf(reach, service, applied)).isStopped) continue
    return stoppedTexts[rolledBackAt === undefined ? 'change' : 'rollback']
  }
  return []
}
