/** Applies the rejection of a standing approval that is already active, which suspends it. */
import { isMember } from '../../approval/governed.js'
import type { DecisionBody, Id } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { machineText } from '../../../base/refusals/machine-texts.js'
import type { Admitted } from '../admit.js'
import type { ApplyContext, ReadContext } from '../apply-context.js'
import { checkContentDigest, recordDecision, storeResult } from '../decide.js'
import { type Refused, refuse } from '../refused.js'
import type { Accepted } from '../state/records.js'
import type { StandingInForce } from './in-force.js'
import { suspend, suspendingGroups } from './suspension.js'

export function rejectStanding(
  context: ApplyContext,
  admitted: Admitted,
  standing: StandingInForce,
  body: DecisionBody,
): Accepted | Refused {
  const { changeId, revision } = standing.change
  const { person, rulesDigest, riskDigest } = body
  const refused =
    checkContentDigest(standing.change, body) ?? checkSuspender(context, standing, person)
  if (refused !== null) return refuse(refused)
  const row = recordDecision(context, admitted, {
    word: 'reject',
    body: { ...body, revision },
    rulesDigest,
    riskDigest,
  })
  context.events.push({
    kind: 'decided',
    changeId,
    revision,
    decision: 'reject',
    person,
    rulesDigest,
  })
  suspend(context, standing, { why: 'person', by: person })
  return storeResult(context, row)
}

function checkSuspender(
  context: ReadContext,
  standing: StandingInForce,
  person: Id,
): Refusal | null {
  const groups = suspendingGroups(context, standing)
  if (!groups.some((group) => isMember(context.state.governance, group, person))) {
    return refusal('NOT_IN_GROUP', machineText.notInGroups({ person, list: groups.join(', ') }), {
      groups,
    })
  }
  const { by } = standing.change.suspended ?? {}
  return by === undefined
    ? null
    : refusal(
        'TRANSITION_NOT_ALLOWED',
        `${by} has already suspended the standing approval ${standing.name}.`,
      )
}
