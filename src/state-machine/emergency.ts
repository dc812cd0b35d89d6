/**
 * Records a ratification: an approval of an emergency change after it took effect. Once the quorum is reached the
 * review is closed for good, even if it was overdue.
 */
import { isOpen } from '../approval/change-state.js'
import {
  evaluateQuorum,
  minimumRatifiers,
  ratifyingRules,
  requiredGroups,
} from '../approval/rules/quorum.js'
import type { DecisionBody, Id, Ms } from '../approval/types.js'
import { refusal, type Refusal } from '../base/errors.js'
import { invariant } from '../base/invariant.js'
import { machineText } from '../base/refusals/machine-texts.js'
import { compareCodeUnits } from '../signing/json.js'
import { oneWayAmong } from './after-state.js'
import type { ApplyContext, BindingRules, ReadContext } from './apply-context.js'
import { isUnderReview } from './state/change-index.js'
import { findChange, storeResult, recordDecision, markUpdated } from './decide.js'
import { checkMayWrite } from './epoch/earlier-changes.js'
import type { Admitted } from './admit.js'
import {
  listCounted,
  eligible,
  whyApprovalFails,
  type Approvals,
  type DecisionDigests,
} from './counted-approvals.js'
import type { Accepted, ChangeRow, DecisionRow } from './state/records.js'
import { refuse, type Refused } from './refused.js'
import { restoredBy } from './rollback/plan.js'
import { checkRollbackWrites, rollBack, type Inverse } from './rollback/roll-back.js'

export function ratify(
  context: ApplyContext,
  admitted: Admitted,
  body: DecisionBody,
): Accepted | Refused {
  const { state, index, events } = context
  const found = findChange(context, body.changeId)
  if (found.kind === 'refused') return found
  const { change } = found
  if (!isUnderReview(change)) return refuse(nothingToRatify(change))
  const refused = whyNoRatification(context, change, body)
  if (refused !== null) return refuse(refused)
  const { rulesDigest, riskDigest, person } = body
  const row = recordDecision(context, admitted, { word: 'ratify', body, rulesDigest, riskDigest })
  const { changeId, revision, review } = change
  events.push({ kind: 'decided', changeId, revision, decision: 'ratify', person, rulesDigest })
  const touched = markUpdated(context, change)
  const { reached, counted: by } = evaluateRatifications(context, touched)
  if (reached) {
    const ratified = { at: state.logTime, index, by }
    state.changes.put(changeId, { ...touched, review: { ...review, ratified } })
    events.push({ kind: 'ratified', changeId, by: by.map((each) => each.person) })
  }
  return storeResult(context, row)
}

function nothingToRatify(change: ChangeRow): Refusal {
  const { changeId: id, kind, state, review } = change
  const text =
    kind !== 'emergency'
      ? machineText.notEmergency
      : isOpen(change)
        ? machineText.notActiveToRatify
        : review?.ratified === undefined
          ? machineText.inState
          : machineText.ratifiedAlready
  return refusal('NOTHING_TO_RATIFY', text({ id, state }), { kind, state })
}

/** Returns the change's rules with their `ratify` requirements in place of `need`. */
export function ratifyingBinding({ reader }: ReadContext, change: ChangeRow): BindingRules {
  const binding = reader.binding(change)
  const rules = ratifyingRules(binding.rules)
  return { ...binding, rules, groups: requiredGroups(rules, binding.tier) }
}

/** Evaluates the ratifications of an emergency change under the current rules, people and keys. */
export function evaluateRatifications(context: ReadContext, change: ChangeRow): Approvals {
  const { rules, tier } = ratifyingBinding(context, change)
  const counting = new Map<Id, DecisionRow>()
  for (const row of context.state.decisionIndex.of(change.changeId)) {
    if (row.word !== 'ratify') continue
    if (whyNoRatification(context, change, row) === null) counting.set(row.person, row)
  }
  const quorum = evaluateQuorum({
    rules,
    tier,
    governed: context.state.governance,
    approvers: counting.keys(),
    floorNeed: minimumRatifiers(context.constants.genesis.floor, change.paths),
  })
  return { ...quorum, counted: quorum.reached ? listCounted(counting, quorum) : [] }
}

/** As for an approval, the digests must match, the key must be old enough, and the signer must not be an author. */
export function whyNoRatification(
  context: ReadContext,
  change: ChangeRow,
  named: DecisionDigests,
): Refusal | null {
  return whyApprovalFails(context, change, named, ratifyingBinding(context, change))
}

export function mayRatify(
  context: ReadContext,
  change: ChangeRow,
  { floor }: Approvals,
): readonly Id[] {
  const able = eligible(context, change, ratifyingBinding(context, change))
  return able.filter((person) => !floor.by.includes(person))
}

/**
 * Rolls back, whole or not at all, each emergency change that was not ratified in time. If the rollback is blocked, the
 * change stays and raises an alarm until people ratify it or roll it back. Runs at a Tick, in changeId order, each
 * against the state that the previous one left.
 */
export function endReviews(context: ApplyContext): void {
  const { state, events } = context
  for (const changeId of [...state.changeIndex.underReview].sort(compareCodeUnits)) {
    const change = state.changes.get(changeId)
    const until = reviewEndOf(change)
    if (change?.review === undefined || until === undefined || until > state.logTime) continue
    const inverse = invertEmergency(context, change)
    const conflict =
      checkMayWrite(state, change) ??
      checkWhole(context, change) ??
      checkRollbackWrites(context, change, inverse)
    if (conflict === null) {
      const why = machineText.unratified
      rollBack(context, change, inverse, [], refusal('UNRATIFIED', why, { until }))
    } else {
      const why = machineText.unratifiedAndBlocked({ why: conflict.message })
      const overdue = refusal('UNRATIFIED', why, { until, conflict: conflict.code })
      state.changes.put(changeId, {
        ...change,
        updatedIndex: context.index,
        review: { ...change.review, overdue },
      })
      events.push({ kind: 'unratified', changeId, refusal: overdue })
    }
  }
}

/** Returns the deadline of the review. Undefined if there is none, or if it starts with the next Tick. */
export function reviewEndOf(change: ChangeRow | undefined): Ms | undefined {
  if (change === undefined || !isUnderReview(change) || change.review.overdue) return undefined
  return change.review.until
}

function invertEmergency(context: ReadContext, change: ChangeRow): Inverse {
  const activation = context.state.activationOf(change)
  invariant(activation !== undefined, 'An emergency is under review and was never activated.')
  const plan = { plan: 'inverse', stays: [] } as const
  return { activation, restored: restoredBy(context, change, plan, activation.written) }
}

/** Refuses a partial rollback, because no approver has reviewed the state that it would leave. */
function checkWhole({ state }: ReadContext, { paths }: ChangeRow): Refusal | null {
  const oneWay = oneWayAmong(state, paths)
  if (oneWay.length === 0) return null
  const message = machineText.oneWay({ list: oneWay.join(', ') })
  return refusal('ROLLBACK_CONFLICT', message, { paths: oneWay })
}
