/** How two places in the tree lie to each other. */
import type { Json } from '../../signing/index.js'
import type { Node } from '../changes/differences.js'
import type { Tree } from '../changes/tree.js'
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

const fieldsMax = 32

/** Returns true if two places are in different entries of one kind, such as two containers or two tenants. */
export function areInTwins(tree: Tree, one: Node, other: Node): boolean {
  const [a, b] = forkOf(one, other)
  if (a === b) return false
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
