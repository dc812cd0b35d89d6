/** Describes where a node is in the tree, and how two nodes are placed relative to each other. */
import type { Json } from '../../../core/signing/index.js'
import type { Node } from '../changes/differences.js'
import { serviceDepth, type Tree } from '../changes/tree.js'
import { memoized } from '../memoized.js'
import { wordsOf } from '../values/names.js'

export const placeText = (value: Json | undefined): string =>
  typeof value === 'string' || typeof value === 'number' ? String(value) : ''

/** Returns the last keys that lead to a node, its own last. */
export function keysOf(node: Node, count: number): readonly string[] {
  const keys: string[] = []
  for (let at = node; at.parent !== undefined && keys.length < count; at = at.parent) {
    if (!at.isItem) keys.unshift(at.key)
  }
  return keys
}

export const wordsAt = (node: Node, count: number): readonly string[] =>
  keysOf(node, count).flatMap((key) => wordsOf(key))

/** Returns the place without list positions: `routes[0].host` and `routes[1].host` both give `PATH routes.host`. */
export const fieldPathOf = ({ path, inside }: Node): string =>
  `${path} ${inside.replace(/\[\d+\]/g, '')}`

/**
 * Returns the two children of the nearest common ancestor that lead to the nodes: `db` and `cache` for `db.pool.size` and
 * `cache.ttl`. If one node contains the other, it returns the outer one twice.
 */
export function divergingAncestors(one: Node, other: Node): readonly [Node, Node] {
  let a = one
  let b = other
  while (a.parent !== b.parent) {
    if (a.depth > b.depth) a = a.parent ?? a
    else b = b.parent ?? b
  }
  return [a, b]
}

export function isInSameService(one: Node, other: Node): boolean {
  const [branch] = divergingAncestors(one, other)
  return (
    branch.depth > serviceDepth || (branch.depth === serviceDepth && branch.paths === undefined)
  )
}

/** Units, bounds and words of one or two letters do not say what a setting is about. */
const filler =
  /^(.{1,2}|max|min|maximum|minimum|limit|default|enabled?|use|name|milli|second|minute|hour|day|byte|per|for|spec|config)$/

/** Returns the words that say what a key is about: `maxIdleConnections` gives `idle` and `connection`. */
export const topicsOf = memoized((key) =>
  wordsOf(key)
    .slice(-3)
    .map((word) => word.replace(/s$/, ''))
    .filter((word) => !filler.test(word)),
)

/** Counts the words that the last keys of two places have in common, in whatever language. */
export function sharedWords(one: Node, other: Node, count: number): number {
  const [own = [], its = []] = [one, other].map((node) => keysOf(node, count).flatMap(topicsOf))
  return new Set(own.filter((word) => its.includes(word))).size
}

const fieldsMax = 32

/** Returns true if two places are in different entries of the same shape, such as two containers or two tenants. */
export function areInSimilarEntries(tree: Tree, one: Node, other: Node): boolean {
  const [a, b] = divergingAncestors(one, other)
  const known = alike.get(a) ?? new Map<Node, boolean>()
  const areSimilar = known.get(b) ?? (a !== b && areAlike(tree, a, b))
  alike.set(a, known.set(b, areSimilar))
  return areSimilar
}

/** Every setting of an entry asks about the same other entries. */
const alike = new WeakMap<Node, Map<Node, boolean>>()

/** Items of one list are alike unless their `kind` differs. Other records must share two thirds of their keys. */
function areAlike(tree: Tree, a: Node, b: Node): boolean {
  const [mine = [], theirs = []] = [a, b].map((node) => tree.childrenOf(node).slice(0, fieldsMax))
  const [kind, otherKind] = [mine, theirs].map((fields) => fields.find(({ key }) => key === 'kind'))
  if (kind?.before !== undefined && kind.before !== otherKind?.before) return false
  if (a.isItem) return true
  const shared = mine.filter(({ key }) => theirs.some((field) => field.key === key)).length
  return shared > 1 && shared * 3 >= Math.max(mine.length, theirs.length) * 2
}

/** Returns true for one setting in two similar entries, such as `eu.pool` and `us.pool`. Each may have its own value. */
export function areSameSetting(tree: Tree, one: Node, other: Node): boolean {
  if (one.key !== other.key || one.depth !== other.depth) return false
  const [branch, otherBranch] = divergingAncestors(one, other)
  let a = one
  let b = other
  for (; a !== branch && b !== otherBranch; a = a.parent ?? branch, b = b.parent ?? otherBranch) {
    if (a.key !== b.key) return false
  }
  return one.depth - branch.depth > 2 || areInSimilarEntries(tree, one, other)
}

/** Returns the other members of a node's record. Of a large record, only the first. */
export function siblingsOf(tree: Tree, node: Node): readonly Node[] {
  const members = node.parent === undefined ? [] : tree.childrenOf(node.parent)
  return members.slice(0, fieldsMax).filter((member) => member !== node)
}
