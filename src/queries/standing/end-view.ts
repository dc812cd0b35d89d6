/** What readers learn about the end of a temporary change. */
import { durationMs, isOpen, sortedIds } from '../../approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import type { ReadContext } from '../../state-machine/apply-context.js'
import { stillRestsOn } from '../../state-machine/rollback/rests-on.js'
import { hasEnded, isTemporary } from '../../state-machine/state/change-index.js'
import { inOwnTurn, loadHistory } from '../../state-machine/state/large-change.js'
import type { ChangeRow } from '../../state-machine/state/records.js'
import { mayAskToEnd } from '../../state-machine/temporary/returning.js'
import type { EndView, TemporaryFacts } from '../views.js'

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
  const holds = inOwnTurn(state, `held by ${change.changeId}`, paths, () =>
    paths.filter((path) => stillRestsOn(state, activation, path)),
  )
  const people = isRunning ? [...state.governance.people()].map(({ id }) => id) : []
  const mayEnd = sortedIds(people.filter((id) => mayAskToEnd(context, change, id)))
  return { ...(holds.length > 0 && { holds }), ...(mayEnd.length > 0 && { mayEnd }) }
}
