/**
 * Combinators that validate the shape of signed JSON. A check returns null, or the first error with its location
 * (`ops[3].path`). Values are never copied or converted, so the code evaluates exactly what was signed.
 */
import { refusal, type Refusal } from '../../../base/errors.js'
import { formText } from '../../../base/refusals/approval-texts.js'
import { isObject } from '../../../base/unknown-json.js'
import { fromBase64 } from '../../signing/base64.js'
import { compareCodeUnits, isWellFormed, type Json, type JsonObject } from '../../signing/json.js'
import { limits } from '../limits.js'

export type FormCheck = (value: Json, at: string) => Refusal | null

/** A check within another one. The step is `.name` for a field, `[]` for an element, and empty for the same value. */
type Part = readonly [step: string, check: FormCheck]

const parts = new WeakMap<FormCheck, readonly Part[]>()

/** Records what a check is made of, for {@link listLeafFields}. */
export function recordParts(inner: readonly Part[], check: FormCheck): FormCheck {
  parts.set(check, inner)
  return check
}

/**
 * Lists every leaf field of a shape, such as `.ops[].sealed.ciphertext`. Tests use this to ensure that every signed
 * field is shown to the signer.
 */
export function listLeafFields(
  check: FormCheck,
  at = '',
): readonly (readonly [field: string, check: FormCheck])[] {
  const inner = parts.get(check)
  return inner?.flatMap(([step, part]) => listLeafFields(part, at + step)) ?? [[at, check]]
}

interface Field {
  readonly check: FormCheck
  readonly presence: 'required' | 'optional'
}
export interface RequiredField extends Field {
  readonly presence: 'required'
}
interface OptionalField extends Field {
  readonly presence: 'optional'
}

/** Makes the compiler require one field per member of T, optional exactly where the member is. */
export type FieldsOf<T> = {
  readonly [K in keyof T]-?: object extends Pick<T, K> ? OptionalField : RequiredField
}

export const required = (check: FormCheck): RequiredField => ({ check, presence: 'required' })
export const optional = (check: FormCheck): OptionalField => ({ check, presence: 'optional' })

/** Exactly the given fields; an unknown one is refused by name. */
export function object<T>(
  fields: FieldsOf<T>,
  also?: (value: T, at: string) => Refusal | null,
): FormCheck {
  const byName = new Map<string, Field>(Object.entries(fields))
  const inOrder = [...byName].map(([name, { check, presence }]) => ({ name, check, presence }))
  const inner = inOrder.map(({ name, check }): Part => [`.${name}`, check])
  return recordParts(inner, (value, at) => {
    if (!isObject(value)) return invalid(at, formText.notObject)
    for (const name of Object.keys(value)) {
      if (!byName.has(name)) return invalid(within(at, name), formText.unknownField)
    }
    for (const { name, check, presence } of inOrder) {
      // Own members only: an inherited one was never signed.
      const member = Object.hasOwn(value, name) ? value[name] : undefined
      if (member === undefined) {
        if (presence === 'required') return invalid(within(at, name), 'is missing')
        continue
      }
      const fault = check(member, within(at, name))
      if (fault !== null) return fault
    }
    return also?.(value as T, at) ?? null
  })
}

interface CountBounds {
  readonly min?: number
  readonly max: number
}

export function listOf(check: FormCheck, { min = 0, max }: CountBounds): FormCheck {
  return recordParts([['[]', check]], (value, at) => {
    if (!isList(value)) return invalid(at, 'must be an array')
    if (value.length < min) return invalid(at, `must hold at least ${min}`)
    if (value.length > max) return invalid(at, `must hold at most ${max}`)
    for (let i = 0; i < value.length; i++) {
      const fault = check(value[i] as Json, `${at}[${i}]`)
      if (fault !== null) return fault
    }
    return null
  })
}

/** Returns the key of an element that has passed its check. */
type KeyOf = (element: Json) => string

export const itself: KeyOf = (element) => element as string

/** Uses a field as the key. The element's check must require it to be a string. */
export function by(field: string): KeyOf {
  return (element) => (element as JsonObject)[field] as string
}

export function uniqueListOf(check: FormCheck, keyOf: KeyOf, bounds: CountBounds): FormCheck {
  const list = listOf(check, bounds)
  return recordParts([['', list]], (value, at) => {
    const fault = list(value, at)
    if (fault !== null) return fault
    const seen = new Set<string>()
    for (const element of value as readonly Json[]) {
      const key = keyOf(element)
      if (seen.has(key)) return invalid(at, `names ${key} twice`)
      seen.add(key)
    }
    return null
  })
}

/** A set, encoded as an array sorted by key in code-unit order, without duplicates. Fails with NON_CANONICAL. */
export function setOf(check: FormCheck, keyOf: KeyOf, bounds: CountBounds): FormCheck {
  const list = listOf(check, bounds)
  return recordParts([['', list]], (value, at) => {
    const fault = list(value, at)
    if (fault !== null) return fault
    const keys = (value as readonly Json[]).map(keyOf)
    for (let i = 1; i < keys.length; i++) {
      const order = compareCodeUnits(keys[i - 1] as string, keys[i] as string)
      if (order < 0) continue
      const why = order === 0 ? 'has a duplicate' : 'is not sorted by code units'
      return refusal('NON_CANONICAL', `${at} ${why} at ${keys[i] as string}`, { field: at })
    }
    return null
  })
}

export const setOfStrings = (check: FormCheck, bounds: CountBounds): FormCheck =>
  setOf(check, itself, bounds)

export function oneOf(...words: readonly string[]): FormCheck {
  return (value, at) =>
    typeof value === 'string' && words.includes(value)
      ? null
      : invalid(at, formText.notOneOf({ list: words.join(', ') }))
}

export function integer({ min = 0, max = Number.MAX_SAFE_INTEGER } = {}): FormCheck {
  return (value, at) =>
    Number.isSafeInteger(value) && (value as number) >= min && (value as number) <= max
      ? null
      : invalid(at, `must be an integer from ${min} to ${max}`)
}

/** A union of shapes. `pick` selects one by its discriminating field. */
export function choose<Name extends string>(
  forms: Readonly<Record<Name, FormCheck>>,
  pick: (value: JsonObject) => NoInfer<Name> | null,
  hint: string,
): FormCheck {
  const inner = Object.values<FormCheck>(forms).map((form): Part => ['', form])
  return recordParts(inner, (value, at) => {
    const name = isObject(value) ? pick(value) : null
    return name === null ? invalid(at, hint) : forms[name](value, at)
  })
}

export function isList(value: Json): value is readonly Json[] {
  return Array.isArray(value)
}

export function invalid(at: string, why: string): Refusal {
  return refusal('BODY_INVALID', `${at} ${why}`, { field: at })
}

export function within(at: string, name: string): string {
  return at === '' ? name : `${at}.${name}`
}

/** Matches `[a-z0-9][a-z0-9-]{0,62}`. The state machine runs no regular expressions, so these checks use loops. */
export function isId(text: string): boolean {
  if (text.length < 1 || text.length > limits.idLengthMax || text.startsWith('-')) return false
  return every(text, (c) => isLower(c) || isDigit(c) || c === hyphen)
}

export const id: FormCheck = (value, at) =>
  typeof value === 'string' && isId(value)
    ? null
    : invalid(at, `must be an id: a-z, 0-9 and -, at most ${limits.idLengthMax}, not - first`)

/** The longest DNS name has 253 characters. */
export const clusterName: FormCheck = (value, at) =>
  typeof value === 'string' && value.length <= 253 && value.split('.').every(isId)
    ? null
    : invalid(at, 'must be an id or a DNS name in lower case')

export const hex16 = hexOf(16)
export const hex32 = hexOf(32)

export function isHex(text: string, bytes: number): boolean {
  return text.length === 2 * bytes && !/[^0-9a-f]/.test(text)
}

function hexOf(bytes: number): FormCheck {
  return (value, at) =>
    typeof value === 'string' && isHex(value, bytes)
      ? null
      : invalid(at, `must be ${bytes} bytes in lower-case hex`)
}

export const hex32OrNone: FormCheck = (value, at) =>
  value === 'none' || (typeof value === 'string' && isHex(value, 32))
    ? null
    : invalid(at, 'must be 32 bytes in lower-case hex, or "none"')

/** Strict base64 (RFC 4648 section 4, with padding). */
export const base64: FormCheck = (value, at) =>
  typeof value === 'string' && fromBase64(value) !== null
    ? null
    : invalid(at, 'must be strict base64 with padding')

/** Well-formed Unicode of at most `bytesMax` UTF-8 bytes. */
export function text(bytesMax: number, { min = 0 } = {}): FormCheck {
  return (value, at) => {
    if (typeof value !== 'string' || !isWellFormed(value)) return invalid(at, 'must be text')
    const bytes = Buffer.byteLength(value)
    if (bytes < min) return invalid(at, 'must not be empty')
    return bytes <= bytesMax ? null : invalid(at, `must be at most ${bytesMax} bytes of UTF-8`)
  }
}

/** Text counted in code points, as JSON Schema's maxLength counts. */
export function note(charactersMax: number): FormCheck {
  return (value, at) =>
    typeof value === 'string' && isWellFormed(value) && Array.from(value).length <= charactersMax
      ? null
      : invalid(at, `must be text of at most ${charactersMax} characters`)
}

export const anyJson: FormCheck = (_value: Json) => null

const hyphen = 0x2d

export function isDigit(c: number): boolean {
  return c >= 0x30 && c <= 0x39
}

export function isLower(c: number): boolean {
  return c >= 0x61 && c <= 0x7a
}

export function every(text: string, holds: (charCode: number) => boolean): boolean {
  for (let i = 0; i < text.length; i++) if (!holds(text.charCodeAt(i))) return false
  return true
}

export const flag: FormCheck = (value, at) =>
  typeof value === 'boolean' ? null : invalid(at, 'must be true or false')

export const onlyTrue: FormCheck = (value, field) =>
  value === true ? null : invalid(field, 'must be true')
