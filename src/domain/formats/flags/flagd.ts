/** Reads a file of flagd. */
import { isObject, listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import type { JsonObject } from '../../../core/signing/index.js'
import { productOf } from '../../flags/index.js'
import { allOf, everybody, Inexpressible, type ImportedAudience } from './audience.js'
import { giving, isFinal, reachedAmong, type Branch, type ImportedFlagDraft } from './build-flag.js'
import { audienceOf, mayBeNull, operationIn, variableIn } from './flagd-conditions.js'
import { quoted, type ForeignFile, type ForeignMembers } from './foreign-file.js'

const topFields = ['$schema', '$evaluators', 'metadata', 'flags']

/** Returns undefined for any other document. */
export function readFlagd(document: ForeignMembers): ForeignFile | undefined {
  const given = document['flags']
  const flags = Array.isArray(given)
    ? listOf(given).map((flag) => [textOf(membersOf(flag)['key']), flag] as const)
    : Object.entries(membersOf(given))
  const isOfFlagd =
    Object.keys(document).every((name) => topFields.includes(name)) &&
    flags.every(([, flag]) => isObject(flag) && !('otherwise' in flag)) &&
    flags.some(([, flag]) => productOf(flag) === 'flagd')
  if (!isOfFlagd) return undefined
  const shared = membersOf(document['$evaluators'])
  return {
    product: 'flagd',
    flags: flags.map(([name, flag]) => ({
      name,
      draft: () => draftOf(membersOf(flag), shared),
      valueWhileOff: membersOf(flag)['state'] === 'DISABLED' ? null : undefined,
    })),
    notes: [],
  }
}

const flagFields = ['key', 'state', 'variants', 'defaultVariant', 'targeting', 'metadata']
/** flagd ignores these too. */
const remarkFields = ['description', '$comment']

/** Returns the variant for a result of the targeting. Throws Inexpressible. */
type VariantFor = (result: unknown) => string

function draftOf(flag: ForeignMembers, shared: ForeignMembers): ImportedFlagDraft {
  const { state, defaultVariant = null, targeting = null } = flag
  const other = Object.keys(flag).find((name) => ![...flagFields, ...remarkFields].includes(name))
  if (other !== undefined) throw new Inexpressible(`has the unknown field ${quoted(other)}`)
  if (state !== 'ENABLED' && state !== 'DISABLED')
    throw new Inexpressible('has no "state" that is ENABLED or DISABLED')
  const variants = membersOf(flag['variants'])
  let none = 'disabled'
  while (Object.hasOwn(variants, none)) none += '_'
  const variantFor = (result: unknown): string => {
    const given = result ?? defaultVariant
    if (given === null) return none
    const name = typeof given === 'string' ? given : quoted(given)
    if (Object.hasOwn(variants, name)) return name
    throw new Inexpressible(`gives ${quoted(given)}, which is none of its variants`)
  }
  const logic = isObject(targeting) && Object.keys(targeting).length === 0 ? null : targeting
  const branches = reachedAmong(branchesOf(resolved(logic, shared), everybody, variantFor))
  const last = branches.findLast((one) => isFinal(one) && one.weights.size === 1)
  const needsNone = state === 'DISABLED' || defaultVariant === null
  return {
    // Null gives a program its own default, as flagd does.
    variants: { ...(variants as JsonObject), ...(needsNone && { [none]: null }) },
    otherwise: [...(last?.weights.keys() ?? [])][0] ?? variantFor(null),
    branches,
    switchedTo: state === 'DISABLED' ? none : undefined,
  }
}

/** flagd's evaluators disagree about a shared condition that refers to another. */
function resolved(logic: unknown, shared: ForeignMembers | undefined): unknown {
  if (Array.isArray(logic)) return logic.map((one) => resolved(one, shared))
  if (!isObject(logic)) return logic
  const name = logic['$ref']
  if (typeof name !== 'string')
    return Object.fromEntries(Object.entries(logic).map(([at, one]) => [at, resolved(one, shared)]))
  if (shared !== undefined && Object.hasOwn(shared, name)) return resolved(shared[name], undefined)
  const why = shared === undefined ? 'from another of $evaluators' : 'which $evaluators lacks'
  throw new Inexpressible(`refers to ${quoted(name)}, ${why}`)
}

/** The branches give every user of the audience a variant, so later ones need not exclude them. */
function branchesOf(
  logic: unknown,
  audience: ImportedAudience,
  variantFor: VariantFor,
): readonly Branch[] {
  if (typeof logic !== 'object' || logic === null) return [giving(variantFor(logic), audience)]
  const { operator, operands = [] } = operationIn(logic) ?? {}
  if (operator === 'fractional') return [splitOf(operands, audience, variantFor)]
  if (operator === 'if') {
    const pairs = Array.from({ length: Math.floor(operands.length / 2) }, (_, at) => 2 * at)
    return [
      ...pairs.flatMap((at) =>
        branchesOf(operands[at + 1], allOf([audience, audienceOf(operands[at])]), variantFor),
      ),
      ...branchesOf(operands[2 * pairs.length] ?? null, audience, variantFor),
    ]
  }
  const chosen = allOf([audience, audienceOf(logic)])
  if (mayBeNull(logic) && variantFor(null) !== variantFor(false)) {
    throw new Inexpressible(
      'gives its default to a user without an attribute, and rules cannot ask for that',
    )
  }
  return [giving(variantFor(true), chosen), giving(variantFor(false), audience)]
}

function splitOf(
  operands: readonly unknown[],
  audience: ImportedAudience,
  variantFor: VariantFor,
): Branch {
  const [first, ...others] = operands
  const weights = new Map<string, number>()
  for (const bucket of Array.isArray(first) ? operands : others) {
    const [result, weight = 1, more] = listOf(bucket)
    const isWeight = typeof weight === 'number' && Number.isInteger(weight) && weight >= 0
    if (result === undefined || isObject(result) || !isWeight || more !== undefined)
      throw new Inexpressible(`has the share ${quoted(bucket)}, which is no variant with a weight`)
    const variant = variantFor(result)
    weights.set(variant, (weights.get(variant) ?? 0) + weight)
  }
  if (![...weights.values()].some((weight) => weight > 0))
    throw new Inexpressible('has a "fractional" without a weight')
  return { audience, percent: 100, weights, seed: Array.isArray(first) ? undefined : seedOf(first) }
}

/** Returns undefined if the flag's key is part of what is hashed, so that no other flag picks the same users. */
function seedOf(hashed: unknown): string | undefined {
  const { operator, operands = [] } = operationIn(hashed) ?? {}
  const parts = (operator === 'cat' ? operands : [hashed]).filter((one) => typeof one !== 'string')
  const names = parts.map((part) => variableIn(part) ?? quoted(part))
  const [by = 'a constant', other] = names.filter((name) => name !== '$flagd.flagKey')
  if (by !== 'targetingKey' || other !== undefined) {
    throw new Inexpressible(
      `divides users by ${by === 'targetingKey' ? other : by}, and percentages go only by targetingKey`,
    )
  }
  return names.includes('$flagd.flagKey') ? undefined : JSON.stringify(hashed)
}
