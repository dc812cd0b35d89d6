/**
 * Applies a detector's report that blames a change for a bad metric. Once enough nodes agree, the change's pre-approved
 * rollback runs. The rules may also let detectors freeze the rules' paths until people intervene.
 */
import { predates } from '../../approval/bodies/features.js'
import type { Person } from '../../approval/documents/types.js'
import { durationMs, later } from '../../approval/forms/duration.js'
import { replicaReportsTrigger } from '../../approval/stages.js'
import type { DetectBody, Hex16, Id, Ms } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { machineText } from '../../../base/refusals/machine-texts.js'
import { emitLaterWrites, writeFor } from '../activation.js'
import type { Admitted } from '../admit.js'
import type { ApplyContext, ReadContext } from '../apply-context.js'
import { checkContentDigest, findChange, markUpdated } from '../decide.js'
import type { CountedApproval, Grant } from '../events.js'
import { refuse, type Refused } from '../refused.js'
import {
  entryOfChangeRowId,
  type Accepted,
  type ChangeRow,
  type DetectionRow,
} from '../state/records.js'
import { findRollback, findFreeze } from './covered.js'
import { validRequests, filledBy, usableGrant, type FoundGrant } from './grant.js'
import { rollBack } from './roll-back.js'
import { votersOf } from '../../approval/documents/node.js'
import { suspendOver } from '../standing/suspension.js'

type Granted = Extract<FoundGrant, { readonly kind: 'granted' }>

export function takeDetection(
  context: ApplyContext,
  admitted: Admitted,
  body: DetectBody,
): Accepted | Refused {
  const { state, index } = context
  const known = findChange(context, body.changeId)
  if (known.kind === 'refused') return known
  const { change } = known
  const mismatch = checkContentDigest(change, body)
  if (mismatch !== null) return refuse(mismatch)
  const found = usableGrant(context, change)
  if (found.kind === 'refused') return found
  const fault = checkDetection(context, admitted, body, found) ?? checkNotRepeated(context, body)
  if (fault !== null) return refuse(fault)
  const covered = (body.action === 'rollback' ? findRollback : findFreeze)(context, change)
  // A freeze or a dependent change leaves the decision to people, so the report is still recorded for them.
  if (covered.kind === 'refused' && !['FROZEN', 'DEPENDED_ON'].includes(covered.refusal.code))
    return covered
  const row = record(context, admitted, body)
  const { changeId, trigger, action, person, node } = row
  context.events.push({ kind: 'detected', changeId, trigger, action, person, node })
  const touched = markUpdated(context, change)
  const by = agreedBy(context, changeId, { grant: found.grant, report: row })
  if (by !== null && covered.kind === 'covered') act(context, action, touched, by)
  if (predates(state.governance, 'ownSuspensions')) suspendIfBlamed(context, change)
  const now = state.changes.get(changeId)
  const result: Accepted = { ...row.result, ...(now && { state: now.state }) }
  state.detections.put(entryOfChangeRowId(changeId, index), { ...row, result })
  return result
}

function act(
  context: ApplyContext,
  kind: DetectBody['action'],
  change: ChangeRow,
  by: readonly CountedApproval[],
): void {
  if (kind === 'rollback') rollBack(context, { kind, change, by })
  else {
    const done = writeFor(context, { kind, change, by }, { mode: 'freeze', counted: by })
    emitLaterWrites(context, 'freeze', done)
  }
}

function checkDetection(
  context: ReadContext,
  { person }: Admitted,
  { trigger }: DetectBody,
  { grant }: Granted,
): Refusal | null {
  if (!grant.triggers.includes(trigger)) {
    const message = machineText.wrongTrigger({ signal: trigger })
    return refusal('BODY_INVALID', message, { field: 'trigger', triggers: grant.triggers })
  }
  return checkDetector(context, person)
}

/** Checks that the detector is assigned to a voter, for which its report counts. */
export function checkDetector({ state }: ReadContext, person: Person): Refusal | null {
  if (person.node !== undefined && state.governance.node(person.node)?.role === 'voter') return null
  const message = machineText.detectorWithoutVoter({ person: person.id })
  return refusal('BODY_INVALID', message, { field: 'person', node: person.node ?? 'none' })
}

/** Refuses a repeated report. The first one counts for the whole agreement window, and repeats would fill the log. */
function checkNotRepeated(context: ApplyContext, body: DetectBody): Refusal | null {
  const before = agreeing(context, body.changeId, body).get(body.person)
  if (before === undefined) return null
  const next = later(before.at, durationMs(context.constants.genesis.agreementWindow))
  return refusal('REPLAYED', machineText.reportStillCounts({ person: body.person }), { next })
}

function record(
  { state, index }: ApplyContext,
  admitted: Admitted,
  body: DetectBody,
): DetectionRow {
  const { changeId, contentDigest, person, keyId, trigger, action, sources } = body
  const { from, to, scorePpm, leadPpm } = body
  const { messageDigest, envelope, detached } = admitted
  const row = {
    changeId,
    contentDigest,
    person,
    keyId,
    trigger,
    action,
    sources,
    from,
    to,
    scorePpm,
    leadPpm,
    node: admitted.person.node ?? '',
    index,
    at: state.logTime,
    messageDigest,
    envelope,
    detached,
    result: { kind: 'accepted', changeId, index },
  } satisfies DetectionRow
  state.detections.put(entryOfChangeRowId(changeId, index), row)
  return row
}

type Report = Pick<DetectionRow, 'trigger' | 'action'>

/**
 * Returns each node's latest matching report within the agreement window, by person. A node counts once, so no single
 * node can trigger a rollback or prevent one.
 */
function agreeing(
  context: ReadContext,
  changeId: Hex16,
  report: Report,
): ReadonlyMap<Id, DetectionRow> {
  const byNode = new Map<Id, DetectionRow>()
  for (const row of counting(context, changeId)) {
    if (row.trigger === report.trigger && row.action === report.action) byNode.set(row.node, row)
  }
  return new Map([...byNode.values()].map((row) => [row.person, row]))
}

/** Returns when the last report against the change stops counting, or undefined if none counts now. */
export function blamedUntil(context: ReadContext, changeId: Hex16): Ms | undefined {
  if (!isAutomationOn(context)) return undefined
  const latest = counting(context, changeId).at(-1)
  return latest && later(latest.at, durationMs(context.constants.genesis.agreementWindow) + 1)
}

/** Returns the reports within the agreement window, in log order, of active detectors that are assigned to a voter. */
function counting({ constants, state }: ReadContext, changeId: Hex16): readonly DetectionRow[] {
  const { governance, logTime } = state
  const since = logTime - durationMs(constants.genesis.agreementWindow)
  return state.detectionIndex.of(changeId).filter(({ at, person, node, keyId }) => {
    if (at < since) return false
    const isActive = governance.person(person)?.status === 'active'
    const isVoter = governance.node(node)?.role === 'voter'
    return isActive && isVoter && governance.key(keyId)?.status === 'active'
  })
}

/**
 * Returns the detectors, and the people who requested the rollback, who together satisfy each rule of the grant.
 * Returns null if they are too few, or if they rely on a single source of a metric that has several.
 */
function agreedBy(
  context: ReadContext,
  changeId: Hex16,
  { grant, report }: { readonly grant: Grant; readonly report: Report },
): readonly CountedApproval[] | null {
  if (!isAutomationOn(context)) return null
  const detectors = agreeing(context, changeId, report)
  const people = report.action === 'rollback' ? validRequests(context, changeId) : []
  const messages = new Map<Id, Pick<DetectionRow, 'keyId' | 'messageDigest'>>([
    ...people,
    ...detectors,
  ])
  const by = filledBy(context, grant, messages)
  if (by === null) return null
  const counted = by.flatMap(({ person }) => detectors.get(person) ?? [])
  if (counted.length === 0) return by
  const known = sourcesOf(context, report.trigger)
  // Only sources that the metric declares count.
  const named = known.filter((id) => counted.some(({ sources }) => sources.includes(id)))
  return named.length < Math.min(2, known.length) ? null : by
}

/** Reads the switch `/sys/cluster/automation`. When it is off, detectors report and no action follows. */
export function isAutomationOn({ state }: Pick<ReadContext, 'state'>): boolean {
  return state.valueAt('/sys/cluster/automation') !== 'off'
}

function sourcesOf({ state }: ReadContext, metric: Id): readonly Id[] {
  // A metric of the same name must not keep failed replicas from rolling a change back.
  if (metric === replicaReportsTrigger && !predates(state.governance, 'unitReports')) return []
  return state.governance.signals.get(metric)?.sources.map(({ id }) => id) ?? []
}

/** Below feature level 17, detectors suspended standing approvals. No node did that alone, unless it was the only one. */
function suspendIfBlamed(context: ApplyContext, change: ChangeRow): void {
  const blaming = new Set(counting(context, change.changeId).map((one) => one.node))
  if (blaming.size >= Math.min(2, votersOf(context.state.governance.nodes()).length))
    suspendOver(context, change, 'incident')
}
