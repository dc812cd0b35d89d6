/**
 * The actions taken when enough detectors agree about a node. Each is written on behalf of the change that set the
 * autopilot, so it appears in the history, in watches and in the audit log.
 */
import { isolatedPath, type IsolatedNode } from '../../approval/documents/autopilot.js'
import type { Id, NodeDetectBody, Op } from '../../approval/types.js'
import { invariant } from '../../../base/invariant.js'
import { asJson, compareCodeUnits } from '../../signing/json.js'
import { emitLaterWrites, writeFor } from '../activation.js'
import { checkAfterState } from '../after-state.js'
import type { ApplyContext } from '../apply-context.js'
import type { CountedApproval, HealingMode } from '../events.js'
import type { NodeReportRow } from '../state/records.js'
import type { State } from '../state/state.js'
import { isolatedMembers, type AutopilotInForce } from './autopilot.js'

export interface Agreement {
  readonly autopilot: AutopilotInForce
  readonly by: readonly CountedApproval[]
  /** The reports of all detectors that agree. */
  readonly reports: readonly NodeReportRow[]
}

export function isolate(
  context: ApplyContext,
  { node }: Pick<NodeDetectBody, 'node' | 'symptoms'>,
  agreement: Agreement,
): void {
  const { state, index } = context
  const before = state.episodes.get(node)
  const known = isolatedMembers(state).find((one) => one.node === node)
  const reported = agreement.reports.flatMap(({ symptoms }) => symptoms)
  const symptoms = [...new Set([...(known?.symptoms ?? []), ...reported])].sort(compareCodeUnits)
  // A single report may mean that the reporter is the one cut off.
  const isSilent = agreement.reports.filter((word) => word.symptoms.includes('silent')).length > 1
  const now = {
    node,
    action: 'isolate',
    symptoms,
    by: 'detectors',
    index,
    at: state.logTime,
  } as const
  state.episodes.put(node, {
    ...(known !== undefined && before !== undefined ? { ...before, symptoms } : now),
    ...(isSilent && { silentAt: state.logTime }),
  })
  const reason = `Detectors find: ${symptoms.join(', ')}.`
  const others = isolatedMembers(state).filter((one) => one.node !== node)
  carryOut(
    context,
    'isolated',
    node,
    [isolatedListOp([...others, { node, symptoms, reason }])],
    agreement,
  )
}

export function release(context: ApplyContext, node: Id, agreement: Agreement): void {
  const { state, index } = context
  const episode = state.episodes.get(node)
  const released = { index, at: state.logTime }
  if (episode !== undefined) state.episodes.put(node, { ...episode, released })
  const others = isolatedMembers(context.state).filter((one) => one.node !== node)
  carryOut(context, 'released', node, [isolatedListOp(others)], agreement)
}

export function replace(
  context: ApplyContext,
  { node, standby = '' }: Pick<NodeDetectBody, 'node' | 'standby'>,
  agreement: Agreement,
): void {
  const { state, index } = context
  const ops = replacementOps(state, node, standby)
  if (checkAfterState(context, { kind: 'node', ops })) return
  const at = state.logTime
  state.episodes.put(node, {
    node,
    action: 'replace',
    symptoms: ['silent'],
    by: 'detectors',
    index,
    at,
    standby,
  })
  carryOut(context, 'replaced', node, ops, agreement)
}

function isolatedListOp(isolated: readonly IsolatedNode[]): Op {
  const value = [...isolated].sort((a, b) => compareCodeUnits(a.node, b.node))
  return { action: 'put', path: isolatedPath, value: asJson(value) }
}

function carryOut(
  context: ApplyContext,
  mode: HealingMode,
  node: Id,
  ops: readonly Op[],
  { autopilot, by }: Agreement,
): void {
  const change = context.state.changes.get(autopilot.changeId)
  invariant(change !== undefined, 'The autopilot was set by no change.')
  const authority = { kind: 'autopilot', change, by, ops } as const
  emitLaterWrites(context, 'node', writeFor(context, authority, { mode, node, counted: by }))
}

/** Returns the ops that promote a standby in place of a dead voter. */
export function replacementOps(state: State, dead: Id, standby: Id): readonly Op[] {
  const learner = state.governance.node(standby)
  invariant(learner !== undefined, 'A standby is no node.', { standby })
  const isolated = isolatedMembers(state).filter(({ node }) => node !== dead)
  return [
    { action: 'put', path: isolatedPath, value: asJson(isolated) },
    { action: 'delete', path: `/sys/nodes/${dead}` },
    { action: 'put', path: `/sys/nodes/${standby}`, value: { ...learner, role: 'voter' } },
  ]
}
