/**
 * Decides who may act on a change. Revising and withdrawing void its approvals, so the right to do either amounts to a
 * veto.
 */
import { hasFeature, predates } from '../approval/bodies/features.js'
import type { Person } from '../approval/documents/types.js'
import { isMember } from '../approval/governed.js'
import { checkAuthorByRules, pathsOutOfScope } from '../approval/rules/author.js'
import { whoLosesRights } from '../approval/rules/lost-rights.js'
import type { Id } from '../approval/types.js'
import { definedFields } from '../../base/defined-fields.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import type { Admitted } from './admit.js'
import type { ReadContext } from './apply-context.js'
import { authorSetNow } from './counted-approvals.js'
import type { ChangeRow } from './state/records.js'

export function checkReviser(context: ReadContext, change: ChangeRow, id: Id): Refusal | null {
  if (predates(context.state.governance, 'safeguards')) return null
  const why = whyNotOwner(context, change, id)
  return why === null ? null : refusal('NOT_AN_AUTHOR', `${id} cannot revise this change: ${why}.`)
}

export function checkWithdrawer(context: ReadContext, change: ChangeRow, id: Id): Refusal | null {
  if (predates(context.state.governance, 'safeguards'))
    return checkAuthorOrProposer(context, change, id)
  const why = whyNotOwner(context, change, id)
  if (why === null) return null
  return refusal('NOT_AN_AUTHOR', `${id} cannot withdraw this change: ${why}.`)
}

/** An agent's scope binds every message about a change, whatever its type. */
export function checkScope(
  { state, reader }: ReadContext,
  { person, message }: Admitted,
): Refusal | null {
  if (predates(state.governance, 'authorities')) return null
  if (person.kind !== 'agent') return null
  const change = 'changeId' in message.body ? state.changes.get(message.body.changeId) : undefined
  if (change === undefined) return null
  if (pathsOutOfScope(person, reader.binding(change).effect).length === 0) return null
  return refusal('AUTHOR_NOT_ALLOWED', `The change is outside the scope of ${person.id}.`, {
    person: person.id,
  })
}

/** The moment of an activation is chosen by people who have a say in the change. */
export function checkActivator(
  context: ReadContext,
  change: ChangeRow,
  person: Person,
): Refusal | null {
  const { governance } = context.state
  if (predates(governance, 'authorities')) return null
  const { groups } = context.reader.binding(change)
  const isApprover =
    isHuman(person) && groups.some((group) => isMember(governance, group, person.id))
  if (isApprover || isOwner(context, change, person.id) || mayPropose(context, change, person))
    return null
  const message = `${person.id} may neither propose nor approve this change, and so cannot activate it.`
  return refusal('NOT_IN_GROUP', message, { groups })
}

/**
 * An agent stays among the authors when its sponsor takes the change over, but loses control of it. A courier keeps it,
 * because it must withdraw what the other cluster rolls back.
 */
function isOwner(context: ReadContext, change: ChangeRow, id: Id): boolean {
  const { governance } = context.state
  const person = governance.person(id)
  const isCourier = person?.kind === 'service' && hasFeature(governance, 'wholeImports')
  return isHuman(person) || isCourier ? authorSetNow(context, change).has(id) : change.author === id
}

function whyNotOwner(context: ReadContext, change: ChangeRow, id: Id): string | null {
  const { governance } = context.state
  if (!isOwner(context, change, id)) return `it belongs to ${change.author}`
  const { ops } = context.reader.body(change)
  const losesRights = ops.some((op) => whoLosesRights(governance, op).includes(id))
  return losesRights ? `it takes rights away from ${id}` : null
}

function mayPropose({ state, reader }: ReadContext, change: ChangeRow, author: Person): boolean {
  const { rules, effect } = reader.binding(change)
  const who = { author, ...definedFields({ sponsor: author.sponsor }) }
  return (
    checkAuthorByRules({
      ...who,
      rules,
      effect,
      paths: change.paths,
      governed: state.governance,
    }) === null
  )
}

function isHuman(person: Person | undefined): boolean {
  return person?.kind === 'human'
}

/** The rule for withdrawing below feature level 11: an author, or any human who may propose on these paths. */
function checkAuthorOrProposer(context: ReadContext, change: ChangeRow, id: Id): Refusal | null {
  const person = context.state.governance.person(id)
  const mayWithdraw =
    person !== undefined &&
    (authorSetNow(context, change).has(id) ||
      (isHuman(person) && mayPropose(context, change, person)))
  return mayWithdraw ? null : refusal('NOT_IN_GROUP', machineText.mayNotWithdraw({ person: id }))
}
