/** When the windows of a change's rules are open. */
import { caches } from '../../../base/caches.js'
import type { EffectiveRule, Window } from '../documents/types.js'
import { durationMs, later } from '../forms/duration.js'
import { daysFromEpoch, offsetAt } from '../forms/zone.js'
import type { Ms } from '../types.js'

const dayMs = 86_400_000
const weekMs = 7 * dayMs
/** How many clock changes a search looks past: a year of eight zones. It bounds the work for one entry. */
const periodsMax = 16

/** The range [from, to) within a week, in milliseconds since Thursday 00:00 UTC. */
interface Span {
  readonly from: number
  readonly to: number
}

/** A time in which no zone changes its clocks, so that every week has the same sorted, disjoint spans. */
interface Period {
  readonly open: readonly Span[]
  /** A time within the period, and its end. */
  readonly since: Ms
  readonly until: Ms
}

/** Returns the first time at or after `from` when all rules' windows are open, or null if there is none. */
export function nextOpening(rules: readonly EffectiveRule[], from: Ms): Ms | null {
  for (let at = from, i = 0; i < periodsMax && at !== Infinity; i++) {
    const { open, until } = periodAt(rules, at)
    const opening = weeklyOpening(open, at)
    if (opening !== null && opening < until) return opening
    at = until
  }
  return null
}

/** Returns the end of the window that is open at `from`, or null if none is open or it never ends. */
export function windowEnd(rules: readonly EffectiveRule[], from: Ms): Ms | null {
  for (let at = from, i = 0; i < periodsMax && at !== Infinity; i++) {
    const { open, until } = periodAt(rules, at)
    if (weeklyOpening(open, at) !== at) return at === from ? null : at
    const end = weeklyEnd(open, at)
    if (end !== null && end < until) return end
    at = until
  }
  return null
}

function weeklyOpening(open: readonly Span[], from: Ms): Ms | null {
  const week = from - (from % weekMs)
  const inWeek = from - week
  const [first] = open
  if (first === undefined) return null
  const span = open.find(({ to }) => inWeek < to)
  const at = span === undefined ? weekMs + first.from : Math.max(span.from, inWeek)
  return later(week, at)
}

function weeklyEnd(open: readonly Span[], at: Ms): Ms | null {
  const inWeek = at % weekMs
  const span = open.find(({ from, to }) => from <= inWeek && inWeek < to)
  const [first] = open
  if (span === undefined || first === undefined) return null
  // A window that crosses Wednesday midnight is two spans.
  if (span.to < weekMs || first.from > 0) return later(at - inWeek, span.to)
  return span === first ? null : later(at - inWeek, weekMs + first.to)
}

const latestPeriod = caches.byObject<readonly EffectiveRule[], Period>()

/**
 * The spans are the union of each rule's windows, intersected across rules. A rule without windows is always open.
 * Integer arithmetic is enough, because every UTC day has 86,400 seconds.
 *
 * The result is cached, because 32 rules with 16 windows on 7 days are too many to process at each clock tick.
 */
function periodAt(rules: readonly EffectiveRule[], at: Ms): Period {
  const known = latestPeriod.get(rules)
  if (known !== undefined && known.since <= at && at < known.until) return known
  let open: readonly Span[] = [{ from: 0, to: weekMs }]
  let until = Infinity
  for (const { rule } of rules) {
    if (rule.windows === undefined) continue
    const spans = rule.windows.flatMap((window) => {
      if (window.zone === undefined) return weeklySpans(window, 0)
      const offset = offsetAt(window.zone, at)
      until = Math.min(until, offset.until)
      return weeklySpans(window, offset.offsetMs)
    })
    open = intersectSpans(open, mergeSpans(spans))
  }
  const period = { open, since: until === Infinity ? 0 : at, until }
  latestPeriod.set(rules, period)
  return period
}

/** An offset can move a span across the end of the week, which splits it. */
function weeklySpans(window: Window, offsetMs: number): readonly Span[] {
  const begin = durationMs(window.from)
  const end = durationMs(window.to)
  return daysFromEpoch.flatMap((name, day) => {
    if (!window.days.includes(name)) return []
    const from = (day * dayMs + begin - offsetMs + weekMs) % weekMs
    const to = from + end - begin
    if (to <= weekMs) return { from, to }
    return [
      { from, to: weekMs },
      { from: 0, to: to - weekMs },
    ]
  })
}

function mergeSpans(spans: Span[]): readonly Span[] {
  spans.sort((a, b) => a.from - b.from)
  const union: Span[] = []
  for (const span of spans) {
    const last = union.at(-1)
    if (last === undefined || span.from > last.to) union.push(span)
    else union[union.length - 1] = { from: last.from, to: Math.max(last.to, span.to) }
  }
  return union
}

function intersectSpans(a: readonly Span[], b: readonly Span[]): readonly Span[] {
  const common: Span[] = []
  for (let i = 0, j = 0; i < a.length && j < b.length;) {
    const x = a[i] as Span
    const y = b[j] as Span
    const from = Math.max(x.from, y.from)
    const to = Math.min(x.to, y.to)
    if (from < to) common.push({ from, to })
    if (x.to < y.to) i++
    else j++
  }
  return common
}
