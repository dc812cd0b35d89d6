/** What ended an incident, as a majority of the nodes has signed it. */
import type { Ending, Hex16, ProposeBody } from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { groupedBy } from '../../../base/grouped-by.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import type { IncidentSummary } from './incident-view.js'

type EndedBy = Pick<IncidentSummary, 'endedBy' | 'endedByChange'>

/** Leaves out what the nodes disagree about, so that none of them can give or invent the credit alone. */
export function agreedEnding(
  { state, reader }: ReadContext,
  { changeId, recovery }: ChangeRow,
): EndedBy & Pick<IncidentSummary, 'failedWith'> {
  if (recovery === undefined) return {}
  const endings = state.tallyIndex
    .of(changeId)
    .flatMap(({ verdict, ending }) => (verdict === 'recovered' ? (ending ?? []) : []))
  const agreed = (keyOf: (ending: Ending) => string): Ending | undefined =>
    [...groupedBy(endings, keyOf).values()].find(({ length }) => length >= recovery.by.length)?.[0]
  const cure = agreed((one) => `${one.by} ${one.changeId ?? ''}`)
  const named = state.changes.get(cure?.changeId ?? '')
  return {
    ...(cure &&
      nameEnding(changeId, cure, named?.kind === 'rollback' ? reader.body(named) : named)),
    ...definedFields({ failedWith: agreed((one) => one.failedWith)?.failedWith }),
  }
}

/** `named` is the change that the ending names. A late rollback is a change of its own. */
export function nameEnding(
  incidentId: Hex16,
  { by, changeId }: Ending,
  named: Partial<Pick<ProposeBody, 'kind' | 'target'>> = {},
): EndedBy {
  if (by === 'units' || by === 'loss') return { endedBy: by }
  if (changeId === undefined) return {}
  const undone = by === 'rollback' ? changeId : named.target?.changeId
  if (undone === incidentId) return { endedBy: 'rollback' }
  if (undone !== undefined) return { endedBy: 'other-rollback', endedByChange: undone }
  return { endedBy: named.kind === 'emergency' ? 'emergency' : 'change', endedByChange: changeId }
}
