/** Ends temporary changes, at a Tick when their time is over, or earlier when people withdraw them. */
import { namePaths } from '../../approval/forms/path-list.js'
import { sortedIds } from '../../approval/governed.js'
import type { State } from '../state/state.js'
import type { ActionBody, Hex16, Id } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { shortId } from '../../../base/short-id.js'
import { compareCodeUnits } from '../../signing/json.js'
import { activateReady, undo, waitingFor } from '../activation.js'
import type { Admitted } from '../admit.js'
import type { ApplyContext, ReadContext } from '../apply-context.js'
import { checkContentDigest, markUpdated, recordDecision, storeResult } from '../decide.js'
import { checkNoDependents } from '../dependencies.js'
import { checkMayWrite } from '../epoch/earlier-changes.js'
import { freezeObstacle } from '../freezes.js'
import { type Refused, refuse } from '../refused.js'
import { validRequests } from '../rollback/grant.js'
import { isOver } from '../rollback/rests-on.js'
import { isTemporary, isUnfinished, isRollingOut, isUnderReview } from '../state/change-index.js'
import type { Accepted, Temporary, ChangeRow } from '../state/records.js'
import { findReturning, mayAskToEnd, mayEndEarly } from './returning.js'
import { endOver } from '../emergency.js'
import { findUnsettledOver } from '../rollback/lapse.js'
import { findAbort } from '../rollback/covered.js'

/** Returns the temporary changes whose time is over, sorted. */
function findDue(state: State): readonly Hex16[] {
  return [...state.changeIndex.temporary].sort(compareCodeUnits).filter((changeId) => {
    const change = state.changes.get(changeId)
    return isTemporary(change) && isOver(state, change)
  })
}

/** Returns the changes that this Tick ends. They must not begin another stage first. */
export function findEnding(context: ReadContext): readonly Hex16[] {
  return findDue(context.state).flatMap((changeId) => [
    changeId,
    ...findRolloutsOver(context, changeId).map((one) => one.changeId),
  ])
}

/** An end closes the review of an emergency. As at a lapse, no rollout may then keep its value with some readers. */
function findRolloutsOver(context: ReadContext, changeId: Hex16): readonly ChangeRow[] {
  const change = context.state.changes.get(changeId)
  if (!isTemporary(change) || !isUnderReview(change)) return []
  const over = findUnsettledOver(context.state, change).filter(isRollingOut)
  return over.length > 0 && findReturning(context, change).writes.length > 0 ? over : []
}

export function endDue(context: ApplyContext): void {
  for (const changeId of findDue(context.state)) {
    for (const rollout of findRolloutsOver(context, changeId)) endOver(context, rollout, changeId)
    const change = context.state.changes.get(changeId)
    if (isTemporary(change)) endTemporary(context, change, [])
  }
  const why =
    'It was paused while some of its readers still had a temporary value that has ended. Propose it again.'
  for (const change of findStalled(context))
    undo(context, { kind: 'abort', change }, refusal('CHANGE_ROLLED_BACK', why))
}

/** Returns the paused rollouts that keep an ended value in use, which would let one person prolong it. They share no write. */
export function findStalled(context: ReadContext): readonly ChangeRow[] {
  const { state } = context
  return [...state.stageIndex.rollingOut].sort(compareCodeUnits).flatMap((changeId) => {
    const change = state.changes.get(changeId)
    if (change?.rollout?.paused === undefined) return []
    if ((change.rollout.overTemporary ?? []).every((id) => isTemporary(state.changes.get(id))))
      return []
    const abort = findAbort(context, change)
    return abort.kind === 'covered' && abort.writes.some(({ skips }) => skips !== undefined)
      ? change
      : []
  })
}

function endTemporary(context: ApplyContext, change: Temporary, by: readonly Id[]): void {
  const { state, index, events } = context
  const { changeId } = change
  const { writes, kept } = findReturning(context, change)
  // Without writes it stays ACTIVE, like any change that is overwritten. A rollout must be closed all the same.
  if (writes.length > 0 || (isUnfinished(change) && checkMayWrite(state, change) === null)) {
    const why = by.length === 0 ? 'Its time was over.' : `It was ended early by ${by.join(', ')}.`
    undo(context, { kind: 'end', change, by }, refusal('ENDED', why))
  }
  const over = { at: state.logTime, index, ...(by.length > 0 && { by }) }
  const end = { ...change.end, over, ...(kept && { kept }) }
  state.changes.put(changeId, {
    ...(state.changes.get(changeId) ?? change),
    end,
    updatedIndex: index,
  })
  events.push({ kind: 'ended', changeId, ...(kept && { kept }) })
}

/** Records a request to end the change now, and ends it once enough people have asked. */
export function requestEnd(
  context: ApplyContext,
  admitted: Admitted,
  change: Temporary,
  body: ActionBody,
): Accepted | Refused {
  const { changeId, revision } = change
  const { person } = body
  const refused = checkContentDigest(change, body) ?? checkEarlyEnd(context, change, admitted)
  if (refused !== null) return refuse(refused)
  const row = recordDecision(context, admitted, {
    word: 'withdraw',
    body: { ...body, revision },
    rulesDigest: '',
    riskDigest: 'none',
  })
  const { rulesDigest = '' } = context.state.activationOf(change) ?? {}
  context.events.push({
    kind: 'decided',
    changeId,
    revision,
    decision: 'withdraw',
    person,
    rulesDigest,
  })
  const touched = { ...change, ...markUpdated(context, change) }
  const by = sortedIds(new Set([person, ...validRequests(context, changeId, 'withdraw').keys()]))
  if (mayEndEarly(context, touched, by)) {
    endTemporary(context, touched, by)
    activateReady(context, waitingFor(context, change), 'auto')
  }
  return storeResult(context, row)
}

function checkEarlyEnd(
  context: ReadContext,
  change: Temporary,
  { person, key }: Admitted,
): Refusal | null {
  const { changeId } = change
  // Outside a standing approval this is the right to roll back, which a key that only proposes does not have.
  const hasKey = change.isChoice === true || key.uses.includes('approve')
  if (!hasKey || !mayAskToEnd(context, change, person.id)) {
    const message = `${person.id} may not end this change early. Ask somebody whom its rules let roll back, or run: countersign rollback ${shortId(changeId)} --propose`
    return refusal('NO_GRANT', message, { changeId })
  }
  const [rollout] = findRolloutsOver(context, changeId)
  if (rollout !== undefined) {
    const message = `Change ${shortId(rollout.changeId)} is rolling out over this emergency. Let it finish, or roll it back first.`
    return refusal('ROLLBACK_CONFLICT', message, { changeId: rollout.changeId })
  }
  const { writes, kept } = findReturning(context, change)
  // Otherwise one person could make these values permanent, although the obstacle may be gone in time.
  if (kept !== undefined) {
    const message = `${namePaths(kept.paths)} cannot go back. ${kept.why} Propose the values that you want.`
    return refusal('ROLLBACK_CONFLICT', message, { paths: kept.paths.map((path) => ({ path })) })
  }
  return (
    freezeObstacle(context, change, { kinds: ['rollback'], ops: writes.map(({ op }) => op) }) ??
    checkNoDependents(context.state, change)
  )
}
