import { groupedBy } from '../../../base/grouped-by.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import { memoized } from '../memoized.js'
import type { Finding } from '../subject.js'

/**
 * Reports new names that differ from a known name by a typo in one word. A word that occurs in other known names is not
 * a typo: `set.size` may exist beside `sets.size` on purpose.
 */
export function checkNames(names: readonly string[], known: Iterable<string>): readonly Finding[] {
  if (names.length === 0) return []
  const isKnown = new Set(known)
  const present = new Set(names)
  const vocabulary = new Set<string>()
  for (const name of isKnown) for (const word of wordsOf(name)) vocabulary.add(word)
  const others = [...isKnown].filter((name) => !present.has(name)).sort(compareCodeUnits)
  /** For each word position, the known names grouped by their remaining words. */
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
      ?.find((other) => isTypoOf(odd, wordsOf(other)[at] ?? ''))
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

/** Splits a name into lower-case words: `server.clientPort-max` gives server, client, port, max. */
export const wordsOf = memoized((name): readonly string[] =>
  name
    .replace(/([a-z0-9])([A-Z])|([A-Z])(?=[A-Z][a-z])/g, '$1$3 $2')
    .toLowerCase()
    .split(/[^a-z0-9]+/)
    .filter((word) => word !== ''),
)

/**
 * Returns true if the words differ by one inserted, deleted or replaced letter, or by two swapped letters. A difference
 * in a digit or in the last letter is taken as deliberate (`zone-a`, `paths`).
 */
export function isTypoOf(a: string, b: string): boolean {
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

/** Shorter words often differ by one letter without being typos. */
const lengthMin = 5
