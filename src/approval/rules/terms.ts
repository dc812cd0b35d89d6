/**
 * What the effective rules say together about time: deadlines, delay, bake, and who may use the
 * rollback grant. Pure functions of log time; durations are milliseconds here.
 */
import { durationMs, later } from '../forms/duration.js'
import { sortedIds } from '../governed.js'
import type { EffectiveRule, Genesis, Line, Window } from '../documents/types.js'
import type { Duration, Id, Ms, ProposeBody } from '../types.js'

export interface Terms {
  /** To collect approvals; an emergency's `ttl` replaces both. */
  readonly openMs: Ms
  /** To activate, once activation is possible. */
  readonly useMs: Ms
  /** Wait after the quorum, if the change loosens. */
  readonly weakeningDelayMs: Ms
  /** Of a change with stages that of its last one, where that is longer. */
  readonly bakeMs: Ms
  /** Sorted. */
  readonly watch: readonly Id[]
  /** A matching rule has `risk`: the tier must be known, or `riskTimeout` over. */
  readonly asksRisk: boolean
  /** One list for each rule that has `by`; a line of each must be filled. Null: no grant. */
  readonly grantBy: readonly (readonly Line[])[] | null
  readonly freezeMs: Ms | null
}

/** The shortest `open` and `use` count, the author's own included; the longest delay and bake. */
export function termsOf(
  rules: readonly EffectiveRule[],
  defaults: Genesis['defaults'],
  body: Pick<ProposeBody, 'open' | 'use' | 'stages'> = {},
): Terms {
  const ttl = shortest(rules.map(({ rule }) => rule.ttl))
  const open = shortest(rules.map(({ rule }) => rule.open)) ?? durationMs(defaults.open)
  const use = shortest(rules.map(({ rule }) => rule.use)) ?? durationMs(defaults.use)
  const watch = new Set(rules.flatMap(({ rule }) => rule.bake?.watch ?? []))
  return {
    openMs: Math.min(ttl ?? open, shortest([body.open]) ?? Infinity),
    useMs: Math.min(ttl ?? use, shortest([body.use]) ?? Infinity),
    weakeningDelayMs: longest(rules.map(({ rule }) => rule.weakeningDelay)),
    bakeMs: longest([...rules.map(({ rule }) => rule.bake?.for), body.stages?.at(-1)?.bake]),
    watch: sortedIds(watch),
    asksRisk: rules.some(({ rule }) => rule.risk !== undefined),
    ...grantOf(rules),
  }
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

/** A time of the week, in milliseconds since its Thursday; up to, but not at, `to`. */
interface Span {
  readonly from: number
  readonly to: number
}

/** The first moment from `from` on at which every rule is open; null when there is none. */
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

/** The end of the window that is open at this moment; null when none is, or it never ends. */
export function windowEnd(rules: readonly EffectiveRule[], at: Ms): Ms | null {
  const open = openSpans(rules)
  if (open === 'always') return null
  const inWeek = at % weekMs
  const span = open.find(({ from, to }) => from <= inWeek && inWeek < to)
  const [first] = open
  if (span === undefined || first === undefined) return null
  // One that runs over Wednesday midnight is two spans.
  if (span.to < weekMs || first.from > 0) return later(at - inWeek, span.to)
  return span === first ? null : later(at - inWeek, weekMs + first.to)
}

const spansOfRules = new WeakMap<readonly EffectiveRule[], readonly Span[] | 'always'>()

/**
 * When all rules are open, sorted and disjoint. Worked out once for a list of rules: 32 rules with 16 windows on 7
 * days are too many to be walked for each change at each Tick.
 *
 * Windows: times of the week, in UTC, in which a change may be activated. Union within a rule, intersection
 * between rules; a rule without windows is always open. Calendar arithmetic is done on integers: the epoch began
 * on a Thursday, and UTC days all have 86,400 seconds.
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

/** Of one rule: a window is open from its `from` up to, but not at, its `to`. */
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

/** Who may roll a change back: a line of each of these rules has to be filled. */
export interface GrantRule {
  readonly policy: Id
  readonly rule: Id
  readonly lines: readonly Line[]
}

/**
 * The rollback that approvers sign with a change: what its rules and its author say of it. The paths that it
 * covers, and the values that stood there, are known to the state machine.
 */
export interface GrantTerms {
  /** `inverse`: to the values from before. `ops`: to what the change itself names. */
  readonly plan: 'inverse' | 'ops'
  /** From the beginning of the bake on. */
  readonly forMs: Ms
  readonly by: readonly GrantRule[]
  /** Signals that may fire it; sorted. */
  readonly triggers: readonly Id[]
}

/** `author`: the change itself wants none. `node`: members of the cluster come and go by changes only. */
export type WhyNoGrant = 'rules' | 'bake' | 'author' | 'node'

type GrantVerdict =
  | { readonly kind: 'granted'; readonly terms: GrantTerms }
  | { readonly kind: 'none'; readonly why: WhyNoGrant }

/** Deadlines are none of a grant's business. */
const noDeadlines = { open: '0s', use: '0s' }

/** The last parameter is for a caller who has the terms of these rules and stages already. */
export function grantTermsOf(
  rules: readonly EffectiveRule[],
  { rollback, stages }: Pick<ProposeBody, 'rollback' | 'stages'>,
  { grantBy, bakeMs, watch }: Terms = termsOf(rules, noDeadlines, stages && { stages }),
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
  const named = sortedIds(new Set([...watch, ...triggers]))
  return { kind: 'granted', terms: { plan, forMs, by, triggers: named } }
}
