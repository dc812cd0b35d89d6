/** What readers learn about the end of a temporary change. */
import {
  durationMs,
  isOpen,
  isActiveHuman,
  membersOf,
  type Id,
} from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { stillRestsOn } from '../../../core/state-machine/rollback/rests-on.js'
import { hasEnded, isTemporary } from '../../../core/state-machine/state/change-index.js'
import { inOwnSlice, loadHistory } from '../../../core/state-machine/state/large-change.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import { couldChoose, rollbackLinesOf } from '../../../core/state-machine/temporary/returning.js'
import type { EndView, TemporaryFacts } from '../views.js'
import { namedBy } from './standing-view.js'
import { sortedIds } from '../../../core/approval/governed.js'

export function endView({ reader }: ReadContext, change: ChangeRow): EndView | undefined {
  if (isOpen(change)) {
    const { lasts } = reader.body(change)
    return lasts === undefined ? undefined : { state: 'planned', forMs: durationMs(lasts) }
  }
  if (change.end === undefined || (change.state !== 'ACTIVE' && !hasEnded(change))) return undefined
  const { forMs, until, over, kept } = change.end
  const { at: endedAt, by, extendedBy } = over ?? {}
  const state = over === undefined ? 'running' : extendedBy === undefined ? 'ended' : 'extended'
  return { state, forMs, ...definedFields({ until, endedAt, by, extendedBy, kept }) }
}

export function temporaryFacts(context: ReadContext, change: ChangeRow): TemporaryFacts {
  const { state } = context
  const isRunning = isTemporary(change)
  const paths = isRunning ? change.paths : change.end?.kept?.paths
  const activation = paths && state.activationOf(change)
  if (paths === undefined || activation === undefined) return {}
  loadHistory(state, change)
  const holds = inOwnSlice(state, `held by ${change.changeId}`, paths, () =>
    paths.filter((path) => stillRestsOn(state, activation, path)),
  )
  const mayEnd = isRunning ? whoMayEnd(context, change) : []
  return { ...(holds.length > 0 && { holds }), ...(mayEnd.length > 0 && { mayEnd }) }
}

/** Asking `mayAskToEnd` would match the rules again for each person. */
function whoMayEnd(context: ReadContext, change: ChangeRow): readonly Id[] {
  const { governance } = context.state
  const approval = governance.standing.get(change.standing ?? '')
  const named = approval === undefined ? [] : namedBy(approval, governance)
  const choosers = couldChoose(context, change, named[0] ?? '') ? named : []
  const others = (rollbackLinesOf(context, change)?.flat() ?? [])
    .flatMap(({ group }) => [...membersOf(governance, group)])
    .filter((id) => isActiveHuman(governance.person(id)))
  return sortedIds(new Set([...choosers, ...others]))
}
