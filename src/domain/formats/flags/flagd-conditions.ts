/** Reads a condition of flagd, which is JsonLogic with a few further operators. */
import coerce from 'semver/functions/coerce.js'
import parse from 'semver/functions/parse.js'
import { isObject, listOf } from '../../../base/unknown-json.js'
import type { Json } from '../../../core/signing/index.js'
import {
  allBut,
  allOf,
  anyOf,
  everybody,
  Inexpressible,
  nobody,
  oneOf,
  type ImportedAudience,
} from './audience.js'
import { quoted } from './foreign-file.js'

export interface FlagdOperation {
  readonly operator: string
  readonly operands: readonly unknown[]
}

export function operationIn(logic: unknown): FlagdOperation | undefined {
  const [first, other] = isObject(logic) ? Object.entries(logic) : []
  if (first === undefined || other !== undefined) return undefined
  const [operator, given] = first
  return { operator, operands: Array.isArray(given) ? given : [given] }
}

/** Returns the name in `{"var": NAME}`. */
export function variableIn(logic: unknown): string | undefined {
  const { operator, operands: [name, ...more] = [] } = operationIn(logic) ?? {}
  return operator === 'var' && typeof name === 'string' && more.length === 0 ? name : undefined
}

const unknownCondition = (logic: unknown): Inexpressible =>
  new Inexpressible(`has the condition ${quoted(logic)}, which no rule can say`)

/** Returns the users for whom it is truthy. Throws Inexpressible. */
export function audienceOf(logic: unknown): ImportedAudience {
  if (typeof logic === 'boolean') return logic ? everybody : nobody
  const { operator = '', operands = [] } = operationIn(logic) ?? {}
  const [first] = operands
  if (operator === 'and' && operands.length > 0) return allOf(operands.map(audienceOf))
  if (operator === 'or') return anyOf(operands.map(audienceOf))
  if (operator === '!!' && operands.length === 1) return audienceOf(first)
  if (operator === '!' && operands.length === 1) return allBut(audienceOf(first))
  const audience = testOf(operator, operands)
  if (audience === undefined) throw unknownCondition(logic)
  return audience
}

/** Reports whether the condition gives null instead of false for a user who lacks its attribute. */
export function mayBeNull(logic: unknown): boolean {
  const { operator = '', operands = [] } = operationIn(logic) ?? {}
  if (operator === 'and' || operator === 'or') return operands.some(mayBeNull)
  return ['starts_with', 'ends_with', 'sem_ver'].includes(operator)
}

function testOf(operator: string, operands: readonly unknown[]): ImportedAudience | undefined {
  const [a, b, c] = operands
  if (operands.length === 3) {
    if (operator === 'sem_ver') return versionTest(a, b, c)
    if (operator !== '<' && operator !== '<=') return undefined
    const lower = numberTest(operator, a, b)
    const upper = numberTest(operator, b, c)
    return lower && upper && allOf([lower, upper])
  }
  if (operands.length !== 2) return undefined
  switch (operator) {
    case '==':
    case '===':
      return equalityTest(a, b, operator === '===')
    case '!=':
    case '!==': {
      const equal = equalityTest(a, b, operator === '!==')
      return equal && allBut(equal)
    }
    case 'in':
      return memberTest(a, b)
    case 'starts_with':
      return textTest('startsWith', attributeIn(a), b)
    case 'ends_with':
      return textTest('endsWith', attributeIn(a), b)
    default:
      return numberTest(operator, a, b)
  }
}

function attributeIn(logic: unknown): string | undefined {
  const name = variableIn(logic)
  if (name === '$flagd.timestamp')
    throw new Inexpressible('depends on the time, and rules have no clock')
  if (name?.includes('.') === true)
    throw new Inexpressible(`reads ${quoted(name)}, and rules do not look inside an attribute`)
  return name === '' ? undefined : name
}

function valueIn(logic: unknown): Json | undefined {
  if (typeof logic === 'bigint') return String(logic)
  return typeof logic === 'string' || typeof logic === 'number' || typeof logic === 'boolean'
    ? logic
    : undefined
}

function equalityTest(a: unknown, b: unknown, isStrict: boolean): ImportedAudience | undefined {
  const attribute = attributeIn(a) ?? attributeIn(b)
  const value = valueIn(a) ?? valueIn(b)
  if (attribute === undefined || value === undefined) return undefined
  if (!isStrict && (value === 0 || value === false)) {
    throw new Inexpressible(
      `compares ${quoted(attribute)} loosely with ${value}, which may or may not hold for a user without it. Write === or !==`,
    )
  }
  return oneOf(attribute, [value])
}

/** Only these are surely texts. For a list, `in` looks for a whole item. */
const textAttributes = ['targetingKey', 'email']

function memberTest(item: unknown, within: unknown): ImportedAudience | undefined {
  const whole = attributeIn(within)
  if (whole !== undefined && valueIn(item) !== undefined) {
    if (textAttributes.includes(whole)) return textTest('contains', whole, item)
    throw new Inexpressible(
      `looks for ${quoted(item)} in ${quoted(whole)}. That is "contains" for a text and "is" for a list, and the file does not say which it is`,
    )
  }
  const attribute = attributeIn(item)
  const values = listOf(within).map(valueIn)
  const isList = Array.isArray(within) && values.every((value) => value !== undefined)
  return attribute !== undefined && isList ? oneOf(attribute, values) : undefined
}

function textTest(
  test: string,
  attribute: string | undefined,
  text: unknown,
): ImportedAudience | undefined {
  if (attribute === undefined || typeof text !== 'string' || text === '') return undefined
  return [[{ attribute, [test]: text }]]
}

interface Comparison {
  readonly bound: string
  /** The operator with its operands swapped. */
  readonly swapped: string
  readonly opposite: string
  readonly holdsForZero: (limit: number) => boolean
}

const comparisons: ReadonlyMap<unknown, Comparison> = new Map([
  ['<', { bound: 'below', swapped: '>', opposite: 'atLeast', holdsForZero: (n) => n > 0 }],
  ['<=', { bound: 'atMost', swapped: '>=', opposite: 'above', holdsForZero: (n) => n >= 0 }],
  ['>', { bound: 'above', swapped: '<', opposite: 'atMost', holdsForZero: (n) => n < 0 }],
  ['>=', { bound: 'atLeast', swapped: '<=', opposite: 'below', holdsForZero: (n) => n <= 0 }],
] satisfies [string, Comparison][])

function numberTest(operator: string, a: unknown, b: unknown): ImportedAudience | undefined {
  const comparison = comparisons.get(operator)
  if (comparison === undefined) return undefined
  if (typeof a === 'number' && isObject(b)) return numberTest(comparison.swapped, b, a)
  const attribute = attributeIn(a)
  if (attribute === undefined || typeof b !== 'number') return undefined
  // JsonLogic takes a missing attribute for 0.
  return comparison.holdsForZero(b)
    ? allBut([[{ attribute, number: { [comparison.opposite]: b } }]])
    : [[{ attribute, number: { [comparison.bound]: b } }]]
}

function versionTest(a: unknown, operator: unknown, b: unknown): ImportedAudience | undefined {
  const comparison = comparisons.get(operator)
  if (typeof a === 'string' && isObject(b))
    return versionTest(b, comparison?.swapped ?? operator, a)
  const attribute = attributeIn(a)
  const text = typeof b === 'string' || typeof b === 'number' ? String(b).replace(/^v/i, '') : ''
  const given = /^\d+(\.\d+)?$/.test(text) ? coerce(text) : parse(text)
  if (attribute === undefined || given === null) return undefined
  const { version, major, minor } = given
  const within = (bounds: Record<string, string>): ImportedAudience => [
    [{ attribute, version: bounds }],
  ]
  switch (operator) {
    case '=':
      return within({ atLeast: version, atMost: version })
    case '!=':
      return anyOf([within({ below: version }), within({ above: version })])
    // Unlike npm, flagd compares only the first numbers. The prerelease 0 comes before all others.
    case '^':
      return within({ atLeast: `${major}.0.0-0`, below: `${major + 1}.0.0-0` })
    case '~':
      return within({ atLeast: `${major}.${minor}.0-0`, below: `${major}.${minor + 1}.0-0` })
    default:
      return comparison && within({ [comparison.bound]: version })
  }
}
