/** Turns what a person types for a flag, such as `50%` or the name of a variant, into the value to store. */
import { firstFew } from '../../base/wording.js'
import { withShare } from '../../core/approval/index.js'
import { canonicalText, type Json, type JsonObject } from '../../core/signing/index.js'
import { hasVariants, readTargeted, type Targeted } from './flag.js'
import { isUnderFlags, rulesPathOf } from './places.js'
import { isForAll, onlyVariantOf, readRuled } from './ruled.js'
import { stepOf, stepRulesOf } from './steps.js'

export interface StoredFlag {
  /** The path that words write: that of the flag, or that of its rules if it is stored as a folder. */
  readonly path: string
  /** The flag, or only its rules if it is stored as a folder. */
  readonly value: Json
  readonly flag: Targeted
  /** Set for a folder without `rules`. It has no steps, because a step needs a signed base. */
  readonly lacksRules?: true
}

/** Returns the flag that one value is. A boolean under `flags/` counts as one with the variants `on` and `off`. */
export function flagInValue(path: string, value: Json | undefined): StoredFlag | undefined {
  const isSwitch = typeof value === 'boolean' && isUnderFlags(path)
  const whole = isSwitch ? { variants: { on: true, off: false }, otherwise: 'off' } : value
  if (!hasVariants(whole)) return undefined
  const flag = readTargeted(whole)
  return typeof flag === 'string' ? undefined : { path, value: whole, flag }
}

/** `folder` is what readers make of the values under the path. */
export function flagInFolder(path: string, folder: JsonObject): StoredFlag | undefined {
  const flag = flagInValue(path, folder)?.flag
  if (flag === undefined) return undefined
  const { rules } = folder
  const stored = { path: rulesPathOf(path), value: rules ?? [], flag }
  return rules === undefined ? { ...stored, lacksRules: true } : stored
}

export function percentIn(word: string): number | undefined {
  const [, digits] = /^(\d+(?:\.\d+)?) ?%$/.exec(word) ?? []
  return digits === undefined ? undefined : Number(digits)
}

export type WordMeaning = { readonly kind: 'value'; readonly value: Json } | Refused

interface Refused {
  /** `unfit` is a plain value that the flag's readers do not expect. `refused` cannot be stored as it is meant. */
  readonly kind: 'unfit' | 'refused'
  readonly why: string
  readonly next: string
}

/** `plain` is what the word means at any other path. It never guesses between two meanings. */
export function meaningOfWord(stored: StoredFlag, word: string, plain: Json): WordMeaning {
  const { variants } = stored.flag
  const percent = percentIn(word)
  if (!Object.hasOwn(variants, word))
    return percent === undefined ? ofPlain(stored, word, plain) : ofPercent(stored, percent)
  const isOtherValue =
    typeof plain !== 'string' &&
    hasTypeOf(variants, plain) &&
    canonicalText(plain) !== canonicalText(variants[word] ?? null)
  return percent !== undefined || isOtherValue
    ? refused(`${word} is the name of a variant, and also has a meaning of its own.`, asJson)
    : ofVariant(stored, word)
}

const asJson = 'Write the whole value as JSON.'
const refused = (why: string, next: string): Refused => ({ kind: 'refused', why, next })
const isFolder = ({ value }: StoredFlag): boolean => Array.isArray(value)

function ofVariant(stored: StoredFlag, variant: string): WordMeaning {
  if (isFolder(stored)) return { kind: 'value', value: [{ variant }] }
  const { variants } = stored.flag
  const value = variants[variant] ?? null
  // Only the other variants tell programs that a whole number is a float.
  const isFraction = (one: Json): boolean => typeof one === 'number' && !Number.isInteger(one)
  if (Number.isInteger(value) && Object.values(variants).some(isFraction))
    return { kind: 'value', value: { variants, otherwise: variant } }
  return hasVariants(value)
    ? refused('Readers would take the value of this variant for a flag.', asJson)
    : { kind: 'value', value }
}

function ofPlain(stored: StoredFlag, word: string, plain: Json): WordMeaning {
  const { variants } = stored.flag
  const names = Object.keys(variants)
  const next = `Write a percentage such as 10%, or a variant: ${firstFew(names, 8, (name) => JSON.stringify(name).slice(1, -1))}.`
  if (isFolder(stored)) {
    const [only, other] = names.filter(
      (name) => canonicalText(variants[name] ?? null) === canonicalText(plain),
    )
    if (only !== undefined && other === undefined) return ofVariant(stored, only)
    const count = only === undefined ? 'no variant has' : 'several variants have'
    return refused(`The flag is stored as a folder, and ${count} the value ${word}.`, next)
  }
  // Programs that expect one of the variants would get the text "off".
  if ((word === 'on' || word === 'off') && !Object.values(variants).includes(word))
    return refused(`The flag has no variant ${word}.`, next)
  const same = Number.isInteger(plain) ? names.find((name) => variants[name] === plain) : undefined
  if (same !== undefined) return ofVariant(stored, same)
  if (hasVariants(plain) || hasTypeOf(variants, plain)) return { kind: 'value', value: plain }
  return {
    kind: 'unfit',
    why: `${word} is no variant of the flag, and no variant has a value of its type.`,
    next,
  }
}

const typeOf = (value: Json): string =>
  value === null ? 'null' : Array.isArray(value) ? 'list' : typeof value

const hasTypeOf = (variants: JsonObject, plain: Json): boolean =>
  Object.values(variants).some((value) => typeOf(value) === typeOf(plain))

function ofPercent(stored: StoredFlag, percent: number): WordMeaning {
  if (percent > 100) return refused('A percentage is at most 100.', 'Write one from 0% to 100%.')
  const variant = stepVariantOf(stored, percent)
  if (typeof variant !== 'string') return variant
  const value = withShare(stored.value, variant, percent)
  return value === undefined
    ? refused(`The flag has no variant ${variant} any more.`, asJson)
    : { kind: 'value', value }
}

/** Returns the variant whose share a percentage sets, or why there is none. `percent` is only for the advice. */
export function stepVariantOf({ path, value, flag }: StoredFlag, percent = 10): string | Refused {
  const known = stepOf(path, value)?.variant
  if (known !== undefined) return known
  if (stepRulesOf(flag.rules).length > 1) {
    return refused(
      'Several rules of the flag have a percentage, so it is not clear which one is meant.',
      `${asJson} A percentage alone needs exactly one rule with "percent" and without "match".`,
    )
  }
  const forAll = flag.rules.findIndex(isForAll)
  if (forAll >= 0) {
    return refused(
      `Rule ${forAll + 1} of the flag is for all users, so a percentage would reach nobody.`,
      flag.rules[forAll]?.variant === flag.otherwise
        ? `That rule keeps the flag off. To turn the later rules on, remove it. ${asJson}`
        : `Give that rule "percent": ${percent}, or remove it. ${asJson}`,
    )
  }
  const [variant, other] = Object.keys(flag.variants).filter((name) => name !== flag.otherwise)
  if (variant === undefined || other !== undefined) {
    return refused(
      'No rule of the flag has a percentage, and it is not clear which variant is meant.',
      `Add the rule {"percent": ${percent}, "variant": "NAME"} to the flag first.`,
    )
  }
  return variant
}

/** Returns the word that may stand for a value. Only {@link meaningOfWord} can tell whether it does. */
export function wordFor(path: string, value: Json): string | undefined {
  const step = stepOf(path, value)
  if (step !== undefined) return `${step.percent}%`
  const ruled = readRuled(path, value)
  return ruled && onlyVariantOf(ruled)
}
