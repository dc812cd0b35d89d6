/**
 * Checks whether the two ends of a break belong together: the reader of a topic is bound to the writer of that
 * topic, and to no other.
 */
import type { Node } from '../changes/differences.js'
import { weights, type Break } from './breaks.js'
import type { Occurrences } from './occurrences.js'
import { areInSimilarEntries, siblingsOf, divergingAncestors } from './places.js'

const nodesMax = 40

/** Returns what to add to the weight of a break. It is negative if one end names an alternative to the other. */
export function weighPairing(index: Occurrences, { node, other }: Break): number {
  const { tree } = index
  const [branch, otherBranch] = divergingAncestors(node, other)
  const namesIn = (entry: Node): readonly string[] =>
    tree
      .walk(entry, nodesMax)
      .filter((each) => each.key !== node.key || each.depth !== node.depth)
      .flatMap((each) => index.at(each).filter(({ usage }) => usage !== 'key' || each === entry))
      .filter(({ kind, state }) => state === 'kept' && (kind === 'name' || kind === 'host'))
      .map(({ value }) => value)
  /** Returns the names of the nearest entry that has others of its kind, and the names of those others. */
  const namesAround = (from: Node, top: Node): readonly (readonly string[])[] => {
    for (let at = from.parent; at !== undefined && at.depth >= top.depth; at = at.parent) {
      const entry = at
      const similar = siblingsOf(tree, entry).filter(
        (each) => each !== branch && each !== otherBranch && areInSimilarEntries(tree, entry, each),
      )
      if (similar.length > 0) return [namesIn(entry), similar.flatMap(namesIn)]
    }
    return [namesIn(top), []]
  }
  if (areInSimilarEntries(tree, node, other)) return 0
  const [own = [], ownAlternatives = []] = namesAround(node, branch)
  const [its = [], itsAlternatives = []] = namesAround(other, otherBranch)
  const shared = own.filter((name) => its.includes(name))
  if (shared.some((name) => !ownAlternatives.includes(name) && !itsAlternatives.includes(name)))
    return Number(ownAlternatives.length + itsAlternatives.length > 0)
  const namesAlternative = (names: readonly string[], similar: readonly string[]): boolean =>
    names.some((name) => similar.includes(name) && !shared.includes(name))
  const signs = [
    ...(ownAlternatives.length > 0 ? [namesAlternative(its, ownAlternatives)] : []),
    ...(itsAlternatives.length > 0 ? [namesAlternative(own, itsAlternatives)] : []),
  ]
  return signs.length > 0 && signs.every(Boolean) ? -weights.sure : 0
}
