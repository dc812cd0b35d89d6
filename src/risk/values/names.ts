import { compareCodeUnits } from '../../signing/index.js'
import { remembered } from '../remembered.js'
import type { Finding } from '../subject.js'

/**
 * New names that differ from a known one by a slip in one word. A word that other known names have is no
 * slip: `set.size` exists beside `sets.size` on purpose.
 */
export function checkNames(names: readonly string[], known: Iterable<string>): readonly Finding[] {
  const knownNames = [...new Set(known)].sort(compareCodeUnits)
  const vocabulary = new Set(knownNames.flatMap(wordsOf))
  const present = new Set(names)
  const isKnown = new Set(knownNames)
  return names.flatMap((name) => {
    const odd = wordsOf(name).filter((word) => !vocabulary.has(word))
    if (isKnown.has(name) || odd.length !== 1) return []
    const meant = knownNames.find((other) => !present.has(other) && isMeant(name, other))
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

function isMeant(name: string, other: string): boolean {
  const words = wordsOf(name)
  const others = wordsOf(other)
  if (words.length !== others.length) return false
  const different = words.flatMap((word, at) =>
    word === others[at] ? [] : [[word, others[at] ?? '']],
  )
  return different.length === 1 && different.every(([a = '', b = '']) => isSlipOf(a, b))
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
