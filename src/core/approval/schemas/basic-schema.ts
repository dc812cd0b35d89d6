/** Checks a schema below feature level 12, where it has fewer keywords and no recursion. Results and texts are frozen. */
import { refusal, type Refusal } from '../../../base/errors.js'
import { isObject } from '../../../base/unknown-json.js'
import { fieldText } from '../../../base/refusals/approval-texts.js'
import type { Json, JsonObject } from '../../signing/json.js'
import { invalid, within, type FormCheck } from '../forms/shape.js'
import { limits } from '../limits.js'
import type { ValueSchema } from '../documents/types.js'
import { basicForms } from './keywords.js'

const reference: FormCheck = (value, at) =>
  typeof value === 'string' && referredName(value) !== null
    ? null
    : invalid(at, 'must be #/$defs/<name>: only schemas of this document can be meant')

const formOf = new Map<string, FormCheck>(Object.entries({ ...basicForms, $ref: reference }))

const noExpressions = fieldText.unsupported({ text: 'use enum, const, minLength and maxLength' })

/** Common JSON Schema keywords that these levels lack, with advice for each. */
const instead = new Map<string, string>([
  ['pattern', noExpressions],
  ['format', noExpressions],
  [
    'patternProperties',
    fieldText.unsupported({ text: 'use properties, additionalProperties and propertyNames' }),
  ],
  ['multipleOf', fieldText.unsupported({ text: 'use type integer, or enum' })],
  ['$id', 'is not read: a schema is named by its path'],
])

/** Checks one keyword's value. Nested schemas are checked separately. */
function checkKeyword(name: string, value: Json, at: string): Refusal | null {
  const form = formOf.get(name)
  if (form !== undefined) return form(value, at)
  return invalid(at, instead.get(name) ?? 'is not a known keyword')
}

/** Returns the name in a `$ref`, or null unless it refers to a definition in this document. */
function referredName(text: string): string | null {
  for (const start of ['#/$defs/', '#/definitions/']) {
    const name = text.slice(start.length)
    // `~` and `%` start escape sequences, which are not supported.
    const isPlain = name !== '' && !['/', '~', '%'].some((sign) => name.includes(sign))
    if (text.startsWith(start) && isPlain) return name
  }
  return null
}

function referred(root: ValueSchema, reference: string): ValueSchema | undefined {
  const name = referredName(reference)
  if (name === null || typeof root === 'boolean') return undefined
  const definitions = reference.startsWith('#/$defs/') ? root.$defs : root.definitions
  return definitions !== undefined && Object.hasOwn(definitions, name)
    ? definitions[name]
    : undefined
}

const holdsOne = ['items', 'additionalProperties', 'propertyNames', 'not', 'if', 'then', 'else']
const holdsSeveral = ['allOf', 'anyOf', 'oneOf']
const holdsNamed = ['properties', '$defs', 'definitions']

function listSubschemas(name: string, value: Json): readonly (readonly [string, Json])[] {
  if (holdsOne.includes(name)) return [[name, value]]
  if (holdsSeveral.includes(name)) {
    return (value as readonly Json[]).map((inner, i) => [`${name}[${i}]`, inner])
  }
  if (holdsNamed.includes(name)) {
    return Object.entries<Json>(value as JsonObject).map(([member, inner]) => [
      `${name}.${member}`,
      inner,
    ])
  }
  return []
}

/** Returns all errors of a schema, in written order. */
export function findBasicFaults(schema: Json, at: string): readonly Refusal[] {
  const faults = [...keywordFaults(schema, at)]
  if (faults.length > 0) return faults
  const reach = checkReach(schema as ValueSchema, at)
  return reach === null ? [] : [reach]
}

function* keywordFaults(schema: Json, at: string): Iterable<Refusal> {
  if (typeof schema === 'boolean') return
  if (!isObject(schema)) {
    yield invalid(at, 'must be a schema: an object, true or false')
    return
  }
  for (const [name, value] of Object.entries<Json>(schema)) {
    const fault = checkKeyword(name, value, within(at, name))
    if (fault !== null) yield fault
    else {
      for (const [place, inner] of listSubschemas(name, value)) {
        yield* keywordFaults(inner, within(at, place))
      }
    }
  }
}

/** Every `$ref` must resolve, and depth is bounded, so that no node overflows its stack where another does not. */
function checkReach(root: ValueSchema, at: string): Refusal | null {
  const heights = new Map<ValueSchema, number>()
  let missing: string | undefined
  const heightOf = (schema: ValueSchema, left: number): number => {
    if (typeof schema === 'boolean') return 1
    const known = heights.get(schema)
    if (known !== undefined) return known
    if (left === 0) return Infinity
    const inner = Object.entries(schema).flatMap(([name, value]) =>
      listSubschemas(name, value).map(([, one]) => one as ValueSchema),
    )
    if (schema.$ref !== undefined) {
      const definition = referred(root, schema.$ref)
      if (definition === undefined) missing ??= schema.$ref
      else inner.push(definition)
    }
    const height = inner.reduce((most, one) => Math.max(most, heightOf(one, left - 1)), 0) + 1
    heights.set(schema, height)
    return height
  }
  const height = heightOf(root, limits.schemaDepthMax)
  if (missing !== undefined) return invalid(within(at, missing), 'is referred to and not defined')
  if (height <= limits.schemaDepthMax) return null
  const message = `${at} refers to itself, or to schemas in schemas deeper than ${limits.schemaDepthMax}`
  return refusal('BODY_INVALID', message, { field: at })
}
