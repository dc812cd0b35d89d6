/** Says why healthy replicas do not take a change or a rollback that has reached them, and when a rollback has harmed. */
import { appliedByDefault } from '../../core/approval/index.js'
import { filterInSteps, groupInSteps } from '../../base/lists-in-steps.js'
import { shortId } from '../../base/short-id.js'
import type { Steps } from '../../base/steps.js'
import { isFailing, troubleOf } from './accidents.js'
import { isAwaitingTurn, serviceOf } from './known-replica.js'
import { progressOf } from './progress.js'
import type { Reach } from './reach.js'
import type { ReplicaProgress } from './replica-progress.js'

const undoText = ({ change }: Reach): string =>
  `If the old values have stopped working, bring the change back: countersign rollback ${shortId(change.delivery.changeId)} --undo`

function stoppedTexts(reach: Reach, isInVain: boolean): readonly string[] {
  const { rolledBackAt, isEnd } = reach.change
  if (isEnd) {
    return [
      'The earlier values have harmed a replica that was healthy, so the others keep the temporary ones. A replica that starts now gets the earlier values.',
      'If those have stopped working, propose the temporary values again. If that replica fails for another reason, restart the others.',
    ]
  }
  if (rolledBackAt === undefined) {
    return [
      'The change has harmed a replica that was healthy, so the others keep their values until that replica recovers. Roll it back, or propose a fix. If that replica fails for another reason, restart the others.',
    ]
  }
  return [
    `The rollback has ${isInVain ? 'not helped the replica that failed' : 'harmed a replica that was healthy'}, so the others keep the values of the change. A replica that starts now gets the old values.`,
    undoText(reach),
    'If that replica fails for another reason, restart the others to give them the old values.',
  ]
}

export function* explainQueues(
  reach: Reach,
  readers: readonly ReplicaProgress[],
  applied: number = appliedByDefault,
): Steps<readonly string[]> {
  const { rolledBackAt } = reach.change
  const isQueued = ({ state, unit, at = 0 }: ReplicaProgress): boolean =>
    (state === 'pending' || state === 'failing') && isAwaitingTurn(unit, rolledBackAt ?? at)
  const isRollback = rolledBackAt !== undefined && reach.change.isEnd !== true
  const isOfNote = (one: ReplicaProgress): boolean =>
    isQueued(one) || (isRollback && isFailing(one.unit))
  if ((yield* filterInSteps(readers, isOfNote)).length === 0) return []
  for (const service of (yield* groupInSteps(readers, ({ unit }) => serviceOf(unit))).values()) {
    const queued = service.filter(isQueued)
    if (!service.some(isOfNote)) continue
    const { isStopped, isInVain, harmed } = yield* progressOf(reach, service, applied)
    if (isStopped && queued.length > 0) return stoppedTexts(reach, isInVain)
    // A replica that the rollback has cured, or that has started since, was not healthy with the change.
    const wasHealthy = ({ unit }: ReplicaProgress): boolean =>
      troubleOf(unit)?.hasTakenChange === true && (unit.cure?.revision ?? 0) < (rolledBackAt ?? 0)
    if (isStopped && harmed.some(wasHealthy))
      return ['A replica that was healthy has failed with the old values.', undoText(reach)]
    const isBehindAnother = queued.some(
      ({ unit, at = 0 }) => (unit.turn?.revision ?? 0) < (rolledBackAt ?? at),
    )
    if (isBehindAnother && service.some(({ unit }) => isFailing(unit))) {
      return [
        'Some replicas take this only together with an earlier change or rollback, which waits while a replica fails. To see which: countersign status',
      ]
    }
  }
  return []
}
