/**
 * Validates a value against the few JSON Schema keywords that the configuration uses. A library would have to compile
 * the schema first, which costs a sixth of a node's startup time. A test compares the results with ajv's.
 */
import { isObject } from '../../../base/unknown-json.js'

export interface Schema {
  readonly type?: 'string' | 'integer' | 'boolean' | 'array' | 'object'
  readonly enum?: readonly string[]
  readonly minimum?: number
  readonly maximum?: number
  readonly minLength?: 1
  readonly pattern?: string
  readonly minItems?: number
  readonly maxItems?: number
  readonly items?: Schema
  readonly required?: readonly string[]
  readonly properties?: Readonly<Record<string, Schema>>
  readonly additionalProperties?: false | Schema
}

/** The type of the values that a schema accepts. */
export type ValueOf<S> = S extends { readonly enum: readonly (infer Choice)[] }
  ? Choice
  : S extends { readonly items: infer Item }
    ? readonly ValueOf<Item>[]
    : S extends { readonly properties: infer All; readonly required: readonly (infer Required)[] }
      ? Pick<Members<All>, Required & keyof All> & Partial<Members<All>>
      : S extends { readonly additionalProperties: infer Member }
        ? Readonly<Record<string, ValueOf<Member>>>
        : S extends { readonly type: infer Type extends keyof Scalars }
          ? Scalars[Type]
          : never

type Members<Properties> = { readonly [Key in keyof Properties]: ValueOf<Properties[Key]> }

interface Scalars {
  readonly string: string
  readonly integer: number
  readonly boolean: boolean
}

export interface Fault {
  /** Keys and indexes that lead to the value. */
  readonly at: readonly string[]
  readonly rule: string
  /** Set if the value does not match a pattern. */
  readonly mismatch?: { readonly pattern: string; readonly value: string }
}

type KeyPath = Fault['at']

export function firstFault(schema: Schema, value: unknown, at: KeyPath = []): Fault | null {
  if (schema.enum?.some((one) => one === value) === false) {
    return { at, rule: `must be one of ${schema.enum.join(', ')}` }
  }
  if (schema.type === undefined) return null
  const wrongType = { at, rule: `must be ${schema.type}` }
  switch (schema.type) {
    case 'boolean':
      return typeof value === 'boolean' ? null : wrongType
    case 'integer':
      return Number.isInteger(value) ? ofInteger(schema, value as number, at) : wrongType
    case 'string':
      return typeof value === 'string' ? ofString(schema, value, at) : wrongType
    case 'array':
      return Array.isArray(value) ? ofArray(schema, value, at) : wrongType
    case 'object':
      return isObject(value) ? ofObject(schema, new Map(Object.entries(value)), at) : wrongType
  }
}

function ofInteger({ minimum, maximum }: Schema, value: number, at: KeyPath): Fault | null {
  if (maximum !== undefined && value > maximum) return { at, rule: `must be <= ${maximum}` }
  if (minimum !== undefined && value < minimum) return { at, rule: `must be >= ${minimum}` }
  return null
}

function ofString({ minLength, pattern }: Schema, value: string, at: KeyPath): Fault | null {
  if (minLength !== undefined && value === '') return { at, rule: 'must not be empty' }
  if (pattern === undefined || new RegExp(pattern, 'u').test(value)) return null
  return { at, rule: `must match pattern "${pattern}"`, mismatch: { pattern, value } }
}

function ofArray(schema: Schema, values: readonly unknown[], at: KeyPath): Fault | null {
  const { minItems = 0, maxItems = Infinity, items = {} } = schema
  if (values.length > maxItems) return { at, rule: `must NOT have more than ${maxItems} items` }
  if (values.length < minItems) return { at, rule: `must NOT have fewer than ${minItems} items` }
  for (const [index, value] of values.entries()) {
    const fault = firstFault(items, value, [...at, String(index)])
    if (fault !== null) return fault
  }
  return null
}

function ofObject(schema: Schema, values: ReadonlyMap<string, unknown>, at: KeyPath): Fault | null {
  const { required = [], properties = {}, additionalProperties: others = {} } = schema
  const missing = required.find((key) => values.get(key) === undefined)
  if (missing !== undefined) return { at, rule: `must have required property '${missing}'` }
  for (const [key, value] of values) {
    if (Object.hasOwn(properties, key)) continue
    if (others === false) return { at, rule: 'must NOT have additional properties' }
    const fault = firstFault(others, value, [...at, key])
    if (fault !== null) return fault
  }
  for (const [key, inner] of Object.entries(properties)) {
    const value = values.get(key)
    const fault = value === undefined ? null : firstFault(inner, value, [...at, key])
    if (fault !== null) return fault
  }
  return null
}
