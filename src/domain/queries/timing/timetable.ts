/** The arithmetic of a forecast: what follows from an approval at a given time. It reads no state. */
import { later, nextOpening, windowEnd } from '../../../core/approval/index.js'
import type { EffectiveRule, Ms } from '../../../core/approval/index.js'
import { maxOf, minOf } from '../../../base/lists.js'

export interface Wait {
  readonly cause: 'schedule' | 'delay' | 'promotion' | 'bake' | 'dependency' | 'freeze' | 'window'
  /** The freeze, or the other change. */
  readonly id?: string
  /** Infinity if it never ends. */
  readonly until: Ms
  /** It needs more than time, so it may last longer. */
  readonly isOpenEnded?: boolean
}

export interface FrozenSpan {
  readonly id: string
  readonly from: Ms
  readonly until: Ms
}

/** All that bears on the times of one change. */
export interface Timetable {
  readonly now: Ms
  readonly rules: readonly EffectiveRule[]
  /** The waits that do not depend on the time of the approval. */
  readonly waits: readonly Wait[]
  /** Sorted by their start. */
  readonly freezes: readonly FrozenSpan[]
  readonly delayMs: Ms
  readonly isManual: boolean
  /** When it got its approvals. Undefined while it is OPEN. */
  readonly approvedAt: Ms | undefined
  readonly approveBy: Ms
  /** It never falls as its argument grows. */
  readonly expiryAfter: (approvedAt: Ms) => Ms
}

export interface TimetableOutcome {
  readonly approvedAt: Ms
  /** When nothing blocks the change any more, whether or not it has expired by then. */
  readonly opensAt: Ms
  readonly expiresAt: Ms
  readonly isInTime: boolean
  /** What it waits for until `opensAt`, in order. */
  readonly waits: readonly Wait[]
}

export function outcomeOf(table: Timetable, approvedAt: Ms): TimetableOutcome {
  const from = Math.max(table.now, approvedAt)
  const delay: Wait = { cause: 'delay', until: later(approvedAt, table.delayMs) }
  const own = [...table.waits, delay]
    .filter(({ until, isOpenEnded }) => until > from || isOpenEnded)
    .sort((a, b) => Math.sign(a.until - b.until) || 0)
  const { at: opensAt, waits } = findOpening(table, maxOf([from, ...own.map(({ until }) => until)]))
  const expiresAt = table.expiryAfter(approvedAt)
  // The last approval activates a change before its time to activate starts, however short that is.
  const isAtOnce = opensAt === approvedAt && !table.isManual
  const isApproved = table.approvedAt !== undefined || approvedAt < table.approveBy
  const isInTime = isApproved && (isAtOnce || opensAt < expiresAt)
  return { approvedAt, opensAt, expiresAt, isInTime, waits: [...own, ...waits] }
}

type Calendar = Pick<Timetable, 'rules' | 'freezes'>

/** Returns the first time from `from` on that is in a window and in no freeze, or Infinity. */
export function findOpening(
  { rules, freezes }: Calendar,
  from: Ms,
): { readonly at: Ms; readonly waits: readonly Wait[] } {
  const waits: Wait[] = []
  const inWindow = (time: Ms): Ms => {
    const until = nextOpening(rules, time) ?? Infinity
    if (until > time) waits.push({ cause: 'window', until })
    return until
  }
  let at = inWindow(from)
  for (const { id, from: start, until } of freezes) {
    if (start > at) break
    if (until <= at) continue
    waits.push({ cause: 'freeze', id, until })
    at = inWindow(until)
  }
  return { at, waits }
}

/** Returns when the window that is open at `from` closes or a freeze begins, or Infinity. */
export function findClosing({ rules, freezes }: Calendar, from: Ms): Ms {
  const frozen = freezes.find((freeze) => freeze.from > from)
  return minOf([windowEnd(rules, from) ?? Infinity, frozen?.from ?? Infinity])
}

/** Returns the first outcome from this one on that is in time. A later approval helps, because it moves the expiry. */
export function findFirstInTime(
  table: Timetable,
  outcome: TimetableOutcome,
): TimetableOutcome | undefined {
  if (outcome.isInTime) return outcome
  if (table.approvedAt !== undefined) return undefined
  let early = outcome.approvedAt
  let late = Math.min(outcome.opensAt - table.delayMs, table.approveBy - 1)
  if (late <= early || !outcomeOf(table, late).isInTime) return undefined
  while (late - early > 1) {
    const middle = early + Math.floor((late - early) / 2)
    if (table.expiryAfter(middle) > outcome.opensAt) late = middle
    else early = middle
  }
  return outcomeOf(table, late)
}

/** Bounds the work for one view. It is enough for a month with four windows a day. */
const openingsMax = 128

/** Returns the first outcome after one that is in time which is not, although the approval itself would still count. */
export function findFirstMiss(
  table: Timetable,
  inTime: TimetableOutcome,
): TimetableOutcome | undefined {
  if (table.approvedAt !== undefined) return undefined
  const lastExpiry = table.expiryAfter(table.approveBy)
  let outcome = inTime
  for (let count = 0; count < openingsMax; count++) {
    const isBounded = table.delayMs > 0 && lastExpiry > outcome.opensAt
    const end = Math.min(findClosing(table, outcome.opensAt), isBounded ? lastExpiry : Infinity)
    if (end - table.delayMs >= table.approveBy) return undefined
    outcome = outcomeOf(table, end - table.delayMs)
    if (!outcome.isInTime) return outcome
  }
  return undefined
}
