/**
 * An index of the hosts, ports, files and names in a change and around it. The rules ask it where else a term occurs: if
 * a change renames the queue `orders`, it finds the `queue: orders` that still refers to the old name.
 */
import type { Node } from '../changes/differences.js'
import { isChanged, type Tree } from '../changes/tree.js'
import { fieldPathOf } from './places.js'
import {
  defines,
  isProseKey,
  readOccurrences,
  termsOfKey,
  termsOfValue,
  type Occurrence,
} from './read-occurrences.js'
import { mayBeRelated, nodesToSearch } from './search-scope.js'
import { covers, type RelationTerm } from './terms.js'

/** These bound the work for one report. */
const changedMax = 500
const comparedMax = 200

export class Occurrences {
  readonly tree: Tree
  /** The occurrences that the change removes, and then those that it adds. */
  readonly changed: readonly Occurrence[]
  /** The single values among {@link nodes}, without secrets and prose. The changed ones come first. */
  readonly values: readonly Node[]
  /** All nodes that are searched, also records and texts that have parts. */
  readonly nodes: readonly Node[]
  // Each of these is filled when a rule first asks.
  readonly #byNode = new Map<Node, readonly Occurrence[]>()
  readonly #byBucket = new Map<string, readonly Occurrence[]>()
  readonly #byFieldPath = new Map<string, readonly Occurrence[]>()
  readonly #related = new Map<Occurrence, readonly Occurrence[]>()
  #nodesByBucket: ReadonlyMap<string, readonly Node[]> | undefined

  constructor(tree: Tree, changedNodes: readonly Node[]) {
    this.tree = tree
    const all = changedNodes.flatMap((node) => this.at(node))
    this.changed = (['removed', 'added'] as const).flatMap((wanted) =>
      all.filter(({ state }) => state === wanted).slice(0, changedMax),
    )
    const removesTerm = this.changed.some(({ state }) => state === 'removed')
    this.nodes = nodesToSearch(tree, changedNodes, { removesTerm })
    this.values = this.nodes.filter((node) => tree.isValue(node) && !isProseKey(node.key))
  }

  /** Returns the occurrences in a node's key and value. Each call gives the same objects, so rules may compare them. */
  at(node: Node): readonly Occurrence[] {
    const found = this.#byNode.get(node) ?? readOccurrences(this.tree, node)
    this.#byNode.set(node, found)
    return found
  }

  /**
   * Returns the occurrences elsewhere that equal this one, contain it or lie in it, as `10.0.0.5` lies in
   * `10.0.0.0/8`.
   */
  relatedTo(one: Occurrence): readonly Occurrence[] {
    const related =
      this.#related.get(one) ??
      this.#inBucket(bucketOf(one)).filter(
        (other) =>
          (covers(one, other) || covers(other, one)) && mayBeRelated(this.tree, one, other),
      )
    this.#related.set(one, related)
    return related
  }

  /** Returns true if an entry has this name after the change. */
  isDefined(one: Occurrence): boolean {
    return this.relatedTo(one).some((each) => each.state !== 'removed' && defines(each))
  }

  /** Returns the terms of this kind in the same field of all items: for `routes[0].host`, the hosts of all routes. */
  inSameField({ node, fieldPath, kind }: Occurrence): readonly Occurrence[] {
    let outermostList = node
    for (let at = node; at.parent !== undefined; at = at.parent) {
      if (at.isItem) outermostList = at.parent
    }
    const all =
      this.#byFieldPath.get(fieldPath) ??
      this.tree
        .walk(outermostList, comparedMax, (each) => fieldPath.startsWith(fieldPathOf(each)))
        .flatMap((each) => this.at(each))
        .filter((other) => other.fieldPath === fieldPath)
    this.#byFieldPath.set(fieldPath, all)
    return all.filter((other) => other.kind === kind)
  }

  /** If the change replaces `db-1` by `db-2`, returns `db-2` for `db-1`, and `db-1` for `db-2`. */
  counterpartOf(one: Occurrence): Occurrence | undefined {
    return this.at(one.node).find(
      ({ kind, state }) => kind === one.kind && state !== 'kept' && state !== one.state,
    )
  }

  #inBucket(bucket: string): readonly Occurrence[] {
    const known = this.#byBucket.get(bucket)
    if (known !== undefined) return known
    this.#nodesByBucket ??= groupByBucket(this.nodes)
    const found = (this.#nodesByBucket.get(bucket) ?? [])
      .flatMap((node) => this.at(node))
      .filter((each) => bucketOf(each) === bucket)
    this.#byBucket.set(bucket, found)
    return found
  }
}

/** Terms that can equal or contain each other share a bucket of the index, so a search reads only one. */
function bucketOf({ kind, value }: RelationTerm): string {
  // `10.1.0.0/16` gives `10.`, and `fd00::1` gives `fd00:`.
  if (kind === 'network') return value.slice(0, value.search(/[.:]/) + 1)
  // `api.shop.example.com` gives `example.com`.
  if (kind === 'host') return value.slice(value.lastIndexOf('.', value.lastIndexOf('.') - 1) + 1)
  // `/var/log/shop` gives `/var`.
  if (kind === 'file') return value.slice(0, `${value}/`.indexOf('/', 1))
  return value
}

/** Reads only terms, which is cheaper than making the occurrences of every node. */
function groupByBucket(nodes: readonly Node[]): ReadonlyMap<string, readonly Node[]> {
  const buckets = new Map<string, Node[]>()
  const add = (node: Node, terms: readonly RelationTerm[]): void => {
    for (const term of terms) {
      const bucket = buckets.get(bucketOf(term))
      if (bucket === undefined) buckets.set(bucketOf(term), [node])
      else if (bucket.length < comparedMax && bucket.at(-1) !== node) bucket.push(node)
    }
  }
  for (const node of nodes) {
    add(node, termsOfKey(node))
    add(node, termsOfValue(node, 'before'))
    if (isChanged(node)) add(node, termsOfValue(node, 'after'))
  }
  return buckets
}
