/** When a Tick (an entry that advances log time) is due. The leader writes only these, and followers check it does. */
import {
  durationMs,
  featureLevelPath,
  kindWritten,
  later,
  nextOpening,
  windowEnd,
  votersOf,
  predates,
  type Ms,
  type RulePromotion,
} from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { minOf } from '../../base/lists.js'
import type { ReadContext } from '../../core/state-machine/apply-context.js'
import { riskDeadline } from '../../core/state-machine/counted-approvals.js'
import { reviewEndOf } from '../../core/state-machine/emergency.js'
import type { MachineEvent } from '../../core/state-machine/events.js'
import { frozenUntil } from '../../core/state-machine/freezes.js'
import { bakedUntil, deadlineOf, earliestActivation } from '../../core/state-machine/guard.js'
import { replacementsDue } from '../../core/state-machine/healing/autopilot.js'
import { blamedUntil } from '../../core/state-machine/rollback/detect.js'
import { promotedAt } from '../../core/state-machine/promotion/obstacle.js'
import { nextStageAt } from '../../core/state-machine/stages/next-stage.js'
import { exemptUntil } from '../../core/state-machine/stages/required.js'
import { stageBakeMs } from '../../core/state-machine/stages/rollout.js'
import { selectsBarredUntil, selectsReplicas } from '../../core/state-machine/stages/tallies.js'
import { isRollingOut } from '../../core/state-machine/state/change-index.js'
import {
  type ChangeRow,
  type Staged,
  dayMs,
  dayOf,
} from '../../core/state-machine/state/records.js'
import { findReplaced } from '../../core/state-machine/stages/replacement.js'
import { findStalled } from '../../core/state-machine/temporary/end.js'

/** If log time is older than this, the next command is preceded by a Tick. */
export const idleAfterMs = 10_000

/**
 * Reports whether a Tick may have an effect before any deadline, given whether it might before these events. What
 * tallies make due is a deadline of {@link timedPendingOf}, so the steps of a rollout with reports need no other Tick.
 */
export function mayTickMatter(before: boolean, events: readonly MachineEvent[]): boolean {
  const last = events.findLast((event) =>
    event.kind === 'staged'
      ? event.delivery.selections === undefined
      : event.kind !== 'certified' && event.kind !== 'tallied' && event.kind !== 'selected',
  )
  return last === undefined ? before : last.kind !== 'timeAdvanced'
}

/** Reports whether anything waits for log time, and the earliest time that matters. */
export function timedPendingOf(context: ReadContext): TimedPending {
  const { changeIndex, stageIndex, governance, logTime, changes } = context.state
  const startsWait = changeIndex.waiting.size > 0 || governance.waitingKeys.size > 0
  // A lapse that is tried again is due at once.
  const reviews = [...changeIndex.underReview]
    .flatMap((id) => reviewEndOf(changes.get(id)) ?? [])
    .map((until) => Math.max(until, logTime + 1))
  // A paused rollout waits only for people, and one that is due and lacks reports only for tallies.
  const running = [...stageIndex.rollingOut].map((id) => changes.get(id)).filter(isRollingOut)
  const rollingOut = running.filter((change) => nextStageAt(context, change) !== undefined)
  const selects = running.flatMap((change) => turningPointsOfSelects(context, change))
  const stages = rollingOut.flatMap((change) => {
    const at = nextStageAt(context, change)
    // The last pass may arrive after the stage's time is over. The Tick is then due at once.
    return at === logTime && change.rollout.selections !== undefined ? logTime + 1 : (at ?? [])
  })
  const replacements = replacementsDue(context.state)
  const waits = [reviews, rollingOut, selects, replacements].some(({ length }) => length > 0)
  // A freeze also stops rollbacks, which may be asked for while no change waits.
  const freezes = [...governance.freezes.values()].filter(({ until }) => until > logTime)
  const routine = turningPointsOfRoutine(context)
  const pending =
    startsWait || changeIndex.open.size > 0 || waits || freezes.length + routine.length > 0
  let next: Ms | undefined
  const consider = (at: Ms | undefined): void => {
    if (at !== undefined && at > logTime && (next === undefined || at < next)) next = at
  }
  const promotions = [...governance.policies()].flatMap(({ document }) =>
    document.rules.flatMap(({ promote }) => promote ?? []),
  )
  for (const changeId of changeIndex.open) {
    const change = changes.get(changeId)
    if (change === undefined) continue
    consider(deadlineOf(change))
    if (change.state === 'APPROVED') consider(mayActivateAt(context, change))
    if (followsRollback(context, change)) consider(logTime + 1)
    for (const ms of standingTimesOf(context, change, promotions)) consider(refreshAt(logTime, ms))
    for (const at of turningPointsOf(context, change)) consider(at)
  }
  for (const change of rollingOut) {
    for (const at of turningPointsOf(context, change)) consider(at)
  }
  for (const { from, until } of freezes) [from, until].forEach(consider)
  for (const until of [...reviews, ...stages, ...selects, ...replacements, ...routine])
    consider(until)
  const raiseAt = raiseWaitsFor(context)
  return {
    pending,
    startsWait,
    ...(pending && !waits && waitsForPeopleOnly(context) && { isUnhurried: true }),
    ...definedFields({ next, raiseAt }),
  }
}

/** Returns the ends of temporary changes, and the times at which a standing approval begins or ceases to hold. */
function turningPointsOfRoutine(context: ReadContext): readonly Ms[] {
  const { changeIndex, changes, governance, logTime } = context.state
  const ends = [...changeIndex.temporary].flatMap((id) => changes.get(id)?.end?.until ?? [])
  if (findStalled(context).length > 0) ends.push(logTime + 1)
  const expiries = [...governance.standing.values()]
    .map(({ until }) => until)
    .filter((until) => until > logTime)
  if (expiries.length === 0) return ends
  // A choice does not wait, so no open change brings the Tick that opens or closes its window.
  const windows = [...governance.policies()].flatMap(({ name: policy, document }) =>
    document.rules.flatMap(
      (rule) =>
        (rule.windows &&
          (windowEnd([{ policy, rule }], logTime) ?? nextOpening([{ policy, rule }], logTime))) ??
        [],
    ),
  )
  return [...ends, ...expiries, ...windows, (dayOf(logTime) + 1) * dayMs]
}

/** An approved replacement needs one Tick after the rollback of its rollout. */
export function followsRollback({ state, reader }: ReadContext, change: ChangeRow): boolean {
  if (change.state !== 'APPROVED' || reader.body(change).activate === 'manual') return false
  const closed = findReplaced(state, reader.body(change))?.closed
  return closed !== undefined && closed.index >= state.stored.lastTickIndex
}

/**
 * Returns the times at which time alone alters a change's view, or the effect of a command about it. A Tick at each
 * keeps a dishonest leader from applying a late command under the rules of an earlier time.
 */
function turningPointsOf(context: ReadContext, change: ChangeRow): readonly (Ms | undefined)[] {
  const { logTime } = context.state
  const { rules, terms } = context.reader.binding(change)
  const window = windowEnd(rules, logTime) ?? nextOpening(rules, logTime) ?? undefined
  const waitMs = shortestComingWaitMs(context, change)
  const refresh = waitMs === undefined ? undefined : refreshAt(logTime, waitMs)
  if (isRollingOut(change)) {
    return [window, refresh, change.rollout.until, blamedUntil(context, change.changeId)]
  }
  const waitsForReport = terms.asksRisk && change.risk === undefined
  const baked = bakedUntil(context, change)
  return [
    window,
    refresh,
    context.reader.body(change).schedule?.notBefore,
    waitsForReport ? riskDeadline(context, change) : undefined,
    baked === 'unknown' ? undefined : baked,
    predates(context.state.governance, 'lateRollbacks') ? exemptUntil(context, change) : undefined,
  ]
}

/**
 * Returns the coming times at which a `select` begins or ceases to be refused. Without a Tick there, a node that is at
 * its limit would wait for ever, and a dishonest leader could select replicas in a freeze or a closed window.
 */
function turningPointsOfSelects(context: ReadContext, change: Staged): readonly Ms[] {
  if (change.rollout.paused !== undefined || !selectsReplicas(context, change)) return []
  const { governance, logTime } = context.state
  return [
    windowEnd(context.reader.binding(change).rules, logTime),
    ...[...governance.freezes].map(([, { from }]) => from),
    ...votersOf(governance.nodes()).map((node) => selectsBarredUntil(context, change, node)),
  ].flatMap((at) => (typeof at === 'number' && at > logTime ? at : []))
}

const lagMsMin = 5 * 60 * 1000

function refreshAt(logTime: Ms, waitMs: number): Ms {
  return later(logTime, Math.max(lagMsMin, Math.ceil(waitMs / 10)))
}

/**
 * Returns how long the change's values must stand before they are promoted, if that counts from the log time of its
 * activation. Like the waits of {@link shortestComingWaitMs}, these limit the lag. A bake starts at a Tick instead.
 */
function standingTimesOf(
  { reader }: ReadContext,
  change: ChangeRow,
  promotions: readonly RulePromotion[],
): readonly number[] {
  if (reader.binding(change).terms.bakeMs > 0) return []
  return promotions
    .filter(({ from }) => change.paths.some((path) => path.startsWith(from)))
    .map(({ stood }) => durationMs(stood))
    .filter((ms) => ms > 0)
}

/**
 * Returns the shortest wait that a command about this change could start and that gives people time to object: a
 * weakening delay, a key's cool-off or a stage. A dishonest leader could start it at a stale log time, and so shorten
 * it by the lag. The lag is therefore limited to a tenth of the wait, or {@link lagMsMin} if that is more.
 */
function shortestComingWaitMs(context: ReadContext, change: ChangeRow): number | undefined {
  const { reader, constants } = context
  // The next stage of an unblocked rollout starts at a deadline, not at a command.
  if (isRollingOut(change) && nextStageAt(context, change) === change.rollout.until)
    return undefined
  const kind = kindWritten(change)
  const { stages = [] } = reader.body(change)
  const mayBeDelayed = kind !== 'config' && change.useFrom === undefined
  const waits = [
    mayBeDelayed ? reader.binding(change).terms.weakeningDelayMs : 0,
    kind === 'identity' ? constants.coolOffMs : 0,
    ...stages.map((_stage, at) => stageBakeMs(stages, at)),
  ].filter((ms) => ms > 0)
  return waits.length === 0 ? undefined : minOf(waits)
}

/** A deadline this far away may start a few seconds late. */
const farDeadlineMs = 60 * 60 * 1000

/** Reports whether nothing is approved and the next Tick would start only distant deadlines of open changes. */
function waitsForPeopleOnly({ state, reader, constants }: ReadContext): boolean {
  const { changeIndex, governance, changes } = state
  if (changeIndex.approved.size > 0 || governance.waitingKeys.size > 0) return false
  return [...changeIndex.waiting].every((changeId) => {
    const change = changes.get(changeId)
    if (change?.state !== 'OPEN' || change.kind === 'emergency') return false
    const { openMs, asksRisk } = reader.binding(change).terms
    const waitsForReport = asksRisk && change.risk === undefined
    return !waitsForReport && Math.min(openMs, constants.lifeMaxMs) >= farDeadlineMs
  })
}

/** The earliest time at which an approved raise of the feature level may activate; the next Tick if unknown. */
function raiseWaitsFor(context: ReadContext): Ms | undefined {
  const { changeIndex, changes, logTime } = context.state
  const moments = [...changeIndex.openOn([featureLevelPath])].flatMap((changeId) => {
    const change = changes.get(changeId)
    return change?.state === 'APPROVED' ? (mayActivateAt(context, change) ?? logTime) : []
  })
  return moments.length === 0 ? undefined : minOf(moments)
}

/** Returns when the last time-based obstacle ends, as far as is known now. */
export function mayActivateAt(context: ReadContext, change: ChangeRow): Ms | undefined {
  if (change.useFrom === undefined) return undefined
  const baked = bakedUntil(context, change)
  if (baked === 'unknown' || !promotedAt(context, change).isKnown) return undefined
  const from = Math.max(frozenUntil(context, change) ?? 0, baked ?? 0, context.state.logTime)
  return earliestActivation(context, change, change.useFrom, from)
}

/** Tells the leader when to append a Tick, which advances log time: whether anything waits, and the next deadline. */
export interface TimedPending {
  readonly pending: boolean
  /** True if a key's cool-off or a deadline starts at the next Tick. */
  readonly startsWait: boolean
  /** Set if only changes that wait for people are pending, and none of their timers must start promptly. */
  readonly isUnhurried?: true
  /** The time from which a Tick may raise the feature level, if an approved change waits for that. */
  readonly raiseAt?: Ms
  readonly next?: Ms
}
