/** Applies a service's signed result of a check. A result can block a change, and never counts as an approval. */
import { limits } from '../../approval/limits.js'
import type { CheckBody } from '../../approval/types.js'
import { definedFields } from '../../../base/defined-fields.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { activateReady } from '../activation.js'
import type { Admitted } from '../admit.js'
import type { ApplyContext } from '../apply-context.js'
import { checkContentDigest, findOpenChange } from '../decide.js'
import { refuse, type Refused } from '../refused.js'
import { checkRowId, type Accepted, type ChangeRow, type CheckRow } from '../state/records.js'
import { noteResults, outdatedOnArrival } from './outdating.js'
import { checksRequiredFor, whySignerFails } from './standing.js'
import { standingWrittenBy } from '../../approval/documents/standing.js'
import { isTrialOf } from '../../approval/rules/trials.js'
import { checkTrial } from './trials.js'
import { isOpen } from '../../approval/change-state.js'
import { machineText } from '../../../base/refusals/machine-texts.js'

export function reportCheck(
  context: ApplyContext,
  { messageDigest, envelope, detached }: Admitted,
  body: CheckBody,
): Accepted | Refused {
  const { state, index } = context
  const found = findOpenChange(context, body)
  if (found.kind === 'refused') return found
  const { change } = found
  const id = checkRowId(body)
  const refused =
    checkContentDigest(change, body) ??
    checkSigner(context, change, body) ??
    checkScope(context, change, body) ??
    checkAttempt(context, change, state.checks.get(id), body)
  if (refused !== null) return refuse(refused)
  const { changeId, revision, name, person, keyId, outcome, attempt, basedOn, reads = [] } = body
  const { dependsOn } = context.reader.body(change)
  const row: CheckRow = {
    person,
    keyId,
    outcome,
    attempt,
    basedOn,
    reads,
    index,
    at: state.logTime,
    messageDigest,
    envelope,
    detached,
    ...definedFields({
      program: body.program,
      awaits: body.awaits,
      interim: body.interim,
      outdatedIndex: outdatedOnArrival(state, body, dependsOn),
    }),
    result: { kind: 'accepted', changeId, revision, index },
  }
  state.checks.put(id, row)
  noteResults(state, change, index)
  context.events.push({ kind: 'checked', changeId, revision, name, outcome, attempt, person })
  if (outcome === 'pass') activateReady(context, [changeId], 'auto')
  const after = state.changes.get(changeId) ?? change
  const result: Accepted = {
    ...row.result,
    state: after.state,
    ...(after.activation !== undefined && { activatedAt: index }),
  }
  // A pass can roll back the rollout that its change replaces. It stays valid then, so its reads must be watched again.
  const isRevived = isOpen(after) && state.checks.get(id)?.outdatedIndex !== row.outdatedIndex
  state.checks.put(id, { ...row, result })
  if (isRevived) noteResults(state, after, index)
  return result
}

function checkSigner(context: ApplyContext, change: ChangeRow, body: CheckBody): Refusal | null {
  const { name, person, program } = body
  if (program !== undefined || isTrialOf(context.state.governance, name, person)) {
    return checkTrial(context, change, body)
  }
  const named = checksRequiredFor(context, change).filter((check) => check.name === name)
  const services = [...new Set(named.flatMap(({ by }) => by))]
  if (!services.includes(person)) {
    const message =
      named.length === 0
        ? `No rule requires the check ${name} of this change.`
        : `Only ${services.join(' or ')} may sign the check ${name}, and ${person} may not.`
    return refusal('NOT_A_CHECKER', message, { check: name, person, by: services })
  }
  // A service can be an author by bringing a change from another cluster.
  if (!change.authorSet.includes(person)) return null
  return refusal('SELF_APPROVAL', `${person} is an author of this change, so it cannot check it.`, {
    person,
  })
}

/** Choices and the values of a rollback plan take effect without a further check, so a pass must cover them. */
function checkScope(context: ApplyContext, change: ChangeRow, body: CheckBody): Refusal | null {
  if (body.basedOn >= context.index) {
    const message = `The result is based on the index ${body.basedOn}, which the log has not reached.`
    return refusal('BODY_INVALID', message, { field: 'basedOn' })
  }
  const hasChoices = standingWrittenBy(context.reader.body(change).ops) !== undefined
  if (hasChoices && body.outcome === 'pass' && body.choices === undefined) {
    const message = machineText.choicesUnchecked
    return refusal('BODY_INVALID', message, { field: 'choices' })
  }
  const hasOwnPlan = context.reader.body(change).rollback?.ops !== undefined
  if (!hasOwnPlan || body.outcome !== 'pass' || body.rollbackPlan === 'checked') return null
  const message =
    'The rollback plan of this change has values of its own. Check them too, and say so in the result.'
  return refusal('BODY_INVALID', message, { field: 'rollbackPlan' })
}

/** Attempts are numbered without gaps, so a pass that was held back or copied cannot follow a later fail. */
function checkAttempt(
  context: ApplyContext,
  change: ChangeRow,
  before: CheckRow | undefined,
  body: CheckBody,
): Refusal | null {
  const { attempt, name, person } = body
  const next = (before?.attempt ?? 0) + 1
  if (attempt !== next) {
    const message = `The next result of ${person} for the check ${name} is attempt ${next}, not ${attempt}.`
    return refusal('REPLAYED', message, { attempt, next })
  }
  const most = limits.checkAttemptsMax
  if (attempt <= most || (before !== undefined && isOwed(change, before, body))) return null
  // A stolen key that has used up the attempts must not lock its service out after its revocation.
  if (before !== undefined && whySignerFails(context, before) !== null) return null
  const message = `${person} has signed the check ${name} ${most} times for this revision, which is the limit. Revise the change.`
  return refusal('QUOTA_EXCEEDED', message, { quota: 'checks', most })
}

/**
 * Beyond the limit a service can still replace its pass by a fail, and follow a write that outdated its result. Each such write
 * allows two more results, so a change that waits for days on a busy prefix is not locked out.
 */
function isOwed({ openedIndex }: ChangeRow, before: CheckRow, body: CheckBody): boolean {
  if (body.basedOn < before.basedOn) return false
  if (body.outcome === 'fail' && before.outcome !== 'fail') return true
  const { outdatedIndex = 0 } = before
  return outdatedIndex > openedIndex && body.basedOn >= outdatedIndex
}
