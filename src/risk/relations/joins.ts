/** Tells whose partner a value is: the reader of a topic is bound to the writer of that topic, and to no other. */
import type { Node } from '../changes/differences.js'
import { weights, type Break } from './breaks.js'
import type { Occurrences } from './occurrences.js'
import { areInTwins, besideOf, forkOf } from './places.js'

const nodesMax = 40

/** Returns what to add to the weight of a break. It is negative if one end names a rival of the other. */
export function joinOf(index: Occurrences, { node, other }: Break): number {
  const { tree } = index
  const [fork, otherFork] = forkOf(node, other)
  const namesIn = (entry: Node): readonly string[] =>
    tree
      .walk(entry, nodesMax)
      .filter((each) => each.key !== node.key || each.depth !== node.depth)
      .flatMap((each) => index.at(each).filter(({ role }) => role !== 'key' || each === entry))
      .filter(({ kind, state }) => state === 'kept' && (kind === 'name' || kind === 'host'))
      .map(({ value }) => value)
  /** Returns the names of the nearest entry that has others of its kind, and the names of those others. */
  const namesAround = (from: Node, top: Node): readonly (readonly string[])[] => {
    for (let at = from.parent; at !== undefined && at.depth >= top.depth; at = at.parent) {
      const entry = at
      const rivals = besideOf(tree, entry).filter(
        (each) => each !== fork && each !== otherFork && areInTwins(tree, entry, each),
      )
      if (rivals.length > 0) return [namesIn(entry), rivals.flatMap(namesIn)]
    }
    return [namesIn(top), []]
  }
  if (areInTwins(tree, node, other)) return 0
  const [own = [], ownRivals = []] = namesAround(node, fork)
  const [its = [], itsRivals = []] = namesAround(other, otherFork)
  const shared = own.filter((name) => its.includes(name))
  if (shared.some((name) => !ownRivals.includes(name) && !itsRivals.includes(name)))
    return Number(ownRivals.length + itsRivals.length > 0)
  const namesRival = (names: readonly string[], rivals: readonly string[]): boolean =>
    names.some((name) => rivals.includes(name) && !shared.includes(name))
  const signs = [
    ...(ownRivals.length > 0 ? [namesRival(its, ownRivals)] : []),
    ...(itsRivals.length > 0 ? [namesRival(own, itsRivals)] : []),
  ]
  return signs.length > 0 && signs.every(Boolean) ? -weights.sure : 0
}
