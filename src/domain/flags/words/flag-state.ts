/** Says who gets what from a flag as it is now. All texts are safe to print. */
import type { Json } from '../../../core/signing/index.js'
import { hasVariants, isForAll, isUnderFlags, readRuled, type FlagRule } from '../index.js'
import { Speller } from './speller.js'

const capitalised = (text: string): string => text.replace(/^[a-z]/, (first) => first.toUpperCase())

export const ruleText = (rule: FlagRule): string => capitalised(new Speller().rule(rule))

/** Returns a line for each rule that a user can reach, and one for the remaining users. Undefined for a malformed flag. */
export function flagStateTexts(path: string, value: Json): readonly string[] | undefined {
  if (typeof value === 'boolean') return [`${value ? 'On' : 'Off'} for all users`]
  const spell = new Speller()
  if (!hasVariants(value)) return [`All users get ${spell.value(value)}`]
  const flag = readRuled(path, value)?.flag
  if (flag === undefined) return undefined
  const { rules, otherwise } = flag
  const last = rules.findIndex(isForAll)
  const reached = last < 0 ? rules : rules.slice(0, last)
  const rest = spell.gets(rules[last]?.variant ?? otherwise)
  return [...reached.map(ruleText), `All ${reached.length === 0 ? '' : 'other '}users ${rest}`]
}

/** Returns one line for a flag with variants, or for the rules of one in a folder. Undefined for any other value. */
export function flagSummary(path: string, value: Json | undefined): string | undefined {
  const ruled = isUnderFlags(path) ? readRuled(path, value) : undefined
  if (ruled === undefined || value === undefined) return undefined
  const lines = ruled.flag ? flagStateTexts(path, value) : ruled.rules.map(ruleText)
  return lines?.length === 0 ? undefined : lines?.join('. ')
}

/** The same for the view of services, which has a value as JSON or a remark such as `(sealed)`. */
export function flagSummaryOfJson(path: string, json: string): string | undefined {
  try {
    return flagSummary(path, JSON.parse(json) as Json)
  } catch {
    return undefined
  }
}
