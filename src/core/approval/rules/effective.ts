/**
 * Finds the rules that apply to a change: all rules of the matching kind with a glob that its effect reaches. All
 * of them must pass, so a narrow rule can only add to a broad one.
 */
import { caches } from '../../../base/caches.js'
import { canonicalText } from '../../signing/canonical-json.js'
import { messageDigest, payloadType } from '../../signing/envelope.js'
import { compareCodeUnits } from '../../signing/json.js'
import { durationMs } from '../forms/duration.js'
import { globMatchesSegments, splitPath, parsedGlobs, type ParsedGlob } from '../forms/path.js'
import type { NamedPolicy } from '../governed.js'
import type { Freeze } from '../documents/freeze.js'
import type { EffectiveRule, Rule, RuleKind, RuleOrigin } from '../documents/types.js'
import type { ChangeKind, Hex32, Id, Ms, Origin, Path } from '../types.js'
import { Effect } from './effect.js'

interface PoliciesInForce {
  policies(): Iterable<NamedPolicy>
}

export interface ChangeScope {
  readonly kind: ChangeKind
  readonly paths: readonly Path[]
  /** Without it, only the paths count. */
  readonly effect?: Effect
}

const effectOf = ({ paths, effect }: ChangeScope): Effect => effect ?? new Effect(paths)

/** Sorted by policy name and rule id. */
export function effectiveRules(
  governed: PoliciesInForce,
  scope: ChangeScope,
): readonly EffectiveRule[] {
  return rulesThatBind(scope.kind, matchPolicies(governed, scope), scope.paths)
}

/**
 * The matching rules, by policy name. Callers cache this, so that after a policy changes only that policy is matched
 * again ({@link matchPolicy}).
 */
export type MatchedPolicies = ReadonlyMap<Id, readonly EffectiveRule[]>

export function matchPolicies(governed: PoliciesInForce, scope: ChangeScope): MatchedPolicies {
  const effect = effectOf(scope)
  const matched = new Map<Id, readonly EffectiveRule[]>()
  for (const policy of governed.policies()) {
    const rules = rulesMatching(policy, scope.kind, effect)
    if (rules.length > 0) matched.set(policy.name, rules)
  }
  return matched
}

/** Returns one policy's matching rules of every applicable rule kind, in written order. */
export function matchPolicy(policy: NamedPolicy, scope: ChangeScope): readonly EffectiveRule[] {
  return rulesMatching(policy, scope.kind, effectOf(scope))
}

/**
 * Returns the rules sorted by policy name and rule id, whatever the order of `matched`. Pass `paths` if the rules were
 * matched by an effect: rollback rules replace the ordinary ones only if one of them matches a path itself.
 */
export function rulesThatBind(
  kind: ChangeKind,
  matched: MatchedPolicies,
  paths?: readonly Path[],
): readonly EffectiveRule[] {
  const found = [...matched.values()].flat()
  const own = found.filter(({ rule }) => ruleKindOf(rule) === 'rollback')
  const hasOwn = own.some(({ rule }) => paths?.some((path) => ruleMatches(rule, path)) ?? true)
  const binding = kind === 'rollback' && hasOwn ? own : found.filter(isNoRollback)
  return binding.sort(
    (a, b) => compareCodeUnits(a.policy, b.policy) || compareCodeUnits(a.rule.id, b.rule.id),
  )
}

function isNoRollback({ rule }: EffectiveRule): boolean {
  return ruleKindOf(rule) !== 'rollback'
}

function rulesMatching(
  { name, document }: NamedPolicy,
  kind: ChangeKind,
  effect: Effect,
): readonly EffectiveRule[] {
  const kinds = ruleKindsOf(kind)
  return document.rules
    .filter((rule) => kinds.includes(ruleKindOf(rule)) && effect.reaches(rule.paths))
    .map((rule) => ({ policy: name, rule }))
}

/** A rollback falls under the ordinary rules if no rollback rule matches. */
function ruleKindsOf(kind: ChangeKind): readonly RuleKind[] {
  if (kind === 'emergency') return ['emergency']
  return kind === 'rollback' ? ['rollback', 'ordinary'] : ['ordinary']
}

export function ruleKindOf(rule: Rule): RuleKind {
  return rule.kind ?? 'ordinary'
}

export function ruleMatches(rule: Rule, path: Path): boolean {
  const names = splitPath(path)
  return globsOf(rule).some((glob) => globMatchesSegments(glob, names))
}

export function globsOf(rule: Rule): readonly ParsedGlob[] {
  return parsedGlobs(rule.paths)
}

export function globsOfAll(rules: readonly EffectiveRule[]): readonly ParsedGlob[] {
  return rules.flatMap(({ rule }) => globsOf(rule))
}

/**
 * Identifies the rules that an approver saw: the SHA-256 of the PAE (type `rules`) of the canonical array of `{policy,
 * rule}` without notes. Group membership is not included, because the current membership always applies.
 */
export function rulesDigest(effective: readonly EffectiveRule[]): Hex32 {
  return messageDigest(payloadType('rules'), new TextEncoder().encode(rulesText(effective)))
}

export function rulesText(effective: readonly EffectiveRule[]): string {
  const parts = effective.map(
    ({ policy, rule }) => `{"policy":${canonicalText(policy)},"rule":${signedText(rule)}}`,
  )
  return `[${parts.join(',')}]`
}

const signedText = caches.memoize((rule: Rule): string =>
  canonicalText(Object.fromEntries(Object.entries(rule).filter(([name]) => name !== 'note'))),
)

/**
 * Returns the rule as it applies to a change with proof from another cluster. Only `need` is replaced. Other rules,
 * `risk` lines, vetoes, windows and the minimum approvals apply as usual. The result's digest identifies the origin.
 */
export function boundBy(
  effective: EffectiveRule,
  origin: Pick<Origin, 'from' | 'stood' | 'secrets'> | undefined,
): EffectiveRule {
  // No other cluster has approved the secrets that somebody adds here.
  if (origin?.secrets !== undefined) return effective
  const { policy, rule } = effective
  const found = rule.origins?.find(
    ({ from, stood }) => from === origin?.from && durationMs(stood) <= durationMs(origin.stood),
  )
  return found === undefined ? effective : { policy, rule: ruleByOrigin(rule, found) }
}

/** Derived rules are cached by origin, because other caches are keyed by a rule's identity. */
const rulesByOrigin = caches.byObject<RuleOrigin, Rule>()

export function ruleByOrigin(rule: Rule, origin: RuleOrigin): Rule {
  return rulesByOrigin.of(origin, () => ({ ...rule, need: origin.need, origins: [origin] }))
}

export function isFrozenBy(freeze: Freeze, change: ChangeScope, at: Ms): boolean {
  return stopsKind(freeze, change.kind, at) && effectOf(change).reaches(freeze.paths)
}

/** A freeze covers [from, until) in log time. It never blocks a `freeze` change, so that it can be lifted. */
export function stopsKind(freeze: Freeze, kind: ChangeKind, at: Ms): boolean {
  if (kind === 'freeze' || at < freeze.from || at >= freeze.until) return false
  return (freeze.stops ?? ['ordinary']).includes(ruleKindFor(kind))
}

function ruleKindFor(kind: ChangeKind): RuleKind {
  return kind === 'rollback' || kind === 'emergency' ? kind : 'ordinary'
}
