import { groupedBy } from '../../base/grouped-by.js'
import { compareCodeUnits } from '../../signing/index.js'
import { remembered } from '../remembered.js'
import type { Finding } from '../subject.js'

/**
 * New names that differ from a known one by a slip in one word. A word that other known names have is no
 * slip: `set.size` exists beside `sets.size` on purpose.
 */
export function checkNames(names: readonly string[], known: Iterable<string>): readonly Finding[] {
  if (names.length === 0) return []
  const isKnown = new Set(known)
  const present = new Set(names)
  const vocabulary = new Set<string>()
  for (const name of isKnown) for (const word of wordsOf(name)) vocabulary.add(word)
  const others = [...isKnown].filter((name) => !present.has(name)).sort(compareCodeUnits)
  /** By the place of a word: the other names, by their words without that one. */
  const alike = new Map<number, ReadonlyMap<string, readonly string[]>>()
  return names.flatMap((name) => {
    const words = wordsOf(name)
    const [odd, ...more] = words.filter((word) => !vocabulary.has(word))
    if (isKnown.has(name) || odd === undefined || more.length > 0) return []
    if (odd.length < lengthMin) return []
    const at = words.indexOf(odd)
    const without = (other: string): string => wordsOf(other).toSpliced(at, 1, '').join(' ')
    const groups = alike.get(at) ?? groupedBy(others, without)
    alike.set(at, groups)
    const meant = groups
      .get(without(name))
      ?.find((other) => isSlipOf(odd, wordsOf(other)[at] ?? ''))
    if (meant === undefined) return []
    return {
      ruleId: 'values.name',
      severity: 'medium',
      path: name,
      message: 'is not a known key',
      advice: `Did you mean ${meant}?`,
    }
  })
}

/** The words of a key's name, in lower case: `server.clientPort-max` is server, client, port, max. */
export const wordsOf = remembered((name): readonly string[] =>
  name
    .replace(/([a-z0-9])([A-Z])|([A-Z])(?=[A-Z][a-z])/g, '$1$3 $2')
    .toLowerCase()
    .split(/[^a-z0-9]+/)
    .filter((word) => word !== ''),
)

/**
 * Whether one word is the other with one slip of the pen inside: a letter too many, too few, wrong, or two
 * swapped. Digits tell things apart on purpose, and so does the last letter (`zone-a`, `paths`).
 */
export function isSlipOf(a: string, b: string): boolean {
  if (a === b || Math.min(a.length, b.length) < lengthMin) return false
  if (Math.abs(a.length - b.length) > 1 || a.at(-1) !== b.at(-1)) return false
  let start = 0
  while (start < a.length && a[start] === b[start]) start++
  let end = 0
  while (end < Math.min(a.length, b.length) - start && a.at(-1 - end) === b.at(-1 - end)) end++
  const inA = a.slice(start, a.length - end)
  const inB = b.slice(start, b.length - end)
  if (end === 0 || /\d/.test(inA + inB)) return false
  const swapped = inA.length === 2 && inA[0] === inB[1] && inA[1] === inB[0] && inB.length === 2
  return swapped || Math.max(inA.length, inB.length) === 1
}

/** Short words differ by a letter all the time. */
const lengthMin = 5
