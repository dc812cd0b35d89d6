/**
 * Validates a value against a schema. Every node must get the same result, so this is our own code for a fixed list of
 * keywords (docs/guides/schemas.md). Steps are counted, because a small schema and a small value can still be
 * expensive. Feature levels differ only in the schemas that they accept, so no result or count here may ever change.
 */
import { definedFields } from '../../../base/defined-fields.js'
import { isObject } from '../../../base/unknown-json.js'
import { fieldText } from '../../../base/refusals/approval-texts.js'
import { canonicalText } from '../../signing/canonical-json.js'
import { compareCodeUnits, type Json, type JsonObject } from '../../signing/json.js'
import { isList } from '../forms/shape.js'
import { limits } from '../limits.js'
import { partsName } from '../part-path.js'
import type { JsonType, NamedSchemas, ValueSchema } from '../documents/types.js'
import {
  barePlaceText,
  cut,
  namesTo,
  placeText,
  shown,
  shownList,
  shownMax,
  top,
  type ValueLocation,
} from './fault-text.js'
import { formatText, isOfFormat } from './formats.js'
import { isCheckedFormat, type SchemaKeywords } from './keywords.js'
import { isMultipleOf } from './multiple-of.js'
import { outlineSchema, type Link } from './outline.js'
import { matchesPattern } from './patterns/match-pattern.js'
import type { Work } from './work.js'

/** An error says what the value must be and never what it is, because refusals stay in the log forever. */
export interface SchemaFault {
  /** The names and indexes that lead to it. */
  readonly names: readonly (string | number)[]
  /** The location, such as `limits.retries[0]`. Empty for the value itself. */
  readonly place: string
  /** The location with `*` for each name that is not in the schema. */
  readonly barePlace: string
  readonly why: string
  readonly code: FaultCode
}

/** `missing`: a required name. `type`: the value has another type. `forms`: no alternative matched. */
type FaultCode = 'missing' | 'type' | 'forms' | 'other'

/** A deprecated name used in a value. */
interface Deprecated {
  readonly place: string
  readonly value: Json
  readonly replacedBy?: string
}

export interface SchemaReport {
  readonly faults: readonly SchemaFault[]
  readonly deprecated: readonly Deprecated[]
}

/**
 * Validation stops after `faultsMax` errors. With `hasSecrets`, a placeholder can be any value, and only what is wrong
 * whatever it stands for is an error.
 */
export function validateAgainst(
  schema: ValueSchema,
  value: Json,
  work: Work,
  { faultsMax = 1, hasSecrets = false } = {},
): SchemaReport {
  const checking: Checking = {
    root: schema,
    work,
    faultsMax,
    faults: [],
    deprecated: [],
    applying: [],
    names: new Map(),
    secrets: hasSecrets ? { met: 0 } : undefined,
  }
  checkOne(schema, value, top, checking)
  return {
    faults: checking.faults.map(({ at, say, code }) => ({
      names: namesTo(at),
      place: placeText(at),
      barePlace: barePlaceText(at),
      why: cut(say(), whyMax),
      code,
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
  readonly code: FaultCode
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
  /** The schemas that validation is inside of, outermost first. */
  readonly applying: SchemaKeywords[]
  /** The names of large objects. Listing them again would take longer than the steps that it is charged. */
  readonly names: Map<object, readonly string[]>
  /** How often a secret was assumed to fit. A schema during which this grows may pass, and is not known to. */
  readonly secrets: { met: number } | undefined
}

/** The members or items that some keyword has covered. It exists only where an `unevaluated` keyword will read it. */
type Evaluated = Set<string | number> | undefined

type KeywordCheck = (
  schema: SchemaKeywords,
  value: Json,
  at: ValueLocation,
  checking: Checking,
) => void

function checkOne(
  schema: ValueSchema,
  value: Json,
  at: ValueLocation,
  checking: Checking,
  outer?: Evaluated,
): void {
  if (--checking.work.left < 0 || checking.faults.length >= checking.faultsMax) return
  if (schema === true) return
  if (schema === false) {
    fail(checking, at, () => 'must not be there')
    return
  }
  if (meetsSecret(value, checking)) return
  const before = checking.faults.length
  checkType(schema, value, at, checking)
  // After a type error, further errors would be noise.
  if (checking.faults.length > before) return
  if (checking.applying.length === limits.schemaRecursionMax) {
    checking.work.left = -1
    return
  }
  checking.applying.push(schema)
  checkChoices(schema, value, at, checking)
  let unevaluated: ValueSchema | undefined
  if (isList(value)) unevaluated = schema.unevaluatedItems
  else if (isObject(value)) unevaluated = schema.unevaluatedProperties
  const evaluated: Evaluated = unevaluated === undefined ? outer : new Set()
  if (typeof value === 'number') validateNumber(schema, value, at, checking)
  else if (typeof value === 'string') validateText(schema, value, at, checking)
  else if (isList(value)) checkItems(schema, value, at, checking, evaluated)
  else if (isObject(value)) checkMembers(schema, value, at, checking, evaluated)
  checkCombined(schema, value, at, checking, evaluated)
  // After an error, a part may count as unevaluated only because its schema failed.
  if (unevaluated !== undefined && checking.faults.length === before) {
    checkUnevaluated(unevaluated, value, at, checking, [evaluated, outer])
  }
  checking.applying.pop()
  if (schema.deprecated === true && checking.faults.length === before) {
    checking.deprecated.push({ at, value, replacedBy: schema['x-replaced-by'] })
  }
}

function meetsSecret(value: Json, checking: Checking): boolean {
  if (checking.secrets === undefined || !isObject(value)) return false
  if (typeof value[partsName] !== 'string' || cachedKeys(value, checking).length > 1) return false
  checking.secrets.met += 1
  return true
}

const secretsMet = ({ secrets }: Checking): number => secrets?.met ?? 0

const checkType: KeywordCheck = ({ type }, value, at, checking) => {
  if (type === undefined) return
  const types = typeof type === 'string' ? [type] : type
  if (!types.some((one) => isOfType(value, one))) {
    fail(checking, at, () => `must be ${types.map((one) => typeNames[one]).join(' or ')}`, 'type')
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
  if (choices?.some((choice) => isSame(choice, value, checking)) === false) {
    const say = (): string => `must be one of ${shownList(choices)}`
    fail(checking, at, choices.length === 0 ? () => 'must not be there' : say)
  }
  if (only !== undefined && !isSame(only, value, checking)) {
    fail(checking, at, () => `must be ${shown(only)}`)
  }
}

function isSame(a: Json, b: Json, checking: Checking): boolean {
  if (--checking.work.left < 0) return false
  if (a === b || meetsSecret(b, checking)) return true
  if (isList(a)) {
    return (
      isList(b) && a.length === b.length && a.every((one, i) => isSame(one, b[i] as Json, checking))
    )
  }
  if (!isObject(a) || !isObject(b)) return false
  const names = cachedKeys(a, checking)
  return (
    names.length === cachedKeys(b, checking).length &&
    names.every(
      (name) => Object.hasOwn(b, name) && isSame(a[name] as Json, b[name] as Json, checking),
    )
  )
}

function cachedKeys(object: object, { names }: Checking): readonly string[] {
  const known = names.get(object)
  if (known !== undefined) return known
  const found = Object.keys(object)
  if (found.length > 16) names.set(object, found)
  return found
}

function validateNumber(
  schema: SchemaKeywords,
  value: number,
  at: ValueLocation,
  checking: Checking,
): void {
  const { minimum, maximum, multipleOf } = schema
  const above = exclusiveBound(schema.exclusiveMinimum, minimum)
  const below = exclusiveBound(schema.exclusiveMaximum, maximum)
  if (minimum !== undefined && schema.exclusiveMinimum !== true && value < minimum)
    fail(checking, at, () => `must be at least ${minimum}`)
  if (maximum !== undefined && schema.exclusiveMaximum !== true && value > maximum)
    fail(checking, at, () => `must be at most ${maximum}`)
  if (above !== undefined && value <= above) fail(checking, at, () => `must be more than ${above}`)
  if (below !== undefined && value >= below) fail(checking, at, () => `must be less than ${below}`)
  if (multipleOf !== undefined && !isMultipleOf(value, multipleOf, checking.work)) {
    fail(checking, at, () => `must be a multiple of ${multipleOf}`)
  }
}

function exclusiveBound(
  exclusive: number | boolean | undefined,
  inclusive: number | undefined,
): number | undefined {
  if (typeof exclusive === 'number') return exclusive
  return exclusive === true ? inclusive : undefined
}

function validateText(
  schema: SchemaKeywords,
  value: string,
  at: ValueLocation,
  checking: Checking,
): void {
  const { minLength, maxLength, pattern, format } = schema
  const { work, root } = checking
  if (minLength !== undefined || maxLength !== undefined) {
    checkCount(countCodePoints(value, work), [minLength, maxLength], 'character', at, checking)
  }
  // A text that is too long gets that error, and does not use up the budget in a pattern.
  if (checking.faults.at(-1)?.at === at || isOver(checking)) return
  if (pattern !== undefined && !matchesPattern(pattern, value, work)) {
    fail(checking, at, () => `must match the pattern ${cut(pattern, patternShownMax)}`)
  }
  if (format !== undefined && isCheckedFormat(format, root) && !isOfFormat(format, value, work)) {
    fail(checking, at, () => `must be ${formatText(format)}`)
  }
}

const patternShownMax = 200

/** Counts code points, as JSON Schema does. */
function countCodePoints(text: string, work: Work): number {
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
  evaluated: Evaluated,
): void {
  checkCount(items.length, [schema.minItems, schema.maxItems], 'item', at, checking)
  if (schema.uniqueItems === true) checkUnique(items, at, checking)
  if (schema.contains !== undefined) checkContains(schema, items, at, checking, evaluated)
  const { items: each } = schema
  const [first, rest] = isSeveral(each)
    ? [each, schema.additionalItems]
    : [schema.prefixItems, each]
  for (const [i, item] of items.entries()) {
    const one = first?.[i] ?? rest
    if (one === undefined) return
    checkOne(one, item, member(at, i, true), checking)
    mark(evaluated, i, checking)
    if (isOver(checking)) return
  }
}

const isSeveral = (value: unknown): value is readonly unknown[] => Array.isArray(value)

function checkContains(
  { contains = true, minContains = 1, maxContains }: SchemaKeywords,
  items: readonly Json[],
  at: ValueLocation,
  checking: Checking,
  evaluated: Evaluated,
): void {
  const needsAll = maxContains !== undefined || evaluated !== undefined
  let count = 0
  let certain = 0
  for (const [i, item] of items.entries()) {
    if (isOver(checking) || (count >= minContains && !needsAll)) return
    const met = secretsMet(checking)
    if (faultApart(contains, item, member(at, i, true), checking) !== undefined) continue
    if (met === secretsMet(checking)) certain++
    count++
    mark(evaluated, i, checking)
  }
  checkCount(count, [minContains, undefined], 'matching item', at, checking)
  checkCount(certain, [undefined, maxContains], 'matching item', at, checking)
}

function checkUnique(items: readonly Json[], at: ValueLocation, checking: Checking): void {
  const seen = new Set<string>()
  for (const [i, item] of items.entries()) {
    const text = checking.secrets === undefined ? canonicalText(item) : identityOf(item, checking)
    checking.work.left -= 1 + Math.floor(text.length / writtenPerStep)
    if (checking.work.left < 0) return
    if (seen.has(text)) {
      fail(checking, member(at, i, true), () => fieldText.duplicate)
      return
    }
    seen.add(text)
  }
}

/** Like canonical JSON, but no two secrets are the same, and a number that a file delivers may be beyond 2^53. */
function identityOf(value: Json, checking: Checking): string {
  if (meetsSecret(value, checking)) return `?${secretsMet(checking)}`
  if (isList(value)) return `[${value.map((item) => identityOf(item, checking)).join()}]`
  if (!isObject(value)) return JSON.stringify(value)
  const members = Object.keys(value)
    .sort(compareCodeUnits)
    .map((name) => `${JSON.stringify(name)}:${identityOf(value[name] as Json, checking)}`)
  return `{${members.join()}}`
}

function checkMembers(
  schema: SchemaKeywords,
  value: JsonObject,
  at: ValueLocation,
  checking: Checking,
  evaluated: Evaluated,
): void {
  const { required = [], properties = {}, additionalProperties, propertyNames } = schema
  const names = cachedKeys(value, checking)
  checking.work.left -= names.length + required.length
  checkCount(names.length, [schema.minProperties, schema.maxProperties], 'member', at, checking)
  for (const name of required) {
    if (!Object.hasOwn(value, name))
      fail(checking, member(at, name, true), () => 'is missing', 'missing')
  }
  checkDependents(schema, value, at, checking, evaluated)
  const { patternProperties } = schema
  for (const name of names) {
    if (isOver(checking)) return
    const isKnown = Object.hasOwn(properties, name)
    const place = member(at, name, isKnown)
    const inner = value[name] as Json
    if (propertyNames !== undefined) checkName(propertyNames, name, place, checking)
    if (isKnown) checkOne(properties[name] as ValueSchema, inner, place, checking)
    const isMatched =
      patternProperties !== undefined && checkByPatterns(patternProperties, inner, place, checking)
    if (!isKnown && !isMatched) {
      if (additionalProperties === undefined) continue
      if (additionalProperties === false) fail(checking, place, () => notKnown(schema))
      else checkOne(additionalProperties, inner, place, checking)
    }
    mark(evaluated, name, checking)
  }
}

/** Reports whether any pattern matches the name of the member. */
function checkByPatterns(
  schemas: NamedSchemas,
  value: Json,
  at: ValueLocation,
  checking: Checking,
): boolean {
  let isMatched = false
  for (const pattern of cachedKeys(schemas, checking)) {
    if (isOver(checking)) break
    if (!matchesPattern(pattern, at.name as string, checking.work)) continue
    isMatched = true
    checkOne(schemas[pattern] as ValueSchema, value, at, checking)
  }
  return isMatched
}

function checkDependents(
  { dependentRequired, dependentSchemas, dependencies }: SchemaKeywords,
  value: JsonObject,
  at: ValueLocation,
  checking: Checking,
  evaluated: Evaluated,
): void {
  for (const dependents of [dependentRequired, dependentSchemas, dependencies]) {
    if (dependents === undefined) continue
    for (const name of cachedKeys(dependents, checking)) {
      if (--checking.work.left < 0) return
      const needed = dependents[name]
      if (needed === undefined || !Object.hasOwn(value, name)) continue
      if (!isSeveral(needed)) {
        checkOne(needed, value, at, checking, evaluated)
        continue
      }
      checking.work.left -= needed.length
      for (const other of needed) {
        if (Object.hasOwn(value, other)) continue
        fail(
          checking,
          member(at, other, true),
          () => `is missing, and ${cut(name)} needs it`,
          'missing',
        )
      }
    }
  }
}

function mark(evaluated: Evaluated, name: string | number, { work }: Checking): void {
  if (evaluated === undefined) return
  work.left -= 2
  if (work.left >= 0) evaluated.add(name)
}

/** Applies `schema` to the members or items that are not in `evaluated`. Then all of them count in `outer`. */
function checkUnevaluated(
  schema: ValueSchema,
  value: Json,
  at: ValueLocation,
  checking: Checking,
  [evaluated, outer]: readonly [Evaluated, Evaluated],
): void {
  const parts = value as Readonly<Record<string | number, Json>>
  for (const name of isList(value) ? value.keys() : cachedKeys(parts, checking)) {
    checking.work.left -= 1
    if (isOver(checking)) return
    mark(outer, name, checking)
    if (evaluated?.has(name) === true) continue
    const place = member(at, name, isList(value))
    if (schema === false && !isList(value)) fail(checking, place, () => 'is not a known name')
    else checkOne(schema, parts[name] as Json, place, checking)
  }
}

const member = (above: ValueLocation, name: string | number, isKnown: boolean): ValueLocation => ({
  above,
  name,
  isKnown,
})

function notKnown({ properties = {}, patternProperties = {} }: SchemaKeywords): string {
  const names = Object.keys(properties)
  const patterns = Object.keys(patternProperties)
  const known = names.length === 0 ? '' : `; known are ${shownList(names)}`
  const matching = patterns.slice(0, shownMax).map((pattern) => cut(pattern))
  const others = patterns.length === 0 ? '' : `; a name may match ${matching.join(' or ')}`
  return `is not a known name${known}${others}`
}

function checkName(schema: ValueSchema, name: string, at: ValueLocation, checking: Checking): void {
  const fault = faultApart(schema, name, at, checking)
  if (fault !== undefined)
    fail(checking, at, () => `has a name that does not fit: it ${fault.say()}`)
}

function checkCombined(
  schema: SchemaKeywords,
  value: Json,
  at: ValueLocation,
  checking: Checking,
  evaluated: Evaluated,
): void {
  if ((schema.$ref ?? schema.$dynamicRef ?? schema.$recursiveRef) !== undefined) {
    for (const link of outlineSchema(checking.root).parts.get(schema)?.links ?? []) {
      checkOne(resolveLink(link, checking), value, at, checking, evaluated)
    }
  }
  for (const one of schema.allOf ?? []) checkOne(one, value, at, checking, evaluated)
  if (schema.anyOf !== undefined) checkForms(schema.anyOf, value, at, checking, evaluated, false)
  if (schema.oneOf !== undefined) checkForms(schema.oneOf, value, at, checking, evaluated, true)
  const { not } = schema
  let met = secretsMet(checking)
  const isExcluded = not !== undefined && faultApart(not, value, at, checking) === undefined
  if (isExcluded && met === secretsMet(checking)) {
    fail(checking, at, () => `must not be ${titleOf(not) ?? 'what the schema excludes'}`)
  }
  if (schema.if === undefined) return
  met = secretsMet(checking)
  const condition = faultApart(schema.if, value, at, checking, evaluated)
  if (met !== secretsMet(checking)) {
    checkForms([schema.then ?? true, schema.else ?? true], value, at, checking, evaluated, false)
    return
  }
  const next = condition === undefined ? schema.then : schema.else
  if (next !== undefined) checkOne(next, value, at, checking, evaluated)
}

function resolveLink(
  { target, dynamicAnchor }: Link,
  { root, applying, work }: Checking,
): ValueSchema {
  if (dynamicAnchor === undefined) return target
  const { parts } = outlineSchema(root)
  for (const schema of applying) {
    work.left -= 1
    const outermost = parts.get(schema)?.resource.dynamicAnchors.get(dynamicAnchor)
    if (outermost !== undefined) return outermost
  }
  return target
}

function checkForms(
  forms: readonly ValueSchema[],
  value: Json,
  at: ValueLocation,
  checking: Checking,
  evaluated: Evaluated,
  isOne: boolean,
): void {
  let certain = 0
  const faults = forms.map((form) => {
    const met = secretsMet(checking)
    const fault = faultApart(form, value, at, checking, evaluated)
    if (fault === undefined && met === secretsMet(checking)) certain++
    return fault
  })
  if (!faults.includes(undefined)) {
    const say = (): string => {
      const each = forms.slice(0, shownMax).map((form, i) => titleOf(form) ?? why(faults[i], at))
      return `fits none of its forms: ${each.join('; or ')}`
    }
    fail(checking, at, say, 'forms')
  } else if (isOne && certain > 1) {
    fail(checking, at, () => 'fits more than one of its forms')
  }
}

/** Describes why an alternative failed, with a location relative to `at`. */
function why(fault: PendingFault | undefined, at: ValueLocation): string {
  if (fault === undefined) return ''
  const place = barePlaceText(fault.at).slice(barePlaceText(at).length)
  // Alternatives inside an alternative are not spelled out.
  const said = fault.code === 'forms' ? 'fits none of its forms' : fault.say()
  return `${place.startsWith('.') ? place.slice(1) : place} ${said}`.trim()
}

/** Returns the first error of a schema that is allowed to fail. What it deprecates or evaluates counts only if it passes. */
function faultApart(
  schema: ValueSchema,
  value: Json,
  at: ValueLocation,
  checking: Checking,
  evaluated?: Evaluated,
): PendingFault | undefined {
  const { root, work, deprecated, applying, names, secrets } = checking
  if (work.left < 0) return undefined
  const before = deprecated.length
  const apart: Checking = {
    root,
    work,
    faultsMax: 1,
    faults: [],
    deprecated,
    applying,
    names,
    secrets,
  }
  const met = secretsMet(checking)
  const own: Evaluated = evaluated && new Set()
  checkOne(schema, value, at, apart, own)
  const [fault] = apart.faults
  // An error is certain, whatever was assumed before it.
  if (fault !== undefined && secrets !== undefined) secrets.met = met
  if (fault !== undefined) deprecated.length = before
  else if (own !== undefined) for (const name of own) mark(evaluated, name, checking)
  return fault
}

const titleOf = (schema: ValueSchema): string | undefined =>
  typeof schema === 'boolean' || schema.title === undefined ? undefined : cut(schema.title)

const isOver = ({ work, faults, faultsMax }: Checking): boolean =>
  work.left < 0 || faults.length >= faultsMax

function fail(
  checking: Checking,
  at: ValueLocation,
  say: () => string,
  code: FaultCode = 'other',
): void {
  if (checking.faults.length >= checking.faultsMax) return
  checking.faults.push({ at, say, code })
}
