/**
 * Records a ratification: an approval of an emergency change after it took effect. Once the quorum is reached the
 * review is closed for good, even if it was overdue.
 */
import { predates } from '../approval/bodies/features.js'
import { isOpen } from '../approval/change-state.js'
import { namePaths } from '../approval/forms/path-list.js'
import { isMember } from '../approval/governed.js'
import { globsOfAll } from '../approval/rules/effective.js'
import {
  evaluateQuorum,
  minimumRatifiers,
  ratifyingRules,
  requiredGroups,
} from '../approval/rules/quorum.js'
import type { DecisionBody, Hex16, Hex32, Id, Ms } from '../approval/types.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import { compareCodeUnits } from '../signing/json.js'
import { activateReady, storeRules, undo } from './activation.js'
import type { Admitted } from './admit.js'
import type { ApplyContext, BindingRules, ReadContext } from './apply-context.js'
import { checkAuthority } from './authority.js'
import {
  listCounted,
  eligible,
  whyApprovalFails,
  withOrdinaryRules,
  type Approvals,
  type DecisionDigests,
} from './counted-approvals.js'
import { findChange, storeResult, recordDecision, markUpdated } from './decide.js'
import type { CountedApproval } from './events.js'
import { refuse, type Refused } from './refused.js'
import { findLeftByLapse, findUnsettledOver } from './rollback/lapse.js'
import { rollBack } from './rollback/roll-back.js'
import { isUnderReview } from './state/change-index.js'
import {
  writeRowId,
  type Accepted,
  type ChangeRow,
  type DecisionRow,
  type Ratified,
} from './state/records.js'
import type { State } from './state/state.js'
import { recordDependent } from './dependencies.js'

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
    const ratified = { at: state.logTime, index, ...splitRatifiers(context, change, by) }
    state.changes.put(changeId, { ...touched, review: { ...review, ratified } })
    storeRatifyingRules(context, change, rulesDigest)
    events.push({ kind: 'ratified', changeId, by: by.map((each) => each.person) })
    recordDependent(context, change, by.length)
    activateDependents(context)
  }
  return storeResult(context, row)
}

function storeRatifyingRules(context: ApplyContext, change: ChangeRow, digest: Hex32): void {
  if (predates(context.state.governance, 'effects')) return
  storeRules(context, context.reader.binding(change).rules, digest)
}

/** A change that depends on an emergency has waited for its ratification. */
function activateDependents(context: ApplyContext): void {
  if (predates(context.state.governance, 'dependents')) return
  activateReady(context, context.state.changeIndex.approved, 'auto')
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

/** Verifiers know only the rules that the signatures name, and refuse a ratifier whom those do not ask for. */
function splitRatifiers(
  context: ReadContext,
  change: ChangeRow,
  all: readonly CountedApproval[],
): Pick<Ratified, 'by' | 'others'> {
  const { groups } = ratifyLinesOf(context, change)
  const by = all.filter(({ person }) =>
    groups.some((group) => isMember(context.state.governance, group, person)),
  )
  const others = all.filter((one) => !by.includes(one))
  return { by, ...(others.length > 0 && { others }) }
}

export function ratifyingBinding(context: ReadContext, change: ChangeRow): BindingRules {
  return withOrdinaryRules(context, change, ratifyLinesOf(context, change))
}

/** Returns the change's rules with their `ratify` requirements in place of `need`. */
function ratifyLinesOf({ state, reader }: ReadContext, change: ChangeRow): BindingRules {
  const binding = reader.binding(change)
  const rules = ratifyingRules(binding.rules, state.governance.featureLevel)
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
    approversMin: minimumRatifiers(context.constants.genesis.floor, change.paths),
  })
  return { ...quorum, counted: quorum.reached ? listCounted(counting, quorum) : [] }
}

/** As for an approval, the digests must match, the key must be old enough, and the signer must not be an author. */
export function whyNoRatification(
  context: ReadContext,
  change: ChangeRow,
  named: DecisionDigests,
): Refusal | null {
  const own = ratifyLinesOf(context, change)
  const all = withOrdinaryRules(context, change, own)
  return whyApprovalFails(context, change, named, all) ?? checkRatifiable(context, own)
}

/** If a path has lost its emergency rule, the ratifiers of the other paths cannot speak for it. */
function checkRatifiable({ state }: ReadContext, { rules, effect }: BindingRules): Refusal | null {
  if (predates(state.governance, 'authorities')) return null
  const [path] = effect.pathsOutside(globsOfAll(rules))
  if (path === undefined) return null
  const message = `No emergency rule covers ${path} any more, so nobody can ratify it. Propose it as an ordinary change.`
  return refusal('RULES_CHANGED', message, { path })
}

export function mayRatify(
  context: ReadContext,
  change: ChangeRow,
  { floor: minimum }: Approvals,
): readonly Id[] {
  const able = eligible(context, change, ratifyingBinding(context, change))
  return able.filter((person) => !minimum.by.includes(person))
}

/**
 * Lets each emergency lapse that was not ratified in time. If nothing of it can be rolled back, it stays and raises an
 * alarm until people ratify it or roll it back. Runs at a Tick, in changeId order, each against the state that the
 * previous one left.
 */
export function endReviews(context: ApplyContext): void {
  const { state, events } = context
  for (const changeId of [...state.changeIndex.underReview].sort(compareCodeUnits)) {
    const change = state.changes.get(changeId)
    const until = reviewEndOf(change)
    if (change?.review === undefined || until === undefined || until > state.logTime) continue
    // A path has one write for each index. If a later emergency has just lapsed there, this one follows at the next Tick.
    if (
      change.paths.some(
        (path) => state.writes.get(writeRowId(path, context.index))?.restsOn === changeId,
      )
    )
      continue
    const lapse = { kind: 'lapse', change } as const
    const conflict = checkAuthority(context, lapse)
    // A fix of all its paths may finish its stages, but a pause would let one person prolong the emergency.
    const isCovered = conflict?.code === 'ROLLBACK_CONFLICT'
    const ending = findUnsettledOver(state, change)
      .filter((later) => conflict === null || (isCovered && later.rollout?.paused !== undefined))
      .filter((later) => endOver(context, later, changeId))
    if (ending.length > 0) continue
    if (conflict === null) {
      letLapse(context, change, until)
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

/**
 * A change is rolled back only once, so a lapse cannot return later for a value that lies under a rollout or another
 * emergency. Those end first, and the lapse follows at a later Tick. Returns false if this one cannot be ended.
 */
export function endOver(context: ApplyContext, later: ChangeRow, emergency: Hex16): boolean {
  const { state, index } = context
  const { changeId, review, rollout } = later
  if (review !== undefined) {
    if (review.overdue !== undefined) return false
    const until = Math.min(review.until ?? Infinity, state.logTime)
    state.changes.put(changeId, { ...later, review: { ...review, until }, updatedIndex: index })
    return true
  }
  const abort = { kind: 'abort', change: later } as const
  if (checkAuthority(context, abort) !== null) return false
  // Verifiers take all writes of a change at the index of its rollback for that rollback.
  if (rollout?.moves.at(-1)?.index === index) return true
  const why = `It was rolling out over the emergency ${emergency}, which nobody ratified in time. Propose it again.`
  undo(context, abort, refusal('CHANGE_ROLLED_BACK', why, { changeId: emergency }))
  return true
}

function letLapse(context: ApplyContext, change: ChangeRow, until: Ms): void {
  const left = findLeftByLapse(context, change)
  const isEarly = lapsesEarly(context.state, change, until)
  const how = isEarly
    ? 'An earlier emergency on its paths was not ratified in time, so this one was rolled back too'
    : 'This emergency was not ratified in time, so it was rolled back'
  const rest =
    left.length === 0
      ? '.'
      : `, apart from ${namePaths(left)}: a schema or a one-way path now rules the earlier value out. Propose the value that you want there.`
  const why = isEarly || left.length > 0 ? how + rest : machineText.unratified
  rollBack(context, { kind: 'lapse', change }, refusal('UNRATIFIED', why, { until }))
}

function lapsesEarly(state: State, change: ChangeRow, until: Ms): boolean {
  if (predates(state.governance, 'lapseByPath')) return false
  const { at = 0 } = state.activationOf(change) ?? {}
  return until < at + (change.review?.withinMs ?? 0)
}

/** Returns the deadline of the review. Undefined if there is none, or if it starts with the next Tick. */
export function reviewEndOf(change: ChangeRow | undefined): Ms | undefined {
  if (change === undefined || !isUnderReview(change) || change.review.overdue) return undefined
  return change.review.until
}
