/** A step is a flag at one percentage. The steps of a flag differ only in the `percent` of one rule. */
import { withShare } from '../../core/approval/index.js'
import { canonicalText, type Json } from '../../core/signing/index.js'
import type { Rule } from './flag.js'
import { isForAll, isPlaceKeeper, readRuled, type Ruled } from './ruled.js'

export interface Step extends Ruled {
  readonly value: Json
  /** The position of the rule that has the step's percentage. */
  readonly at: number
  readonly variant: string
  readonly percent: number
}

const isShare = (rule: Rule | undefined): boolean =>
  rule?.percent !== undefined && !isPlaceKeeper(rule)

/** Returns the positions of the rules that a percentage could mean. It means one only if there is no other. */
export function stepRulesOf(rules: readonly Rule[]): readonly number[] {
  const shares = [...rules.keys()].filter((at) => isShare(rules[at]))
  const general = shares.filter((at) => rules[at]?.match.length === 0)
  if (general.length === 0) return shares
  // A rule at 0 % may only keep the order of the shares.
  const inUse = general.filter((at) => rules[at]?.percent !== 0)
  const variants = new Set((inUse.length > 0 ? inUse : general).map((at) => rules[at]?.variant))
  const last = general.findLast((at) => variants.has(rules[at]?.variant))
  const isClear = last !== undefined && variants.size === 1 && inUse.every((at) => at === last)
  return isClear ? [last] : general
}

export function stepOf(path: string, value: Json | undefined): Step | undefined {
  const ruled = readRuled(path, value)
  if (ruled === undefined || value === undefined) return undefined
  const [at, other] = stepRulesOf(ruled.rules)
  const rule = ruled.rules[at ?? -1]
  if (at === undefined || rule === undefined || other !== undefined) return undefined
  // No user reaches a rule behind one for all users, so its percentage says nothing.
  if (ruled.rules.slice(0, at).some(isForAll)) return undefined
  return { ...ruled, value, at, variant: rule.variant, percent: rule.percent ?? 0 }
}

/** Returns the steps among listed values, if there are some and all are copies of one flag. */
export function stepsAmong(path: string, values: readonly Json[]): readonly Step[] | undefined {
  const steps = values.flatMap((value) => stepOf(path, value) ?? [])
  const [first] = steps
  const isLikeFirst = (step: Step): boolean =>
    step.variant === first?.variant && isStepOf(step, first.value)
  return first !== undefined && steps.every(isLikeFirst) ? steps : undefined
}

/** Reports whether the step differs from the value only in its percentage, or in the rule that it appends for that. */
export function isStepOf({ variant, percent, value: own }: Step, value: Json): boolean {
  return canonicalText(withShare(value, variant, percent) ?? null) === canonicalText(own)
}
