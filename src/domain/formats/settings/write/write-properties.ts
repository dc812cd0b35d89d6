/** Writes `.properties` in ASCII, so that Java reads the same as ISO-8859-1 and as UTF-8. */
import type { RawValue } from '../raw-value.js'
import { leavesOf, placeText, type WrittenPlace, type PlacedLine } from './places.js'
import { writtenText, unicodeEscape } from './write-json.js'

/** Nested names are dotted and lists are `name[0]`, as Spring reads them. */
export function propertiesLines(tree: RawValue): readonly PlacedLine[] {
  const nameOf = (place: WrittenPlace): string => placeText(place, '.')
  return [...leavesOf(tree, { format: 'properties', nameOf, opensLists: true })].map(
    ([name, { value, place }]) => ({
      text: `${propertiesKey(name)}=${propertiesValue(value, place)}`,
      place,
    }),
  )
}

export const propertiesKey = (name: string): string => escaped(name).replace(/[ :=#!]/g, '\\$&')

/** Java drops a blank at the start, and after a blank as separator also `=` or `:`. Editors drop a blank at the end. */
export const propertiesValue = (value: RawValue, place: WrittenPlace): string =>
  escaped(writtenText('properties', value, place)).replace(/^[ =:]| $/g, '\\$&')

const escaped = (text: string): string =>
  text.replace(/[^ -[\]-~]/g, (character) => escapes[character] ?? unicodeEscape(character))

const escapes: Readonly<Record<string, string>> = {
  '\\': '\\\\',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\f': '\\f',
}
