/**
 * Applies a tally: one node's summary of the replicas' reports about a change. A majority of the voters selects the replicas
 * of a stage, lets the next stage begin, or confirms the recovery from a rollback. Tallies count even when
 * `/sys/cluster/automation` is off, because they only carry out the stages that people signed.
 */
import { durationMs, later } from '../../approval/forms/duration.js'
import { limits } from '../../approval/limits.js'
import type { Id, Stage, TallyBody } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { canonicalText } from '../../signing/canonical-json.js'
import { compareCodeUnits } from '../../signing/json.js'
import { activateReady } from '../activation.js'
import type { Admitted } from '../admit.js'
import type { ApplyContext, ReadContext } from '../apply-context.js'
import { saltOfMessage } from '../audit/salts.js'
import { deliverStage } from '../authority.js'
import { checkContentDigest, findChange, markUpdated } from '../decide.js'
import { checkSameEpoch } from '../epoch/earlier-changes.js'
import { checkRecord, oneMoreRecord } from '../promotion/check-record.js'
import { checkDetector } from '../rollback/detect.js'
import { refuse, type Refused } from '../refused.js'
import { isRollingOut, stageOf } from '../state/change-index.js'
import {
  tallyRowId,
  type Accepted,
  type ChangeRow,
  type Staged,
  type TallyRow,
} from '../state/records.js'
import { holdsOnDelivery } from './next-stage.js'
import { deliveryAt, isSelecting, requireStagedActivation } from './rollout.js'
import {
  addsTo,
  agreedSelection,
  countingTallies,
  isCureWanted,
  nodeMajority,
  selectsBarredUntil,
  selectsSent,
} from './tallies.js'
import { machineText } from '../../../base/refusals/machine-texts.js'

type NodeTally = TallyBody & Pick<TallyRow, 'node'>

export function takeTally(
  context: ApplyContext,
  admitted: Admitted,
  body: TallyBody,
): Accepted | Refused {
  const found = checkTally(context, admitted, body)
  if (found.kind === 'refused') return found
  const row = record(context, admitted, found.change, body)
  const { changeId, stage, verdict, counts, person, node } = row
  context.events.push({ kind: 'tallied', changeId, stage, verdict, counts, person, node })
  const change = markUpdated(context, found.change)
  if (verdict === 'recovered') recover(context, change)
  else if (verdict === 'stood') activateReady(context, context.state.changeIndex.approved, 'auto')
  else if (verdict === 'select' && isRollingOut(change)) select(context, change, row)
  return row.result
}

/** The leader runs this before the log too, so that late and repeated tallies take no entry. */
export function checkTally(
  context: ReadContext,
  { person }: Admitted,
  body: TallyBody,
): ReturnType<typeof findChange> {
  const found = findChange(context, body.changeId)
  if (found.kind === 'refused') return found
  const { change } = found
  const said = { ...body, node: person.node ?? '' }
  const fault =
    checkContentDigest(change, body) ??
    checkDetector(context, person) ??
    checkVerdict(context, change, said)
  return fault === null ? found : refuse(fault)
}

function checkVerdict(context: ReadContext, change: ChangeRow, said: NodeTally): Refusal | null {
  if (said.verdict === 'stood') return checkRecord(context, change, said)
  return (
    (said.verdict === 'recovered' ? checkRolledBack(change) : checkStage(context, change, said)) ??
    checkNotRepeated(context, change, said)
  )
}

function checkRolledBack({ state }: ChangeRow): Refusal | null {
  if (state === 'ROLLED_BACK') return null
  return refusal('TRANSITION_NOT_ALLOWED', 'The change was not rolled back.', { state })
}

function checkStage(context: ReadContext, change: ChangeRow, body: NodeTally): Refusal | null {
  const { state } = context
  if (!isRollingOut(change) || change.rollout.selections === undefined) {
    return refusal('TRANSITION_NOT_ALLOWED', 'No stage of the change waits for reports.')
  }
  const stage = stageOf(change.rollout)
  if (body.stage !== stage) {
    return refusal('TRANSITION_NOT_ALLOWED', 'The tally is not about the current stage.', { stage })
  }
  const { stages } = requireStagedActivation(state, change)
  if (body.verdict === 'pass') {
    return (
      checkSameEpoch(state, change) ??
      checkCut(stages[stage + 1], body) ??
      checkPassMatters(context, change, body)
    )
  }
  if (!isSelecting(stages, stage) || change.rollout.paused !== undefined) {
    return refusal('TRANSITION_NOT_ALLOWED', 'A paused stage, or one with labels, selects nobody.')
  }
  return (
    checkSameEpoch(state, change) ??
    checkCut(stages[stage], body) ??
    checkSelect(context, change, body)
  )
}

/** Once a majority has passed, another pass matters only if it shortens the stage or changes the replicas of the next. */
function checkPassMatters(context: ReadContext, change: Staged, body: NodeTally): Refusal | null {
  const { state } = context
  const passes = countingTallies(context, change, 'pass')
  if (passes.length < nodeMajority(state) || isWantedCure(context, change, body)) return null
  const [before, after] = [passes, [...passes, body]].map((all) =>
    canonicalText({ ...agreedSelection(state, change.rollout, all) }),
  )
  if (before !== after) return null
  return refusal('TRANSITION_NOT_ALLOWED', 'A majority has already passed the stage.')
}

function isWantedCure(context: ReadContext, change: ChangeRow, { cured }: TallyBody): boolean {
  return cured === true && isRollingOut(change) && isCureWanted(context, change)
}

/** A selection delivers the change like a stage, so it waits for the same things. */
function checkSelect(context: ReadContext, change: Staged, body: NodeTally): Refusal | null {
  const [hold] = holdsOnDelivery(context, change)
  if (hold !== undefined) {
    return refusal(hold.code, machineText.selectionHeld, hold.details)
  }
  if (!addsTo(change.rollout, body.selection)) {
    return refusal('TRANSITION_NOT_ALLOWED', machineText.selectedAlready)
  }
  const next = selectsBarredUntil(context, change, body.node)
  if (next === undefined) return null
  const most = limits.selectsPerWindowMax
  const text = `${body.node} has sent ${most} selections in one agreement window, which is the limit.`
  return refusal('QUOTA_EXCEEDED', text, { quota: 'selects', most, next })
}

function checkCut(stage: Stage | undefined, { selection }: TallyBody): Refusal | null {
  if (stage === undefined || !('share' in stage)) return null
  if ((selection?.cutPpm ?? 0) <= stage.share * 10_000) return null
  return refusal('BODY_INVALID', `The selection exceeds the signed share of ${stage.share} %.`, {
    field: 'selection.cutPpm',
  })
}

/** While a node's tally counts, only a `select` with other replicas, or its first word of a cure, may replace it. */
function checkNotRepeated(
  context: ReadContext,
  change: ChangeRow,
  said: NodeTally,
): Refusal | null {
  if (selectionsMadeBy(context, said) >= limits.selectionsPerStageMax) {
    const most = limits.selectionsPerStageMax
    const text = `${said.node} has completed ${most} selections in this stage, which is the limit.`
    return refusal('QUOTA_EXCEEDED', text, { quota: 'selections', most })
  }
  const before = countingTallies(context, change, said.verdict).find(
    ({ node }) => node === said.node,
  )
  if (before === undefined || (!before.cured && isWantedCure(context, change, said))) return null
  if (said.verdict === 'select' && selectionText(before) !== selectionText(said)) return null
  const next = later(before.at, durationMs(context.constants.genesis.agreementWindow))
  const text = `The previous tally of ${said.node} still counts.`
  return refusal('REPLAYED', text, said.verdict === 'recovered' ? undefined : { next })
}

const selectionText = ({ selection }: Pick<TallyRow, 'selection'>): string =>
  canonicalText(selection === undefined ? null : { ...selection })

/** Each node has its own allowance, so that one cannot use up the selections of the others with tiny steps. */
function selectionsMadeBy(
  { state }: ReadContext,
  said: Pick<TallyRow, 'changeId' | 'node' | 'verdict' | 'stage'>,
): number {
  const before = state.tallies.get(tallyRowId(said))
  return before?.stage === said.stage ? (before.selections ?? 0) : 0
}

function record(
  context: ApplyContext,
  admitted: Admitted,
  change: ChangeRow,
  body: TallyBody,
): TallyRow {
  const { state, index } = context
  const { v: _v, clusterId: _cluster, notAfter: _end, contentDigest: _content, ...said } = body
  const node = admitted.person.node ?? ''
  const selections = selectionsMadeBy(context, { ...said, node })
  const row: TallyRow = {
    ...said,
    node,
    ...(selections > 0 && { selections }),
    ...(body.verdict === 'select' &&
      isRollingOut(change) && { sent: oneMoreSelect(context, change, node) }),
    ...(body.verdict === 'stood' && { sent: oneMoreRecord(context, { ...body, node }) }),
    index,
    at: state.logTime,
    messageDigest: admitted.messageDigest,
    ...saltOfMessage(state, admitted.envelope),
    result: { kind: 'accepted', changeId: body.changeId, index },
  }
  state.tallies.put(tallyRowId(row), row)
  return row
}

function oneMoreSelect(
  context: ReadContext,
  change: Staged,
  node: Id,
): NonNullable<TallyRow['sent']> {
  const { from = context.state.logTime, count = 0 } = selectsSent(context, change, node) ?? {}
  return { from, count: count + 1 }
}

function select(context: ApplyContext, change: Staged, row: TallyRow): void {
  const { state, index } = context
  const { changeId, rollout } = change
  const selection = agreedSelection(state, rollout, countingTallies(context, change, 'select'))
  if (selection === null) return
  const at = state.logTime
  const selections = [...(rollout.selections ?? []), { ...selection, index, at }]
  const grown = { ...change, rollout: { ...rollout, selections } }
  state.changes.put(changeId, grown)
  state.tallies.put(tallyRowId(row), { ...row, selections: (row.selections ?? 0) + 1 })
  const activation = requireStagedActivation(state, change)
  context.events.push({
    kind: 'selected',
    changeId,
    index,
    at,
    stage: row.stage,
    selection,
    delivery: deliveryAt(activation, grown),
    written: deliverStage(context, change),
  })
}

/** Later tallies correct the times, so that a lying node among the first majority does not have the last word. */
function recover(context: ApplyContext, change: ChangeRow): void {
  const { state, index } = context
  const majority = nodeMajority(state)
  const tallies = countingTallies(context, change, 'recovered')
  const last = tallies.toSorted((a, b) => a.since - b.since)[majority - 1]
  if (last === undefined) return
  const { changeId, recovery } = change
  const harms = tallies.flatMap(({ harmedAt }) => harmedAt ?? []).sort((a, b) => a - b)
  const harmedAt = harms[majority - 1]
  const by = tallies.map(({ person }) => person).sort(compareCodeUnits)
  const { since, counts } = last
  state.changes.put(changeId, {
    ...change,
    recovery: {
      ...(recovery ?? { index, at: state.logTime, by }),
      since,
      counts,
      ...(harmedAt !== undefined && { harmedAt }),
    },
  })
  if (recovery === undefined) context.events.push({ kind: 'recovered', changeId, by, counts })
}
