/** Combines the timing of a change's rules: deadlines, delay, bake time, windows and the pre-approved rollback. */
import { durationMs, later } from '../forms/duration.js'
import { sortedIds } from '../governed.js'
import { unitReportsTrigger } from '../stages.js'
import type { EffectiveRule, Genesis, Line, Window } from '../documents/types.js'
import type { Duration, Id, Ms, ProposeBody } from '../types.js'

export interface Terms {
  /** The time to collect approvals. An emergency's `ttl` replaces this and `useMs`. */
  readonly openMs: Ms
  /** The time to activate, once activation is possible. */
  readonly useMs: Ms
  /** The wait after the quorum, if the change weakens anything. */
  readonly weakeningDelayMs: Ms
  /** The bake time. For a staged change, it is at least that of the last stage. */
  readonly bakeMs: Ms
  /** The watched signals, sorted. */
  readonly watch: readonly Id[]
  /** A rule has `risk`, so the change waits for a risk tier or for `riskTimeout`. */
  readonly asksRisk: boolean
  /** The `by` lines of each rule. A rollback needs one line of each list. Null if there is no grant. */
  readonly grantBy: readonly (readonly Line[])[] | null
  readonly freezeMs: Ms | null
  /** Set if a rule has `bake.reports`. */
  readonly reports?: ReportTerms
  /** Set if every rule with a bake time lets later changes overlap it. */
  readonly overlap?: 'allow'
}

/** Whose reports of units count for a change, and how many of them must be good. */
export interface ReportTerms {
  /** The groups of each rule. A reporter must be in one group of each list. */
  readonly from: readonly (readonly Id[])[]
  /** The same for relays. Absent if a rule names none. */
  readonly relays?: readonly (readonly Id[])[]
  /** A percentage of a reporter's units: the highest that a rule asks for. */
  readonly applied: number
}

export const appliedByDefault = 90

/** Uses the shortest `open` and `use`, including the author's, and the longest delay and bake time. */
export function termsOf(
  rules: readonly EffectiveRule[],
  defaults: Genesis['defaults'],
  body: Pick<ProposeBody, 'open' | 'use' | 'stages'> = {},
): Terms {
  const ttl = shortest(rules.map(({ rule }) => rule.ttl))
  const open = shortest(rules.map(({ rule }) => rule.open)) ?? durationMs(defaults.open)
  const use = shortest(rules.map(({ rule }) => rule.use)) ?? durationMs(defaults.use)
  const bakes = rules.flatMap(({ rule }) => rule.bake ?? [])
  const watch = new Set(bakes.flatMap((bake) => bake.watch ?? []))
  // A bake time of zero has no say, because removing it from a policy counts as no weakening.
  const mayOverlap =
    bakes.some(({ overlap }) => overlap) &&
    bakes.every((bake) => bake.overlap !== undefined || durationMs(bake.for) === 0)
  return {
    openMs: Math.min(ttl ?? open, shortest([body.open]) ?? Infinity),
    useMs: Math.min(ttl ?? use, shortest([body.use]) ?? Infinity),
    weakeningDelayMs: longest(rules.map(({ rule }) => rule.weakeningDelay)),
    bakeMs: longest([...rules.map(({ rule }) => rule.bake?.for), body.stages?.at(-1)?.bake]),
    watch: sortedIds(watch),
    asksRisk: rules.some(({ rule }) => rule.risk !== undefined),
    ...grantOf(rules),
    ...reportsOf(rules),
    ...(mayOverlap && { overlap: 'allow' }),
  }
}

function reportsOf(rules: readonly EffectiveRule[]): Pick<Terms, 'reports'> {
  const asked = rules.flatMap(({ rule }) => rule.bake?.reports ?? [])
  if (asked.length === 0) return {}
  const applied = Math.max(...asked.map((one) => one.applied ?? appliedByDefault))
  const from = asked.map((one) => one.from)
  const relays = asked.flatMap((one) => (one.relays === undefined ? [] : [one.relays]))
  return { reports: { from, ...(relays.length === asked.length && { relays }), applied } }
}

function grantOf(rules: readonly EffectiveRule[]): Pick<Terms, 'grantBy' | 'freezeMs'> {
  const grants = rules.flatMap(({ rule }) => (rule.rollback === undefined ? [] : [rule.rollback]))
  const inverse = grants.flatMap((grant) => (grant.plan === 'inverse' ? [grant] : []))
  const none = inverse.length < grants.length || inverse.length === 0
  return {
    grantBy: none ? null : inverse.map((grant) => grant.by),
    freezeMs: none ? null : shortest(inverse.map((grant) => grant.freeze)),
  }
}

function shortest(durations: readonly (Duration | undefined)[]): Ms | null {
  const known = durations.flatMap((one) => (one === undefined ? [] : [durationMs(one)]))
  return known.length === 0 ? null : Math.min(...known)
}

function longest(durations: readonly (Duration | undefined)[]): Ms {
  return Math.max(0, ...durations.map((one) => (one === undefined ? 0 : durationMs(one))))
}

const dayMs = 86_400_000
const weekMs = 7 * dayMs
const daysOfWeek = ['thu', 'fri', 'sat', 'sun', 'mon', 'tue', 'wed'] as const

/** The range [from, to) within a week, in milliseconds since Thursday 00:00 UTC. */
interface Span {
  readonly from: number
  readonly to: number
}

/** Returns the first time at or after `from` when all rules' windows are open, or null if there is none. */
export function nextOpening(rules: readonly EffectiveRule[], from: Ms): Ms | null {
  const open = openSpans(rules)
  if (open === 'always') return from
  const week = from - (from % weekMs)
  const inWeek = from - week
  const [first] = open
  if (first === undefined) return null
  const span = open.find(({ to }) => inWeek < to)
  const at = span === undefined ? weekMs + first.from : Math.max(span.from, inWeek)
  return later(week, at)
}

/** Returns the end of the window that is open at `at`, or null if none is open or it never ends. */
export function windowEnd(rules: readonly EffectiveRule[], at: Ms): Ms | null {
  const open = openSpans(rules)
  if (open === 'always') return null
  const inWeek = at % weekMs
  const span = open.find(({ from, to }) => from <= inWeek && inWeek < to)
  const [first] = open
  if (span === undefined || first === undefined) return null
  // A window that crosses Wednesday midnight is two spans.
  if (span.to < weekMs || first.from > 0) return later(at - inWeek, span.to)
  return span === first ? null : later(at - inWeek, weekMs + first.to)
}

const spansOfRules = new WeakMap<readonly EffectiveRule[], readonly Span[] | 'always'>()

/**
 * Returns the sorted, disjoint spans in which a change may be activated: the union of each rule's windows, intersected
 * across rules. A rule without windows is always open. Integer arithmetic is enough, because Unix time began on a
 * Thursday and every UTC day has 86,400 seconds.
 *
 * The result is cached, because 32 rules with 16 windows on 7 days are too many to process at each clock tick.
 */
function openSpans(rules: readonly EffectiveRule[]): readonly Span[] | 'always' {
  let spans = spansOfRules.get(rules)
  if (spans === undefined) {
    spans = 'always'
    for (const { rule } of rules) {
      if (rule.windows === undefined) continue
      const own = unionOf(rule.windows)
      spans = spans === 'always' ? own : intersectionOf(spans, own)
    }
    spansOfRules.set(rules, spans)
  }
  return spans
}

/** Merges one rule's windows. Each covers [from, to). */
function unionOf(windows: readonly Window[]): readonly Span[] {
  const spans: Span[] = []
  for (const { days, from, to } of windows) {
    daysOfWeek.forEach((name, day) => {
      if (!days.includes(name)) return
      spans.push({ from: day * dayMs + durationMs(from), to: day * dayMs + durationMs(to) })
    })
  }
  spans.sort((a, b) => a.from - b.from)
  const union: Span[] = []
  for (const span of spans) {
    const last = union.at(-1)
    if (last === undefined || span.from > last.to) union.push(span)
    else union[union.length - 1] = { from: last.from, to: Math.max(last.to, span.to) }
  }
  return union
}

function intersectionOf(a: readonly Span[], b: readonly Span[]): readonly Span[] {
  const common: Span[] = []
  for (let i = 0, j = 0; i < a.length && j < b.length;) {
    const [x, y] = [a[i] as Span, b[j] as Span]
    const [from, to] = [Math.max(x.from, y.from), Math.min(x.to, y.to)]
    if (from < to) common.push({ from, to })
    if (x.to < y.to) i++
    else j++
  }
  return common
}

/** One rule's requirement for a rollback. One of its lines must be met. */
export interface GrantRule {
  readonly policy: Id
  readonly rule: Id
  readonly lines: readonly Line[]
}

/** The rollback that approvers grant with a change. The state machine adds the paths and their previous values. */
export interface GrantTerms {
  /** `inverse` restores the previous values. `ops` writes the values that the change names. */
  readonly plan: 'inverse' | 'ops'
  /** How long the grant lasts, from the start of the bake time. */
  readonly forMs: Ms
  readonly by: readonly GrantRule[]
  /** The signals that may trigger the rollback, sorted. */
  readonly triggers: readonly Id[]
}

/** Why no rollback is granted. `author`: the proposal declines one. `node`: membership changes never get one. */
export type WhyNoGrant = 'rules' | 'bake' | 'author' | 'node'

type GrantVerdict =
  | { readonly kind: 'granted'; readonly terms: GrantTerms }
  | { readonly kind: 'none'; readonly why: WhyNoGrant }

/** A grant does not depend on the deadlines. */
const noDeadlines = { open: '0s', use: '0s' }

/** The last parameter lets a caller pass terms that it has already computed. */
export function grantTermsOf(
  rules: readonly EffectiveRule[],
  { rollback, stages }: Pick<ProposeBody, 'rollback' | 'stages'>,
  { grantBy, bakeMs, watch, reports }: Terms = termsOf(rules, noDeadlines, stages && { stages }),
): GrantVerdict {
  const { plan = 'inverse', triggers = [], until } = rollback ?? {}
  if (plan === 'none') return { kind: 'none', why: 'author' }
  if (grantBy === null) return { kind: 'none', why: 'rules' }
  if (bakeMs === 0) return { kind: 'none', why: 'bake' }
  const forMs = until === undefined ? bakeMs : Math.min(bakeMs, durationMs(until))
  if (forMs === 0) return { kind: 'none', why: 'author' }
  const by = rules.flatMap(({ policy, rule }): readonly GrantRule[] =>
    rule.rollback?.plan === 'inverse' ? [{ policy, rule: rule.id, lines: rule.rollback.by }] : [],
  )
  const named = sortedIds(
    new Set([...watch, ...triggers, ...(reports ? [unitReportsTrigger] : [])]),
  )
  return { kind: 'granted', terms: { plan, forMs, by, triggers: named } }
}
