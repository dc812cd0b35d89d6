/** The sets of characters that a pattern can name: `[a-z]`, `\d`, `\p{L}`, `[:alpha:]` and `.`. */
import { caches } from '../../../../base/caches.js'

export interface CharacterSet {
  /** Sorted, and apart from each other. */
  readonly ranges: readonly CharacterRange[]
  /** One bit for each of {@link categoryNames}. */
  readonly categories: number
  readonly isNegated: boolean
}

/** Code points. Both ends belong to the range. */
export type CharacterRange = readonly [first: number, last: number]

export const codePointMax = 0x10ffff

export const only = (first: number, last = first): CharacterSet => ({
  ranges: [[first, last]],
  categories: 0,
  isNegated: false,
})

/** None of the parts may be negated. */
export function uniteSets(parts: readonly CharacterSet[], isNegated: boolean): CharacterSet {
  if (parts.length === 1) return { ...(parts[0] as CharacterSet), isNegated }
  const ranges: [number, number][] = []
  for (const [first, last] of parts.flatMap((part) => part.ranges).sort((a, b) => a[0] - b[0])) {
    const previous = ranges.at(-1)
    if (previous === undefined || first > previous[1] + 1) ranges.push([first, last])
    else previous[1] = Math.max(previous[1], last)
  }
  return { ranges, categories: parts.reduce((all, part) => all | part.categories, 0), isNegated }
}

/** Returns the other characters as a set that is not negated. The set must have only ranges, or only categories. */
export function complementSet({ ranges, categories }: CharacterSet): CharacterSet {
  if (categories !== 0) return ofCategories(~categories)
  const gaps = [...ranges, [codePointMax + 1]].map(([first], i): CharacterRange => [
    (ranges[i - 1]?.[1] ?? -1) + 1,
    first - 1,
  ])
  return { ranges: gaps.filter(([first, last]) => first <= last), categories, isNegated: false }
}

const ofCategories = (categories: number): CharacterSet => ({
  ranges: [],
  categories,
  isNegated: false,
})

/** `ends` has the first and the last character of each range. */
function between(ends: string): CharacterSet {
  const parts: CharacterSet[] = []
  for (let i = 0; i < ends.length; i += 2) {
    parts.push(only(ends.charCodeAt(i), ends.charCodeAt(i + 1)))
  }
  return uniteSets(parts, false)
}

const anyButLineBreak = (): CharacterSet => complementSet(between('\n\n\r\r\u2028\u2029'))

/** `\d`, `\w` and `\s` as in ECMA-262. */
const shorthands = new Map([
  ['d', '09'],
  ['w', '09AZ__az'],
  [
    's',
    '\t\r  \u00a0\u00a0\u1680\u1680\u2000\u200a\u2028\u2029\u202f\u202f\u205f\u205f\u3000\u3000\ufeff\ufeff',
  ],
])

const shorthandSets = caches.lazy((): ReadonlyMap<string, CharacterSet> => {
  const sets = new Map([['.', anyButLineBreak()]])
  for (const [letter, ends] of shorthands) {
    sets.set(letter, between(ends))
    sets.set(letter.toUpperCase(), complementSet(between(ends)))
  }
  return sets
})

/** Returns the set of `.`, or of the letter after a backslash. A capital letter means the other characters. */
export function shorthand(sign: string): CharacterSet | undefined {
  return shorthandSets().get(sign)
}

/** Schemas that are written for Helm use these, because Go has them. */
const posixClasses = new Map([
  ['alnum', '09AZaz'],
  ['alpha', 'AZaz'],
  ['ascii', '\x00\x7f'],
  ['blank', '\t\t  '],
  ['cntrl', '\x00\x1f\x7f\x7f'],
  ['digit', '09'],
  ['graph', '!~'],
  ['lower', 'az'],
  ['print', ' ~'],
  ['punct', '!/:@[`{~'],
  ['space', '\t\r  '],
  ['upper', 'AZ'],
  ['word', '09AZ__az'],
  ['xdigit', '09AFaf'],
])

export function posixClass(name: string): CharacterSet | undefined {
  const ends = posixClasses.get(name)
  return ends === undefined ? undefined : between(ends)
}

/** Unicode's general categories, each with its other names. */
// prettier-ignore
export const categoryNames: readonly (readonly [short: string, ...others: string[]])[] = [
  ['Lu', 'Uppercase_Letter', 'LC', 'Cased_Letter'], ['Ll', 'Lowercase_Letter', 'LC', 'Cased_Letter'],
  ['Lt', 'Titlecase_Letter', 'LC', 'Cased_Letter'], ['Lm', 'Modifier_Letter'], ['Lo', 'Other_Letter'],
  ['Mn', 'Nonspacing_Mark'], ['Mc', 'Spacing_Mark'], ['Me', 'Enclosing_Mark'],
  ['Nd', 'Decimal_Number', 'digit'], ['Nl', 'Letter_Number'], ['No', 'Other_Number'],
  ['Pc', 'Connector_Punctuation'], ['Pd', 'Dash_Punctuation'], ['Ps', 'Open_Punctuation'], ['Pe', 'Close_Punctuation'],
  ['Pi', 'Initial_Punctuation'], ['Pf', 'Final_Punctuation'], ['Po', 'Other_Punctuation'],
  ['Sm', 'Math_Symbol'], ['Sc', 'Currency_Symbol'], ['Sk', 'Modifier_Symbol'], ['So', 'Other_Symbol'],
  ['Zs', 'Space_Separator'], ['Zl', 'Line_Separator'], ['Zp', 'Paragraph_Separator'],
  ['Cc', 'Control', 'cntrl'], ['Cf', 'Format'], ['Cs', 'Surrogate'], ['Co', 'Private_Use'], ['Cn', 'Unassigned'],
]

/** A group has all categories whose short name starts with its letter. */
// prettier-ignore
const groupLetters = new Map([
  ['Letter', 'L'], ['Mark', 'M'], ['Combining_Mark', 'M'], ['Number', 'N'], ['Punctuation', 'P'], ['punct', 'P'],
  ['Symbol', 'S'], ['Separator', 'Z'], ['Other', 'C'],
])

/** Returns the set of `\p{name}`. */
export function property(written: string): CharacterSet | undefined {
  if (written === 'Any') return only(0, codePointMax)
  if (written === 'ASCII') return only(0, 0x7f)
  const prefix = ['gc=', 'General_Category='].find((one) => written.startsWith(one)) ?? ''
  const name = written.slice(prefix.length)
  const letter = groupLetters.get(name) ?? name
  const categories = categoryNames.reduce(
    (all, names, i) => (names[0][0] === letter || names.includes(name) ? all | (1 << i) : all),
    0,
  )
  return categories === 0 ? undefined : ofCategories(categories)
}
