/**
 * Validates a value against a schema. Every node must get the same result, so this is our own code for a fixed list of
 * keywords (docs/policies.md#schemas). Steps are counted, because a small schema and a small value can still be
 * expensive.
 */
import { definedFields } from '../../base/defined-fields.js'
import { isObject } from '../../base/unknown-json.js'
import { fieldText } from '../../base/refusals/approval-texts.js'
import { canonicalText, type Json, type JsonObject } from '../../signing/index.js'
import { isList } from '../forms/shape.js'
import type { JsonType, NamedSchemas, ValueSchema } from '../documents/types.js'
import {
  barePlaceText,
  cut,
  placeText,
  shown,
  shownList,
  shownMax,
  top,
  type ValueLocation,
} from './fault-text.js'
import { referred, type SchemaKeywords } from './check-schema.js'

/**
 * The remaining step budget. Each schema applied, and each member, item or choice examined, costs one. Below 0,
 * validation was abandoned and its result is meaningless.
 */
export interface Work {
  left: number
}

/** An error says what the value must be and never what it is, because refusals stay in the log forever. */
interface SchemaFault {
  /** The location, such as `limits.retries[0]`. Empty for the value itself. */
  readonly place: string
  /** The location with `*` for each name that is not in the schema. */
  readonly barePlace: string
  readonly why: string
}

/** A deprecated name used in a value. */
interface Deprecated {
  readonly place: string
  readonly value: Json
  readonly replacedBy?: string
}

interface SchemaReport {
  readonly faults: readonly SchemaFault[]
  readonly deprecated: readonly Deprecated[]
}

/** Validation stops after `faultsMax` errors. */
export function validateAgainst(
  schema: ValueSchema,
  value: Json,
  work: Work,
  { faultsMax = 1 } = {},
): SchemaReport {
  const checking: Checking = { root: schema, work, faultsMax, faults: [], deprecated: [] }
  checkOne(schema, value, top, checking)
  return {
    faults: checking.faults.map(({ at, say }) => ({
      place: placeText(at),
      barePlace: barePlaceText(at),
      why: cut(say(), whyMax),
    })),
    // This is lazy, because the state machine never reads it.
    get deprecated() {
      return checking.deprecated.map(({ at, value: found, replacedBy }) => ({
        place: placeText(at),
        value: found,
        ...definedFields({ replacedBy }),
      }))
    },
  }
}

const whyMax = 600

/** Messages are built lazily, because most errors occur in alternatives and are never shown. */
interface PendingFault {
  readonly at: ValueLocation
  readonly say: () => string
  /** No alternative matched. If this is nested in another such error, its details are omitted. */
  readonly isOfForms: boolean
}

interface Checking {
  readonly root: ValueSchema
  readonly work: Work
  readonly faultsMax: number
  readonly faults: PendingFault[]
  readonly deprecated: {
    readonly at: ValueLocation
    readonly value: Json
    readonly replacedBy: string | undefined
  }[]
}

type KeywordCheck = (
  schema: SchemaKeywords,
  value: Json,
  at: ValueLocation,
  checking: Checking,
) => void

function checkOne(schema: ValueSchema, value: Json, at: ValueLocation, checking: Checking): void {
  if (--checking.work.left < 0 || checking.faults.length >= checking.faultsMax) return
  if (schema === true) return
  if (schema === false) {
    fail(checking, at, () => 'must not be there')
    return
  }
  const before = checking.faults.length
  checkType(schema, value, at, checking)
  // After a type error, further errors would be noise.
  if (checking.faults.length > before) return
  checkChoices(schema, value, at, checking)
  if (typeof value === 'number') validateNumber(schema, value, at, checking)
  else if (typeof value === 'string') validateText(schema, value, at, checking)
  else if (isList(value)) checkItems(schema, value, at, checking)
  else if (isObject(value)) checkMembers(schema, value, at, checking)
  checkCombined(schema, value, at, checking)
  if (schema.deprecated === true && checking.faults.length === before) {
    checking.deprecated.push({ at, value, replacedBy: schema['x-replaced-by'] })
  }
}

const checkType: KeywordCheck = ({ type }, value, at, checking) => {
  if (type === undefined) return
  const types = typeof type === 'string' ? [type] : type
  if (!types.some((one) => isOfType(value, one))) {
    fail(checking, at, () => `must be ${types.map((one) => typeNames[one]).join(' or ')}`)
  }
}

const typeNames: Readonly<Record<JsonType, string>> = {
  array: 'a list',
  boolean: 'true or false',
  integer: 'an integer',
  null: 'null',
  number: 'a number',
  object: 'an object',
  string: 'a string',
}

function isOfType(value: Json, type: JsonType): boolean {
  switch (type) {
    case 'array':
      return isList(value)
    case 'object':
      return isObject(value)
    case 'null':
      return value === null
    case 'integer':
      return Number.isInteger(value)
    case 'boolean':
    case 'number':
    case 'string':
      return typeof value === type
  }
}

const checkChoices: KeywordCheck = ({ enum: choices, const: only }, value, at, checking) => {
  const { work } = checking
  if (choices?.some((choice) => isSame(choice, value, work)) === false) {
    fail(checking, at, () => `must be one of ${shownList(choices)}`)
  }
  if (only !== undefined && !isSame(only, value, work)) {
    fail(checking, at, () => `must be ${shown(only)}`)
  }
}

function isSame(a: Json, b: Json, work: Work): boolean {
  if (--work.left < 0) return false
  if (a === b) return true
  if (isList(a)) {
    return (
      isList(b) && a.length === b.length && a.every((one, i) => isSame(one, b[i] as Json, work))
    )
  }
  if (!isObject(a) || !isObject(b)) return false
  const names = Object.keys(a)
  return (
    names.length === Object.keys(b).length &&
    names.every((name) => Object.hasOwn(b, name) && isSame(a[name] as Json, b[name] as Json, work))
  )
}

function validateNumber(
  schema: SchemaKeywords,
  value: number,
  at: ValueLocation,
  checking: Checking,
): void {
  const { minimum, maximum, exclusiveMinimum, exclusiveMaximum } = schema
  if (minimum !== undefined && value < minimum)
    fail(checking, at, () => `must be at least ${minimum}`)
  if (maximum !== undefined && value > maximum)
    fail(checking, at, () => `must be at most ${maximum}`)
  if (exclusiveMinimum !== undefined && value <= exclusiveMinimum) {
    fail(checking, at, () => `must be more than ${exclusiveMinimum}`)
  }
  if (exclusiveMaximum !== undefined && value >= exclusiveMaximum) {
    fail(checking, at, () => `must be less than ${exclusiveMaximum}`)
  }
}

function validateText(
  schema: SchemaKeywords,
  value: string,
  at: ValueLocation,
  checking: Checking,
): void {
  const { minLength, maxLength } = schema
  if (minLength === undefined && maxLength === undefined) return
  const length = charactersOf(value, checking.work)
  checkCount(length, [minLength, maxLength], 'character', at, checking)
}

/** Counts code points, as JSON Schema does. */
function charactersOf(text: string, work: Work): number {
  work.left -= Math.floor(text.length / textPerStep)
  let pairs = 0
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i)
    // Canonical JSON has no lone surrogates.
    if (unit >= 0xd800 && unit < 0xdc00) pairs++
  }
  return text.length - pairs
}

/** Characters scanned per step. */
const textPerStep = 32
/** Characters serialized per step. */
const writtenPerStep = 8

function checkCount(
  count: number,
  [least, most]: readonly [number | undefined, number | undefined],
  what: string,
  at: ValueLocation,
  checking: Checking,
): void {
  const counted = (number: number): string => `${number} ${what}${number === 1 ? '' : 's'}`
  if (least !== undefined && count < least)
    fail(checking, at, () => `must have at least ${counted(least)}`)
  if (most !== undefined && count > most)
    fail(checking, at, () => `must have at most ${counted(most)}`)
}

function checkItems(
  schema: SchemaKeywords,
  items: readonly Json[],
  at: ValueLocation,
  checking: Checking,
): void {
  checkCount(items.length, [schema.minItems, schema.maxItems], 'item', at, checking)
  if (schema.uniqueItems === true) checkUnique(items, at, checking)
  const { items: each } = schema
  if (each === undefined) return
  for (const [i, item] of items.entries()) {
    checkOne(each, item, { above: at, name: i, isKnown: true }, checking)
    if (isOver(checking)) return
  }
}

function checkUnique(items: readonly Json[], at: ValueLocation, checking: Checking): void {
  const seen = new Set<string>()
  for (const [i, item] of items.entries()) {
    const text = canonicalText(item)
    checking.work.left -= 1 + Math.floor(text.length / writtenPerStep)
    if (checking.work.left < 0) return
    if (seen.has(text)) {
      fail(checking, { above: at, name: i, isKnown: true }, () => fieldText.duplicate)
      return
    }
    seen.add(text)
  }
}

function checkMembers(
  schema: SchemaKeywords,
  value: JsonObject,
  at: ValueLocation,
  checking: Checking,
): void {
  const { required = [], properties = {}, additionalProperties, propertyNames } = schema
  const names = Object.keys(value)
  checking.work.left -= names.length + required.length
  checkCount(names.length, [schema.minProperties, schema.maxProperties], 'member', at, checking)
  for (const name of required) {
    if (!Object.hasOwn(value, name)) fail(checking, member(at, name, true), () => 'is missing')
  }
  for (const name of names) {
    if (isOver(checking)) return
    const isKnown = Object.hasOwn(properties, name)
    const place = member(at, name, isKnown)
    const inner = value[name] as Json
    if (propertyNames !== undefined) checkName(propertyNames, name, place, checking)
    if (isKnown) checkOne(properties[name] as ValueSchema, inner, place, checking)
    else if (additionalProperties === false) fail(checking, place, () => notKnown(properties))
    else if (additionalProperties !== undefined)
      checkOne(additionalProperties, inner, place, checking)
  }
}

const member = (above: ValueLocation, name: string, isKnown: boolean): ValueLocation => ({
  above,
  name,
  isKnown,
})

function notKnown(properties: NamedSchemas): string {
  const names = Object.keys(properties)
  return `is not a known name${names.length === 0 ? '' : `; known are ${shownList(names)}`}`
}

function checkName(schema: ValueSchema, name: string, at: ValueLocation, checking: Checking): void {
  const fault = faultApart(schema, name, at, checking)
  if (fault !== undefined)
    fail(checking, at, () => `has a name that does not fit: it ${fault.say()}`)
}

const checkCombined: KeywordCheck = (schema, value, at, checking) => {
  if (schema.$ref !== undefined) {
    checkOne(referred(checking.root, schema.$ref) ?? false, value, at, checking)
  }
  for (const one of schema.allOf ?? []) checkOne(one, value, at, checking)
  if (schema.anyOf !== undefined) checkForms(schema.anyOf, value, at, checking, false)
  if (schema.oneOf !== undefined) checkForms(schema.oneOf, value, at, checking, true)
  const { not } = schema
  if (not !== undefined && faultApart(not, value, at, checking) === undefined) {
    fail(checking, at, () => `must not be ${titleOf(not) ?? 'what the schema excludes'}`)
  }
  if (schema.if === undefined) return
  const condition = faultApart(schema.if, value, at, checking)
  const next = condition === undefined ? schema.then : schema.else
  if (next !== undefined) checkOne(next, value, at, checking)
}

function checkForms(
  forms: readonly ValueSchema[],
  value: Json,
  at: ValueLocation,
  checking: Checking,
  isOne: boolean,
): void {
  const faults = forms.map((form) => faultApart(form, value, at, checking))
  const fitting = faults.filter((fault) => fault === undefined).length
  if (fitting === 0) {
    const say = (): string => {
      const each = forms.slice(0, shownMax).map((form, i) => titleOf(form) ?? why(faults[i], at))
      return `fits none of its forms: ${each.join('; or ')}`
    }
    fail(checking, at, say, true)
  } else if (isOne && fitting > 1) {
    fail(checking, at, () => 'fits more than one of its forms')
  }
}

/** Describes why an alternative failed, with a location relative to `at`. */
function why(fault: PendingFault | undefined, at: ValueLocation): string {
  if (fault === undefined) return ''
  const place = barePlaceText(fault.at).slice(barePlaceText(at).length)
  const said = fault.isOfForms ? 'fits none of its forms' : fault.say()
  return `${place.startsWith('.') ? place.slice(1) : place} ${said}`.trim()
}

/** Returns the first error of a schema that is allowed to fail. Its deprecations count only if it passes. */
function faultApart(
  schema: ValueSchema,
  value: Json,
  at: ValueLocation,
  checking: Checking,
): PendingFault | undefined {
  const before = checking.deprecated.length
  const apart: Checking = { ...checking, faultsMax: 1, faults: [] }
  checkOne(schema, value, at, apart)
  const [fault] = apart.faults
  if (fault !== undefined) checking.deprecated.length = before
  return fault
}

const titleOf = (schema: ValueSchema): string | undefined =>
  typeof schema === 'boolean' || schema.title === undefined ? undefined : cut(schema.title)

const isOver = ({ work, faults, faultsMax }: Checking): boolean =>
  work.left < 0 || faults.length >= faultsMax

function fail(checking: Checking, at: ValueLocation, say: () => string, isOfForms = false): void {
  if (checking.faults.length >= checking.faultsMax) return
  checking.faults.push({ at, say, isOfForms })
}
