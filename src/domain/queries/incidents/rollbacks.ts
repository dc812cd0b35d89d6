import {
  isAtOrBelow,
  type Hex16,
  type Id,
  type Ms,
  type Path,
} from '../../../core/approval/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import { broughtBack } from '../related/related.js'
import type { RelatedChange } from '../related/related-change.js'
import type { Restricted } from '../views.js'
import { hasEnded } from '../../../core/state-machine/state/change-index.js'

export interface RolledBack {
  readonly changeId: Hex16
  readonly title: string
  readonly at: Ms
  /** The signal that a detector named first, or null if none did. */
  readonly trigger: Id | null
  /** The people who requested or approved it. Empty for an emergency change that was not ratified in time. */
  readonly by: readonly Id[]
  /** Set if a restore rolled back the unfinished rollout. `by` is then empty too. */
  readonly byRestore?: true
  /** The changes that have put its values in force again. Absent if there are none. */
  readonly broughtBack?: readonly RelatedChange[]
}

export interface RollbackQuery extends Restricted {
  readonly limit: number
  readonly since?: Ms
  readonly changeId?: Hex16
  /** Limits the result to rollbacks that restored this path or one under it. */
  readonly path?: Path
}

/** Far more than any cluster rolls back in a few hours. */
const lookedAtMax = 500

export function latestRollbacks(context: ReadContext, query: RollbackQuery): readonly RolledBack[] {
  const { limit, since = 0, access, path } = query
  const { activations, detectionIndex } = context.state
  const found: RolledBack[] = []
  for (const change of candidates(context, query)) {
    const back = activations.get(change.takenBack ?? '')
    if (back === undefined || hasEnded(change)) continue
    if (back.at < since || found.length >= limit) break
    if (access?.seesChange(change.changeId) === false) continue
    if (path !== undefined && !back.written.some((one) => isAtOrBelow(one.path, path))) continue
    const { changeId, title } = change
    const trigger = detectionIndex.of(changeId, 1)[0]?.trigger ?? null
    const by = back.counted.map((one) => one.person)
    const byRestore = change.closed?.reason?.code === 'EPOCH_ENDED'
    const again = broughtBack(context, change, access)
    found.push({
      changeId,
      title,
      at: back.at,
      trigger,
      by,
      ...(byRestore && { byRestore }),
      ...(again.length > 0 && { broughtBack: again }),
    })
  }
  return found
}

function* candidates({ state }: ReadContext, { changeId }: RollbackQuery): Generator<ChangeRow> {
  const lines =
    changeId === undefined ? state.changeList.inOrder('rolledBack') : [[[], { changeId }] as const]
  let looked = 0
  for (const [, line] of lines) {
    if (++looked > lookedAtMax) return
    const change = state.changes.get(line.changeId)
    if (change !== undefined) yield change
  }
}
