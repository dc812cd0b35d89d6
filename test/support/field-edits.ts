/**
 * Edits signed documents one field at a time. The list of fields comes from the decoder, so a new field fails the tests
 * until an example has it.
 */
import { isDeepStrictEqual } from 'node:util'
import fc from 'fast-check'
import { listLeafFields, isList, type FormCheck } from '../../src/core/approval/forms/shape.js'
import { isObject } from '../../src/base/unknown-json.js'
import { sha256Hex, type Json } from '../../src/core/signing/index.js'
import './property-seed.js'

export interface FieldEdit<Document> {
  /** The field's name in the decoder's table, such as `.ops[].path`. */
  readonly field: string
  readonly how: 'changed' | 'removed'
  readonly before: Document
  readonly after: Document
}

type JsonPath = readonly (string | number)[]

export interface Editing<Document> {
  readonly form: FormCheck
  readonly examples: readonly Document[]
  /** Fields that are not edited, including their members, each with the reason. */
  readonly withoutEffect: Readonly<Record<string, string>>
  /** Custom edits for fields whose valid values cannot be guessed. */
  readonly special?: Readonly<Record<string, (document: Document, place: JsonPath) => unknown>>
  /** Further checks that a node makes besides `form`. */
  readonly isTaken?: (document: Document) => boolean
  /** How many other values to try at each position. */
  readonly count: number
}

/** Changes each value of each example, and removes it where it is optional. Throws if a field gets no edit. */
export function fieldEdits<Document>(editing: Editing<Document>): readonly FieldEdit<Document>[] {
  const { form, examples, withoutEffect, special = {}, isTaken = () => true, count } = editing
  const checks = listLeafFields(form)
  const isWithin = (field: string, outer: string): boolean =>
    field === outer || field.startsWith(`${outer}.`) || field.startsWith(`${outer}[`)
  const hasEffect = (field: string): boolean =>
    !Object.keys(withoutEffect).some((outer) => isWithin(field, outer))
  const isValid = (json: Json): boolean => form(json, '') === null && isTaken(json as Document)
  const leaves = new Set(checks.map(([field]) => field))
  const dice = fc.sample(fc.noBias(fc.nat()), 40)
  const edits: FieldEdit<Document>[] = []
  for (const example of examples) {
    const json = example as Json
    if (!isValid(json)) throw new Error(`An example is invalid: ${form(json, '')?.message ?? ''}`)
    for (const { field, place, value } of placesIn(json, leaves)) {
      if (!hasEffect(field)) continue
      /** Adds up to `count` valid edits from these values. Returns false if none was valid. */
      const add = (
        how: FieldEdit<Document>['how'],
        values: readonly unknown[],
        edit: (other: unknown) => unknown,
      ): boolean => {
        const from = edits.length
        for (const other of new Set(values)) {
          if (edits.length === from + count) break
          const after = edit(other) as Json
          if (isDeepStrictEqual(after, json) || !isValid(after)) continue
          edits.push({ field, how, before: example, after: after as Document })
        }
        return edits.length > from
      }
      const here = (other: unknown): Json => replaced(json, place, other)
      add('removed', [undefined], here)
      const own = special[field]
      if (own !== undefined) add('changed', [example], () => own(example, place))
      if (own !== undefined || !leaves.has(field)) continue
      const words = checks.flatMap(([name, check]) => (name === field ? wordsOf(check) : []))
      const others = words.length > 0 ? words : dice.map((die) => otherThan(value, die))
      if (add('changed', others, here) || typeof value !== 'string' || words.length > 0) continue
      // Some values must agree with others, as the paths of `ops` and `base` do.
      add('changed', others, (other) =>
        JSON.parse(JSON.stringify(json).replaceAll(`${value}"`, `${other as string}"`)),
      )
    }
  }
  const unedited = [...leaves].filter(
    (field) => hasEffect(field) && !edits.some((edit) => edit.field === field),
  )
  if (unedited.length > 0) {
    throw new Error(
      `Give an example with these fields, or say why they have no effect: ${unedited.join(' ')}`,
    )
  }
  const gone = Object.keys(withoutEffect).filter(
    (outer) => ![...leaves].some((field) => isWithin(field, outer)),
  )
  if (gone.length > 0) throw new Error(`The decoder has no such fields: ${gone.join(' ')}`)
  return edits
}

/** Returns the edits that leave the output of `show` unchanged. */
export async function unseen<Document>(
  edits: readonly FieldEdit<Document>[],
  show: (document: Document) => string | Promise<string>,
): Promise<readonly string[]> {
  const shown = new Map<Document, string>()
  const hidden = new Set<string>()
  for (const { field, how, before, after } of edits) {
    if (!shown.has(before)) {
      shown.set(before, await show(before))
      if (shown.get(before) !== (await show(before)))
        throw new Error('The same document is shown in two ways.')
    }
    if (shown.get(before) === (await show(after))) hidden.add(`${field} ${how}`)
  }
  return [...hidden]
}

function* placesIn(
  value: Json,
  leaves: ReadonlySet<string>,
  field = '',
  place: JsonPath = [],
): Iterable<{ readonly field: string; readonly place: JsonPath; readonly value: Json }> {
  if (place.length > 0) yield { field, place, value }
  if (leaves.has(field)) return
  if (isList(value)) {
    for (const [at, inner] of value.entries())
      yield* placesIn(inner, leaves, `${field}[]`, [...place, at])
  } else if (isObject(value)) {
    for (const [name, inner] of Object.entries<Json>(value)) {
      yield* placesIn(inner, leaves, `${field}.${name}`, [...place, name])
    }
  }
}

/** Returns a copy with `other` at this path. If `other` is undefined, the member is removed. */
export function replaced(value: unknown, [step, ...rest]: JsonPath, other: unknown): Json {
  if (step === undefined) return other as Json
  const entries = Object.entries(value as Record<string, Json>)
    .map(
      ([name, inner]) =>
        [name, name === String(step) ? replaced(inner, rest, other) : inner] as const,
    )
    .filter(([, inner]) => (inner as unknown) !== undefined)
  return Array.isArray(value) ? entries.map(([, inner]) => inner) : Object.fromEntries(entries)
}

/** Returns the values of an enum, taken from its check's error message. */
function wordsOf(check: FormCheck): readonly string[] {
  return /must be one of (.*)$/.exec(check(null, '')?.message ?? '')?.[1]?.split(', ') ?? []
}

/**
 * Makes the smallest edit that an author could: one character. A digest is replaced whole, since its digits cannot be
 * chosen.
 */
function otherThan(value: Json, die: number): Json {
  if (typeof value === 'number') {
    const step = (1 + (die % 3)) * (die % 2 === 0 ? 1 : -1)
    // Times are shown to the second.
    return value + step * (value > 1e12 ? 1000 : 1)
  }
  if (typeof value === 'string') {
    if (/^[0-9a-f]{64}$/.test(value)) return sha256Hex(new TextEncoder().encode(String(die)))
    const at = die % value.length
    const alphabet = /\d/.test(value.charAt(at)) ? '123456789' : 'abcdef'
    return value.slice(0, at) + alphabet.charAt((die >> 8) % alphabet.length) + value.slice(at + 1)
  }
  if (typeof value !== 'object' || value === null) return !value
  const entries = Object.entries<Json>(value as Record<string, Json>)
  const [name, inner] = entries[die % entries.length] ?? ['', null]
  return replaced(value, [name], otherThan(inner, die >> 4))
}
