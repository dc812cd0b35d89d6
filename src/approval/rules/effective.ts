/**
 * Finds the rules that apply to a change: all rules of the matching kind with a glob that matches one of its paths. All
 * of them must pass, so a narrow rule can only add to a broad one.
 */
import { canonicalText } from '../../signing/canonical-json.js'
import { messageDigest, payloadType } from '../../signing/envelope.js'
import { compareCodeUnits } from '../../signing/json.js'
import { durationMs } from '../forms/duration.js'
import { globMatchesSegments, splitPath, parsedGlobs, type ParsedGlob } from '../forms/path.js'
import type { NamedPolicy } from '../governed.js'
import type { Freeze } from '../documents/freeze.js'
import type { EffectiveRule, Rule, RuleKind, RuleOrigin } from '../documents/types.js'
import type { ChangeKind, Hex32, Id, Ms, Origin, Path } from '../types.js'

interface PoliciesInForce {
  policies(): Iterable<NamedPolicy>
}

export interface ChangeScope {
  readonly kind: ChangeKind
  readonly paths: readonly Path[]
}

/** Sorted by policy name and rule id. */
export function effectiveRules(
  governed: PoliciesInForce,
  scope: ChangeScope,
): readonly EffectiveRule[] {
  return rulesThatBind(scope.kind, matchPolicies(governed, scope))
}

/**
 * The matching rules, by policy name. Callers cache this, so that after a policy changes only that policy is matched
 * again ({@link matchPolicy}).
 */
export type MatchedPolicies = ReadonlyMap<Id, readonly EffectiveRule[]>

export function matchPolicies(governed: PoliciesInForce, scope: ChangeScope): MatchedPolicies {
  const names = scope.paths.map(splitPath)
  const matched = new Map<Id, readonly EffectiveRule[]>()
  for (const policy of governed.policies()) {
    const rules = rulesMatching(policy, scope.kind, names)
    if (rules.length > 0) matched.set(policy.name, rules)
  }
  return matched
}

/** Returns one policy's matching rules of every applicable rule kind, in written order. */
export function matchPolicy(policy: NamedPolicy, scope: ChangeScope): readonly EffectiveRule[] {
  return rulesMatching(policy, scope.kind, scope.paths.map(splitPath))
}

/** Returns the rules sorted by policy name and rule id, whatever the order of `matched`. */
export function rulesThatBind(
  kind: ChangeKind,
  matched: MatchedPolicies,
): readonly EffectiveRule[] {
  const found = [...matched.values()].flat()
  const own = found.filter(({ rule }) => ruleKindOf(rule) === 'rollback')
  const binding = kind === 'rollback' && own.length > 0 ? own : found.filter(isNoRollback)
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
  names: readonly (readonly string[])[],
): readonly EffectiveRule[] {
  const kinds = ruleKindsOf(kind)
  const found: EffectiveRule[] = []
  for (const rule of document.rules) {
    if (!kinds.includes(ruleKindOf(rule))) continue
    const globs = globsOf(rule)
    if (names.some((path) => globs.some((glob) => globMatchesSegments(glob, path)))) {
      found.push({ policy: name, rule })
    }
  }
  return found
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

const signedTexts = new WeakMap<Rule, string>()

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

function signedText(rule: Rule): string {
  let text = signedTexts.get(rule)
  if (text === undefined) {
    const signed = Object.entries(rule).filter(([name]) => name !== 'note')
    text = canonicalText(Object.fromEntries(signed))
    signedTexts.set(rule, text)
  }
  return text
}

/**
 * Returns the rule as it applies to a change with proof from another cluster. Only `need` is replaced. Other rules,
 * `risk` lines, vetoes, windows and the minimum approvals apply as usual. The result's digest identifies the origin.
 */
export function boundBy(
  effective: EffectiveRule,
  origin: Pick<Origin, 'from' | 'stood'> | undefined,
): EffectiveRule {
  const { policy, rule } = effective
  const found = rule.origins?.find(
    ({ from, stood }) => from === origin?.from && durationMs(stood) <= durationMs(origin.stood),
  )
  return found === undefined ? effective : { policy, rule: ruleByOrigin(rule, found) }
}

/** Derived rules are cached by origin, because other caches are keyed by a rule's identity. */
const rulesByOrigin = new WeakMap<RuleOrigin, Rule>()

export function ruleByOrigin(rule: Rule, origin: RuleOrigin): Rule {
  let bound = rulesByOrigin.get(origin)
  if (bound === undefined) {
    bound = { ...rule, need: origin.need, origins: [origin] }
    rulesByOrigin.set(origin, bound)
  }
  return bound
}

/** A freeze covers [from, until) in log time. It never blocks a `freeze` change, so that it can be lifted. */
export function isFrozenBy(freeze: Freeze, change: ChangeScope, at: Ms): boolean {
  if (change.kind === 'freeze' || at < freeze.from || at >= freeze.until) return false
  if (!(freeze.stops ?? ['ordinary']).includes(ruleKindFor(change.kind))) return false
  const globs = parsedGlobs(freeze.paths)
  return change.paths.some((path) => {
    const names = splitPath(path)
    return globs.some((glob) => globMatchesSegments(glob, names))
  })
}

function ruleKindFor(kind: ChangeKind): RuleKind {
  return kind === 'rollback' || kind === 'emergency' ? kind : 'ordinary'
}
