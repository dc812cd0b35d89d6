/** What was rolled back lately, and why. */
import { isAtOrBelow, type Hex16, type Id, type Ms, type Path } from '../../approval/index.js'
import type { ReadContext } from '../apply-context.js'
import type { ChangeRow } from '../state/records.js'
import { pathsOfAll } from './change-view.js'
import type { Restricted } from './views.js'

export interface RolledBack {
  readonly changeId: Hex16
  readonly title: string
  readonly at: Ms
  /** The signal that a detector named first; null when none did. */
  readonly trigger: Id | null
  /** Who asked for it or approved it. Nobody: it was an emergency that was not ratified in time. */
  readonly by: readonly Id[]
  /** A restore of the cluster did it, because the rollout was unfinished. Then `by` is empty too. */
  readonly byRestore?: true
}

export interface RollbackQuery extends Restricted {
  readonly limit: number
  readonly since?: Ms
  /** Only that of this change. */
  readonly changeId?: Hex16
  /** Only those that restored this path, or one under it. */
  readonly path?: Path
}

/** Far more than any cluster rolls back in some hours. */
const lookedAtMax = 500

export function latestRollbacks(context: ReadContext, query: RollbackQuery): readonly RolledBack[] {
  const { limit, since = 0, sees, path } = query
  const { activations, detectionIndex } = context.state
  const found: RolledBack[] = []
  for (const change of candidates(context, query)) {
    const back = activations.get(change.takenBack ?? '')
    if (back === undefined) continue
    if (back.at < since || found.length >= limit) break
    if (sees !== undefined && !pathsOfAll(context, change).every(sees)) continue
    if (path !== undefined && !back.written.some((one) => isAtOrBelow(one.path, path))) continue
    const { changeId, title } = change
    const trigger = detectionIndex.of(changeId, 1)[0]?.trigger ?? null
    const by = back.counted.map((one) => one.person)
    const byRestore = change.closed?.reason?.code === 'EPOCH_ENDED'
    found.push({ changeId, title, at: back.at, trigger, by, ...(byRestore && { byRestore }) })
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
