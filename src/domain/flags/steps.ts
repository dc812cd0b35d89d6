/** A step is a flag at one percentage. The steps of a flag differ only in the `percent` of one rule. */
import { canonicalText, type Json } from '../../core/signing/index.js'
import { hasVariants, type Rule } from './flag.js'
import { isForAll, isPlaceKeeper, readRuled, withRules, type Ruled } from './ruled.js'

export interface Step extends Ruled {
  readonly value: Json
  /** The position of the rule that has the step's percentage. */
  readonly at: number
  readonly percent: number
}

const isShare = (rule: Rule | undefined): boolean =>
  rule?.percent !== undefined && !isPlaceKeeper(rule)

/** Returns the positions of the rules that a percentage could mean. It means one only if there is no other. */
export function stepRulesOf(rules: readonly Rule[]): readonly number[] {
  const shares = [...rules.keys()].filter((at) => isShare(rules[at]))
  const general = shares.filter((at) => rules[at]?.match.length === 0)
  return shares.length > 1 && general.length > 0 ? general : shares
}

export function stepOf(path: string, value: Json | undefined): Step | undefined {
  const ruled = readRuled(path, value)
  if (ruled === undefined || value === undefined) return undefined
  const [at, other] = stepRulesOf(ruled.rules)
  if (at === undefined || other !== undefined) return undefined
  // No user reaches a rule behind one for all users, so its percentage says nothing.
  if (ruled.rules.slice(0, at).some(isForAll)) return undefined
  return { ...ruled, value, at, percent: ruled.rules[at]?.percent ?? 0 }
}

/** Changes nothing else, so users keep their variants (docs/reference/readers.md#flags). */
export function atPercent({ value, written, at }: Step, percent: number): Json {
  return withRules(
    value,
    written.map((rule, n) => (n === at ? { ...rule, percent } : rule)),
  )
}

/** Returns the steps among listed values, if there are some and all are of one flag. */
export function stepsAmong(path: string, values: readonly Json[]): readonly Step[] | undefined {
  const steps = values.flatMap((value) => stepOf(path, value) ?? [])
  const rests = new Set(steps.map((step) => canonicalText(atPercent(step, 0))))
  return rests.size === 1 ? steps : undefined
}

/** Reports whether the step differs from the value only in its percentage, or in the rule that it appends for that. */
export function isStepOf(path: string, step: Step, value: Json): boolean {
  const own = stepOf(path, value)
  if (own !== undefined)
    return canonicalText(atPercent(own, step.percent)) === canonicalText(step.value)
  const isAppended = step.at === step.rules.length - 1 && step.rules[step.at]?.match.length === 0
  const whole = hasVariants(value) ? { rules: [], ...value } : value
  const without = withRules(step.value, step.written.slice(0, -1))
  return isAppended && canonicalText(without) === canonicalText(whole)
}
