/**
 * The wording of schemas. An edit weakens a schema unless it is certain that no refused value becomes valid. That is
 * decided keyword by keyword, so an edit that another keyword makes up for still counts.
 */
import { isObject } from '../../../base/unknown-json.js'
import { canonicalText, type Json, type JsonObject } from '../../../core/signing/index.js'
import type { SchemaDocument } from '../../../core/approval/documents/types.js'
import { isList } from '../../../core/approval/forms/shape.js'
import { defaultsKeyword } from '../../../core/approval/schemas/chart-defaults.js'
import { fileGlobsOf } from '../../../core/approval/schemas/file-schema.js'
import { uncheckedIn } from './unchecked-keywords.js'
import {
  clause,
  compareField,
  compareFields,
  fieldsIn,
  insteadOf,
  isSame,
  listed,
  names,
  prefixed,
  quoted,
  unmarked,
  without,
  withValues,
  type Clause,
  type Sides,
} from '../../wording/index.js'
import type { Globs } from '../globs.js'
import { covered } from '../restrictions.js'
import { nameText } from '../../../core/approval/plan-text.js'

export function describeSchema(
  { before, after }: Sides<SchemaDocument>,
  globs: Globs,
): readonly Clause[] {
  if (after === undefined) {
    return [clause(`is deleted, so it no longer checks ${listed(before?.paths ?? [])}`, 'schema')]
  }
  const root: Place = { ...linksIn([before?.schema ?? true, after.schema] as Json), name: '' }
  const clauses = compareFields<SchemaDocument>(
    {
      paths: covered('checks', 'schema', globs),
      schema: (old, now) => compareSchemas(old, now, root),
    },
    before,
    after,
  )
  const unchecked = uncheckedClauses(before, after)
  if (before === undefined) return [clause('is new'), ...clauses.map(unmarked), ...unchecked]
  const isDoubtful = root.isOpaque && !isSame(before.schema, after.schema)
  const doubted = (said: Clause): Clause => ({ ...said, weakens: 'schema' })
  return [
    ...(isDoubtful ? clauses.map(doubted) : clauses),
    ...lostFiles(before, after, globs),
    ...unchecked,
  ]
}

/** A wider glob or a stricter type can end the checking of a folder. A path that is dropped has its own clause. */
function lostFiles(before: SchemaDocument, after: SchemaDocument, globs: Globs): readonly Clause[] {
  const lost = without(
    globs.outside(fileGlobsOf(before), fileGlobsOf(after)),
    globs.outside(before.paths, after.paths),
  )
  if (lost.length === 0) return []
  return [clause(`no longer checks a folder at ${listed(lost)} as one file`, 'schema')]
}

/** Names what the change adds that looks like a rule and is none, such as a format that nodes do not know. */
function uncheckedClauses(
  before: SchemaDocument | undefined,
  after: SchemaDocument,
): readonly Clause[] {
  const known = new Map(uncheckedIn(before?.schema ?? true).map((one) => [one.keyword, one.count]))
  const added = uncheckedIn(after.schema)
    .filter(({ keyword, count }) => count > (known.get(keyword) ?? 0))
    .map(({ keyword }) => keyword)
  if (added.length === 0) return []
  return [withValues(clause('nodes do not check these parts of it'), undefined, added)]
}

/** Where a schema stands in its document. */
interface Place {
  /** Such as `limits.timeout_ms`. Empty for the whole value. */
  readonly name: string
  /** A stricter schema here may let more values pass, as under `not`. */
  readonly mayInvert: boolean
  /** The same holds for definitions, because such a place refers to them. */
  readonly invertsDefinitions: boolean
  readonly hasReferences: boolean
  /** A reference is dynamic, or leads into a value such as `default`, so any edit may change its target. */
  readonly isOpaque: boolean
  /** With `unevaluatedProperties` or `unevaluatedItems`, any added subschema may allow more. */
  readonly hasUnevaluated: boolean
}

const inverting = new Set(['not', 'if', 'oneOf', 'contains'])

/** Members are taken for keywords by their names alone, which can only add weakenings. */
function linksIn(schemas: Json): Omit<Place, 'name'> {
  const found = { inverted: false, outside: false, any: false, unevaluated: false, opaque: false }
  const visit = (value: Json, isInverted: boolean): void => {
    if (typeof value !== 'object' || value === null) return
    for (const [name, member] of Object.entries<Json>(value as JsonObject)) {
      if (typeof member === 'string' && /^\$(ref|dynamicRef|recursiveRef)$/.test(name)) {
        found.any = true
        found.opaque ||= name !== '$ref' || leadsIntoValue(member)
        found.inverted ||= isInverted
        found.outside ||= !/^#\/(\$defs|definitions)\//.test(member)
      }
      found.unevaluated ||= name.startsWith('unevaluated')
      visit(member, isInverted || inverting.has(name))
    }
  }
  visit(schemas, false)
  return {
    mayInvert: found.inverted && found.outside,
    invertsDefinitions: found.inverted,
    hasReferences: found.any,
    isOpaque: found.opaque,
    hasUnevaluated: found.unevaluated,
  }
}

function leadsIntoValue(reference: string): boolean {
  const [, pointer = ''] = reference.split('#')
  // What follows a keyword that holds named schemas is a name, not a keyword.
  const steps = pointer.replace(/\/(properties|patternProperties|\$defs|definitions)\/[^/%]*/g, '')
  return /%|\/(\$comment|description|default|examples|enum|const)(\/|$)/.test(steps)
}

const subjectOf = ({ name }: Place): string => name || 'the value'

/** Returns a clause about the value at a place. */
function about(place: Place, text: string, isLooser: boolean): Clause {
  return clause(`${subjectOf(place)} ${text}`, (isLooser || place.mayInvert) && 'schema')
}

/** An absent schema accepts everything, like `true`. */
function compareSchemas(
  before: Json | undefined,
  after: Json | undefined,
  place: Place,
): readonly Clause[] {
  if (isSame(before, after)) return []
  if (after === false) return [about(place, 'is not allowed', false)]
  const sides = {
    before: isObject(before) ? before : undefined,
    after: isObject(after) ? after : undefined,
  }
  const wording = Object.fromEntries(
    fieldsIn({}, sides).map((name) => [
      name,
      (old: Json | undefined, now: Json | undefined) =>
        (keywords.get(name) ?? ignored)({ before: old, after: now, name, place, schemas: sides }),
    ]),
  )
  const clauses = fieldsIn(wording, sides).flatMap((name) =>
    compareField(wording, name, sides, `${nameText(name)} of ${subjectOf(place)}`),
  )
  return before === false ? [about(place, 'is allowed', true), ...clauses.map(unmarked)] : clauses
}

interface KeywordEdit extends Sides<Json> {
  readonly name: string
  readonly place: Place
  readonly schemas: Sides<JsonObject>
}

type Keyword = (edit: KeywordEdit) => readonly Clause[]

/** For keywords that only document. */
const note: Keyword = ({ before, after, name, place, schemas }) =>
  quoted(`the ${name} of ${subjectOf(place)}`)(before, after, schemas)

/** Nodes ignore a keyword that they do not know, unless a reference leads into it. */
const ignored: Keyword = ({ before, after, name, place }) => {
  const mayBeSchema = place.hasReferences && [before, after].some((one) => typeof one !== 'string')
  const text = `the keyword ${nameText(name)} of ${subjectOf(place)}, which nodes do not know, changes`
  return [withValues(clause(text, mayBeSchema && 'schema'), before, after)]
}

/** A default can stand in for a required name, so any edit may let more pass. */
const chartDefaults: Keyword = (edit) => {
  const { before, after, place } = edit
  if (place.name !== '') return ignored(edit)
  const text = `is ${after === undefined ? 'no longer' : 'first'} merged with the defaults of its chart`
  return [withValues(about(place, text, true), before, after)]
}

/** For keywords that restrict by a value that cannot be ordered. Only adding one is certain to tighten. */
function exact(must: string, isAlwaysDoubtful = false): Keyword {
  return ({ before, after, place }) => {
    const text = after === undefined ? `no longer has to ${must}` : `must ${must}`
    return [withValues(about(place, text, before !== undefined || isAlwaysDoubtful), before, after)]
  }
}

/** For keywords that change how others are read. */
const structural: Keyword = ({ before, after, name, place }) => [
  withValues(about(place, `is read with another ${name}`, true), before, after),
]

const reference: Keyword = (edit) => exact('match the schema at', edit.place.hasUnevaluated)(edit)

/** `text` has `#` for the number. `absent` is the bound that applies without the keyword. */
function bound(text: string, absent: number): Keyword {
  const sign = absent === Infinity ? 1 : -1
  return ({ before, after, name, place }) => {
    if (typeof before === 'boolean' || typeof after === 'boolean') {
      const isLooser = before !== undefined && before !== false
      return [withValues(about(place, `has another ${name}`, isLooser), before, after)]
    }
    const old = before as number | undefined
    const now = after as number | undefined
    const said =
      now === undefined
        ? `no longer has to ${text.replace('#', String(old))}`
        : `must ${text.replace('#', String(now))}${insteadOf(old)}`
    return [about(place, said, sign * (now ?? absent) > sign * (old ?? absent))]
  }
}

const type: Keyword = ({ before, after, place }) => {
  const typesIn = (value: Json): readonly string[] => [value].flat() as string[]
  const old = before === undefined ? undefined : typesIn(before)
  const oldText = old && listed(old, 'or')
  if (after === undefined)
    return [about(place, `no longer has to be of type ${oldText ?? ''}`, true)]
  const now = typesIn(after)
  const isNew = (one: string): boolean =>
    old !== undefined && !old.includes(one) && !(one === 'integer' && old.includes('number'))
  return [
    about(place, `must be of type ${listed(now, 'or')}${insteadOf(oldText)}`, now.some(isNew)),
  ]
}

const choices: Keyword = (edit) => {
  const { before, after, place } = edit
  if (before === undefined || after === undefined) return exact('be one of')(edit)
  const only = (list: Json, other: Json): readonly Json[] => {
    const known = new Set((other as readonly Json[]).map((one) => canonicalText(one)))
    return (list as readonly Json[]).filter((one) => !known.has(canonicalText(one)))
  }
  const lost = only(before, after)
  const gained = only(after, before)
  return [
    ...(lost.length === 0
      ? []
      : [withValues(about(place, 'can no longer be', false), lost, undefined)]),
    ...(gained.length === 0
      ? []
      : [withValues(about(place, 'can also be', true), undefined, gained)]),
  ]
}

const multipleOf: Keyword = ({ before, after, place }) => {
  const old = before as number | undefined
  const now = after as number | undefined
  if (now === undefined)
    return [about(place, `no longer has to be a multiple of ${old ?? 0}`, true)]
  const isStricter = old === undefined || (Number.isSafeInteger(old) && now % old === 0)
  return [about(place, `must be a multiple of ${now}${insteadOf(old)}`, !isStricter)]
}

function requiredNames(before: Json | undefined, after: Json | undefined, place: Place) {
  const text = (list: readonly string[]): string => listed(list.map(nameText))
  return names(
    (_text, added) => about(place, `must have ${text(added)}`, false),
    (_text, removed) => about(place, `no longer has to have ${text(removed)}`, true),
  )(before as string[] | undefined, after as string[] | undefined, { before, after })
}

/** Like `compareSchemas`, for a schema that a keyword holds. */
function compareInner(before: Json | undefined, after: Json | undefined, place: Place) {
  const clauses = compareSchemas(before, after, place)
  if (before !== undefined || after === undefined || !place.hasUnevaluated) return clauses
  return [about(place, 'counts as evaluated', true), ...clauses]
}

/** For a keyword that holds one schema, and is the same as `true` if it is absent. */
function inner(nameOf: (subject: string) => string): Keyword {
  return ({ before, after, place }) =>
    compareInner(before, after, { ...place, name: nameOf(subjectOf(place)) })
}

function under({ name, place }: KeywordEdit, step = ''): Place {
  const mayInvert = place.mayInvert || inverting.has(name)
  return { ...place, name: `${subjectOf(place)} (under ${name}${step})`, mayInvert }
}

/** For a keyword that restricts by being there, whatever its schema. Adding it can only tighten. */
const condition: Keyword = (edit) => {
  const { before, after, name, place } = edit
  const clauses = compareSchemas(before, after, under(edit))
  if (after === undefined) return [about(place, `is no longer restricted by ${name}`, true)]
  if (before !== undefined) return clauses
  return [about(place, `is restricted by ${name}`, place.hasUnevaluated), ...clauses.map(unmarked)]
}

/** For `allOf`, `anyOf` and `oneOf`. Branches that both sides have are left out, and the rest are paired in order. */
const branches: Keyword = (edit) => {
  const { name, place } = edit
  const { before = [], after = [] } = edit as Partial<Record<'before' | 'after', readonly Json[]>>
  // A reference may name a branch by its position, and oneOf counts a repeated branch twice.
  const isByPosition = name === 'oneOf' || place.hasReferences
  const only = (list: readonly Json[], other: readonly Json[]) => {
    const known = new Set(isByPosition ? [] : other.map((one) => canonicalText(one)))
    return [...list.entries()].filter(([, one]) => !known.has(canonicalText(one)))
  }
  const lost = only(before, after)
  const gained = only(after, before)
  const isNew = before.length === 0
  return Array.from({ length: Math.max(lost.length, gained.length) }).flatMap((_, i) => {
    const [from, old] = lost[i] ?? []
    const [to, now] = gained[i] ?? []
    const number = (to ?? from ?? 0) + 1
    if (now === undefined) {
      const isLooser = name !== 'anyOf' || after.length === 0
      return [
        withValues(about(place, `loses branch ${number} of ${name}`, isLooser), old, undefined),
      ]
    }
    const clauses = compareSchemas(old, now, under(edit, ` ${number}`))
    if (old !== undefined) return clauses
    const isLooser = place.hasUnevaluated || (name !== 'allOf' && !isNew)
    return [about(place, `gains branch ${number} of ${name}`, isLooser), ...clauses.map(unmarked)]
  })
}

/** For keywords that hold an object. `words` is called for each member that differs. */
function members(
  words: (key: string, sides: Sides<Json>, edit: KeywordEdit) => readonly Clause[],
): Keyword {
  return (edit) => {
    const mapOf = (side: Json | undefined) =>
      new Map(Object.entries<Json>((side ?? {}) as JsonObject))
    const old = mapOf(edit.before)
    const now = mapOf(edit.after)
    return [...old.keys(), ...without([...now.keys()], [...old.keys()])].flatMap((key) => {
      const sides = { before: old.get(key), after: now.get(key) }
      return isSame(sides.before, sides.after) ? [] : words(key, sides, edit)
    })
  }
}

/** Words one of several schemas, and says so if its edit changes nothing. */
function compareNamed({ before, after }: Sides<Json>, place: Place): readonly Clause[] {
  const clauses = compareSchemas(before, after, place)
  const same = clause(
    `the schema of ${subjectOf(place)} is written differently, with the same meaning`,
  )
  return clauses.length > 0 ? clauses : [withValues(same, before, after)]
}

/** A member that is not declared falls under `additionalProperties`. */
function compareMember({ before, after }: Sides<Json>, place: Place, schemas: Sides<JsonObject>) {
  if (before !== undefined && after !== undefined) return compareNamed({ before, after }, place)
  if (after === undefined) {
    const isClosed =
      schemas.after?.['additionalProperties'] === false && !('patternProperties' in schemas.after)
    const text = isClosed ? 'is no longer allowed' : 'is no longer declared'
    return [withValues(about(place, text, !isClosed), before, undefined)]
  }
  const wasRestricted = (schemas.before?.['additionalProperties'] ?? true) !== true
  const isLooser = after !== false && (wasRestricted || place.hasUnevaluated)
  return [
    about(place, wasRestricted && isLooser ? 'is allowed' : 'is declared', isLooser),
    ...compareSchemas(undefined, after, place).map(unmarked),
  ]
}

const definitions = members((key, sides, { place: outer }) => {
  const mayInvert = outer.mayInvert || outer.invertsDefinitions
  const place = { ...outer, name: `the definition ${nameText(key)}`, mayInvert }
  const { before, after } = sides
  if (before !== undefined && after !== undefined) return compareNamed(sides, place)
  // A reference that leads nowhere is refused, so an added or removed definition matters only through its references.
  if (after === undefined)
    return [withValues(clause(`${place.name} is removed`), before, undefined)]
  return [clause(`${place.name} is new`), ...compareSchemas(undefined, after, place).map(unmarked)]
})

const dependencies = members((key, { before, after }, { place }) => {
  const [oldNames, names] = [before, after].map((one) => (isList(one ?? null) ? one : undefined))
  const [old, now] = [before, after].map((one) => (isList(one ?? null) ? undefined : one))
  return prefixed(`if ${nameText(key)} is set, `, [
    ...requiredNames(oldNames, names, place),
    ...compareInner(old, now, place),
  ])
})

/** Items beyond the list fall under another keyword, so a list of another length may allow more. */
const tuple: Keyword = (edit) => {
  const { before, after, place } = edit
  const [old, now] = [before, after].map((one) =>
    isList(one ?? null) ? (one as Json[]) : undefined,
  )
  if (old === undefined && now === undefined) return inner((of) => `each item of ${of}`)(edit)
  if (old === undefined || old.length !== now?.length) {
    const hasRest = ['items', 'additionalItems'].some((name) => name in (edit.schemas.before ?? {}))
    const isLooser = before !== undefined || hasRest || place.hasUnevaluated
    return [withValues(about(place, 'has other schemas for its items', isLooser), before, after)]
  }
  return now.flatMap((one, at) =>
    compareSchemas(old[at], one, { ...place, name: `item ${at + 1} of ${subjectOf(place)}` }),
  )
}

const consequence: Keyword = (edit) => compareInner(edit.before, edit.after, under(edit))

const keywords = new Map<string, Keyword>(
  Object.entries({
    $comment: note,
    title: note,
    description: note,
    default: note,
    examples: note,
    'x-replaced-by': note,
    [defaultsKeyword]: chartDefaults,
    deprecated: ({ before, after, place }) => {
      if (after === true) return [clause(`${subjectOf(place)} is deprecated`)]
      return before === true ? [clause(`${subjectOf(place)} is no longer deprecated`)] : []
    },
    $schema: structural,
    $id: structural,
    // Draft 4 writes `$id` this way.
    id: (edit) => (edit.place.hasReferences ? structural : ignored)(edit),
    $anchor: structural,
    $dynamicAnchor: structural,
    $recursiveAnchor: structural,
    $ref: reference,
    $dynamicRef: reference,
    $recursiveRef: reference,
    $defs: definitions,
    definitions,
    type,
    enum: choices,
    const: exact('be exactly'),
    minimum: bound('be at least #', -Infinity),
    maximum: bound('be at most #', Infinity),
    exclusiveMinimum: bound('be above #', -Infinity),
    exclusiveMaximum: bound('be below #', Infinity),
    multipleOf,
    minLength: bound('have a length of at least #', 0),
    maxLength: bound('have a length of at most #', Infinity),
    pattern: exact('match the pattern'),
    format: exact('have the format'),
    minItems: bound('have at least # items', 0),
    maxItems: bound('have at most # items', Infinity),
    uniqueItems: ({ before, after, place }) => {
      if (after === true) return [about(place, 'must not repeat an item', false)]
      return before === true ? [about(place, 'can repeat an item', true)] : []
    },
    items: tuple,
    prefixItems: tuple,
    additionalItems: inner((of) => `any further item of ${of}`),
    unevaluatedItems: inner((of) => `any unevaluated item of ${of}`),
    contains: condition,
    minContains: bound('have at least # items that match contains', 1),
    maxContains: bound('have at most # items that match contains', Infinity),
    minProperties: bound('have at least # members', 0),
    maxProperties: bound('have at most # members', Infinity),
    required: ({ before, after, place }) => requiredNames(before, after, place),
    properties: members((key, sides, { place, schemas }) => {
      const name = place.name === '' ? nameText(key) : `${place.name}.${nameText(key)}`
      return compareMember(sides, { ...place, name }, schemas)
    }),
    patternProperties: members((key, sides, { place, schemas }) => {
      const name = `any member of ${subjectOf(place)} that matches ${nameText(key)}`
      // Other patterns and declared members may still allow such a name.
      return compareMember(sides, { ...place, name }, { ...schemas, after: undefined })
    }),
    additionalProperties: inner((of) => `any undeclared member of ${of}`),
    unevaluatedProperties: inner((of) => `any unevaluated member of ${of}`),
    propertyNames: inner((of) => `each name in ${of}`),
    dependentRequired: dependencies,
    dependentSchemas: dependencies,
    dependencies,
    allOf: branches,
    anyOf: branches,
    oneOf: branches,
    not: condition,
    if: condition,
    then: consequence,
    else: consequence,
  } satisfies Record<string, Keyword>),
)
