/**
 * Evaluates the approver quorum: the approvals that each rule requires (`seats` in stored data), and the immutable
 * minimum from genesis (`floor`). Callers pass only the people whose approvals count, so no authors, sponsors or
 * agents.
 */
import { caches } from '../../../base/caches.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { maxOf, minOf } from '../../../base/lists.js'
import { predates } from '../bodies/features.js'
import { durationMs } from '../forms/duration.js'
import {
  globCovers,
  globMatchesSegments,
  isSystemPath,
  splitPath,
  parsedGlobs,
} from '../forms/path.js'
import { isMember, sortedIds, type Governed } from '../governed.js'
import type { EffectiveRule, Genesis, Line, PersonKind, Rule } from '../documents/types.js'
import type { Id, Ms, Path, Tier } from '../types.js'
import type { ChangeScope } from './effective.js'

export type ApprovalMinimum = Genesis['floor']

/** An emergency needs two humans, including the author. */
const emergencyApprovalsMin = 1
/** On low-risk paths, a human author needs one approval. */
const lowRiskApprovalsMin = 1

/** Returns how many humans besides the author must approve a change, whatever its rules say. */
export function minimumApprovals(
  minimum: ApprovalMinimum,
  change: ChangeScope,
  authorKind: PersonKind,
): number {
  if (change.kind === 'emergency') return emergencyApprovalsMin
  if (change.paths.some(isSystemPath)) return minimum.sys
  if (authorKind !== 'human') return minimum.config
  const lowRisk = parsedGlobs(minimum.lowRisk)
  const isLowRisk = change.paths.every((path) => {
    const names = splitPath(path)
    return lowRisk.some((glob) => globMatchesSegments(glob, names))
  })
  return isLowRisk ? lowRiskApprovalsMin : minimum.config
}

/** Returns the highest minimum of any path that the rule lets people propose to. The rule must require that many. */
export function approvalsMinOfRule(minimum: ApprovalMinimum, rule: Rule): number {
  if (rule.kind === 'emergency') return emergencyApprovalsMin
  // Such a genesis lets one rule serve people and pipelines. An agent's change still has its own minimum.
  const sponsored = rule.propose?.agents === 'sponsored' && minimum.lowRiskPipelines !== 'allow'
  return maxOf(
    parsedGlobs(rule.paths).map((glob) => {
      const [first] = glob
      if (first?.kind === 'literal' && first.text === 'sys') return minimum.sys
      const opensSystem = first?.kind !== 'literal'
      const isLowRisk = parsedGlobs(minimum.lowRisk).some((low) => globCovers(low, glob))
      const ordinary = isLowRisk && !sponsored ? lowRiskApprovalsMin : minimum.config
      return opensSystem ? Math.max(minimum.sys, ordinary) : ordinary
    }),
  )
}

export interface Quorum {
  /** All required approvals are given, and the minimum is reached. */
  readonly reached: boolean
  readonly seats: readonly AssignedApproval[]
  /** The minimum counts distinct humans who are in at least one required group. */
  readonly floor: { readonly need: number; readonly have: number; readonly by: readonly Id[] }
}

interface QuorumInput {
  readonly rules: readonly EffectiveRule[]
  readonly tier: Tier
  readonly governed: Pick<Governed, 'group'>
  /** Humans whose approvals count, in any order. */
  readonly approvers: Iterable<Id>
  /** The result of {@link minimumApprovals} for this change. */
  readonly approversMin: number
}

export function evaluateQuorum(input: QuorumInput): Quorum {
  const { rules, tier, governed, approversMin } = input
  const persons = sortedIds(new Set(input.approvers))
  const approvals = matchRules(rules, tier, persons, (person, group) =>
    isMember(governed, group, person),
  )
  const groups = requiredGroups(rules, tier)
  const by = persons.filter((person) => groups.some((group) => isMember(governed, group, person)))
  return {
    reached: allFilled(approvals) && by.length >= approversMin,
    seats: approvals,
    floor: { need: approversMin, have: by.length, by },
  }
}

/** Returns the required groups. A person in none of them cannot approve (NOT_IN_GROUP). */
export function requiredGroups(rules: readonly EffectiveRule[], tier: Tier): readonly Id[] {
  const groups = new Set<Id>()
  for (const { rule } of rules) {
    for (const { count, group } of linesAt(rule, tier)) if (count > 0) groups.add(group)
  }
  return sortedIds(groups)
}

/** A veto ends the revision. `rejecters` are the people whose rejection counts. */
export function isVetoed(
  rules: readonly EffectiveRule[],
  governed: Pick<Governed, 'group'>,
  rejecters: Iterable<Id>,
): boolean {
  const persons = [...new Set(rejecters)]
  return rules.some(({ rule }) =>
    (rule.veto ?? []).some(
      ({ count, group }) =>
        persons.filter((person) => isMember(governed, group, person)).length >= count,
    ),
  )
}

interface AssignedApproval extends RequiredApproval {
  readonly filledBy?: Id
}

type Holds = (person: Id, group: Id) => boolean

/**
 * Assigns a different person to each required approval. A greedy assignment would be wrong: if platform and security
 * must approve, Ana is in both and Ben only in platform, then assigning Ana to platform fails. So this uses augmenting
 * paths (H. W. Kuhn 1955, the unweighted bipartite case).
 *
 * Success does not depend on order, but the assignment does, and it is recorded. Required approvals must therefore be
 * in rule and line order, and `persons` sorted by code units.
 */
export function matchApprovals(
  requiredApprovals: readonly RequiredApproval[],
  persons: readonly Id[],
  holds: Holds,
): readonly AssignedApproval[] {
  const slotOf = new Map<Id, number>()
  for (let slot = 0; slot < requiredApprovals.length; slot++) augment(slot, new Set())
  const personOf = new Map([...slotOf].map(([person, slot]) => [slot, person]))
  return requiredApprovals.map((slot, i) => {
    const filledBy = personOf.get(i)
    return filledBy === undefined ? slot : { ...slot, filledBy }
  })

  /** Finds a person for one required approval, reassigning others if necessary. */
  function augment(slot: number, tried: Set<Id>): boolean {
    const group = (requiredApprovals[slot] as RequiredApproval).group
    for (const person of persons) {
      if (tried.has(person) || !holds(person, group)) continue
      tried.add(person)
      const current = slotOf.get(person)
      if (current === undefined || augment(current, tried)) {
        slotOf.set(person, slot)
        return true
      }
    }
    return false
  }
}

/**
 * Matches each rule separately. If any rule has `distinct: global`, all are matched together and a person counts once.
 */
export function matchRules(
  rules: readonly EffectiveRule[],
  tier: Tier,
  persons: readonly Id[],
  holds: Holds,
): readonly AssignedApproval[] {
  const requiredApprovals = rules.map((rule) => listRequiredApprovals(rule, tier))
  return isGlobal(rules)
    ? matchApprovals(requiredApprovals.flat(), persons, holds)
    : requiredApprovals.flatMap((own) => matchApprovals(own, persons, holds))
}

export function isGlobal(rules: readonly EffectiveRule[]): boolean {
  return rules.some(({ rule }) => rule.distinct === 'global')
}

export function allFilled(requiredApprovals: readonly AssignedApproval[]): boolean {
  return requiredApprovals.every((slot) => slot.filledBy !== undefined)
}

/** One approval that a rule requires. A line of a rule, `{ count, group }`, gives `count` of these. */
export interface RequiredApproval {
  readonly policy: Id
  readonly rule: Id
  /** The line's index in {@link linesAt}. */
  readonly line: number
  readonly group: Id
}

const tiersUpTo: Readonly<Record<Tier, readonly ('medium' | 'high')[]>> = {
  low: [],
  medium: ['medium'],
  high: ['medium', 'high'],
}

/** Each group's largest count among `need` and the `risk` lines up to `tier`. The groups of `need` come first. */
export function linesAt(rule: Rule, tier: Tier): readonly Line[] {
  const known = linesByTier.get(rule)
  const lines = known?.[tier] ?? mergeLines(rule, tier)
  if (known === undefined) linesByTier.set(rule, { [tier]: lines })
  else known[tier] = lines
  return lines
}

/** A cache. Decoded rules are immutable, and every evaluation needs their lines. */
const linesByTier = caches.byObject<Rule, Partial<Record<Tier, readonly Line[]>>>()

function mergeLines(rule: Rule, tier: Tier): readonly Line[] {
  const counts = new Map<Id, number>()
  const lists = [rule.need ?? [], ...tiersUpTo[tier].map((name) => rule.risk?.[name]?.need ?? [])]
  for (const { group, count } of lists.flat()) {
    counts.set(group, Math.max(counts.get(group) ?? 0, count))
  }
  return [...counts].map(([group, count]) => ({ count, group }))
}

export function listRequiredApprovals(
  effective: EffectiveRule,
  tier: Tier,
): readonly RequiredApproval[] {
  return approvalsOfLines(effective, linesAt(effective.rule, tier))
}

export function approvalsOfLines(
  { policy, rule }: EffectiveRule,
  lines: readonly Line[],
): readonly RequiredApproval[] {
  return lines.flatMap(({ count, group }, line) =>
    Array.from({ length: count }, () => ({ policy, rule: rule.id, line, group })),
  )
}

/**
 * Returns the rules for ratifying an emergency: each rule's `ratify` lines become its `need`. The ordinary minimum
 * applies too, so an emergency is either approved like any other change or undone.
 */
export function ratifyingRules(rules: readonly EffectiveRule[], level: number): EffectiveRule[] {
  const countsOnce = isGlobal(rules) && !predates(level, 'authorities')
  const once = countsOnce && { distinct: 'global' as const }
  return rules.flatMap(({ policy, rule: { id, paths, ratify, keys } }) =>
    ratify === undefined
      ? []
      : [{ policy, rule: { id, paths, need: ratify.need, ...(keys && { keys }), ...once } }],
  )
}

/**
 * Returns rules that ask for the same approvals at every tier, and also beside other rules: those under
 * `distinct: global` become one rule, so that a person counts once among them but can count again for the others.
 */
export function selfContained(
  rules: readonly EffectiveRule[],
  tier: Tier,
): readonly EffectiveRule[] {
  const asOne = ({ policy, rule }: EffectiveRule, all: readonly EffectiveRule[]): EffectiveRule => {
    const need = linesOfApprovals(all.flatMap((one) => listRequiredApprovals(one, tier)))
    const keys = all.find((one) => one.rule.keys !== undefined)?.rule.keys
    return { policy, rule: { id: rule.id, paths: rule.paths, need, ...(keys && { keys }) } }
  }
  const global = rules.find(({ rule }) => rule.distinct === 'global')
  return global === undefined ? rules.map((one) => asOne(one, [one])) : [asOne(global, rules)]
}

export function linesOfApprovals(approvals: readonly RequiredApproval[]): readonly Line[] {
  const byGroup = groupedBy(approvals, ({ group }) => group)
  return [...byGroup].map(([group, { length }]) => ({ count: length, group }))
}

export function ratifyWithinMs(rules: readonly EffectiveRule[]): Ms {
  const deadlines = rules.flatMap(({ rule }) => rule.ratify?.within ?? [])
  return minOf(deadlines.map((within) => durationMs(within)))
}

/** An emergency's author is always human. */
export function minimumRatifiers(minimum: ApprovalMinimum, paths: readonly Path[]): number {
  return minimumApprovals(minimum, { kind: 'config', paths }, 'human')
}

/** The fewest approvals that `ratify` may require. Emergencies never write under `/sys/`, whatever the globs say. */
export function ratifiersMinOfRule(minimum: ApprovalMinimum, { id, paths }: Rule): number {
  return approvalsMinOfRule({ ...minimum, sys: 0 }, { id, paths })
}
