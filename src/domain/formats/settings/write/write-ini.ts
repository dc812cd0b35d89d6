/**
 * Writes INI as Python's configparser reads it. It has no escapes, so what it would misread is refused. `%` is written
 * as it is stored: `import` keeps `%%` and `%(name)s` too, so readers with and without interpolation see what they saw.
 */
import { isRawMap, type RawMap, type RawValue } from '../raw-value.js'
import { spellingOf } from '../spelling.js'
import {
  cannotHold,
  leavesOf,
  namesOf,
  placeText,
  sectionLines,
  withoutFirstGap,
  type WrittenPlace,
  type PlacedLine,
} from './places.js'
import { writtenText } from './write-json.js'

/** The first level of names gives the sections, and deeper names are dotted. */
export function iniLines(tree: RawValue): readonly PlacedLine[] {
  const top = namesOf('ini', tree)
  const members = [...top]
  const beforeSections = settingLines(
    new Map(members.filter(([, value]) => !isRawMap(value))),
    [],
    top,
  )
  const sections = members.flatMap(([name, value]) =>
    isRawMap(value) ? sectionLines(header(name), [name], settingLines(value, [name])) : [],
  )
  return withoutFirstGap([...beforeSections, ...sections])
}

function header(name: string): string {
  if (name !== '' && !/[\r\n]/.test(name)) return `[${name}]`
  throw cannotHold('ini', [name], 'the name of a section is one line, and is not empty')
}

/** `spelled` is the mapping that has the spellings of `settings`. */
function settingLines(
  settings: RawMap,
  section: WrittenPlace,
  spelled = settings,
): readonly PlacedLine[] {
  const nameOf = (place: WrittenPlace): string => placeText(place, '.')
  return [...leavesOf(settings, { format: 'ini', nameOf })].map(([name, leaf]) => {
    const place = [...section, ...leaf.place]
    if (name === '' || /^[[#;]|[=:\r\n]/.test(name) || hasOuterBlank(name)) {
      const why = 'a name cannot start with [ # or ;, or have = : a line break or a blank at an end'
      throw cannotHold('ini', place, why)
    }
    // A name without a value is a switch, as in my.cnf.
    if (leaf.value === null) return { text: name, place }
    const text = inItsQuotes(spelled, name) ?? iniValue(leaf.value, place)
    return { text: `${name} =${/^(\n|$)/.test(text) ? '' : ' '}${text}`, place }
  })
}

/** Returns undefined if the string had no quotes, or has changed so that they cannot hold it. */
function inItsQuotes(settings: RawMap, name: string): string | undefined {
  const quote = spellingOf(settings, name)?.quote
  const value = settings.get(name)
  if (quote === undefined || typeof value !== 'string') return undefined
  const fits = (value + quote).indexOf(quote) === value.length && !/[\r\n]/.test(value)
  return fits ? quote + value + quote : undefined
}

/** Further lines are indented, which continues the value. */
export function iniValue(value: RawValue, place: WrittenPlace): string {
  const text = writtenText('ini', value, place)
  const lines = text.split('\n')
  if (text.includes('\r') || text.endsWith('\n') || lines.some(hasOuterBlank)) {
    const why = 'readers drop carriage returns, blanks around a line, and a line break at the end'
    throw cannotHold('ini', place, why)
  }
  if (/\n[#;]/.test(text)) {
    throw cannotHold('ini', place, 'a further line that starts with # or ; is a comment')
  }
  return lines.map((line, at) => (at === 0 || line === '' ? line : `    ${line}`)).join('\n')
}

/** Python also strips these control characters. */
const hasOuterBlank = (text: string): boolean => /^[\s\x1c-\x1f\x85]|[\s\x1c-\x1f\x85]$/.test(text)
