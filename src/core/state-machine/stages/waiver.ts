/**
 * A waiver lets one stage pass without reports of replicas. It drops a safeguard that the change was approved with, so it
 * takes the people who could approve the change now, and not those who may pause it.
 */
import { predates } from '../../approval/bodies/features.js'
import type { Quorum } from '../../approval/rules/quorum.js'
import type { Id, StageBody } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import type { Admitted } from '../admit.js'
import {
  atTopTier,
  type ApplyContext,
  type BindingRules,
  type ReadContext,
} from '../apply-context.js'
import { isReportTrusted, matchQuorum, whyApprovalFails } from '../counted-approvals.js'
import { markUpdated, recordDecision, storeResult } from '../decide.js'
import { refuse, type Refused } from '../refused.js'
import { stageOf } from '../state/change-index.js'
import type { Accepted, Staged } from '../state/records.js'
import { awaitedReports } from './tallies.js'

/** Returns the hold on a stage that has neither the passes of the nodes nor a waiver, or null. */
export function holdForReports(context: ReadContext, change: Staged): Refusal | null {
  const awaited = awaitedReports(context, change)
  return awaited === null || evaluateWaiver(context, change).reached ? null : awaited
}

export function waivingRules(context: ReadContext, change: Staged): BindingRules {
  const binding = context.reader.binding(change)
  return isReportTrusted(context, change) ? binding : atTopTier(binding)
}

/** The signatures are checked again until the next stage begins. A pause discards them. */
export function evaluateWaiver(context: ReadContext, change: Staged): Quorum {
  const { changeId, rollout } = change
  const binding = waivingRules(context, change)
  const signers = new Set<Id>()
  for (const row of context.state.decisionIndex.of(changeId)) {
    if (row.withoutReports !== stageOf(rollout) || row.index < rollout.wordsFrom) continue
    if (whyApprovalFails(context, change, row, binding) === null) signers.add(row.person)
  }
  return matchQuorum(context, change, binding, signers)
}

export function isWaivable(context: ReadContext, change: Staged): boolean {
  const { governance, logTime } = context.state
  if (predates(governance, 'waivers')) return false
  const { paused, until = Infinity } = change.rollout
  const isDue = paused === undefined && until <= logTime
  return isDue && holdForReports(context, change) !== null
}

export function takeWaiver(
  context: ApplyContext,
  admitted: Admitted,
  change: Staged,
  body: StageBody,
): Accepted | Refused {
  const { changeId, revision, risk, rollout } = change
  const binding = waivingRules(context, change)
  const digests = { rulesDigest: binding.digest, riskDigest: risk?.digest ?? 'none' }
  const fault =
    checkStage(context, change, body) ??
    whyApprovalFails(context, change, { ...body, ...digests }, binding)
  if (fault !== null) return refuse(fault)
  const row = recordDecision(context, admitted, {
    word: 'resume',
    body: { ...body, revision },
    ...digests,
  })
  const said = { decision: 'resume', person: body.person, rulesDigest: binding.digest } as const
  context.events.push({ kind: 'decided', changeId, revision, ...said })
  markUpdated(context, change)
  return storeResult(context, { ...row, withoutReports: stageOf(rollout) })
}

function checkStage(context: ReadContext, change: Staged, body: StageBody): Refusal | null {
  if (body.action !== 'resume') {
    return refusal('BODY_INVALID', 'A pause waives no reports.', { field: 'withoutReports' })
  }
  const stage = stageOf(change.rollout)
  if (body.withoutReports === stage && isWaivable(context, change)) return null
  const text =
    'Only the current stage can pass without reports: after its time, while it waits for them and is not paused.'
  return refusal('TRANSITION_NOT_ALLOWED', text, { stage })
}
