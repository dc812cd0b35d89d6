/** Advances staged rollouts. Each later stage begins at a Tick (which advances log time), unless blocked or paused. */
import { later } from '../../approval/forms/duration.js'
import { nextOpening } from '../../approval/rules/windows.js'
import type { Ms, StageBody } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { maxOf } from '../../../base/lists.js'
import { shortId } from '../../../base/short-id.js'
import { machineText } from '../../../base/refusals/machine-texts.js'
import { compareCodeUnits } from '../../signing/json.js'
import type { ApplyContext, ReadContext } from '../apply-context.js'
import { stageObstacles, checkMayGoOn, deliverStage } from '../authority.js'
import {
  checkContentDigest,
  findChange,
  storeResult,
  recordDecision,
  markUpdated,
} from '../decide.js'
import { frozenUntil } from '../freezes.js'
import { blamedUntil } from '../rollback/detect.js'
import type { Admitted } from '../admit.js'
import { validRequests, checkRequester, filledBy, usableGrant } from '../rollback/grant.js'
import { refuse, type Refused } from '../refused.js'
import { isRollingOut, isUnfinished, stageOf } from '../state/change-index.js'
import type { Accepted, ChangeRow, Staged } from '../state/records.js'
import {
  requireStagedActivation,
  stageBakeMs,
  deliveryAt,
  isSelecting,
  pause,
  resume,
} from './rollout.js'
import {
  agreedSelection,
  countingTallies,
  hasCured,
  hasTimeLeft,
  selectsReplicas,
} from './tallies.js'
import { holdForReports, takeWaiver } from './waiver.js'

function isNextDue(context: ReadContext, change: Staged): boolean {
  if (hasTimeLeft(context.state, change) && !hasCured(context, change)) return false
  return holdsOn(context, change).length === 0
}

/** Returns what would block the next stage. These refusals are only shown, never recorded. */
export function holdsOn(context: ReadContext, change: Staged): readonly Refusal[] {
  const holds = holdsOnDelivery(context, change)
  const awaited = holdForReports(context, change)
  if (awaited === null) return holds
  const { moves, selections = [] } = change.rollout
  const hasSelected = (selections.at(-1)?.index ?? 0) >= (moves.at(-1)?.index ?? 0)
  if (holds.length === 0 || hasSelected || !selectsReplicas(context, change)) {
    return [...holds, awaited]
  }
  const why = machineText.noneSelected
  return [...holds, refusal('HELD', why, { waitsFor: 'selection' })]
}

/** Returns what keeps the change from reaching more replicas, by the next stage or by a selection in this one. */
export function holdsOnDelivery(context: ReadContext, change: Staged): readonly Refusal[] {
  const { paused } = change.rollout
  const holds: Refusal[] = []
  const hold = (why: string, next?: Ms): void => {
    holds.push(refusal('HELD', why, next === undefined ? undefined : { next }))
  }
  if (paused?.emergency !== undefined) {
    const what = context.state.changes.get(paused.emergency)?.isChoice
      ? 'change'
      : 'the emergency change'
    hold(`It is paused because ${what} ${shortId(paused.emergency)} overwrote one of its paths.`)
  } else if (paused !== undefined) {
    hold(`It was paused by ${paused.by.join(', ')}.`)
  }
  const blamed = blamedUntil(context, change.changeId)
  if (blamed !== undefined) hold('A detector has blamed it recently.', blamed)
  return [...holds, ...stageObstacles(context, change)]
}

/**
 * Returns when the next stage begins, as far as is known now. Undefined if it waits for people, for a Tick to start
 * the current stage's time, or only for reports.
 */
export function nextStageAt(context: ReadContext, change: Staged): Ms | undefined {
  const { until, paused } = change.rollout
  if (until === undefined || paused !== undefined) return undefined
  if (checkMayGoOn(context, change) !== null) return undefined
  const from = maxOf([
    hasCured(context, change) ? 0 : until,
    context.state.logTime,
    blamedUntil(context, change.changeId) ?? 0,
    frozenUntil(context, change) ?? 0,
  ])
  const at = nextOpening(context.reader.binding(change).rules, from) ?? undefined
  return at === context.state.logTime && holdForReports(context, change) !== null ? undefined : at
}

/** Begins due stages in changeId order, before any write of the Tick, so that readers get values in order. */
export function beginDueStages(context: ApplyContext, except: ReadonlySet<string>): void {
  const { state } = context
  for (const changeId of [...state.stageIndex.rollingOut].sort(compareCodeUnits)) {
    if (except.has(changeId)) continue
    const change = state.changes.get(changeId)
    if (isRollingOut(change) && isNextDue(context, change)) beginNext(context, change)
  }
}

/** Starts the time of a stage that began since the previous Tick. */
export function startStageTime({ state }: ApplyContext, change: Staged): Staged {
  const { rollout } = change
  const { stages } = requireStagedActivation(state, change)
  const until = later(state.logTime, stageBakeMs(stages, stageOf(rollout)))
  return { ...change, rollout: { ...rollout, until } }
}

function beginNext(context: ApplyContext, change: Staged): void {
  const { state, index } = context
  const { changeId, rollout } = change
  const at = state.logTime
  const activation = requireStagedActivation(state, change)
  const written = deliverStage(context, change)
  const { until: _over, ...rest } = rollout
  const { stages } = activation
  const stage = stageOf(rollout) + 1
  const { selections } = rollout
  const selection =
    selections && isSelecting(stages, stage)
      ? agreedSelection(state, rollout, countingTallies(context, change, 'pass'))
      : null
  const begun = {
    ...change,
    updatedIndex: index,
    rollout: {
      ...rest,
      moves: [...rollout.moves, { index, at }],
      ...(hasTimeLeft(state, change) && { cured: [...(rollout.cured ?? []), stage - 1] }),
      ...(selections && selection && { selections: [...selections, { ...selection, index, at }] }),
    },
  }
  state.changes.put(
    changeId,
    isUnfinished(begun) ? startStageTime(context, begun) : baking(begun, at),
  )
  const delivery = deliveryAt(activation, begun)
  context.events.push({ kind: 'staged', changeId, index, at, stage, stages, delivery, written })
}

/** The change is fully rolled out, and now bakes like any other. */
function baking(change: Staged, now: number): Staged {
  const { bake } = change
  return bake === undefined
    ? change
    : { ...change, bake: { ...bake, until: later(now, bake.forMs) } }
}

/**
 * Records a request to pause or resume a rollout. It takes the same quorum as the pre-approved rollback. Readers who
 * have the new value keep it.
 */
export function pauseOrResume(
  context: ApplyContext,
  admitted: Admitted,
  body: StageBody,
): Accepted | Refused {
  const { changeId, action, person } = body
  const known = findChange(context, changeId)
  if (known.kind === 'refused') return known
  const { change } = known
  const mismatch = checkContentDigest(change, body)
  if (mismatch !== null) return refuse(mismatch)
  if (!isRollingOut(change)) return refuse(nothingToHold(change))
  if (body.withoutReports !== undefined) return takeWaiver(context, admitted, change, body)
  const isPaused = change.rollout.paused !== undefined
  if (isPaused === (action === 'pause')) {
    const text = isPaused ? machineText.pausedAlready : machineText.notPaused
    return refuse(refusal('TRANSITION_NOT_ALLOWED', text({ id: changeId })))
  }
  const found = usableGrant(context, change)
  if (found.kind === 'refused') return found
  const { activation, grant } = found
  const outsider = checkRequester(context, grant, person)
  if (outsider !== null) return refuse(outsider)
  const { revision } = change
  const row = recordDecision(context, admitted, {
    word: action,
    body: { ...body, revision },
    rulesDigest: '',
    riskDigest: 'none',
  })
  const { rulesDigest } = activation
  context.events.push({
    kind: 'decided',
    changeId,
    revision,
    decision: action,
    person,
    rulesDigest,
  })
  const touched = { ...change, ...markUpdated(context, change) }
  const requesters = validRequests(context, changeId, action, change.rollout.wordsFrom)
  const counted = filledBy(context, grant, requesters)
  if (counted === null) return storeResult(context, row)
  const by = counted.map((one) => one.person)
  if (action === 'pause') pause(context, touched, { by })
  else resume(context, touched, by)
  return storeResult(context, { ...row, enough: by })
}

function nothingToHold({ changeId: id, state, rollout }: ChangeRow): Refusal {
  const text =
    state !== 'ACTIVE'
      ? machineText.noStageInState
      : rollout === undefined
        ? machineText.noStages
        : machineText.rolledOutAlready
  return refusal('TRANSITION_NOT_ALLOWED', text({ id, state }), { state })
}
