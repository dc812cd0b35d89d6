/** Reads the strategies and variants of a flag of Unleash, as its SDK for Node.js evaluates them. */
import { numberIn } from '../../../base/numbers.js'
import { listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import type { Json } from '../../../core/signing/index.js'
import { ParseError } from '../settings/raw-value.js'
import { readJson } from '../settings/read-json.js'
import { allOf, anyOf, everybody, Inexpressible, oneOf, type ImportedAudience } from './audience.js'
import { divides, giving, type Branch, type ImportedFlagDraft } from './build-flag.js'
import { exactJsonOf, isExact, quoted, type ForeignMembers } from './foreign-file.js'
import { attributeFor, audienceOfConstraint, listIn, textsIn } from './unleash-constraints.js'

export interface Feature {
  readonly name: string
  readonly isEnabled: boolean
  readonly strategies: readonly ForeignMembers[]
  /** They count for the strategies that have none of their own. */
  readonly variants: readonly ForeignMembers[]
  readonly segments: ReadonlyMap<unknown, ForeignMembers>
}

const isInUse = (strategy: ForeignMembers): boolean => strategy['disabled'] !== true

export const hasVariants = ({ strategies, variants }: Feature): boolean =>
  variants.length > 0 ||
  strategies.some((one) => isInUse(one) && listOf(one['variants']).length > 0)

/** A flag without variants is what `isEnabled` gives, and one with variants what `getVariant` gives. Throws Inexpressible. */
export function draftOf(feature: Feature): ImportedFlagDraft {
  const placeOf = ({ sortOrder }: ForeignMembers): number =>
    typeof sortOrder === 'number' ? sortOrder : 0
  const inUse = feature.strategies.filter(isInUse).toSorted((a, b) => placeOf(a) - placeOf(b))
  if (feature.isEnabled && inUse.length === 0 && feature.strategies.length > 0)
    throw new Inexpressible('is on, and all its strategies are disabled')
  const strategies = inUse.length === 0 && feature.isEnabled ? [{ name: 'default' }] : inUse
  const isBoolean = !hasVariants(feature)
  const off = isBoolean ? 'off' : 'disabled'
  const values = new Map<string, Json>(
    isBoolean
      ? [
          ['on', true],
          [off, false],
        ]
      : [[off, null]],
  )
  const branches = strategies.flatMap((strategy) => {
    const rollout = rolloutOf(strategy, feature)
    return isBoolean
      ? { ...giving('on', everybody), ...rollout }
      : variantBranches(strategy, rollout, feature, values)
  })
  // Any strategy turns it on. With the percentages last, a user needs a targeting key only where it decides.
  if (isBoolean) branches.sort((a, b) => Number(a.percent < 100) - Number(b.percent < 100))
  const switchedTo = feature.isEnabled ? undefined : off
  return { variants: Object.fromEntries(values), otherwise: off, branches, switchedTo }
}

type Rollout = Omit<Branch, 'weights'>

function rolloutOf(strategy: ForeignMembers, { name: flag, segments }: Feature): Rollout {
  const name = strategy['strategyName'] ?? strategy['name']
  const parameters = membersOf(strategy['parameters'])
  const constraints = [
    ...listIn(strategy, 'constraints'),
    ...listIn(strategy, 'segments').flatMap((id) => constraintsOf(id, segments.get(id))),
  ]
  const audience = allOf(constraints.map((one) => audienceOfConstraint(membersOf(one))))
  const listed = (attribute: string, values: readonly string[]): Rollout => ({
    audience: allOf([audience, oneOf(attribute, values)]),
    percent: 100,
  })
  const itemsOf = (list: unknown): readonly string[] => textsIn(textsIn([list]).join().split(','))
  switch (name) {
    case 'default':
      return { audience, percent: 100 }
    case 'userWithId':
      return listed('targetingKey', itemsOf(parameters['userIds']))
    case 'remoteAddress': {
      const addresses = itemsOf(parameters['IPs'])
      const range = addresses.find((one) => one.includes('/'))
      if (range !== undefined)
        throw new Inexpressible(`has the range of addresses ${quoted(range)}`)
      return listed('remoteAddress', addresses)
    }
    case 'flexibleRollout': {
      const percent = percentIn(parameters['rollout'])
      const stickiness = textOf(parameters['stickiness'])
      if (percent < 100 || stickiness !== 'random') refuseStickiness(stickiness)
      if (stickiness === 'userId') refuseAllWithId(percent)
      return { audience, percent, seed: textOf(parameters['groupId']) || flag }
    }
    case 'gradualRolloutUserId': {
      const percent = percentIn(parameters['percentage'])
      refuseAllWithId(percent)
      return { audience, percent, seed: textOf(parameters['groupId']) }
    }
    default:
      throw new Inexpressible(`has the strategy ${quoted(name)}`)
  }
}

function constraintsOf(id: unknown, segment: ForeignMembers | undefined): readonly unknown[] {
  const constraints = segment?.['constraints']
  if (Array.isArray(constraints)) return constraints
  throw new Inexpressible(
    `uses the segment ${quoted(segment?.['name'] ?? id)}, whose conditions the file lacks. The answer of /api/client/features has them`,
  )
}

function percentIn(given: unknown): number {
  const [text = ''] = textsIn([given])
  const percent = numberIn(text) ?? -1
  if (percent < 0 || percent > 100) throw new Inexpressible(`has the percentage ${quoted(given)}`)
  // Unleash has a hundred buckets.
  return Math.floor(percent)
}

function refuseStickiness(stickiness: string): void {
  if (['', 'default', 'userId'].includes(stickiness)) return
  throw new Inexpressible(
    `has the stickiness ${quoted(stickiness)}, and percentages go only by targetingKey`,
  )
}

/** A rule for 100 % also takes the users without a targeting key. */
function refuseAllWithId(percent: number): void {
  if (percent < 100) return
  throw new Inexpressible(
    'is for all users who have a userId, which no rule can ask. If the others may get it too, set its stickiness to default',
  )
}

/** Adds the value of each variant to `values`. */
function variantBranches(
  strategy: ForeignMembers,
  rollout: Rollout,
  feature: Feature,
  values: Map<string, Json>,
): readonly Branch[] {
  const own = listOf(strategy['variants']).map(membersOf)
  const variants = own.length > 0 ? own : feature.variants
  const add = (name: string, value: Json): void => {
    if (values.has(name) && JSON.stringify(values.get(name)) !== JSON.stringify(value))
      throw new Inexpressible(`has two meanings for the variant ${quoted(name)}`)
    values.set(name, value)
  }
  if (variants.length === 0) {
    add('enabled', null)
    return [{ ...giving('enabled', everybody), ...rollout }]
  }
  const weights = new Map<string, number>()
  for (const variant of variants) {
    const { weight } = variant
    const name = textOf(variant['name'])
    if (typeof weight !== 'number' || weight < 0)
      throw new Inexpressible(`has the weight ${quoted(weight)}`)
    add(name, valueOf(variant))
    weights.set(name, (weights.get(name) ?? 0) + weight)
  }
  if (![...weights.values()].some((weight) => weight > 0))
    throw new Inexpressible('has variants without a weight')
  const split = { ...rollout, weights }
  if (divides({ ...split, percent: 100 })) {
    const ofStrategy = own.length > 0 ? textOf(membersOf(strategy['parameters'])['stickiness']) : ''
    refuseStickiness(textOf(variants[0]?.['stickiness']) || ofStrategy)
  }
  const overridden = variants.map((variant): Branch => ({
    ...giving(textOf(variant['name']), everybody),
    ...rollout,
    audience: allOf([rollout.audience, overridesOf(variant)]),
  }))
  return [...overridden, split]
}

const overridesOf = (variant: ForeignMembers): ImportedAudience =>
  anyOf(
    listOf(variant['overrides'])
      .map(membersOf)
      .map((one) => oneOf(attributeFor(one['contextName']), listOf(one['values']).map(textOf))),
  )

/** The value of a variant is its payload, or else its name. */
function valueOf({ name, payload }: ForeignMembers): Json {
  const { type, value } = membersOf(payload)
  if (value === undefined) return textOf(name)
  const [text = ''] = typeof value === 'string' ? [value] : textsIn([value])
  const parsed = type === 'number' ? numberIn(text) : type === 'json' ? jsonIn(text) : text
  if (parsed !== undefined) return parsed
  throw new Inexpressible(`has the payload ${quoted(value)}, which is no valid ${textOf(type)}`)
}

function jsonIn(text: string): Json | undefined {
  try {
    const value = exactJsonOf(readJson(text))
    return isExact(value) ? value : undefined
  } catch (thrown) {
    if (thrown instanceof ParseError) return undefined
    throw thrown
  }
}
