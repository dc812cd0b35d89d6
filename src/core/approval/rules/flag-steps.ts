/**
 * What a step of a flag must write. Nodes and verifiers compute it from a value that a quorum has signed, which is the
 * step's *base*. So these results must never change (docs/reference/standing-rules.md#steps-of-a-flag).
 */
import { isObject } from '../../../base/unknown-json.js'
import { canonicalText } from '../../signing/canonical-json.js'
import type { Json, JsonObject } from '../../signing/json.js'
import type { FlagSteps } from '../documents/types.js'
import { isList } from '../forms/shape.js'
import type { Path } from '../types.js'

/** A list is the rules of a flag that is stored as a folder. Returns undefined if the base is no flag with this variant. */
export function withShare(base: Json, variant: string, percent: number): Json | undefined {
  if (isList(base)) return rulesWithShare(base, variant, percent)
  const flag = typeof base === 'boolean' ? onOff : base
  if (!isObject(flag)) return undefined
  const { variants, rules = [] } = flag
  if (!isObject(variants) || !Object.hasOwn(variants, variant) || !isList(rules)) return undefined
  return { ...flag, rules: rulesWithShare(rules, variant, percent) }
}

const onOff: JsonObject = { variants: { on: true, off: false }, otherwise: 'off' }

function rulesWithShare(rules: readonly Json[], variant: string, percent: number): Json {
  const at = shareRuleOf(rules, variant)
  if (at < 0) return [...rules, { percent, variant }]
  return rules.map((rule, n) => (n === at ? { ...(rule as JsonObject), percent } : rule))
}

/** Returns the position of the rule whose percentage a step sets, or -1 if it appends one. */
export function shareRuleOf(rules: readonly Json[], variant: string): number {
  const isShare = (rule: Json): rule is JsonObject =>
    isObject(rule) &&
    rule['variant'] === variant &&
    Object.hasOwn(rule, 'percent') &&
    !keepsPlace(rule['match'])
  const general = rules.findLastIndex((rule) => isShare(rule) && isEmpty(rule['match']))
  return general < 0 ? rules.findLastIndex(isShare) : general
}

/** Such a rule only keeps the order of the shares. It takes nobody, whatever its percentage. */
const keepsPlace = (match: Json = {}): boolean =>
  isObject(match) && Object.hasOwn(match, 'nobody') && canonicalText(match) === '{"nobody":[]}'

const isEmpty = (match: Json = {}): boolean =>
  typeof match === 'object' && match !== null && Object.keys(match).length === 0

/** Reports whether the value is the base with one of the listed shares. */
export function isStepOn(
  { variant, percents }: FlagSteps,
  base: Json | undefined,
  value: Json,
): boolean {
  const rules = isObject(value) ? (value['rules'] ?? null) : value
  const rule = isList(rules) ? rules[shareRuleOf(rules, variant)] : undefined
  const percent = percents.find((one) => isObject(rule) && rule['percent'] === one)
  if (percent === undefined || base === undefined) return false
  const step = withShare(base, variant, percent)
  return step !== undefined && canonicalText(step) === canonicalText(value)
}

/** Returns the path without which this flag does not exist. One in a folder outlasts its rules. */
export const vitalPathOf = (path: Path): Path => path.replace(/\/rules$/, '/otherwise')
