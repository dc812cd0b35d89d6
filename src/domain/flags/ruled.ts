/** Reads the two kinds of value that hold rules: a flag with variants, and the list of a flag that is stored as a folder. */
import { membersOf, textOf } from '../../base/unknown-json.js'
import type { Json, JsonObject } from '../../core/signing/index.js'
import { hasVariants, readTargeted, type FlagRule, type Targeted } from './flag.js'
import { flagOfRulesPath } from './places.js'

export interface Ruled {
  readonly rules: readonly FlagRule[]
  /** The same rules as they are stored. */
  readonly written: readonly JsonObject[]
  /** Absent for a list of rules. */
  readonly flag?: Targeted
}

/** Returns undefined for any other value, and for a malformed one. */
export function readRuled(path: string, value: Json | undefined): Ruled | undefined {
  if (hasVariants(value)) {
    const flag = readTargeted(value)
    if (typeof flag === 'string') return undefined
    return { rules: flag.rules, written: (value['rules'] ?? []) as readonly JsonObject[], flag }
  }
  if (!Array.isArray(value) || flagOfRulesPath(path) === undefined) return undefined
  const written = value as readonly JsonObject[]
  // The variants are at other paths, so every name counts as one.
  const names = ['', ...written.map((rule) => textOf(membersOf(rule)['variant']))]
  const variants = Object.fromEntries(names.map((name) => [name, null]))
  const read = readTargeted({ variants, otherwise: '', rules: written })
  return typeof read === 'string' ? undefined : { rules: read.rules, written }
}

/** Returns a value of the same kind with other rules. */
export function withRules(value: Json, rules: readonly JsonObject[]): Json {
  return hasVariants(value) ? { ...value, rules } : rules
}

/** Returns a rule that gives a variant its place among the shares. It takes nobody, even if its percentage is raised. */
export const placeKeeperOf = (variant: string): JsonObject => ({
  match: { nobody: [] },
  percent: 0,
  variant,
})

export function isPlaceKeeper({ match: [only, other], percent }: FlagRule): boolean {
  const isEmpty = only?.test === 'is' && !only.not && only.values.length === 0
  return isEmpty && only.attribute === 'nobody' && other === undefined && percent === 0
}

export const isForAll = ({ match, percent }: FlagRule): boolean =>
  match.length === 0 && percent === undefined

/** Returns the variant of a list that only gives all users one. That is the kill switch of a flag in a folder. */
export function onlyVariantOf({ rules: [rule, other], flag }: Ruled): string | undefined {
  const isOnly = flag === undefined && rule !== undefined && other === undefined
  return isOnly && isForAll(rule) ? rule.variant : undefined
}
