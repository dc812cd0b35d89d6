/** Finds the texts in a short `match` that were probably meant as a test, such as `>=2.1.0`. There they equal only themselves. */
import { isObject } from '../../base/unknown-json.js'
import type { Json } from '../../core/signing/index.js'
import type { Condition } from './conditions.js'
import type { Ruled } from './ruled.js'

export interface DoubtfulText {
  /** The position of the rule. */
  readonly at: number
  readonly attribute: string
  readonly text: string
}

/** Comparisons, ranges of versions, wildcards and negations, as other tools spell them. */
const patterns = [
  /^(?:[<>]=?|[=~^]|==|~[>=]) ?v?-?\d/,
  /^v?\d+(?:\.\d+)?\.[xX]$/,
  /^\d+\.\.\d+$/,
  /^\*|\*$/,
  /^!./,
]

export const looksLikeTest = (text: string): boolean => patterns.some((one) => one.test(text))

const valuesOf = (condition: Condition): readonly Json[] =>
  'values' in condition ? condition.values : []

/** A text that the flag had `before` is not questioned again. */
export function findDoubtfulText(
  { rules, written }: Ruled,
  before?: Ruled,
): DoubtfulText | undefined {
  const known = new Set(before?.rules.flatMap(({ match }) => match.flatMap(valuesOf)))
  for (const [at, { match }] of rules.entries()) {
    if (!isObject(written[at]?.['match'])) continue
    for (const condition of match) {
      const text = valuesOf(condition).find(
        (value) => typeof value === 'string' && !known.has(value) && looksLikeTest(value),
      )
      if (typeof text === 'string') return { at, attribute: condition.attribute, text }
    }
  }
  return undefined
}
