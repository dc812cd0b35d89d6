/** Reads how far a staged change had been delivered when its receipt was made. */
import type { Delivery } from '../../approval/delivery.js'
import type { ProposeBody } from '../../approval/types.js'
import { isObject } from '../../../base/unknown-json.js'
import type { Receipt } from './receipt.js'

/**
 * Returns undefined for a change without stages. The receipt must be verified: its signed revision has the plan, and the
 * change's record, which the nodes have certified, has the progress.
 */
export function deliveryIn({ state, revision }: Receipt, changeId: string): Delivery | undefined {
  const record = state.records[`change/${changeId}`]
  const rollout = isObject(record) ? record['rollout'] : undefined
  if (!isObject(rollout)) return undefined
  const { stages } = JSON.parse(new TextDecoder().decode(revision.body)) as ProposeBody
  const { seed, moves, selections } = rollout as unknown as Delivery
  return (
    stages && {
      changeId,
      stages,
      moves,
      ...(seed !== undefined && { seed }),
      ...(selections && { selections }),
    }
  )
}
