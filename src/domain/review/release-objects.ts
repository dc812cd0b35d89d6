/** Shows what differs between the objects of two releases. Every text is safe to print. */
import {
  compareFields,
  expandedObject,
  isInertField,
  type FieldDifference,
  type Release,
} from '../kubernetes/index.js'
import { CountersignError } from '../../base/errors.js'
import {
  canonicalText,
  compareCodeUnits,
  type Json,
  type JsonObject,
} from '../../core/signing/index.js'
import { compareValues, wholeContent, type ContentDifference } from '../differences/index.js'
import { escapeJson, escapeLine } from '../wording/index.js'
import { reviewLimits } from './limits.js'

/** Has either `lines`, or one line of JSON for each side on which the field exists. */
export interface ShownField {
  readonly place: string
  readonly before?: string
  readonly after?: string
  readonly lines?: ContentDifference
  /** Set if the field is known to run and grant nothing. Only such a field may be folded. */
  readonly isInert?: true
}

export interface ShownObject {
  readonly key: string
  readonly edit: 'changed' | 'added' | 'removed'
  /** Every field that differs. */
  readonly fields: readonly ShownField[]
  /** The fields to show at first. The others must be counted, and be available. */
  readonly first: readonly ShownField[]
}

type Side = JsonObject | undefined
type Objects = Release['objects']

const editOrder = ['removed', 'changed', 'added'] as const

export function shownObjects(was: Objects, is: Objects): readonly ShownObject[] {
  const old = new Map(Object.entries(was))
  const now = new Map(Object.entries(is))
  const keys = [...new Set([...old.keys(), ...now.keys()])].sort(compareCodeUnits)
  const differing = keys.flatMap((key): ShownObject[] => {
    const before = old.get(key)
    const after = now.get(key)
    const fields = fieldsOf(key, before, after)
    if (before && after && fields.length === 0) return []
    const edit = before === undefined ? 'added' : after === undefined ? 'removed' : 'changed'
    // A removed object is named. Its fields are no part of what is signed.
    return [{ key: escapeLine(key), edit, fields, first: edit === 'removed' ? [] : fields }]
  })
  return folded(differing).sort((a, b) => editOrder.indexOf(a.edit) - editOrder.indexOf(b.edit))
}

function fieldsOf(key: string, before: Side, after: Side): readonly ShownField[] {
  const object = { key, isNew: before === undefined }
  const compare = (was: Side, is: Side): readonly ShownField[] =>
    (was && is ? compareFields(was, is) : compareFields(withoutName(was), withoutName(is))).map(
      (field) => ({ ...shownField(field), ...(isInertField(object, field) && { isInert: true }) }),
    )
  const [was, is] = [before, after].map((side) => side && expandedObject(side))
  if (was === before && is === after) return compare(before, after)
  if (before && after && compareFields(before, after).length === 0) return []
  try {
    const fields = compare(was && (writable(was) as JsonObject), is && (writable(is) as JsonObject))
    // If only the spelling of the text differs, that is shown, since it is signed too.
    if (fields.length > 0) return fields
  } catch (thrown) {
    if (!(thrown instanceof CountersignError)) throw thrown
  }
  return compare(before, after)
}

/** Far above real schemas, and far below the size of the stack. */
const schemaDepthMax = 200

/** A schema that is stored as text can hold any JSON. What cannot be written as a value is shown as that text. */
function writable(value: Json, depth = 0): Json {
  if (depth > schemaDepthMax) throw new CountersignError('VALUE_NOT_CANONICAL', 'It is too deep.')
  if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER) return String(value)
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return (value as Json[]).map((item) => writable(item, depth + 1))
  const members = Object.entries(value)
  return Object.fromEntries(members.map(([name, inner]) => [name, writable(inner, depth + 1)]))
}

/** The key of an object already says its kind, namespace and name. */
function withoutName(object: Side): JsonObject {
  if (object === undefined) return {}
  const { kind: _kind, metadata, ...rest } = object
  const { name: _name, namespace, ...others } = metadata as JsonObject
  const left = namespace === '' ? { ...others, namespace } : others
  return Object.keys(left).length === 0 ? rest : { ...rest, metadata: left }
}

/** Longer values are compared word by word. An image with its digest is shorter. */
const lineLengthMax = 200

function shownField({ place: raw, about, before, after }: FieldDifference): ShownField {
  const place = escapeJson(about === undefined ? raw : `${raw} (${about})`)
  const [was, is] = [before, after].map((side) => (side === undefined ? side : canonicalText(side)))
  if (was !== undefined && is !== undefined) {
    // Only the comparison of lines points out look-alike characters.
    const isPlain = [was, is].every((text) => text.length <= lineLengthMax && /^[ -~]*$/.test(text))
    if (isPlain && !isText(before) && !isText(after)) return { place, before: was, after: is }
    return { place, lines: compareValues(before, after) }
  }
  if (was !== undefined) return { place, before: escapeJson(was) }
  if (isText(after)) return { place, lines: wholeContent({ kind: 'value', value: after }) }
  return { place, after: escapeJson(is ?? '') }
}

function isText(value: Json | undefined): value is string {
  return typeof value === 'string' && value.includes('\n')
}

function folded(objects: readonly ShownObject[]): ShownObject[] {
  const sizes = new Map(objects.map((object) => [object, sizeOf(object.first)]))
  const tooLarge = new Set<ShownObject>()
  let left: number = reviewLimits.releaseLinesMax
  for (const [object, size] of [...sizes].sort(([, a], [, b]) => a - b)) {
    left -= size
    if (left < 0 && size > 0) tooLarge.add(object)
  }
  return objects.map((object) =>
    tooLarge.has(object)
      ? { ...object, first: object.fields.filter(({ isInert }) => !isInert) }
      : object,
  )
}

/** Counts lines, and a long one as several. */
function sizeOf(fields: readonly ShownField[]): number {
  const linesFor = (length: number): number => Math.ceil((length + 1) / lineLengthMax)
  let size = 0
  for (const { place, before = '', after = '', lines } of fields) {
    size += linesFor(Math.max(place.length, before.length, after.length))
    for (const row of lines?.rows ?? []) {
      size += 'parts' in row ? linesFor(row.parts.map(({ text }) => text).join('').length) : 1
    }
  }
  return size
}
