import { refusal, type Refusal } from '../../base/errors.js'
import { isObject } from '../../base/unknown-json.js'
import { fieldText } from '../../base/refusals/approval-texts.js'
import {
  depthOf,
  isWellFormed,
  valueDepthMax,
  type Json,
  type JsonObject,
} from '../../signing/index.js'
import { glob, parsedGlobs } from '../forms/path.js'
import {
  anyJson,
  integer,
  invalid,
  isList,
  itself,
  object,
  oneOf,
  required,
  text,
  uniqueListOf,
  within,
  type Check,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import type { SchemaDocument, ValueSchema } from '../documents/types.js'
import type { Glob } from '../types.js'

/** Keywords that could take more than linear time, or differ between libraries or builds, are left out. */
export type SchemaKeywords = Exclude<ValueSchema, boolean>

const note = text(limits.bodyBytesMax)
const count = integer()
const typeName = oneOf('array', 'boolean', 'integer', 'null', 'number', 'object', 'string')

const number: Check = (value, at) =>
  typeof value === 'number' ? null : invalid(at, 'must be a number')

const flag: Check = (value, at) =>
  typeof value === 'boolean' ? null : invalid(at, 'must be true or false')

const list: Check = (value, at) => (isList(value) ? null : invalid(at, 'must be an array'))

const choices: Check = (value, at) =>
  isList(value) && value.length > 0 ? null : invalid(at, 'must be an array with at least one value')

const types: Check = (value, at) =>
  (isList(value) ? uniqueListOf(typeName, itself, { min: 1, max: 7 }) : typeName)(value, at)

const memberName: Check = (value, at) =>
  typeof value === 'string' && isWellFormed(value)
    ? null
    : invalid(at, 'must be the name of a member')

const schema: Check = (value, at) =>
  typeof value === 'boolean' || isObject(value)
    ? null
    : invalid(at, 'must be a schema: an object, true or false')

const schemas: Check = (value, at) =>
  isList(value) && value.length > 0 ? null : invalid(at, 'must be an array of at least one schema')

const namedSchemas: Check = (value, at) =>
  isObject(value) ? null : invalid(at, 'must be an object of schemas by name')

const reference: Check = (value, at) =>
  typeof value === 'string' && referredName(value) !== null
    ? null
    : invalid(at, 'must be #/$defs/<name>: only schemas of this document can be meant')

const names = uniqueListOf(memberName, itself, { max: limits.schemaNamesMax })

const forms: { readonly [K in keyof Required<SchemaKeywords>]: Check } = {
  $schema: note,
  $comment: note,
  title: note,
  description: note,
  default: anyJson,
  examples: list,
  deprecated: flag,
  'x-replaced-by': text(limits.schemaReplacedByBytesMax, { min: 1 }),
  $defs: namedSchemas,
  definitions: namedSchemas,
  $ref: reference,
  type: types,
  enum: choices,
  const: anyJson,
  minimum: number,
  maximum: number,
  exclusiveMinimum: number,
  exclusiveMaximum: number,
  minLength: count,
  maxLength: count,
  minItems: count,
  maxItems: count,
  uniqueItems: flag,
  items: schema,
  minProperties: count,
  maxProperties: count,
  required: names,
  properties: namedSchemas,
  additionalProperties: schema,
  propertyNames: schema,
  allOf: schemas,
  anyOf: schemas,
  oneOf: schemas,
  not: schema,
  if: schema,
  then: schema,
  else: schema,
}

const formOf = new Map<string, Check>(Object.entries(forms))

const noExpressions = fieldText.unsupported({ text: 'use enum, const, minLength and maxLength' })

/** Common JSON Schema keywords that are not supported, with advice for each. */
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

export function referred(root: ValueSchema, reference: string): ValueSchema | undefined {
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

function schemasIn(name: string, value: Json): readonly (readonly [string, Json])[] {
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
export function schemaFaultsOf(schema: Json, at: string): readonly Refusal[] {
  if (depthOf(schema) > valueDepthMax) return [invalid(at, 'is nested too deep')]
  const faults = [...keywordFaults(schema, at)]
  if (faults.length > 0) return faults
  const reach = checkReach(schema as ValueSchema, at)
  return reach === null ? [] : [reach]
}

const valueSchema: Check = (schema, at) => schemaFaultsOf(schema, at)[0] ?? null

const bindingGlob: Check = (value, at) =>
  glob(value, at) ?? (isOnlySystem(value as Glob) ? invalid(at, fieldText.schemaUnderSys) : null)

function isOnlySystem(text: Glob): boolean {
  const [first] = parsedGlobs([text])[0] ?? []
  return first?.kind === 'literal' && first.text === 'sys'
}

/** The document at `/sys/schemas/<name>`. */
export const schemaDocument: Check = object<SchemaDocument>({
  paths: required(uniqueListOf(bindingGlob, itself, { min: 1, max: limits.globsPerRuleMax })),
  schema: required(valueSchema),
})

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
      for (const [place, inner] of schemasIn(name, value)) {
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
      schemasIn(name, value).map(([, one]) => one as ValueSchema),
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
