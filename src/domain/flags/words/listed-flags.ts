/** Words the steps of a flag in a standing approval, and listed values that are copies of one flag or its kill switch. */
import type { AllowedValues, FlagSteps } from '../../../core/approval/index.js'
import type { Json } from '../../../core/signing/index.js'
import {
  hasVariants,
  onlyVariantOf,
  readRuled,
  stepOf,
  stepsAmong,
  type FlagStep,
} from '../index.js'
import { listed } from '../../wording/index.js'
import { isPlainOn, percentText, Speller } from './speller.js'
import { wholeFlagClauses } from './whole-flag.js'

export interface ListedFlag {
  /** Such as `0 %, 10 % or 50 % of users, or false`. */
  readonly text: string
  /** A clause with all that the steps have in common. */
  readonly rest?: string
  /** If false, a signer must also see the values. */
  readonly isComplete: boolean
}

/** All texts are safe to print. */
export function listedFlagOf(allowed: AllowedValues): ListedFlag | undefined {
  if ('percents' in allowed) return listedStepsOf(allowed)
  if (!('values' in allowed)) return undefined
  const { path, values } = allowed
  const steps = stepsAmong(path, values) ?? []
  const others = values.filter((value) => !steps.some((step) => step.value === value))
  const [first] = steps
  const isForAll = (value: Json): boolean => variantForAll(path, value) !== undefined
  if (first === undefined && !others.every(isForAll)) return undefined
  if (others.some((value) => !isForAll(value) && (hasVariants(value) || readRuled(path, value))))
    return undefined
  const spell = new Speller()
  const plain = others.map((value) => forAllText(path, value, spell) ?? spell.value(value))
  if (first === undefined) return { text: listed(plain, 'or'), isComplete: spell.isComplete }
  const text = [sharesText(first, steps, spell), ...plain].join(', or ')
  const common = wholeFlagClauses(first, spell, { stepAt: first.at }).join('; ')
  return { text, rest: `in each step of ${path}, ${common}`, isComplete: spell.isComplete }
}

export function listedStepsOf({ path, variant, percents }: FlagSteps): ListedFlag {
  const spell = new Speller()
  const name = spell.name(variant)
  return {
    text: `${name} for ${listed(percents.map(percentText), 'or')} of users`,
    rest: `a step of ${path} sets only the percentage of its rule for ${name}, or adds that rule. All else is as last approved, also after later changes of the flag`,
    isComplete: spell.isComplete,
  }
}

/** Returns a few words that tell one step or kill switch from the others of its flag. They are not complete. */
export function stepText(path: string, value: Json): string | undefined {
  const step = stepOf(path, value)
  const spell = new Speller()
  return step === undefined ? forAllText(path, value, spell) : sharesText(step, [step], spell)
}

function sharesText(first: FlagStep, steps: readonly FlagStep[], spell: Speller): string {
  const shares = listed(
    steps.map(({ percent }) => percentText(percent)),
    'or',
  )
  const rule = first.rules[first.at]
  if (rule === undefined) return shares
  const variant = isPlainOn(rule, first) ? '' : `${spell.name(rule.variant)} for `
  return `${variant}${shares} of ${spell.users(rule)}`
}

function variantForAll(path: string, value: Json): string | undefined {
  const ruled = readRuled(path, value)
  return ruled && onlyVariantOf(ruled)
}

function forAllText(path: string, value: Json, spell: Speller): string | undefined {
  const variant = variantForAll(path, value)
  return variant === undefined ? undefined : `${spell.name(variant)} for all users`
}
