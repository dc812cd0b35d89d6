/** The fields that a change sets, as the security rules read them. They mostly recognise one by the words of its name. */
import { firstFew } from '../../../base/wording.js'
import { differencesOf } from '../changes/compare.js'
import {
  isScalar,
  type DifferencePlace,
  type ComparedScalar,
  type DifferenceSides,
} from '../changes/differences.js'
import type { ComparedTree } from '../changes/tree.js'
import { findingAt, shown, type RiskWording } from '../changes/wording.js'
import type { Finding } from '../subject.js'

/** A single value is a list of one. A list of single values is one field, because its items grant access together. */
export interface ChangedField extends DifferencePlace, DifferenceSides<readonly ComparedScalar[]> {}

export function changedFields(subject: ComparedTree): readonly ChangedField[] {
  const { leaves, lists } = differencesOf(subject)
  const listOf = (value: ComparedScalar | undefined): readonly ComparedScalar[] | undefined =>
    value === undefined ? undefined : [value]
  return [
    ...leaves
      .filter(({ isItem }) => !isItem)
      .map((leaf) => ({ ...leaf, before: listOf(leaf.before), after: listOf(leaf.after) })),
    ...lists
      .filter(({ before = [], after = [] }) => before.some(isScalar) || after.some(isScalar))
      .map((list) => ({
        ...list,
        before: list.before?.filter(isScalar),
        after: list.after?.filter(isScalar),
      })),
  ]
}

/** Returns the one value of a side in lower case, or undefined if it has none or several. */
export function wordOf(values: readonly ComparedScalar[] | undefined): string | undefined {
  const [first = null, ...more] = values ?? []
  return first === null || more.length > 0 ? undefined : String(first).toLowerCase()
}

/** Returns the words of the name of the enclosing record. */
export function nameAbove(place: DifferencePlace): readonly string[] {
  return place.parent?.name ?? place.words.slice(0, place.words.length - place.name.length)
}

export const wordSet = (...lines: readonly string[]): ReadonlySet<string> =>
  new Set(lines.join(' ').split(' '))

export function hasAny(words: readonly string[], wanted: ReadonlySet<string>): boolean {
  return words.some((word) => wanted.has(word))
}

/** `what` is the effect of the new value, such as `allows every address`. */
export function finding(field: ChangedField, wording: RiskWording): Finding {
  const what = `${listed(field, field.before)} -> ${listed(field, field.after)} ${wording.what}`
  return findingAt(field, { ...wording, what })
}

const listedMax = 4

export function listed(
  place: DifferencePlace,
  values: readonly ComparedScalar[] | undefined,
): string {
  if (values === undefined) return '(not set)'
  return firstFew(values, listedMax, (value) => shown(place, value)) || '(empty)'
}
