/** A relation between two places that held before a change, and does not after it. */
import type { Node } from '../changes/differences.js'
import { isHidden, shown, shownPlace } from '../changes/wording.js'
import { placeText, wordsAt } from './places.js'

export interface Break {
  readonly ruleId: string
  /** The end that the change writes. */
  readonly node: Node
  readonly other: Node
  /** How sure it is that the relation was meant. See {@link weights}. */
  readonly weight: number
  readonly what: string
  readonly advice?: string
  /** Tests the relation on other values of the two ends: earlier ones, or those of another environment. */
  readonly holds?: (own: string, other: string) => boolean
}

/** A `likely` break is a remark, and a `sure` one raises the tier. A `possible` one needs more evidence. */
export const weights = { none: 0, possible: 1, likely: 2, sure: 3 } as const

/** Names the other end for somebody who is looking at `from`. */
export function relatedName(other: Node, from: Node): string {
  const isHere = other.path === from.path && other.inside !== ''
  return shownPlace(isHere ? other.inside : `${other.path} ${other.inside}`.trim())
}

/** Formats a term, unless one of the places that have it may be a secret. */
export function shownAt(value: string, ...nodes: readonly Node[]): string {
  // The name of a secret is what an approver has to compare.
  const isSecret = nodes.some((node) =>
    isHidden(
      { words: /^(secret.?)?name$/i.test(node.key) ? [] : wordsAt(node, 2) },
      `${placeText(node.before)} ${placeText(node.after)}`,
    ),
  )
  return isSecret ? '(hidden)' : shown({ words: [] }, value)
}
