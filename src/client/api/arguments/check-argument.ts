/** Checks the types of arguments at run time, because no compiler does that for a caller in plain JavaScript. */
import type { CountersignError } from '../../../base/errors.js'
import { badInput } from '../../../base/failures.js'
import { isObject } from '../../../base/unknown-json.js'

/** Returns the value to use, or throws INPUT_INVALID. `at` names the value as its caller wrote it. */
export type ArgumentForm = (value: unknown, at: string) => unknown

type Fields = Readonly<Record<string, ArgumentForm>>

export function checkArgument<T>(form: ArgumentForm, value: T, name: string): T {
  return form(value, name) as T
}

/** The message never quotes the value, which may be a secret. */
function wrongType(value: unknown, at: string, wanted: string): CountersignError {
  if (value === undefined) return badInput(`\`${at}\` is missing. It must be ${wanted}.`)
  if (value instanceof Promise) return badInput(`\`${at}\` is a promise. Await it first.`)
  return badInput(`\`${at}\` must be ${wanted}.`)
}

export function formOf(wanted: string, fits: (value: unknown) => boolean): ArgumentForm {
  return (value, at) => {
    if (fits(value)) return value
    throw wrongType(value, at, wanted)
  }
}

export const string = formOf('a string', (value) => typeof value === 'string')
export const callable = formOf('a function', (value) => typeof value === 'function')
export const bytes = formOf('a Uint8Array', (value) => ArrayBuffer.isView(value))

/** Released programs pass digits from an environment variable. */
export const number: ArgumentForm = (value, at) => {
  if (typeof value === 'number') return value
  if (typeof value === 'string' && /^\d+(\.\d+)?$/.test(value)) return Number(value)
  throw wrongType(value, at, 'a number')
}

export function oneOf(...words: readonly string[]): ArgumentForm {
  return formOf(`one of ${words.join(', ')}`, (value) => words.some((word) => word === value))
}

/** For a safeguard that may be left out. Null is refused, so that a failed look-up cannot switch the safeguard off. */
export function ifDefined(form: ArgumentForm): ArgumentForm {
  return (value, at) => (value === undefined ? value : form(value, at))
}

export function arrayOf(form: ArgumentForm): ArgumentForm {
  return (value, at) => {
    if (!Array.isArray(value) && !(value instanceof Set)) throw wrongType(value, at, 'an array')
    const items = Array.from(value as Iterable<unknown>, (item, n) => form(item, `${at}[${n}]`))
    return Array.isArray(value) && items.every((item, n) => item === value[n])
      ? (value as unknown)
      : items
  }
}

/**
 * An optional field that is null counts as omitted. Fields that are not listed pass unchecked. The object is copied only
 * if a field changes, so that a signer or a client keeps its methods.
 */
export function object(required: Fields, optional: Fields = {}): ArgumentForm {
  const fields = Object.entries({ ...required, ...optional })
  return (value, at) => {
    if (!isObject(value) || value instanceof Promise) throw wrongType(value, at, 'an object')
    let result = value
    for (const [name, form] of fields) {
      const given = value[name]
      const isOmitted = name in optional && (given === undefined || given === null)
      const taken = isOmitted ? undefined : form(given, `${at}.${name}`)
      if (taken !== given) result = { ...result, [name]: taken }
    }
    return result
  }
}
