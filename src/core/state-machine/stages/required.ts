/** Holds a change to the stages that its rules require, when it is proposed and again before it is activated. */
import { predates } from '../../approval/bodies/features.js'
import type { EffectiveRule } from '../../approval/documents/types.js'
import { durationMs, durationText } from '../../approval/forms/duration.js'
import { limits } from '../../approval/limits.js'
import { planText } from '../../approval/plan-text.js'
import {
  asksForStages,
  isAsCareful,
  isPlanAllowed,
  requiredPlan,
  stagingRules,
} from '../../approval/rules/required-plan.js'
import { isAbortOnly } from '../../approval/rules/terms.js'
import type { Ms, ProposeBody, Stage, Tier } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { oneWayAmong } from '../after-state.js'
import type { BindingRules, ReadContext } from '../apply-context.js'
import { riskDeadline } from '../counted-approvals.js'
import { onlyGoesBack } from '../rollback/exemption.js'
import type { Parts } from '../state/config-tree.js'
import type { ChangeRow } from '../state/records.js'
import type { State } from '../state/state.js'
import { areFirstValues, reachesOthers } from './first-values.js'
import { skipsAsUnread } from './unread-paths.js'
import { isRewrite } from '../readers/rewrites.js'
import { findExtended } from '../temporary/extension.js'
import { isServiceMove } from '../services/unread.js'

/** While the risk report is awaited, only the stages of the lowest tier are certain. */
export function stagesObstacle(context: ReadContext, change: ChangeRow): Refusal | null {
  const binding = context.reader.binding(change)
  const isAwaited =
    change.risk === undefined && context.state.logTime < (riskDeadline(context, change) ?? Infinity)
  const tier = isAwaited ? 'low' : binding.tier
  return checkRequiredStages(context, context.reader.body(change), binding, {
    tier,
    partsOf: () => context.reader.parts(change),
  })
}

export function checkRequiredStages(
  context: ReadContext,
  body: ProposeBody,
  binding: BindingRules,
  { tier, partsOf }: { readonly tier: Tier; readonly partsOf: () => Parts },
): Refusal | null {
  const { state } = context
  const rules = stagingRules(binding.rules, binding.effect)
  const stages = requiredPlan(rules, tier)
  if (stages === undefined || bringsNothingNew(context, body, binding, partsOf)) return null
  if (skipsAsUnread(state, body, rules)) return null
  const paths = body.ops.map(({ path }) => path)
  // Values in a rollback plan would reach the replicas later, all at once.
  const isPlain = body.stages === undefined && body.rollback === undefined
  if (isPlain && areFirstValues(state, paths) && !reachesOthers(binding, rules, paths)) return null
  const why =
    whyNoPlanFits(state, body, stages) ??
    (isPlanAllowed(body.stages, rules, tier)
      ? whyRollbackIsWeak(state, body, binding)
      : `Give it these, or more careful ones: ${planText(stages)}`)
  if (why === undefined) return null
  const asking = rules.filter((one) => requiredPlan([one], tier) !== undefined).map(nameOf)
  const subject =
    asking.length === 1 ? `Rule ${asking.join()} requires` : `Rules ${asking.join(', ')} require`
  const atTier = isPlanOfTier(rules, tier) ? ` at ${tier} risk` : ''
  return refusal('STAGES_REQUIRED', `${subject} stages${atTier}. ${why}`, {
    stages,
    tier,
    rules: asking,
  })
}

/** Reports whether all readers have or have had these values, or the change only moves or retires a service. */
export function bringsNothingNew(
  context: ReadContext,
  body: ProposeBody,
  binding: BindingRules,
  partsOf: () => Parts,
): boolean {
  const { state } = context
  return (
    onlyGoesBack(state, body, partsOf) ||
    isRewrite(state, body) ||
    findExtended(state, body) !== undefined ||
    isServiceMove(context, body, binding, partsOf)
  )
}

function nameOf({ policy, rule }: EffectiveRule): string {
  return `${policy}/${rule.id}`
}

function isPlanOfTier(rules: readonly EffectiveRule[], tier: Tier): boolean {
  return !isAsCareful(requiredPlan(rules, 'low'), requiredPlan(rules, tier))
}

function whyNoPlanFits(
  state: State,
  { kind, ops }: ProposeBody,
  stages: readonly Stage[],
): string | undefined {
  if (kind === 'rollback') {
    return `A rollback skips them only during the bake time of its target. Propose the old values as an ordinary change: ${planText(stages)}`
  }
  if (stages.length > limits.stagesMax) {
    return `Together they need ${stages.length}, and a change has at most ${limits.stagesMax}. Split the change, or correct the policy.`
  }
  const [oneWay] = oneWayAmong(
    state,
    ops.map(({ path }) => path),
  )
  if (oneWay === undefined) return undefined
  return `${oneWay} is one-way, and stages need a rollback. Change it alone, under a rule without stages or as an emergency.`
}

/** Stages protect nobody without a whole rollback, and values of its own would reach all readers at once. */
function whyRollbackIsWeak(
  { governance }: State,
  body: ProposeBody,
  { terms }: BindingRules,
): string | undefined {
  const { rollback } = body
  if (rollback === undefined) return undefined
  // For the plan `none`, `checkStaged` says what to sign instead.
  const givesUpRollback = isAbortOnly(body) || rollback.plan === 'none'
  if (givesUpRollback && !predates(governance, 'rotations')) return undefined
  if (rollback.plan !== 'inverse') {
    return 'Its rollback must restore the previous values: leave out the rollback plan.'
  }
  if (rollback.until === undefined || durationMs(rollback.until) >= terms.bakeMs) return undefined
  return `Its rollback must last for the whole bake time of ${durationText(terms.bakeMs)}, not ${rollback.until}.`
}

/** Only for levels below 16, where a proposed rollback is exempt until the bake of its target ends. */
export function exemptUntil({ state, reader }: ReadContext, change: ChangeRow): Ms | undefined {
  const { target } = reader.body(change)
  const isBound = reader
    .binding(change)
    .rules.some(({ rule }) => asksForStages(rule) || rule.promote !== undefined)
  return target && isBound ? state.changes.get(target.changeId)?.bake?.until : undefined
}
