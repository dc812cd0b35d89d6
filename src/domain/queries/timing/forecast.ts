/**
 * Works out when an open change can become active and when it expires. It assumes that rules and freezes stay as they
 * are, and that risk reports and checks arrive before the last approval.
 */
import {
  everyMember,
  durationMs,
  isOpen,
  later,
  nextOpening,
} from '../../../core/approval/index.js'
import type { ChangeKind, Hex16, Ms, Stage } from '../../../core/approval/index.js'
import { maxOf } from '../../../base/lists.js'
import { listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import { isWeakening, setsClock } from '../../../core/state-machine/after-state.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { dependencyObstacle } from '../../../core/state-machine/dependencies.js'
import { freezesOver } from '../../../core/state-machine/freezes.js'
import { bakesUnder, earliestActivation } from '../../../core/state-machine/guard.js'
import { standings } from '../../../core/state-machine/promotion/obstacle.js'
import { isRollingOut, stageOf } from '../../../core/state-machine/state/change-index.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import { filterFor } from '../access/state-filters.js'
import { findFirstInTime, findFirstMiss, findOpening, outcomeOf } from './timetable.js'
import type { FrozenSpan, TimetableOutcome, Timetable, Wait } from './timetable.js'
import { partWaitsUntil } from '../../../core/state-machine/services/pending.js'

export interface TimingForecast {
  readonly table: Timetable
  /** What follows from its approval, or from one right now. */
  readonly prompt: TimetableOutcome
  /** The earliest approval after which it becomes active. Undefined if there is none. */
  readonly first: TimetableOutcome | undefined
  /** The earliest approval after `first` that lets it expire. */
  readonly miss: TimetableOutcome | undefined
}

/** `nowMs` is a wall clock, because the log time of an idle cluster lags behind. */
export function forecastOf(context: ReadContext, change: ChangeRow, nowMs: Ms): TimingForecast {
  const now = Math.max(Math.floor(nowMs), context.state.logTime)
  const table = timetableOf(context, change, { now, ends: new Map([[change.changeId, Infinity]]) })
  const prompt = outcomeOf(table, table.approvedAt ?? now)
  const first = findFirstInTime(table, prompt)
  return { table, prompt, first, miss: first && findFirstMiss(table, first) }
}

interface Search {
  readonly now: Ms
  /** When each visited change is fully active. It is Infinity during the visit, which is the answer for a cycle. */
  readonly ends: Map<Hex16, Ms>
}

function timetableOf(context: ReadContext, change: ChangeRow, search: Search): Timetable {
  const { now } = search
  const { rules, terms } = context.reader.binding(change)
  const { schedule, activate } = context.reader.body(change)
  const lifeEnd = change.lifeDeadline ?? later(now, context.constants.lifeMaxMs)
  const approveBy = Math.min(lifeEnd, change.openDeadline ?? later(now, terms.openMs))
  const isTimed = !setsClock(change)
  const isDelayed = isTimed && terms.weakeningDelayMs > 0 && isWeakening(context, change)
  const delayMs = isDelayed ? terms.weakeningDelayMs : 0
  const sources = standings(context, change)
  // The state machine counts a promotion whose time is not known yet from the approval.
  const unknownMs = maxOf([0, ...sources.map((one) => (one.at === undefined ? one.requiredMs : 0))])
  const useFrom =
    earliestActivation(context, change, now, partWaitsUntil(context, change)) ?? Infinity
  const windows = isTimed ? rules : []

  function expiryAfter(approvedAt: Ms): Ms {
    if (change.kind === 'emergency') return approveBy
    if (change.useFrom !== undefined) return Math.min(lifeEnd, change.useDeadline ?? Infinity)
    const ready = Math.max(useFrom, later(approvedAt, Math.max(delayMs, unknownMs)))
    return Math.min(lifeEnd, later(nextOpening(windows, ready) ?? Infinity, terms.useMs))
  }

  const stood = sources.map(({ at, since = now, requiredMs }) => at ?? later(since, requiredMs))
  const isOpenEnded = sources.some(({ at }) => at === undefined)
  const waits: readonly Wait[] = [
    { cause: 'schedule', until: schedule?.notBefore ?? 0 },
    { cause: 'promotion', until: maxOf([0, ...stood]), isOpenEnded },
    ...bakeWaits(context, change, now),
    ...findAwaited(context, change).map((id): Wait => {
      const until = fullyActiveAt(context, id, search)
      return { cause: 'dependency', id, until, isOpenEnded: true }
    }),
  ]
  return {
    now,
    rules: windows,
    waits: isTimed ? waits : [],
    freezes: isTimed ? findFrozenSpans(context, change, now) : [],
    delayMs,
    isManual: activate === 'manual',
    approvedAt: change.state === 'APPROVED' ? (change.useFrom ?? now) : undefined,
    approveBy,
    expiryAfter,
  }
}

/** Returns the present and coming freezes that stop the change, or else writes of these kinds on its paths. */
export function findFrozenSpans(
  context: ReadContext,
  change: ChangeRow,
  now: Ms,
  kinds?: readonly ChangeKind[],
): readonly FrozenSpan[] {
  const { freezes } = context.state.governance
  const writes = kinds && { kinds, ops: context.reader.body(change).ops }
  return freezesOver(context, change, writes, ({ from }) => Math.max(from, now))
    .map(({ freeze: id, until }) => ({ id, from: freezes.get(id)?.from ?? now, until }))
    .sort((a, b) => a.from - b.from)
}

/** Returns the first time from `from` on at which windows and freezes, also coming ones, let the change through. */
export function unfrozenFrom(context: ReadContext, change: ChangeRow, from: Ms): Ms {
  const freezes = setsClock(change) ? [] : findFrozenSpans(context, change, from)
  if (freezes.length === 0) return from
  const { at } = findOpening({ rules: context.reader.binding(change).rules, freezes }, from)
  return at === Infinity ? from : at
}

function bakeWaits(context: ReadContext, change: ChangeRow, now: Ms): readonly Wait[] {
  const ends = new Map(bakesUnder(context, change).map((bake) => [bake.change, bake.until]))
  return [...ends].map(([id, until]): Wait => {
    const other = until === undefined ? context.state.changes.get(id) : undefined
    if (other?.bake === undefined) return { cause: 'bake', id, until: until ?? now }
    const bakeMs = other.bake.overlap === 'allow' ? 0 : other.bake.forMs
    const end = later(lastStageAt(context, other, now), bakeMs)
    return { cause: 'bake', id, until: end, isOpenEnded: isRollingOut(other) }
  })
}

function findAwaited(context: ReadContext, change: ChangeRow): readonly Hex16[] {
  const awaited = listOf(dependencyObstacle(context, change)?.details?.['changes'])
  return awaited.map((one) => textOf(membersOf(one)['changeId']))
}

/** Bounds the work for one view. Further dependencies count as if they could be active now. */
const visitedMax = 8

function fullyActiveAt(context: ReadContext, id: Hex16, search: Search): Ms {
  const { now, ends } = search
  const other = context.state.changes.get(id)
  if (other === undefined || (other.state !== 'ACTIVE' && !isOpen(other))) return Infinity
  const known = ends.get(id)
  if (known !== undefined) return known
  // The times of a restricted change are part of its content, and anybody can depend on it.
  if (ends.size > visitedMax || !filterFor(() => context, everyMember).seesChange(id)) return now
  if (!isOpen(other)) return lastStageAt(context, other, now)
  ends.set(id, Infinity)
  const table = timetableOf(context, other, search)
  const { opensAt } = outcomeOf(table, table.approvedAt ?? now)
  const end = opensAt + msToLastStage(context.reader.body(other).stages)
  ends.set(id, end)
  return end
}

function lastStageAt({ state }: ReadContext, change: ChangeRow, now: Ms): Ms {
  if (!isRollingOut(change)) return now
  const { until } = change.rollout
  const left = state.activationOf(change)?.stages?.slice(stageOf(change.rollout)) ?? []
  return until === undefined
    ? later(now, msToLastStage(left))
    : later(Math.max(now, until), msToLastStage(left.slice(1)))
}

export function msToLastStage(stages: readonly Stage[] = []): Ms {
  return stages.slice(0, -1).reduce((sum, { bake }) => sum + durationMs(bake), 0)
}
