/** Compares what a file has with what it should have. */
import { looksLikeOtherType, looksWhole } from '../../../../core/approval/index.js'
import { isRawMap, PlainValue, type RawMap, type RawValue } from '../raw-value.js'
import { isList, type WrittenPlace } from '../write/places.js'

export type EditedCollection = RawMap | readonly RawValue[]
export type Scalar = Exclude<RawValue, EditedCollection>

export const isCollection = (value: RawValue): value is EditedCollection =>
  isRawMap(value) || isList(value)

export const isFilled = (value: RawValue): boolean =>
  isRawMap(value) ? value.size > 0 : isList(value) && value.length > 0

export const areOfOneKind = (one: RawValue, other: RawValue): boolean =>
  isRawMap(one) ? isRawMap(other) : isList(one) && isList(other)

export const valueOf = (scalar: Scalar): PlainValue['value'] =>
  scalar instanceof PlainValue ? scalar.value : scalar

/** Returns what a format without types holds for a scalar. */
export const wordOf = (scalar: Scalar): string | null => {
  const value = valueOf(scalar)
  return value === null ? null : String(value)
}

/** Two values have the same signature if an import stores them alike, with the same layout. */
export function signatureOf(value: RawValue): string {
  if (isList(value)) return `[${value.map(signatureOf).join()}]`
  if (isRawMap(value)) {
    return `{${Array.from(value, ([name, item]) => JSON.stringify(name) + signatureOf(item)).join()}}`
  }
  if (!(value instanceof PlainValue)) return JSON.stringify(value)
  if (typeof value.value === 'string' && looksLikeOtherType(value.text)) return `~${value.text}`
  if (typeof value.value !== 'number') return JSON.stringify(value.value)
  return `~${value.value}${looksWhole(value.value) && /[.e]/i.test(value.text) ? ' float' : ''}`
}

export const isSame = (one: RawValue | undefined, other: RawValue): boolean =>
  one === other || (one !== undefined && signatureOf(one) === signatureOf(other))

/** Returns the first place where the values differ. The order of names does not count. */
export function findDifference(
  found: RawValue | undefined,
  wanted: RawValue | undefined,
  isTyped: boolean,
): WrittenPlace | undefined {
  if (found === undefined || wanted === undefined) return []
  if (!isCollection(found) && !isCollection(wanted)) {
    // An import reads an unquoted number as a string if the active value is one.
    const isKeptAsText =
      found instanceof PlainValue && wanted instanceof PlainValue && found.text === wanted.value
    const read = isTyped ? valueOf : wordOf
    return isKeptAsText || read(found) === read(wanted) ? undefined : []
  }
  if (!isCollection(found) || !isCollection(wanted) || !areOfOneKind(found, wanted)) return []
  const has = new Map<string | number, RawValue>(found.entries())
  for (const [step, item] of wanted.entries()) {
    const place = findDifference(has.get(step), item, isTyped)
    if (place !== undefined) return [step, ...place]
    has.delete(step)
  }
  const [extra] = has.keys()
  return extra === undefined ? undefined : [extra]
}
