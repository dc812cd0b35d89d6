/**
 * Applies an analyser's signed risk report. Reports are computed outside the state machine, so that builds need not
 * agree on a model. The top tier applies until the first report. Later ones can only raise the tier (docs/reference/risk.md).
 */
import type { Refusal } from '../../base/errors.js'
import { refusal } from '../../base/errors.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import type { RiskBody } from '../approval/types.js'
import { checkContentDigest, findOpenChange } from './decide.js'
import { reconsider } from './lifecycle.js'
import type { Admitted } from './admit.js'
import { entryOfChangeRowId, type Accepted, type ChangeRow, type RiskRow } from './state/records.js'
import type { ApplyContext } from './apply-context.js'
import { becomesCurrent } from './counted-approvals.js'
import { refuse, type Refused } from './refused.js'

export function attachRisk(
  context: ApplyContext,
  admitted: Admitted,
  body: RiskBody,
): Accepted | Refused {
  const found = findOpenChange(context, body)
  if (found.kind === 'refused') return found
  const { change } = found
  const refused =
    checkContentDigest(change, body) ?? checkBasis(context, body) ?? checkFirst(context, body)
  if (refused !== null) return refuse(refused)
  const row = record(context, admitted, body)
  const { changeId, revision } = change
  const { tier, person, messageDigest } = row
  context.events.push({ kind: 'riskReported', changeId, revision, tier, person })
  const after = becomesCurrent(context, change, tier)
    ? raise(context, change, { digest: messageDigest, tier })
    : change
  const result: Accepted = { ...row.result, state: after.state }
  context.state.risks.put(entryOfChangeRowId(changeId, context.index), { ...row, result })
  return result
}

function checkBasis({ index }: ApplyContext, { basedOn }: RiskBody): Refusal | null {
  if (basedOn < index) return null
  return refusal('BODY_INVALID', machineText.reportFromFuture({ index: basedOn }), {
    field: 'basedOn',
  })
}

/** One report for each key and revision. Otherwise an analyser could void each new approval with another report. */
function checkFirst(
  { state }: ApplyContext,
  { changeId, contentDigest, keyId }: RiskBody,
): Refusal | null {
  const before = state.riskIndex
    .of(changeId)
    .find((row) => row.keyId === keyId && row.contentDigest === contentDigest)
  if (before === undefined) return null
  return refusal('REPLAYED', machineText.reportedAlready({ id: keyId }), { index: before.index })
}

function record({ state, index }: ApplyContext, admitted: Admitted, body: RiskBody) {
  const { changeId, revision, contentDigest, tier, person, keyId } = body
  const { messageDigest, envelope, detached } = admitted
  return {
    changeId,
    revision,
    contentDigest,
    tier,
    person,
    keyId,
    index,
    at: state.logTime,
    messageDigest,
    envelope,
    detached,
    result: { kind: 'accepted', changeId, revision, index },
  } satisfies RiskRow
}

/** Makes the report current. Earlier approvals stop counting, because their signers have not seen it. */
function raise(
  context: ApplyContext,
  change: ChangeRow,
  risk: NonNullable<ChangeRow['risk']>,
): ChangeRow {
  const row = { ...change, risk, updatedIndex: context.index }
  context.state.changes.put(row.changeId, row)
  const why = machineText.riskChanged({ tier: risk.tier })
  return reconsider(context, row, refusal('RISK_CHANGED', why, { riskDigest: risk.digest }))
}
