/** How two places in the tree lie to each other. */
import type { Json } from '../../signing/index.js'
import type { Node } from '../changes/differences.js'
import { serviceDepth, type Tree } from '../changes/tree.js'
import { memoized } from '../memoized.js'
import { wordsOf } from '../values/names.js'

export const textOf = (value: Json | undefined): string =>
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

/** The same field of all items of a list is one column. */
export const columnOf = ({ path, inside }: Node): string =>
  `${path} ${inside.replace(/\[\d+\]/g, '')}`

/** Returns the nodes at which the ways to two places part. They are the same if one place holds the other. */
export function forkOf(one: Node, other: Node): readonly [Node, Node] {
  let [a, b] = [one, other]
  while (a.parent !== b.parent) {
    if (a.depth > b.depth) a = a.parent ?? a
    else b = b.parent ?? b
  }
  return [a, b]
}

export function isInSameService(one: Node, other: Node): boolean {
  const [fork] = forkOf(one, other)
  return fork.depth > serviceDepth || (fork.depth === serviceDepth && fork.paths === undefined)
}

/** Units and bounds do not say what a setting is about. */
const filler =
  /^(.{1,2}|max|min|maximum|minimum|limit|default|enabled?|use|name|milli|second|minute|hour|day|byte|per|for|spec|config)$/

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

/** Returns true if two places are in different entries of one kind, such as two containers or two tenants. */
export function areInTwins(tree: Tree, one: Node, other: Node): boolean {
  const [a, b] = forkOf(one, other)
  const known = alike.get(a) ?? new Map<Node, boolean>()
  const areTwins = known.get(b) ?? (a !== b && areAlike(tree, a, b))
  alike.set(a, known.set(b, areTwins))
  return areTwins
}

/** Every setting of an entry asks about the same other entries. */
const alike = new WeakMap<Node, Map<Node, boolean>>()

function areAlike(tree: Tree, a: Node, b: Node): boolean {
  const [mine = [], theirs = []] = [a, b].map((node) => tree.childrenOf(node).slice(0, fieldsMax))
  const [kind, otherKind] = [mine, theirs].map((fields) => fields.find(({ key }) => key === 'kind'))
  if (kind?.before !== undefined && kind.before !== otherKind?.before) return false
  if (a.isItem) return true
  const shared = mine.filter(({ key }) => theirs.some((field) => field.key === key)).length
  return shared > 1 && shared * 3 >= Math.max(mine.length, theirs.length) * 2
}

/** Returns true for one setting in two entries of one kind. Each entry is free to have its own value. */
export function arePeers(tree: Tree, one: Node, other: Node): boolean {
  if (one.key !== other.key || one.depth !== other.depth) return false
  const [fork, otherFork] = forkOf(one, other)
  let [a, b] = [one, other]
  for (; a !== fork && b !== otherFork; a = a.parent ?? fork, b = b.parent ?? otherFork) {
    if (a.key !== b.key) return false
  }
  return one.depth - fork.depth > 2 || areInTwins(tree, one, other)
}

/** Returns the other members of a node's record. Of a large record, only the first. */
export function besideOf(tree: Tree, node: Node): readonly Node[] {
  const members = node.parent === undefined ? [] : tree.childrenOf(node.parent)
  return members.slice(0, fieldsMax).filter((member) => member !== node)
}
