/** Carries a rollback out, and takes people's requests for one. */
import { predates } from '../../approval/bodies/features.js'
import { whoLosesRights } from '../../approval/rules/lost-rights.js'
import type { ActionBody, Id } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { compareCodeUnits } from '../../signing/json.js'
import { activateReady, undo, waitingFor } from '../activation.js'
import type { ApplyContext, ReadContext } from '../apply-context.js'
import type { UndoAuthority } from '../authority.js'
import {
  checkContentDigest,
  findChange,
  storeResult,
  recordDecision,
  markUpdated,
} from '../decide.js'
import type { Admitted } from '../admit.js'
import { refuse, type Refused } from '../refused.js'
import type { Accepted, ChangeRow } from '../state/records.js'
import { findRollback } from './covered.js'
import { checkRequester, filledBy, validRequests } from './grant.js'

/** `reason` explains a rollback that no request triggered. */
export function rollBack(context: ApplyContext, authority: UndoAuthority, reason?: Refusal): void {
  undo(context, authority, reason)
  activateReady(context, waitingFor(context, authority.change), 'auto')
}

/**
 * Records a person's request for the pre-approved rollback. Once one line of each rule of the grant is satisfied, the
 * change is rolled back at the same index.
 */
export function requestRollback(
  context: ApplyContext,
  admitted: Admitted,
  body: ActionBody,
): Accepted | Refused {
  const known = findChange(context, body.changeId)
  if (known.kind === 'refused') return known
  const { change } = known
  const mismatch = checkContentDigest(change, body)
  if (mismatch !== null) return refuse(mismatch)
  const found = findRollback(context, change)
  if (found.kind === 'refused') return found
  const { grant, activation } = found
  const outsider =
    checkRequester(context, grant, body.person) ?? checkOwnRemoval(context, change, body.person)
  if (outsider !== null) return refuse(outsider)
  const row = recordDecision(context, admitted, {
    word: 'rollback',
    body,
    rulesDigest: '',
    riskDigest: 'none',
  })
  const { changeId, revision } = change
  const { rulesDigest } = activation
  context.events.push({
    kind: 'decided',
    changeId,
    revision,
    decision: 'rollback',
    person: body.person,
    rulesDigest,
  })
  const touched = markUpdated(context, change)
  const by = filledBy(context, grant, validRequests(context, changeId))
  if (by !== null) rollBack(context, { kind: 'rollback', change: touched, by })
  return storeResult(context, row)
}

/** A rollback makes the open changes on its paths stale, so it must not be a way to stop one's own removal. */
function checkOwnRemoval(
  { state, reader }: ReadContext,
  change: ChangeRow,
  person: Id,
): Refusal | null {
  const { governance, changeIndex, changes } = state
  if (predates(governance, 'safeguards')) return null
  const removal = [...changeIndex.openOn(change.paths)].sort(compareCodeUnits).find((id) => {
    const open = changes.get(id)
    return (
      open && reader.body(open).ops.some((op) => whoLosesRights(governance, op).includes(person))
    )
  })
  if (removal === undefined) return null
  const message = `The rollback would void change ${removal}, which takes rights away from ${person}. Ask somebody else.`
  return refusal('ROLLBACK_CONFLICT', message, { changeId: removal })
}
