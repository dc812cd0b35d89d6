/**
 * The parts of a retirement or a rename are proposed together, before the first has taken effect. A part is therefore
 * checked against the services as its dependencies leave them. Those are active before it is.
 */
import { predates } from '../../approval/bodies/features.js'
import { partOf } from '../../approval/change-parts.js'
import { isOpen } from '../../approval/change-state.js'
import type { GovernedDocument } from '../../approval/documents/registry.js'
import type { Person, Service } from '../../approval/documents/types.js'
import { later } from '../../approval/forms/duration.js'
import { serviceScopeOf } from '../../approval/service-scope.js'
import type { Ms, ProposeBody } from '../../approval/types.js'
import { maxOf } from '../../../base/lists.js'
import type { ReadContext } from '../apply-context.js'
import type { ChangeRow } from '../state/records.js'

type Dependent = Pick<ProposeBody, 'dependsOn'>

/** Returns what its dependencies will write in this folder, or have written and is still there. */
function findDocuments(
  { state, reader }: ReadContext,
  { dependsOn }: Dependent,
  folder: string,
): readonly unknown[] {
  if (predates(state.governance, 'serviceMoves')) return []
  if (dependsOn === undefined) return []
  return dependsOn.flatMap((id) => {
    const change = state.changes.get(id)
    if (change?.kind !== 'identity' || !(isOpen(change) || change.state === 'ACTIVE')) return []
    return reader.body(change).ops.flatMap((op) => {
      if (!('value' in op) || !op.path.startsWith(folder)) return []
      return isOpen(change) || state.entries.get(op.path)?.changeId === id ? [op.value] : []
    })
  })
}

/** Returns the services with a scope that its dependencies write. Their documents were validated at proposal. */
export function findServicesOf(context: ReadContext, body: Dependent): readonly Person[] {
  const people = findDocuments(context, body, '/sys/people/') as readonly Person[]
  return people.filter((person) => serviceScopeOf(person) !== undefined)
}

/** Returns those that do not exist yet, so that a group or a rule may name them. None is left at activation. */
export function findJoining(context: ReadContext, body: Dependent): readonly GovernedDocument[] {
  return findServicesOf(context, body)
    .filter(({ id }) => context.state.governance.person(id) === undefined)
    .map((value) => ({ kind: 'person', name: value.id, value }))
}

export function findRecipientsOf(context: ReadContext, body: Dependent): readonly Service[] {
  return findDocuments(context, body, '/sys/services/') as readonly Service[]
}

/**
 * Returns when the `use` time of a later part may begin, or 0 for any other change. A part for staging has its one
 * approval early, and must not expire while the first part is still open for the second, or waits out a weakening delay.
 */
export function partWaitsUntil(context: ReadContext, change: ChangeRow): Ms {
  const { state, reader } = context
  const parts = partOf(change.changeId)?.all
  if (parts === undefined) return 0
  // Anybody can choose such an id, so only a service in one of the other parts counts.
  const dependsOn = (reader.body(change).dependsOn ?? []).filter((id) => parts.includes(id))
  if (findServicesOf(context, { dependsOn }).length === 0) return 0
  const delays = dependsOn
    .flatMap((id) => state.changes.get(id) ?? [])
    .map((part) => reader.binding(part).terms.weakeningDelayMs)
  const { openMs } = reader.binding(change).terms
  return later(change.openFrom ?? state.logTime, openMs + maxOf(delays))
}
