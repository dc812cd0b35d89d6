/** Combines the timing of a change's rules: deadlines, delay, bake time and the pre-approved rollback. */
import { maxOf, minOf } from '../../../base/lists.js'
import { durationMs } from '../forms/duration.js'
import { sortedIds } from '../governed.js'
import { replicaReportsTrigger } from '../stages.js'
import type { EffectiveRule, Genesis, Line } from '../documents/types.js'
import type { Duration, Id, Ms, ProposeBody, Path } from '../types.js'
import type { Effect } from './effect.js'
import { globsOf, globsOfAll, ruleMatches } from './effective.js'
import { requiredPlan } from './required-plan.js'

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

/** Whose reports of replicas count for a change, and how many of them must be good. */
export interface ReportTerms {
  /** The groups of each rule. A reporter must be in one group of each list. */
  readonly from: readonly (readonly Id[])[]
  /** The same for relays. Absent if a rule names none. */
  readonly relays?: readonly (readonly Id[])[]
  /** A percentage of a reporter's replicas: the highest that a rule asks for. */
  readonly applied: number
}

export const appliedByDefault = 90

/** Uses the shortest `open` and `use`, including the author's, and the longest delay and bake time. */
export function combineTerms(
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
    ...combineGrants(rules),
    ...combineReports(rules),
    ...(mayOverlap && { overlap: 'allow' }),
  }
}

export function combineReports(rules: readonly EffectiveRule[]): Pick<Terms, 'reports'> {
  const asked = rules.flatMap(({ rule }) => rule.bake?.reports ?? [])
  if (asked.length === 0) return {}
  const applied = maxOf(asked.map((one) => one.applied ?? appliedByDefault))
  const from = asked.map((one) => one.from)
  const relays = asked.flatMap((one) => (one.relays === undefined ? [] : [one.relays]))
  return { reports: { from, ...(relays.length === asked.length && { relays }), applied } }
}

function combineGrants(rules: readonly EffectiveRule[]): Pick<Terms, 'grantBy' | 'freezeMs'> {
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
  return known.length === 0 ? null : minOf(known)
}

function longest(durations: readonly (Duration | undefined)[]): Ms {
  return maxOf([0, ...durations.map((one) => (one === undefined ? 0 : durationMs(one)))])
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
  /** How long the grant lasts, from the start of the bake time. With 0, it ends when the last stage begins. */
  readonly forMs: Ms
  readonly by: readonly GrantRule[]
  /** The signals that may trigger the rollback, sorted. */
  readonly triggers: readonly Id[]
}

/**
 * Why no rollback is granted. `paths`: only some of its paths may be rolled back. `author`: the proposal declines
 * one. `node`: membership changes never get one.
 */
export type WhyNoGrant = 'rules' | 'paths' | 'bake' | 'author' | 'node'

export type GrantVerdict =
  | { readonly kind: 'granted'; readonly terms: GrantTerms }
  | { readonly kind: 'none'; readonly why: WhyNoGrant }

/**
 * The plan of a change that can be aborted until its last stage begins, and never after. It is the shortest time that
 * can be signed. With `none` or `0s`, every released verifier would refuse the abort, and its readers would stop.
 */
export const abortOnlyPlan = { plan: 'inverse', until: '1s' } as const

export function isAbortOnly({
  rollback,
  stages,
}: Pick<ProposeBody, 'rollback' | 'stages'>): boolean {
  const { plan, until } = abortOnlyPlan
  return stages !== undefined && rollback?.plan === plan && rollback.until === until
}

/**
 * Reports whether the author has signed that a secret which the change replaces still works. They do so by asking for a
 * rollback that outlasts the stages, or for an end.
 */
export function keepsOldSecret(body: Pick<ProposeBody, 'rollback' | 'stages' | 'lasts'>): boolean {
  if (body.rollback === undefined) return body.lasts !== undefined
  return body.rollback.plan !== 'none' && !isAbortOnly(body)
}

/** A grant does not depend on the deadlines. */
const noDeadlines = { open: '0s', use: '0s' }

/** The last parameter lets a caller pass terms that it has already computed. */
export function decideGrantTerms(
  rules: readonly EffectiveRule[],
  { rollback, stages }: Pick<ProposeBody, 'rollback' | 'stages'>,
  { grantBy, bakeMs, watch, reports }: Terms = combineTerms(
    rules,
    noDeadlines,
    stages && { stages },
  ),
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
    new Set([...watch, ...triggers, ...(reports ? [replicaReportsTrigger] : [])]),
  )
  return { kind: 'granted', terms: { plan, forMs, by, triggers: named } }
}

/**
 * From feature level 15, each path that the rollback writes needs the grant from its own rules. Otherwise the rule for
 * a sandbox would give a right, or more time, to the other paths of a change.
 */
export function decideGrantByPath(
  { rules, terms, effect }: { rules: readonly EffectiveRule[]; terms: Terms; effect: Effect },
  body: ProposeBody,
  stays: readonly Path[],
): GrantVerdict {
  const verdict = decideGrantTerms(rules, body, terms)
  if (verdict.kind === 'none') return verdict
  const granting = rules.filter(({ rule }) => rule.rollback !== undefined)
  const uncovered = effect.pathsOutside(globsOfAll(granting))
  const staying = new Set(stays)
  if (uncovered.some((path) => !staying.has(path))) return { kind: 'none', why: 'paths' }
  const globs = rules.map(({ rule }) => globsOf(rule))
  // The author's last stage counts only where the rules name no time, and never for values of the author's own.
  const ownMs = verdict.terms.plan === 'inverse' ? longest([body.stages?.at(-1)?.bake]) : 0
  let { forMs } = verdict.terms
  for (const path of effect.samplePaths(globs, staying)) {
    const own = rules.filter(({ rule }) => ruleMatches(rule, path))
    const lastStage = body.stages && requiredPlan(own, 'high')?.at(-1)
    const ruledMs = longest([...own.map(({ rule }) => rule.bake?.for), lastStage?.bake])
    forMs = Math.min(forMs, ruledMs > 0 ? ruledMs : ownMs)
    if (forMs === 0) return { kind: 'none', why: 'paths' }
  }
  return { kind: 'granted', terms: { ...verdict.terms, forMs } }
}
