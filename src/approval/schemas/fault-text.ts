/** How faults are put into words: short, since refusals stand in a leaf of the log, which has little room. */
import { isObject } from '../../base/unknown-json.js'
import { isList } from '../forms/shape.js'
import type { Json } from '../../signing/index.js'

/** A place in a value, as the way there from above. */
export interface Place {
  readonly above: Place | null
  readonly name: string | number
  /** The schema spells the name out, or it is a number. */
  readonly isKnown: boolean
}

export const top: Place = { above: null, name: '', isKnown: true }

/** `limits.retries[0]`; empty for the whole value. */
export const placeText = (at: Place): string => textOf(at, ({ name }) => cut(String(name)))

/** The same with `*` for each name that only the value tells. */
export const barePlaceText = (at: Place): string =>
  textOf(at, ({ name, isKnown }) => (isKnown ? cut(String(name)) : '*'))

function textOf(at: Place, nameOf: (place: Place) => string): string {
  if (at.above === null) return ''
  const above = textOf(at.above, nameOf)
  if (typeof at.name === 'number') return `${above}[${at.name}]`
  return above === '' ? nameOf(at) : `${above}.${nameOf(at)}`
}

/** Values of a schema that are shown in one fault. */
export const shownMax = 10

export function shownList(values: readonly Json[]): string {
  const some = values.slice(0, shownMax).map(shown).join(', ')
  return values.length > shownMax ? `${some} and ${values.length - shownMax} more` : some
}

/** In constant time, however large the value is. */
export function shown(value: Json): string {
  if (typeof value === 'string') return JSON.stringify(cut(value))
  if (isList(value)) return value.length === 0 ? '[]' : 'a certain list'
  if (isObject(value)) return 'a certain object'
  return String(value)
}

export function cut(text: string, lengthMax = 60): string {
  if (text.length <= lengthMax) return text
  // Half of a pair could not be written down.
  const last = text.charCodeAt(lengthMax - 1)
  const isHalf = last >= 0xd800 && last < 0xdc00
  return `${text.slice(0, isHalf ? lengthMax - 1 : lengthMax)}…`
}
