/** Tells those who are about to make a choice how long it will take to reach all replicas. */
import type { Path } from '../../../core/approval/index.js'
import { filterInSteps } from '../../../base/lists-in-steps.js'
import type { Steps } from '../../../base/steps.js'
import { explainArrival, Reach } from '../../../domain/rollouts/index.js'
import type { ChangeView } from '../../../domain/queries/index.js'
import type { Fleet } from '../replicas/index.js'

/** Pass only paths that the asker may read. */
export function* arrivalAt(
  port: Fleet,
  paths: readonly Path[],
  { isPreview = false } = {},
): Steps<Pick<ChangeView, 'arrival'>> {
  if (paths.length === 0 || port.turnTimes === undefined) return {}
  const reach = new Reach({ delivery: { changeId: '', moves: [] }, paths })
  const readers = yield* filterInSteps(
    yield* port.units(),
    (replica) =>
      replica.presence !== 'left' && replica.isReplaced !== true && reach.isReadBy(replica),
  )
  const doubt = port.isComplete() ? [] : ['This node may not have heard of all replicas yet.']
  // The page would move its buttons with each turn, so only a preview says this.
  if (isPreview && readers.some((replica) => replica.turn !== undefined))
    doubt.push('The rolling restart for an earlier change is not over, which can delay it.')
  return { arrival: [...(yield* explainArrival(readers, port.turnTimes.msOf, paths)), ...doubt] }
}
