/** A step is a flag at one percentage. The steps of a flag differ only in the `percent` of one rule. */
import { withShare } from '../../core/approval/index.js'
import { canonicalText, type Json } from '../../core/signing/index.js'
import type { FlagRule } from './flag.js'
import { isForAll, isPlaceKeeper, readRuled, type Ruled } from './ruled.js'

export interface FlagStep extends Ruled {
  readonly value: Json
  /** The position of the rule that has the step's percentage. */
  readonly at: number
  readonly variant: string
  readonly percent: number
}

const isShare = (rule: FlagRule | undefined): boolean =>
  rule?.percent !== undefined && !isPlaceKeeper(rule)

/** Returns the positions of the rules that a percentage could mean. It means one only if there is no other. */
export function stepRulesOf(rules: readonly FlagRule[]): readonly number[] {
  const shares = [...rules.keys()].filter((at) => isShare(rules[at]))
  const general = shares.filter((at) => rules[at]?.match.length === 0)
  return general.length > 0 ? general : shares
}

export function stepOf(path: string, value: Json | undefined): FlagStep | undefined {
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
export function stepsAmong(path: string, values: readonly Json[]): readonly FlagStep[] | undefined {
  const steps = values.flatMap((value) => stepOf(path, value) ?? [])
  const [first] = steps
  const isLikeFirst = (step: FlagStep): boolean =>
    step.variant === first?.variant && isStepOf(step, first.value)
  return first !== undefined && steps.every(isLikeFirst) ? steps : undefined
}

/** Reports whether the step differs from the value only in its percentage, or in the rule that it appends for that. */
export function isStepOf({ variant, percent, value: own }: FlagStep, value: Json): boolean {
  return canonicalText(withShare(value, variant, percent) ?? null) === canonicalText(own)
}
