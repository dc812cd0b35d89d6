/**
 * Decides who may revise or withdraw a change. Both void its approvals, so the right to do either amounts to a veto.
 */
import { hasFeature } from '../approval/bodies/features.js'
import type { Person } from '../approval/documents/types.js'
import { checkAuthorByRules } from '../approval/rules/author.js'
import { whoLosesRights } from '../approval/rules/lost-rights.js'
import type { Id } from '../approval/types.js'
import { refusal, type Refusal } from '../base/errors.js'
import { machineText } from '../base/refusals/machine-texts.js'
import type { ReadContext } from './apply-context.js'
import { authorSetNow } from './counted-approvals.js'
import type { ChangeRow } from './state/records.js'

/** Below feature level 11, anyone who may propose the new revision may revise. */
export function checkReviser(context: ReadContext, change: ChangeRow, id: Id): Refusal | null {
  if (!hasFeature(context.state.governance, 'safeguards')) return null
  const why = whyNotOwner(context, change, id)
  return why === null ? null : refusal('NOT_AN_AUTHOR', `${id} cannot revise this change: ${why}.`)
}

export function checkWithdrawer(context: ReadContext, change: ChangeRow, id: Id): Refusal | null {
  if (!hasFeature(context.state.governance, 'safeguards')) {
    if (isAuthorOrProposer(context, change, id)) return null
    return refusal('NOT_IN_GROUP', machineText.mayNotWithdraw({ person: id }))
  }
  const why = whyNotOwner(context, change, id)
  if (why === null) return null
  return refusal('NOT_AN_AUTHOR', `${id} cannot withdraw this change: ${why}.`)
}

function whyNotOwner(context: ReadContext, change: ChangeRow, id: Id): string | null {
  const { governance } = context.state
  // An agent stays among the authors when its sponsor takes the change over, but loses control of it.
  const isOwner = isHuman(governance.person(id))
    ? authorSetNow(context, change).has(id)
    : change.author === id
  if (!isOwner) return `it belongs to ${change.author}`
  const { ops } = context.reader.body(change)
  const losesRights = ops.some((op) => whoLosesRights(governance, op).includes(id))
  return losesRights ? `it takes rights away from ${id}` : null
}

/** The rule for withdrawing below feature level 11: an author, or any human who may propose on these paths. */
function isAuthorOrProposer(context: ReadContext, change: ChangeRow, id: Id): boolean {
  const governed = context.state.governance
  const author = governed.person(id)
  if (author === undefined) return false
  if (authorSetNow(context, change).has(id)) return true
  if (!isHuman(author)) return false
  const { rules } = context.reader.binding(change)
  return checkAuthorByRules({ rules, paths: change.paths, author, governed }) === null
}

function isHuman(person: Person | undefined): boolean {
  return person?.kind === 'human'
}
