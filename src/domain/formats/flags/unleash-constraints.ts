/** Reads a constraint of Unleash. */
import parse from 'semver/functions/parse.js'
import { numberIn } from '../../../base/numbers.js'
import { textOf } from '../../../base/unknown-json.js'
import { allBut, Inexpressible, nobody, oneOf, type ImportedAudience } from './audience.js'
import { quoted, type ForeignMembers } from './foreign-file.js'

export const attributeFor = (field: unknown): string =>
  field === 'userId' ? 'targetingKey' : textOf(field)

/** Unleash has only texts, but YAML reads 4711 as a number. Its SDKs trim them, and ignore empty ones. */
export const textsIn = (values: readonly unknown[]): readonly string[] =>
  values
    .map((one) => (['object', 'undefined'].includes(typeof one) ? '' : String(one).trim()))
    .filter((text) => text !== '')

/** To take anything else for an empty list could turn a flag on for everybody. */
export function listIn(members: ForeignMembers, name: string): readonly unknown[] {
  const list = members[name] ?? []
  if (Array.isArray(list)) return list
  throw new Inexpressible(`has "${name}" that are no list`)
}

const textTests: ReadonlyMap<string, string> = new Map([
  ['STR_STARTS_WITH', 'startsWith'],
  ['STR_ENDS_WITH', 'endsWith'],
  ['STR_CONTAINS', 'contains'],
])

const bounds: ReadonlyMap<string, readonly string[]> = new Map([
  ['EQ', ['atLeast', 'atMost']],
  ['GT', ['above']],
  ['GTE', ['atLeast']],
  ['LT', ['below']],
  ['LTE', ['atMost']],
])

/** Throws Inexpressible. */
export function audienceOfConstraint(constraint: ForeignMembers): ImportedAudience {
  const audience = audienceOfTest(constraint)
  return constraint['inverted'] === true ? allBut(audience) : audience
}

function audienceOfTest(constraint: ForeignMembers): ImportedAudience {
  const operator = textOf(constraint['operator'])
  const attribute = attributeFor(constraint['contextName'])
  const values = textsIn(listIn(constraint, 'values'))
  if (operator.startsWith('DATE_'))
    throw new Inexpressible('depends on the time, and rules have no clock')
  // Unleash ignores `caseInsensitive` for these two.
  if (operator === 'IN') return oneOf(attribute, values)
  if (operator === 'NOT_IN') return allBut(oneOf(attribute, values))
  const test = textTests.get(operator)
  if (test !== undefined) {
    const ignoreCase = constraint['caseInsensitive'] === true && { ignoreCase: true }
    return values.length === 0 ? nobody : [[{ attribute, [test]: values, ...ignoreCase }]]
  }
  const [, scale, comparison = ''] = /^(NUM|SEMVER)_(\w+)$/.exec(operator) ?? []
  const names = bounds.get(comparison)
  if (names === undefined) throw new Inexpressible(`has the operator ${quoted(operator)}`)
  const [text = ''] = textsIn([constraint['value']])
  const limit = scale === 'NUM' ? numberIn(text) : parse(text)?.version
  if (limit === undefined) throw new Inexpressible(`has ${operator} with the value ${quoted(text)}`)
  const range = Object.fromEntries(names.map((name) => [name, limit]))
  return [[{ attribute, [scale === 'NUM' ? 'number' : 'version']: range }]]
}
