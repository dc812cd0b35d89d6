/** Tells when a list or a receipt of a node would differ from one that was made before. */
import {
  deliveredAt,
  predates,
  isAtOrBelow,
  type Hex16,
  type Path,
} from '../../../core/approval/index.js'
import { deliveryAt, requireStagedActivation } from '../../../core/state-machine/stages/rollout.js'
import { isRollingOut } from '../../../core/state-machine/state/change-index.js'
import type { State } from '../../../core/state-machine/state/state.js'
import type { Viewer } from '../views.js'
import { touchesOf } from './touches.js'

const keysPrefix = '/sys/keys/'

export function listVersion(state: State, prefix: Path, viewer: Viewer | undefined): string {
  const lacked = [...state.stageIndex.rollingOut].filter((changeId) => {
    const change = state.changes.get(changeId)
    return (
      viewer !== 'tree' &&
      isRollingOut(change) &&
      change.paths.some((path) => isAtOrBelow(path, prefix)) &&
      deliveredAt(deliveryAt(requireStagedActivation(state, change), change), viewer) === undefined
    )
  })
  // The entry of a key says whether its cool-off is over, which no write marks.
  const hasKeys = keysPrefix.startsWith(prefix) || prefix.startsWith(keysPrefix)
  return [touchesOf(state).versionOf(prefix), hasKeys ? state.logTime : 0, ...lacked].join()
}

export function receiptsVersion(state: State, changeIds: readonly Hex16[]): string {
  const { governance, stored } = state
  // Without salts, a receipt may have had to show a restricted proposal. That must end with the next entry.
  const mayExpose = governance.readers.size > 0 && predates(governance, 'salts')
  const versions = changeIds.map((changeId) => touchesOf(state).versionOf(changeId))
  return [mayExpose ? stored.appliedIndex : 0, ...versions].join()
}
