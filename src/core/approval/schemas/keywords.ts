/** The keywords of JSON Schema that nodes know, and the form of each one's value. */
import { isObject } from '../../../base/unknown-json.js'
import { isWellFormed, type Json, type JsonObject } from '../../signing/json.js'
import {
  anyJson,
  integer,
  invalid,
  isList,
  itself,
  listOf,
  oneOf,
  text,
  uniqueListOf,
  within,
  type FormCheck,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import type { ValueSchema } from '../documents/types.js'
import { cut } from './fault-text.js'
import { parsePattern } from './patterns/parse-pattern.js'

export type SchemaKeywords = Exclude<ValueSchema, boolean>

const note = text(limits.bodyBytesMax)
const count = integer()
const typeName = oneOf('array', 'boolean', 'integer', 'null', 'number', 'object', 'string')

const number: FormCheck = (value, at) =>
  typeof value === 'number' ? null : invalid(at, 'must be a number')

const flag: FormCheck = (value, at) =>
  typeof value === 'boolean' ? null : invalid(at, 'must be true or false')

const list: FormCheck = (value, at) => (isList(value) ? null : invalid(at, 'must be an array'))

const choices: FormCheck = (value, at) =>
  isList(value) && value.length > 0 ? null : invalid(at, 'must be an array with at least one value')

const types: FormCheck = (value, at) =>
  (isList(value) ? uniqueListOf(typeName, itself, { min: 1, max: 7 }) : typeName)(value, at)

const memberName: FormCheck = (value, at) =>
  typeof value === 'string' && isWellFormed(value)
    ? null
    : invalid(at, 'must be the name of a member')

const schema: FormCheck = (value, at) =>
  typeof value === 'boolean' || isObject(value)
    ? null
    : invalid(at, 'must be a schema: an object, true or false')

const schemas: FormCheck = (value, at) =>
  isList(value) && value.length > 0 ? null : invalid(at, 'must be an array of at least one schema')

const namedSchemas: FormCheck = (value, at) =>
  isObject(value) ? null : invalid(at, 'must be an object of schemas by name')

const names = uniqueListOf(memberName, itself, { max: limits.schemaNamesMax })

/** The keywords of feature level 5, apart from `$ref`. Their forms and texts never change. */
export const basicForms = {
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

const anyText: FormCheck = (value, at) =>
  typeof value === 'string' ? null : invalid(at, 'must be text')

const pattern: FormCheck = (value, at) => {
  if (typeof value !== 'string') return anyText(value, at)
  const parsed = parsePattern(value)
  return parsed.kind === 'ok' ? null : invalid(at, parsed.why)
}

const nameList = listOf(memberName, { max: limits.schemaNamesMax })

/** Draft 4 writes `exclusiveMinimum: true` beside `minimum`. */
const bound: FormCheck = (value, at) => (typeof value === 'boolean' ? null : number(value, at))

/** An object whose members all pass `check`. */
function byName(
  check: (name: string, value: Json, at: string) => ReturnType<FormCheck>,
): FormCheck {
  return (value, at) => {
    if (!isObject(value)) return invalid(at, 'must be an object')
    for (const [name, member] of Object.entries<Json>(value)) {
      const fault = check(name, member, within(at, cut(name)))
      if (fault !== null) return fault
    }
    return null
  }
}

/** The keywords from feature level 12 on. They accept all that {@link basicForms} do. */
const forms: { readonly [K in keyof Required<SchemaKeywords>]: FormCheck } = {
  ...basicForms,
  $comment: anyJson,
  description: anyJson,
  examples: anyJson,
  $id: anyText,
  $anchor: anyText,
  $dynamicAnchor: anyText,
  $recursiveAnchor: flag,
  $ref: anyText,
  $dynamicRef: anyText,
  $recursiveRef: oneOf('#'),
  enum: list,
  exclusiveMinimum: bound,
  exclusiveMaximum: bound,
  multipleOf: (value, at) =>
    typeof value === 'number' && value > 0 ? null : invalid(at, 'must be a number above 0'),
  pattern,
  format: anyText,
  items: (value, at) => (isList(value) ? null : schema(value, at)),
  prefixItems: list,
  additionalItems: schema,
  unevaluatedItems: schema,
  contains: schema,
  minContains: count,
  maxContains: count,
  required: (value, at) =>
    typeof value === 'boolean'
      ? invalid(at, 'must be an array of names: list this member in `required` of its object')
      : nameList(value, at),
  patternProperties: byName((name, _, at) => pattern(name, at)),
  unevaluatedProperties: schema,
  dependentRequired: byName((_, value, at) => nameList(value, at)),
  dependentSchemas: namedSchemas,
  dependencies: byName((_, value, at) => (isList(value) ? nameList(value, at) : null)),
}

export const formOfKeyword: ReadonlyMap<string, FormCheck> = new Map(Object.entries(forms))

/** The keywords whose schemas apply to the value itself, not to its parts. */
// prettier-ignore
export const appliesInPlace: ReadonlySet<string> = new Set([
  'allOf', 'anyOf', 'oneOf', 'not', 'if', 'then', 'else', 'dependentSchemas', 'dependencies',
])

// prettier-ignore
const holdsSchemas = new Set([
  'allOf', 'anyOf', 'oneOf', 'not', 'if', 'then', 'else', 'items', 'prefixItems', 'additionalItems', 'unevaluatedItems',
  'contains', 'additionalProperties', 'unevaluatedProperties', 'propertyNames',
])

// prettier-ignore
const holdsNamedSchemas = new Set([
  'properties', 'patternProperties', '$defs', 'definitions', 'dependentSchemas', 'dependencies',
])

/** Returns the value of a keyword with each schema in it replaced. `step` leads from the keyword to the schema. */
export function mapSubschemas(
  keyword: string,
  value: Json,
  replace: (schema: Json, step: string) => Json,
): Json {
  if (holdsSchemas.has(keyword)) {
    return isList(value) ? value.map((one, i) => replace(one, `[${i}]`)) : replace(value, '')
  }
  if (!holdsNamedSchemas.has(keyword)) return value
  return Object.fromEntries(
    Object.entries<Json>(value as JsonObject).map(([name, one]) => [
      name,
      keyword === 'dependencies' && isList(one) ? one : replace(one, `.${cut(name)}`),
    ]),
  )
}

/** A draft of JSON Schema by its number or year. */
export type Draft = 4 | 6 | 7 | 2019 | 2020

// prettier-ignore
const drafts: readonly (readonly [string, Draft])[] = [
  ['draft-04', 4], ['draft-06', 6], ['draft-07', 7], ['draft/2019-09', 2019], ['draft/2020-12', 2020],
]

/** Returns the draft that `$schema` names. Every keyword is read in every draft, so few things depend on it. */
export function draftOf(schema: ValueSchema): Draft | undefined {
  const named = typeof schema === 'boolean' ? '' : (schema.$schema ?? '').slice(0, 50)
  return drafts.find(([name]) => named.includes(`//json-schema.org/${name}/`))?.[1]
}

// prettier-ignore
const formatNames = [
  'date', 'time', 'date-time', 'duration', 'email', 'hostname', 'ipv4', 'ipv6', 'uri', 'uri-reference', 'iri',
  'iri-reference', 'uri-template', 'uuid', 'json-pointer', 'relative-json-pointer',
] as const

export type FormatName = (typeof formatNames)[number]

/** Before draft 2019-09 defined `duration` as ISO 8601, schemas used the name for texts such as `30s`. */
export function isCheckedFormat(name: string, root: ValueSchema): name is FormatName {
  if (name === 'duration') return (draftOf(root) ?? 7) >= 2019
  return (formatNames as readonly string[]).includes(name)
}
