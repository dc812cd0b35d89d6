/** Applies approve, reject, revoke, withdraw and activate, with checks 9 to 12 of docs/reference/approval-model.md. */
import { type Refusal, refusal } from '../../base/errors.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import { isOpen } from '../approval/change-state.js'
import type { ActionBody, DecisionBody, Hex16 } from '../approval/types.js'
import { activateReady, activateNow } from './activation.js'
import { firstObstacle } from './guard.js'
import { closeIfVetoed, closingDetails, reconsider, transition } from './lifecycle.js'
import type { Admitted } from './admit.js'
import { evaluateApprover } from './counted-approvals.js'
import { checkWithdrawer, checkActivator } from './ownership.js'
import {
  entryOfChangeRowId,
  type Accepted,
  type ChangeRow,
  type DecisionRow,
} from './state/records.js'
import type { ApplyContext, ReadContext } from './apply-context.js'
import { refuse, type Refused } from './refused.js'

type DecisionMessage = 'approve' | 'reject' | 'revoke'
type ActionMessage = 'withdraw' | 'activate'

export function decide(
  context: ApplyContext,
  admitted: Admitted,
  word: DecisionMessage,
  body: DecisionBody,
): Accepted | Refused {
  const found = findOpenChange(context, body)
  if (found.kind === 'refused') return found
  const { change } = found
  const refused =
    word === 'approve'
      ? evaluateApprover(context, change, body)
      : (checkContentDigest(change, body) ?? checkRejectOrRevoke(context, change, word, body))
  if (refused !== null) return refuse(refused)
  const row = recordDecision(context, admitted, {
    word,
    body,
    rulesDigest: body.rulesDigest,
    riskDigest: body.riskDigest,
  })
  context.events.push({
    kind: 'decided',
    changeId: change.changeId,
    revision: change.revision,
    decision: word,
    person: body.person,
    rulesDigest: body.rulesDigest,
  })
  const touched = markUpdated(context, change)
  const isVetoed = word === 'reject' && closeIfVetoed(context, touched)
  if (!isVetoed) {
    reconsider(context, touched, whyNoApproval(word, body))
    if (word === 'approve') activateReady(context, [change.changeId], 'auto')
  }
  return storeResult(context, row)
}

export function withdrawOrActivate(
  context: ApplyContext,
  admitted: Admitted,
  word: ActionMessage,
  body: ActionBody,
): Accepted | Refused {
  const found = findOpenChange(context, body)
  if (found.kind === 'refused') return found
  const { change } = found
  const refused =
    checkContentDigest(change, body) ??
    (word === 'withdraw'
      ? checkWithdrawer(context, change, body.person)
      : (checkActivator(context, change, admitted.person) ?? checkActivation(context, change)))
  if (refused !== null) return refuse(refused)
  const row = recordDecision(context, admitted, { word, body, rulesDigest: '', riskDigest: 'none' })
  const touched = markUpdated(context, change)
  if (word === 'withdraw') transition(context, touched, 'WITHDRAWN')
  else activateNow(context, touched, 'manual')
  return storeResult(context, row)
}

type FoundChange = { readonly kind: 'found'; readonly change: ChangeRow } | Refused

export function findChange({ state }: ReadContext, changeId: Hex16): FoundChange {
  const change = state.changes.get(changeId)
  return change === undefined
    ? refuse(refusal('UNKNOWN_CHANGE', `There is no change ${changeId}.`))
    : { kind: 'found', change }
}

/** Check 9: the change exists and is open, and the message names its current revision. */
export function findOpenChange(
  context: ReadContext,
  body: Pick<ActionBody, 'changeId' | 'revision'>,
): FoundChange {
  const found = findChange(context, body.changeId)
  if (found.kind === 'refused') return found
  const { changeId, state, revision, contentDigest } = found.change
  if (!isOpen(found.change)) {
    const message = machineText.inState({ id: changeId, state })
    return refuse(refusal('NOT_OPEN', message, closingDetails(found.change)))
  }
  if (body.revision === revision) return found
  const message = `The change is at revision ${revision}, not ${body.revision}.`
  return refuse(refusal('WRONG_REVISION', message, { revision, contentDigest }))
}

/** The part of check 11 that applies to every message about a change. */
export function checkContentDigest(
  change: ChangeRow,
  body: Pick<ActionBody, 'contentDigest'>,
): Refusal | null {
  if (body.contentDigest === change.contentDigest) return null
  return refusal('CONTENT_MISMATCH', machineText.wrongContent, {
    contentDigest: change.contentDigest,
  })
}

/** A revoke needs an earlier approval by the same person. A reject needs nothing more. */
function checkRejectOrRevoke(
  { state }: ApplyContext,
  change: ChangeRow,
  word: DecisionMessage,
  body: DecisionBody,
): Refusal | null {
  if (word === 'reject') return null
  const latest = state.decisionIndex.latest(change.changeId).get(body.person)
  if (latest?.word === 'approve' && latest.revision === change.revision) return null
  return refusal(
    'TRANSITION_NOT_ALLOWED',
    `${body.person} has no approval of revision ${change.revision} to revoke.`,
  )
}

/** The conditions in guard.ts decide whether a requested activation happens. */
function checkActivation(context: ApplyContext, change: ChangeRow): Refusal | null {
  if (context.reader.body(change).activate !== 'manual') {
    return refusal('TRANSITION_NOT_ALLOWED', machineText.notManual)
  }
  return firstObstacle(context, change)
}

function whyNoApproval(word: DecisionMessage, body: DecisionBody): Refusal | null {
  if (word === 'approve') return null
  const did = word === 'reject' ? 'rejected it' : 'revoked the approval'
  return refusal('NOT_APPROVED', `${body.person} ${did}.`)
}

export function markUpdated({ state, index }: ApplyContext, change: ChangeRow): ChangeRow {
  const row = { ...change, updatedIndex: index }
  state.changes.put(row.changeId, row)
  return row
}

export function recordDecision(
  { state, index }: ApplyContext,
  admitted: Admitted,
  what: {
    readonly word: DecisionRow['word']
    readonly body: DecisionBody | ActionBody
    readonly rulesDigest: DecisionRow['rulesDigest']
    readonly riskDigest: DecisionRow['riskDigest']
  },
): DecisionRow {
  const { word, body, rulesDigest, riskDigest } = what
  const row: DecisionRow = {
    changeId: body.changeId,
    revision: body.revision,
    word,
    person: body.person,
    keyId: body.keyId,
    seq: body.seq,
    contentDigest: body.contentDigest,
    rulesDigest,
    riskDigest,
    index,
    at: state.logTime,
    messageDigest: admitted.messageDigest,
    envelope: admitted.envelope,
    detached: admitted.detached,
    result: { kind: 'accepted', index },
  }
  state.decisions.put(entryOfChangeRowId(body.changeId, index), row)
  return row
}

/** Stores the result, which is known only after all consequences are applied. A retry of the message gets it again. */
export function storeResult({ state, index }: ApplyContext, row: DecisionRow): Accepted {
  const change = state.changes.get(row.changeId)
  const mayActivate = row.word === 'approve' || row.word === 'activate'
  const activated = mayActivate && change?.activation !== undefined
  const result: Accepted = {
    kind: 'accepted',
    changeId: row.changeId,
    revision: row.revision,
    ...(change !== undefined && { state: change.state }),
    index,
    ...(activated && { activatedAt: index }),
  }
  state.decisions.put(entryOfChangeRowId(row.changeId, index), { ...row, result })
  return result
}
