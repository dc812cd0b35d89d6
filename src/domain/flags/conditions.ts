/**
 * The conditions of a rule. `match` is a list of them, or for short a mapping from attributes to their values.
 *
 *     [{ "attribute": "email", "endsWith": "@acme.com", "ignoreCase": true },
 *      { "attribute": "app", "version": { "atLeast": "2.1.0" } }]
 */
import { isObject } from '../../base/unknown-json.js'
import type { Json, JsonObject } from '../../core/signing/index.js'
import { scales, type ScaleName } from './scales.js'
import { comparable, type User } from './user.js'

/** Texts in one `startsWith`, `endsWith` or `contains` of a flag. Exceeded: the flag is malformed. Unlisted. See docs/reference/limits.md#flags-over-ofrep. */
export const partsOfTextsMax = 250

const textTests = {
  startsWith: (text: string, part: string): boolean => text.startsWith(part),
  endsWith: (text: string, part: string): boolean => text.endsWith(part),
  contains: (text: string, part: string): boolean => text.includes(part),
}

/** Each takes the result of comparing the attribute with the bound. */
const boundTests = {
  atLeast: (order: number): boolean => order >= 0,
  above: (order: number): boolean => order > 0,
  atMost: (order: number): boolean => order <= 0,
  below: (order: number): boolean => order < 0,
}

export type BoundName = keyof typeof boundTests
export type Bound = readonly [name: BoundName, value: Json]

interface Common {
  readonly attribute: string
  /** The condition then holds exactly if the test fails, so also for a user without the attribute. */
  readonly not: boolean
}

export interface ValuesCondition extends Common {
  readonly test: 'is' | keyof typeof textTests
  /** One of them must fit. */
  readonly values: readonly Json[]
  readonly ignoreCase: boolean
}

export interface RangeCondition extends Common {
  readonly test: ScaleName
  /** All of them must hold. A lower one comes first. */
  readonly bounds: readonly Bound[]
}

export type Condition = ValuesCondition | RangeCondition

export const isOneOf = (attribute: string, values: readonly Json[]): ValuesCondition => ({
  attribute,
  not: false,
  test: 'is',
  values,
  ignoreCase: false,
})

/** Reports whether the condition looks for exactly the values that it lists. */
export const isExact = (condition: Condition): condition is ValuesCondition =>
  condition.test === 'is' && !condition.ignoreCase

/** Reports whether the mapping can say it. */
export const isShort = (condition: Condition): boolean => isExact(condition) && !condition.not

const listOf = (value: Json): readonly Json[] =>
  Array.isArray(value) ? (value as readonly Json[]) : [value]

/** Returns an error message if it is malformed. `rule` is its place, such as `rules[0]`. */
export function readMatch(match: Json, rule: string): readonly Condition[] | string {
  if (isObject(match))
    return Object.entries(match).map(([attribute, value]) => isOneOf(attribute, listOf(value)))
  if (!Array.isArray(match) || match.length === 0 || !match.every(isObject))
    return `"match" of ${rule} must be an object that maps attributes to values, or a list of conditions.`
  const conditions: Condition[] = []
  for (const [at, written] of (match as readonly JsonObject[]).entries()) {
    const condition = readCondition(written)
    if (typeof condition === 'string') return `In ${rule}.match[${at}], ${condition}.`
    conditions.push(condition)
  }
  return conditions
}

const testNames = ['is', ...Object.keys(textTests), ...Object.keys(scales)]

/** Returns a clause that says what is wrong, if anything is. */
export function readCondition(written: JsonObject): Condition | string {
  const { attribute, not = false, ignoreCase = false, ...tests } = written
  if (typeof attribute !== 'string' || attribute === '') return '"attribute" must name an attribute'
  if (typeof not !== 'boolean' || typeof ignoreCase !== 'boolean')
    return '"not" and "ignoreCase" must be true or false'
  const [name = '', other] = Object.keys(tests)
  const operand = tests[name] ?? null
  if (other !== undefined || !testNames.includes(name))
    return `there must be exactly one of ${testNames.join(', ')}`
  if (name in scales) {
    const test = name as ScaleName
    const bounds = ignoreCase ? '"ignoreCase" is only for texts' : readBounds(test, operand)
    return typeof bounds === 'string' ? bounds : { attribute, not, test, bounds }
  }
  const test = name as ValuesCondition['test']
  const values = listOf(operand)
  const isText = (value: Json): boolean => typeof comparable(value) === 'string' && value !== ''
  if (test !== 'is' && (values.length > partsOfTextsMax || !values.every(isText)))
    return `"${test}" must be a text, or a list of at most ${partsOfTextsMax} texts`
  return { attribute, not, test, values, ignoreCase }
}

function readBounds(scale: ScaleName, written: Json): readonly Bound[] | string {
  const given = isObject(written) ? written : {}
  const bounds = (Object.keys(boundTests) as BoundName[]).flatMap((name): Bound[] =>
    given[name] === undefined ? [] : [[name, given[name]]],
  )
  if (bounds.length === 0 || bounds.length < Object.keys(given).length)
    return `"${scale}" must be an object with some of ${Object.keys(boundTests).join(', ')}`
  const wrong = bounds.find(([, value]) => !scales[scale].isBound(value))
  return wrong === undefined ? bounds : `a bound must be ${scales[scale].boundText}`
}

/** Reads the condition once, so that a test takes no longer for a list of many customers. */
export function testOf(condition: Condition): (user: User) => boolean {
  const { attribute, not } = condition
  if (isExact(condition)) {
    const accepted = new Set(condition.values.map(comparable))
    return (user) => user.has(attribute, accepted) !== not
  }
  const passes = 'bounds' in condition ? rangeTestOf(condition) : textTestOf(condition)
  return (user) => passes(user) !== not
}

function rangeTestOf({ attribute, test, bounds }: RangeCondition): (user: User) => boolean {
  const scale = scales[test]
  const { read } = scale
  const limits = bounds.map(([name, value]) => ({ holds: boundTests[name], point: read(value) }))
  const isWithin = (given: unknown): boolean =>
    limits.every(({ holds, point }) => holds(scale.compare(given, point)))
  return (user) => user.read(attribute, read).some(isWithin)
}

function exactText(value: unknown): string | undefined {
  const text = comparable(value)
  return typeof text === 'string' ? text : undefined
}

const lowerText = (value: unknown): string | undefined => exactText(value)?.toLowerCase()

function textTestOf(condition: ValuesCondition): (user: User) => boolean {
  const { attribute, test, values, ignoreCase } = condition
  const read = ignoreCase ? lowerText : exactText
  const parts = values.flatMap((value) => read(value) ?? [])
  const whole = new Set(parts)
  const fits = (text: string): boolean =>
    test === 'is' ? whole.has(text) : parts.some((part) => textTests[test](text, part))
  return (user) => user.read(attribute, read).some(fits)
}
