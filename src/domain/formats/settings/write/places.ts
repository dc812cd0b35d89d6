/** Names the places in a tree, for errors and for the formats that have no nesting. */
import { CountersignError } from '../../../../base/errors.js'
import { badInput, failure } from '../../../../base/failures.js'
import { isRawMap, type RawMap, type RawValue } from '../raw-value.js'

/** The names and list indexes that lead to a value. */
export type WrittenPlace = readonly (string | number)[]

/** A line of a file, with the place of what it shows. A review puts findings and comments there. */
export interface PlacedLine {
  readonly text: string
  readonly place: WrittenPlace
  /** Set if the line is a part of a string, in which a backslash is no escape. */
  readonly isVerbatim?: true
}

export const joinLines = (lines: readonly PlacedLine[]): string =>
  lines.map(({ text }) => `${text}\n`).join('')

/** A section of TOML or INI follows an empty line. */
export const sectionLines = (
  header: string,
  place: WrittenPlace,
  body: readonly PlacedLine[],
): readonly PlacedLine[] => [{ text: '', place }, { text: header, place }, ...body]

export const withoutFirstGap = (lines: readonly PlacedLine[]): readonly PlacedLine[] =>
  lines[0]?.text === '' ? lines.slice(1) : lines

export const isList = (value: RawValue): value is readonly RawValue[] => Array.isArray(value)

export function placeText(place: WrittenPlace, separator = '/'): string {
  return place
    .map((step, at) =>
      typeof step === 'number' ? `[${step}]` : at === 0 ? step : separator + step,
    )
    .join('')
}

/** Says that a format cannot hold what is at these places of a tree. */
export class Unwritable extends CountersignError {
  readonly places: readonly WrittenPlace[]

  constructor({ code, message, details }: CountersignError, places: readonly WrittenPlace[]) {
    super(code, message, { details })
    this.places = places
  }
}

/** The message never has the value, because it may be a secret. */
export function cannotHold(format: string, place: WrittenPlace, why: string): CountersignError {
  const subject = place.length === 0 ? 'The value' : `"${placeText(place)}"`
  const error = failure(
    'INPUT_INVALID',
    `${subject} cannot be written as ${format}: ${why}.`,
    'Change it, or use the format json or yaml.',
    { format },
  )
  return new Unwritable(error, [place])
}

export function namesOf(format: string, tree: RawValue): RawMap {
  if (isRawMap(tree)) return tree
  throw cannotHold(format, [], 'it is not a mapping of names to values')
}

export interface WrittenLeaf {
  readonly place: WrittenPlace
  readonly value: RawValue
}

interface Flattening {
  readonly format: string
  readonly nameOf: (place: WrittenPlace) => string
  /** Gives each item of a list a name of its own. */
  readonly opensLists?: true
}

/** Returns the values of a tree by their flat names, in order. Two places with one name are refused. */
export function leavesOf(tree: RawValue, how: Flattening): ReadonlyMap<string, WrittenLeaf> {
  const leaves = new Map<string, WrittenLeaf>()
  for (const [name, value] of namesOf(how.format, tree)) collect(value, [name])
  return leaves

  function collect(value: RawValue, place: WrittenPlace): void {
    if (isRawMap(value) && value.size > 0) {
      for (const [name, item] of value) collect(item, [...place, name])
    } else if (how.opensLists === true && isList(value) && value.length > 0) {
      for (const [index, item] of value.entries()) collect(item, [...place, index])
    } else {
      const name = how.nameOf(place)
      const other = leaves.get(name)
      if (other !== undefined) {
        const error = badInput(
          `"${placeText(other.place)}" and "${placeText(place)}" both have the name ${name} in ${how.format}.`,
          'Rename or delete one of the two.',
        )
        throw new Unwritable(error, [other.place, place])
      }
      leaves.set(name, { place, value })
    }
  }
}
