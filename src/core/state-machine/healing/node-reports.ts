/**
 * Applies a detector's report about a node. Once enough nodes agree, the action that the autopilot allows is taken at
 * the same index: the node is isolated, released, or replaced by a standby.
 */
import type { LearnedAction } from '../../approval/documents/autopilot.js'
import { durationMs, later } from '../../approval/forms/duration.js'
import type { Id, NodeDetectBody } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { machineText } from '../../../base/refusals/machine-texts.js'
import type { Admitted } from '../admit.js'
import { checkAfterState } from '../after-state.js'
import type { ApplyContext, ReadContext } from '../apply-context.js'
import { checkDetector, isAutomationOn } from '../rollback/detect.js'
import { votersOf } from '../../approval/documents/node.js'
import { refuse, type Refused } from '../refused.js'
import { filledBy } from '../rollback/grant.js'
import type { Accepted, NodeReportRow } from '../state/records.js'
import { isolate, release, replace, replacementOps, type Agreement } from './act.js'
import {
  autopilotInForce,
  blockedFor,
  isMajorityHealthy,
  isolatedMembers,
  learn,
  agreedOutcome,
  availableStandbys,
  grantOf,
  type AutopilotInForce,
  type BlockedAction,
} from './autopilot.js'

export function takeNodeReport(
  context: ApplyContext,
  admitted: Admitted,
  body: NodeDetectBody,
): Accepted | Refused {
  const { state, index } = context
  const autopilot = autopilotInForce(state)
  if (autopilot === undefined) {
    return refuse(refusal('NO_AUTOPILOT', machineText.noAutopilot))
  }
  const { changeId, contentDigest } = autopilot
  if (body.changeId !== changeId || body.contentDigest !== contentDigest) {
    return refuse(
      refusal('CONTENT_MISMATCH', machineText.autopilotChanged, { changeId, contentDigest }),
    )
  }
  const fault =
    checkDetector(context, admitted.person) ??
    checkAction(context, autopilot, body) ??
    checkNotRepeated(context, autopilot, body)
  if (fault !== null) return refuse(fault)
  const row = record(context, admitted, body)
  const { node, action, symptoms, standby, caughtUp, outcome, person, speaker } = row
  context.events.push({
    kind: 'nodeJudged',
    node,
    action,
    symptoms,
    person,
    speaker,
    ...(standby !== undefined && { standby }),
    ...(caughtUp && { caughtUp }),
    ...(outcome && { outcome }),
  })
  const reports = agreeing(context, autopilot, row)
  const by = isAutomationOn(context) ? filledBy(context, grantOf(autopilot), reports) : null
  if (by !== null) act(context, body, { autopilot, by, reports: [...reports.values()] })
  return { kind: 'accepted', changeId, index }
}

function act(context: ApplyContext, body: NodeDetectBody, agreement: Agreement): void {
  const { action, node, symptoms } = body
  const episode = context.state.episodes.get(node)
  const outcome = agreedOutcome(agreement.reports)
  switch (action) {
    case 'isolate':
      isolate(context, { node, symptoms }, agreement)
      break
    case 'release':
      if (episode !== undefined && outcome !== undefined) learn(context, episode, outcome)
      release(context, node, agreement)
      break
    case 'review':
      if (episode !== undefined && outcome !== undefined) learn(context, episode, outcome)
      break
    case 'replace':
      // Only the leader knows whether the standby has caught up.
      if (agreement.reports.some(({ caughtUp }) => caughtUp === 'yes'))
        replace(context, body, agreement)
  }
}

function checkAction(
  context: ReadContext,
  autopilot: AutopilotInForce,
  body: NodeDetectBody,
): Refusal | null {
  const { action, node, symptoms } = body
  const { state } = context
  const episode = state.episodes.get(node)
  const isIsolated = isolatedMembers(state).some((one) => one.node === node)
  if (action === 'review') {
    const awaitsReview = episode?.outcome === undefined && (episode?.by === 'people' || !isIsolated)
    if (episode !== undefined && awaitsReview) return null
    return notNow(machineText.nothingToReview({ node }))
  }
  if (state.governance.node(node) === undefined) {
    return refusal('BODY_INVALID', machineText.unknownNode({ node }), { field: 'node' })
  }
  if (action === 'release') {
    if (!isIsolated) return notNow(`${node} is not isolated.`)
    return episode?.by === 'people' ? notNow(machineText.isolatedByPeople({ node })) : null
  }
  const blocked = blockedFor(state, autopilot, { action, symptoms })
  if (blocked !== undefined)
    return refusal('ACTION_HELD', blockedText(action, blocked), { action, ...blocked })
  return action === 'isolate'
    ? checkIsolation(context, body, isIsolated)
    : checkReplacement(context, autopilot, body)
}

function checkIsolation(
  { state }: ReadContext,
  { node, symptoms, away }: NodeDetectBody,
  isIsolated: boolean,
): Refusal | null {
  if (isIsolated) {
    const episode = state.episodes.get(node)
    // People may have switched the node off, so detectors must not declare it dead.
    if (episode?.by === 'people') return notNow(machineText.isolatedByPeople({ node }))
    const isNew = symptoms.includes('silent') && episode?.silentAt === undefined
    return isNew ? null : notNow(`${node} is isolated already.`)
  }
  const isolated = [...isolatedMembers(state).map((one) => one.node), node]
  return isMajorityHealthy(votersOf(state.governance.nodes()), isolated, away) ? null : needed(node)
}

function checkReplacement(
  context: ReadContext,
  autopilot: AutopilotInForce,
  body: NodeDetectBody,
): Refusal | null {
  const { node, standby = '', away } = body
  const { state } = context
  const silentAt = state.episodes.get(node)?.silentAt
  const isDead = silentAt !== undefined && isolatedMembers(state).some((one) => one.node === node)
  if (!isDead || state.governance.node(node)?.role !== 'voter') {
    return notNow(machineText.notReplaceable({ node }))
  }
  const next = later(silentAt, durationMs(autopilot.document.after))
  if (state.logTime < next) return notNow(`${node} has not been silent for long enough.`, { next })
  if (!availableStandbys(state, autopilot).includes(standby)) {
    return notNow(machineText.notStandby({ node: standby }))
  }
  const ops = replacementOps(state, node, standby)
  const fault = checkAfterState(context, { kind: 'node', ops })
  if (fault) return fault
  const voters = [...votersOf(state.governance.nodes()).filter((id) => id !== node), standby]
  const isolated = isolatedMembers(state).map((one) => one.node)
  return isMajorityHealthy(voters, isolated, away) ? null : needed(node)
}

/** Refuses a repeated report, because the first one counts for the whole agreement window. */
function checkNotRepeated(
  context: ApplyContext,
  autopilot: AutopilotInForce,
  body: NodeDetectBody,
): Refusal | null {
  const before = agreeing(context, autopilot, body).get(body.person)
  // A change in whether the standby has caught up is new information.
  if (before === undefined || before.caughtUp !== body.caughtUp) return null
  const next = later(before.at, durationMs(context.constants.genesis.agreementWindow))
  return refusal('REPLAYED', machineText.reportStillCounts({ person: body.person }), { next })
}

/** Returns each voter's latest report, by person, if it agrees with `report` and still counts. */
function agreeing(
  { constants, state }: ReadContext,
  { since }: AutopilotInForce,
  report: Pick<NodeReportRow, 'node' | 'action' | 'standby'>,
): ReadonlyMap<Id, NodeReportRow> {
  const { governance, logTime, nodeReports } = state
  const oldest = logTime - durationMs(constants.genesis.agreementWindow)
  const reports = new Map<Id, NodeReportRow>()
  for (const speaker of votersOf(state.governance.nodes())) {
    const row = nodeReports.get(reportRowId(report.node, speaker))
    if (row?.action !== report.action || row.standby !== report.standby) continue
    if (row.at < oldest || row.index <= since) continue
    const isActive = governance.person(row.person)?.status === 'active'
    if (isActive && governance.key(row.keyId)?.status === 'active') reports.set(row.person, row)
  }
  return reports
}

function record(
  { state, index }: ApplyContext,
  admitted: Admitted,
  body: NodeDetectBody,
): NodeReportRow {
  const { person, keyId, action, node, symptoms, standby, caughtUp, outcome, scorePpm } = body
  const speaker = admitted.person.node ?? ''
  const row = {
    person,
    keyId,
    action,
    node,
    symptoms,
    scorePpm,
    speaker,
    ...(standby !== undefined && { standby }),
    ...(caughtUp && { caughtUp }),
    ...(outcome && { outcome }),
    index,
    at: state.logTime,
    messageDigest: admitted.messageDigest,
  } satisfies NodeReportRow
  state.nodeReports.put(reportRowId(node, speaker), row)
  return row
}

const reportRowId = (node: Id, speaker: Id): string => `${node}@${speaker}`

function blockedText(action: LearnedAction, { symptom, why }: BlockedAction): string {
  return why === 'failed'
    ? machineText.actionFailed({ action, symptom })
    : machineText.actionUnproved({ action, symptom })
}

function needed(node: Id): Refusal {
  return refusal('NODE_NEEDED', machineText.nodeNeeded({ node }), { node })
}

function notNow(message: string, details?: Readonly<Record<string, unknown>>): Refusal {
  return refusal('TRANSITION_NOT_ALLOWED', message, details)
}
