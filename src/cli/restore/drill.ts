import { isDrillName, isInDrill } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type { ClusterDirectory } from '../../client/index.js'
import type { ChangeView } from '../../state-machine/index.js'

/**
 * A rollback, pause or ratification names only its change. Signed in a drill for a change that production has
 * too, it would count there. Throws EPOCH_ENDED.
 */
export function refuseProductionChange(
  { restores }: Pick<ClusterDirectory, 'restores'>,
  { changeId, openedIndex }: Pick<ChangeView, 'changeId' | 'openedIndex'>,
): void {
  if (!restores.some(isDrillName) || isInDrill(openedIndex)) return
  const message = `Change ${changeId.slice(0, 8)} is not this drill's own, so your signature could also count in production.`
  throw new CountersignError('EPOCH_ENDED', message, {
    details: {
      next: 'Nothing was signed. Propose a change in the drill, and practise with that one. If an older version prepared the drill, prepare a new one.',
    },
  })
}
