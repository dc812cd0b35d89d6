/** Validation errors are kept short, because refusals go into an audit log record of limited size. */
import { isObject } from '../../../base/unknown-json.js'
import { isList } from '../forms/shape.js'
import type { Json } from '../../signing/json.js'

/** A location in a value, linked to its parent. */
export interface ValueLocation {
  readonly above: ValueLocation | null
  readonly name: string | number
  /** The name appears in the schema, or is an array index. */
  readonly isKnown: boolean
}

export const top: ValueLocation = { above: null, name: '', isKnown: true }

export const namesTo = ({ above, name }: ValueLocation): readonly (string | number)[] =>
  above === null ? [] : [...namesTo(above), name]

/** Formats a location such as `limits.retries[0]`. It is empty for the whole value. */
export const placeText = (at: ValueLocation): string =>
  locationText(at, ({ name }) => cut(String(name)))

/** Like {@link placeText}, with `*` for each name that is not in the schema. */
export const barePlaceText = (at: ValueLocation): string =>
  locationText(at, ({ name, isKnown }) => (isKnown ? cut(String(name)) : '*'))

function locationText(at: ValueLocation, nameOf: (place: ValueLocation) => string): string {
  if (at.above === null) return ''
  const above = locationText(at.above, nameOf)
  if (typeof at.name === 'number') return `${above}[${at.name}]`
  return above === '' ? nameOf(at) : `${above}.${nameOf(at)}`
}

/** The most schema values shown in one error. */
export const shownMax = 10

export function shownList(values: readonly Json[]): string {
  const some = values.slice(0, shownMax).map(shown).join(', ')
  return values.length > shownMax ? `${some} and ${values.length - shownMax} more` : some
}

/** Describes a value in constant time, however large it is. */
export function shown(value: Json): string {
  if (typeof value === 'string') return JSON.stringify(cut(value))
  if (isList(value)) return value.length === 0 ? '[]' : 'a certain list'
  if (isObject(value)) return 'a certain object'
  return String(value)
}

export function cut(text: string, lengthMax = 60): string {
  if (text.length <= lengthMax) return text
  // Do not split a surrogate pair, since canonical JSON cannot encode half of one.
  const last = text.charCodeAt(lengthMax - 1)
  const isHalf = last >= 0xd800 && last < 0xdc00
  return `${text.slice(0, isHalf ? lengthMax - 1 : lengthMax)}…`
}
