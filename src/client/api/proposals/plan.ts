/** Chooses the stages of a proposal, so that its author need not type what the rules require. */
import {
  effectiveRules,
  isPlanAllowed,
  isRolledOut,
  planText,
  requiredPlan,
  stagingRules,
  Effect,
  featureLevelMax,
  findMembersAt,
  type EffectiveRule,
  type Stage,
  type Tier,
  type Inside,
} from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import type { CurrentEntries } from '../../../domain/changes/index.js'
import type { CountersignClient } from '../types.js'
import { readPolicies } from './policies.js'
import type { ProposalRequest } from './request.js'

type Plan = readonly Stage[] | undefined

/** Returns the rules that require stages of the request. Emergencies and rollbacks never have any. */
export async function readStagingRules(
  client: Pick<CountersignClient, 'get'> & Partial<Pick<CountersignClient, 'list'>>,
  { ops, emergency, target }: ProposalRequest,
  current: Promise<CurrentEntries>,
): Promise<readonly EffectiveRule[]> {
  const paths = ops.map(({ path }) => path)
  const list = client.list?.bind(client)
  if (list === undefined || emergency || target !== undefined || !paths.some(isRolledOut)) return []
  const [governed, { entries }] = await Promise.all([readPolicies({ list }), current])
  const membersAt = (path: string): readonly Inside[] =>
    [entries.get(path)?.content, ops.find((op) => op.path === path)].flatMap((one) =>
      findMembersAt(path, one),
    )
  const effect = new Effect(paths, { ...governed, featureLevel: featureLevelMax }, membersAt)
  return stagingRules(effectiveRules(governed, { kind: 'config', paths, effect }), effect)
}

export function dependsOnTier(rules: readonly EffectiveRule[]): boolean {
  return rules.some(
    ({ rule: { risk } }) => (risk?.medium?.stages ?? risk?.high?.stages) !== undefined,
  )
}

/**
 * Returns the plan to sign. Without a `rated` tier it is the one for high risk, which does for every tier. Throws
 * STAGES_REQUIRED if the author's own plan is too bold.
 */
export function choosePlan(
  { stages, isPlanCopied, isUnstaged, earlierTier = 'low' }: ProposalRequest,
  rules: readonly EffectiveRule[],
  rated: Tier | undefined,
): Plan {
  if (isUnstaged === true) return undefined
  if (stages !== undefined && isPlanCopied !== true) {
    if (isPlanAllowed(stages, rules, rated ?? 'low')) return stages
    throw tooBold(rules, rated ?? 'low')
  }
  const tier = higher(rated ?? 'high', earlierTier)
  if (isPlanAllowed(stages, rules, tier)) return stages
  // What the author had added to the earlier plan stays, if the rules leave room for it.
  const own = stages === undefined ? [] : [{ rule: { id: 'own', paths: [], stages } }]
  const merged = requiredPlan([...rules, ...own], tier)
  return isPlanAllowed(merged, rules, tier) ? merged : requiredPlan(rules, tier)
}

function higher(one: Tier, other: Tier): Tier {
  return one === 'low' || other === 'high' ? other : one
}

function tooBold(rules: readonly EffectiveRule[], tier: Tier): CountersignError {
  const stages = requiredPlan(rules, tier) ?? []
  const names = rules.map(({ policy, rule }) => `${policy}/${rule.id}`)
  const risk = dependsOnTier(rules) ? ` at ${tier} risk` : ''
  const next =
    'Leave the stages out to get that plan. Your own may have smaller shares and longer times.'
  return new CountersignError(
    'STAGES_REQUIRED',
    `These stages are less careful than the rules (${names.join(', ')}) require${risk}: ${planText(stages)}`,
    { details: { stages, tier, rules: names, next } },
  )
}
