/** JSON Schema ignores a keyword that it does not know. That is refused where the author clearly meant a rule. */
import type { Json } from '../../signing/json.js'
import { formOfKeyword } from './keywords.js'

/** Rules of draft 3, which are not read. */
const replacements = new Map([
  ['divisibleBy', 'multipleOf'],
  ['disallow', 'not'],
  ['extends', 'allOf'],
])

/** A misspelling of these loses no rule, or shows in a reference that leads nowhere. */
// prettier-ignore
const harmless = new Set(['title', 'description', 'default', 'examples', 'deprecated', 'x-replaced-by', 'definitions'])

const rules = [...formOfKeyword].filter(
  ([name]) => name.length > 3 && !harmless.has(name) && !name.startsWith('$'),
)

/** Returns the keyword that was meant: one that is a single typing error away, and fits the value. */
export function meantKeyword(name: string, value: Json): string | undefined {
  const found = rules.find(
    ([known, form]) => isMisspelling(name, known) && form(value, '') === null,
  )
  return found?.[0] ?? replacements.get(name)
}

/** One character is missing, added, replaced or swapped with the next. The first one is right, and case is ignored. */
function isMisspelling(name: string, known: string): boolean {
  if (Math.abs(name.length - known.length) > 1) return false
  // Only ASCII is compared, so the runtime's Unicode tables play no part.
  const isSame = (i: number, j: number): boolean =>
    (name.charCodeAt(i) | 0x20) === (known.charCodeAt(j) | 0x20)
  const shorter = Math.min(name.length, known.length)
  let head = 0
  while (head < shorter && isSame(head, head)) head++
  let tail = 0
  while (head + tail < shorter && isSame(name.length - 1 - tail, known.length - 1 - tail)) tail++
  const differing = Math.max(name.length, known.length) - head - tail
  const isSwap = name.length === known.length && isSame(head, head + 1) && isSame(head + 1, head)
  return head > 0 && (differing <= 1 || (differing === 2 && isSwap))
}
