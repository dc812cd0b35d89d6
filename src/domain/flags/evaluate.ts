/** Chooses a flag's value for one user. */
import type { Json } from '../../core/signing/index.js'
import { testOf } from './conditions.js'
import { hasVariants, readTargeted, type FlagRule, type Targeted } from './flag.js'
import { assign, isWhole, needsKey, orderOf, pairsOf, ruleFor, sharesOf } from './shares.js'
import { User, type UserContext } from './user.js'

export type Evaluated =
  /** `variant` is null for a flag without variants. */
  | {
      readonly kind: 'value'
      readonly value: Json
      readonly variant: string | null
      readonly reason: 'STATIC' | 'TARGETING_MATCH' | 'SPLIT' | 'DEFAULT'
      /** False if all users get this value. */
      readonly hasRules: boolean
    }
  | {
      readonly kind: 'error'
      readonly code: 'PARSE_ERROR' | 'TARGETING_KEY_MISSING'
      readonly why: string
    }

export type Evaluator = (user: User) => Evaluated

export const evaluateFlag = (key: string, flag: Json, context: UserContext): Evaluated =>
  evaluatorOf(key, flag)(new User(context))

/** Reads the flag once, so that an evaluation takes no longer for a rule with many customers. */
export function evaluatorOf(key: string, flag: Json): Evaluator {
  if (!hasVariants(flag))
    return () => ({ kind: 'value', value: flag, variant: null, reason: 'STATIC', hasRules: false })
  const targeted = readTargeted(flag)
  if (typeof targeted === 'string')
    return () => ({ kind: 'error', code: 'PARSE_ERROR', why: targeted })
  const choose = ruleChooserOf(key, targeted)
  return (user) => outcomeOf(targeted, choose(user))
}

/** Returns the position of the rule that gives this user their value, or undefined if none does. */
export function decidingRuleOf(
  key: string,
  flag: Targeted,
  context: UserContext,
): number | undefined {
  const chosen = ruleChooserOf(key, flag)(new User(context))
  return typeof chosen === 'object' ? chosen.at : undefined
}

type PlacedRule = FlagRule & { readonly at: number }

type Chosen = PlacedRule | 'no rule' | 'no key'

function ruleChooserOf(key: string, targeted: Targeted): (user: User) => Chosen {
  const rules = targeted.rules.map((rule, at) => ({ ...rule, at, tests: rule.match.map(testOf) }))
  const order = orderOf(rules)
  return (user) => {
    const matching = rules.filter(({ tests }) => tests.every((holds) => holds(user)))
    if (!needsKey(matching)) return matching.find(isWhole) ?? 'no rule'
    if (user.hashKey === undefined) return 'no key'
    const pairs = pairsOf(sharesOf(order, matching))
    return ruleFor(matching, assign(key, user.hashKey, pairs)) ?? 'no rule'
  }
}

function outcomeOf({ variants, rules, otherwise }: Targeted, chosen: Chosen): Evaluated {
  if (chosen === 'no key') {
    const why = 'This flag has a percentage rule, so the context needs a targetingKey.'
    return { kind: 'error', code: 'TARGETING_KEY_MISSING', why }
  }
  const of = (variant: string, reason: 'TARGETING_MATCH' | 'SPLIT' | 'DEFAULT'): Evaluated => ({
    kind: 'value',
    value: variants[variant] ?? null,
    variant,
    reason,
    hasRules: rules.length > 0,
  })
  if (chosen === 'no rule') return of(otherwise, 'DEFAULT')
  return of(chosen.variant, isWhole(chosen) ? 'TARGETING_MATCH' : 'SPLIT')
}
