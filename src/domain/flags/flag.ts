/**
 * A flag is any value. An object with `variants` differs by user: the first matching rule chooses
 * the variant, else `otherwise` does.
 *
 *     { "variants": { "on": true, "off": false }, "otherwise": "off",
 *       "rules": [{ "match": { "country": ["de", "at"] }, "percent": 10, "variant": "on" }] }
 */
import { isObject } from '../../base/unknown-json.js'
import type { Json, JsonObject } from '../../core/signing/index.js'
import { readMatch, type Condition } from './conditions.js'

/** The folder under a service's prefix that has its flags. */
export const flagsFolder = 'flags/'
/** The folder beside it. Where a flag's key is `true` in it, an edge gives that flag's results to anybody. */
export const publicFlagsFolder = 'public-flags/'

export interface FlagRule {
  readonly variant: string
  /** All of them must hold. */
  readonly match: readonly Condition[]
  /** The share of matching users that get the variant. Undefined means all. */
  readonly percent: number | undefined
}

export interface Targeted {
  readonly variants: JsonObject
  readonly otherwise: string
  readonly rules: readonly FlagRule[]
}

export const hasVariants = (value: Json | undefined): value is JsonObject =>
  isObject(value) && Object.hasOwn(value, 'variants')

/** Returns an error message if the flag is malformed. */
export function readTargeted({
  variants,
  otherwise,
  rules = [],
  ...others
}: JsonObject): Targeted | string {
  const [unknown] = Object.keys(others)
  if (unknown !== undefined) return `Unknown field "${unknown}" in a flag with variants.`
  if (!isObject(variants)) return '"variants" must be an object that maps names to values.'
  const isVariant = (name: Json | undefined): name is string =>
    typeof name === 'string' && Object.hasOwn(variants, name)
  if (!isVariant(otherwise)) return '"otherwise" must name one of the variants.'
  if (!Array.isArray(rules)) return '"rules" must be a list.'
  const read: FlagRule[] = []
  for (const [n, rule] of (rules as readonly Json[]).entries()) {
    if (!isObject(rule)) return `rules[${n}] must be an object.`
    const { variant, match = {}, percent, ...more } = rule
    const [unknownField] = Object.keys(more)
    if (unknownField !== undefined) return `Unknown field "${unknownField}" in rules[${n}].`
    if (!isVariant(variant)) return `"variant" of rules[${n}] must name one of the variants.`
    const conditions = readMatch(match, `rules[${n}]`)
    if (typeof conditions === 'string') return conditions
    if (percent !== undefined && !isPercent(percent)) {
      return `"percent" of rules[${n}] must be a number from 0 to 100.`
    }
    read.push({ variant, percent, match: conditions })
  }
  return { variants, otherwise, rules: read }
}

function isPercent(value: Json): value is number {
  return typeof value === 'number' && value >= 0 && value <= 100
}

export const flagFoldersOf = (prefixes: readonly string[]): readonly string[] =>
  prefixes.flatMap((prefix) => [prefix + flagsFolder, prefix + publicFlagsFolder])
