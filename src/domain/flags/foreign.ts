/** Recognises the flags of other products by their form. As plain values, programs would get their rules instead of a result. */
import { isObject, listOf, membersOf } from '../../base/unknown-json.js'

type Members = Readonly<Record<string, unknown>>

const hasAny = (value: unknown, ...names: readonly string[]): boolean =>
  names.some((name) => Object.hasOwn(membersOf(value), name))

/** An empty list counts. */
const isListOf = (value: unknown, ...names: readonly string[]): boolean =>
  Array.isArray(value) && listOf(value).every((item) => names.some((name) => hasAny(item, name)))

/** Each form needs more than one common word, so that ordinary settings have none. */
const forms = {
  flagd: (flag) => hasAny(flag, 'variants') && hasAny(flag, 'state', 'defaultVariant', 'targeting'),
  Unleash: (flag) =>
    (hasAny(flag, 'enabled') && isListOf(flag['strategies'], 'name', 'strategyName')) ||
    (hasAny(flag, 'featureName') && hasAny(flag, 'parameters', 'environment')),
  LaunchDarkly: (flag) =>
    Array.isArray(flag['variations']) &&
    hasAny(flag, 'fallthrough', 'offVariation', 'environments', 'on', 'kind'),
  'GO Feature Flag': (flag) =>
    (isObject(flag['variations']) && hasAny(flag, 'defaultRule', 'targeting')) ||
    ['true', 'false', 'default'].every((name) => hasAny(flag, name)),
  Flagsmith: (flag) =>
    hasAny(flag, 'feature_state_value', 'default_enabled') ||
    (hasAny(flag, 'enabled') && hasAny(flag['feature'], 'name')),
  GrowthBook: (flag) =>
    hasAny(flag, 'defaultValue') &&
    (Object.keys(flag).length === 1 ||
      hasAny(flag, 'valueType', 'environmentSettings') ||
      isListOf(flag['rules'], 'force', 'variations', 'condition', 'coverage')),
  Flipt: (flag) =>
    hasAny(flag, 'key') &&
    (['BOOLEAN_FLAG_TYPE', 'VARIANT_FLAG_TYPE'].some((type) => flag['type'] === type) ||
      isListOf(flag['rollouts'], 'segment', 'threshold')),
  Split: (flag) => hasAny(flag, 'defaultTreatment'),
  ConfigCat: (flag) => hasAny(flag, 'rolloutRules', 'rolloutPercentageItems'),
  PostHog: (flag) => hasAny(flag, 'active') && hasAny(flag['filters'], 'groups'),
  'Azure App Configuration': (flag) =>
    hasAny(flag, 'EnabledFor') || hasAny(flag['conditions'], 'client_filters'),
} satisfies Readonly<Record<string, (flag: Members) => boolean>>

export type Product = keyof typeof forms

/** Only our own flags have `otherwise`. */
export function productOf(value: unknown): Product | undefined {
  if (!isObject(value) || hasAny(value, 'otherwise')) return undefined
  return (Object.keys(forms) as Product[]).find((product) => forms[product](value))
}

/** Also finds a flag deep inside a value, as in a whole export. The variants of our own flags may be anything. */
export function productWithin(value: unknown): Product | undefined {
  if (typeof value !== 'object' || value === null || hasAny(value, 'otherwise')) return undefined
  let product = productOf(value)
  for (const inner of Object.values(value)) product ??= productWithin(inner)
  return product
}

export function foreignText(product: Product): string {
  const next =
    product === 'flagd' || product === 'Unleash'
      ? '`countersign import` converts a whole file of it that has nothing else.'
      : 'Write it with "variants", "otherwise" and "rules".'
  return `It has the form of ${product}, which is not evaluated here. ${next}`
}
