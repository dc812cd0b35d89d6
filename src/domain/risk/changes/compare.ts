/** The one walk of a change. It sorts the nodes that differ by their kind, for all rules (docs/reference/findings.md). */
import type { Json, JsonObject } from '../../../core/signing/index.js'
import { wordsOf } from '../values/names.js'
import {
  isList,
  isRecord,
  isScalar,
  type ComparedCollection,
  type Differences,
  type Node,
  type DifferencePlace,
  type DifferenceSides,
} from './differences.js'
import { openQuery } from './open-value.js'
import { both, isChanged, treeOf, type ComparedTree, type Tree } from './tree.js'

export interface ValueComparison extends Differences {
  readonly tree: Tree
  /** The nodes that differ, each before those in it. */
  readonly nodes: readonly Node[]
}

type Walk = { readonly [Kind in keyof Differences]: Differences[Kind][number][] } & {
  readonly tree: Tree
  readonly nodes: Node[]
  readonly configuration: ComparedTree['configuration']
}

const known = new WeakMap<ComparedTree['edits'], Walk>()

/** The result is computed once for a subject, and shared by all rules. */
export function differencesOf(subject: ComparedTree): ValueComparison {
  const { edits, configuration } = subject
  const earlier = known.get(edits)
  if (earlier !== undefined && earlier.configuration === configuration) return earlier
  const found = { nodes: [], leaves: [], lists: [], records: [], texts: [], types: [] }
  const walk: Walk = { ...found, tree: treeOf(subject), configuration }
  compareFolder(walk, walk.tree.root)
  known.set(edits, walk)
  return walk
}

const nothing = { before: undefined, after: undefined }

/** An import turns the members of a file into paths, so a folder is read as a record. */
function compareFolder(walk: Walk, folder: Node): boolean {
  const { tree } = walk
  const hasWrites = (node: Node): boolean =>
    node.paths !== undefined && tree.childrenOf(node).some((each) => !each.paths && isChanged(each))
  const changed = tree.childrenOf(folder).filter(isChanged)
  // An import may flatten a list of records, so the folder above the written ones is a collection too.
  const isRead = hasWrites(folder) || (folder.depth > 0 && changed.some(hasWrites))
  const room = { paths: unchangedMax }
  const record = isRead ? recordOfFolder(tree, folder, room) : nothing
  walk.nodes.push(folder)
  const entries = changed
    .filter((node) =>
      node.paths ? compareFolder(walk, node) : visit(walk, node, placeOfPath(node, record)),
    )
    .map((node) =>
      node.paths
        ? { ...node, before: record.before?.[node.key], after: record.after?.[node.key] }
        : node,
    )
  const isComplete = room.paths >= 0 && walk.configuration !== undefined
  if (entries.length > 0 && isRead && (isComplete || hasWrites(folder))) {
    const ofPaths = isComplete ? 'all' : 'partly'
    walk.records.push({ ...collectionOf(placeOfPath(folder, nothing), record, entries), ofPaths })
  }
  return entries.length > 0
}

/** The unchanged values that are read for one folder, so that the cost does not grow with the configuration. */
const unchangedMax = 64

function recordOfFolder(
  tree: Tree,
  folder: Node,
  room: { paths: number },
): DifferenceSides<JsonObject> {
  const before = Object.create(null) as Record<string, Json>
  const after = Object.create(null) as Record<string, Json>
  for (const node of tree.childrenOf(folder)) {
    if (!isChanged(node) && (room.paths -= node.paths?.length ?? 1) < 0) continue
    const sides = node.paths ? recordOfFolder(tree, node, room) : node
    if (node.before !== undefined) before[node.key] = sides.before ?? null
    if (node.after !== undefined) after[node.key] = sides.after ?? null
  }
  return { before, after }
}

function placeOfPath(
  { path, inside, key, isItem, parent }: Node,
  record: DifferenceSides<JsonObject>,
): DifferencePlace {
  const name = wordsOf(key)
  // Leading segments name the environment and the service, and say nothing about the value's purpose.
  const words = [...wordsOf(parent?.key ?? ''), ...name]
  const around = { item: undefined, parent: undefined, within: 'kept' } as const
  return { path: path || '/', inside, key, isItem, name, words, record, ...around }
}

/** Deeper names are cut off, so that a place has a bounded size. */
const wordsMax = 32

function placeIn(
  parent: DifferencePlace,
  sides: DifferenceSides<Json>,
  node: Node,
): DifferencePlace {
  const { path, inside, key, isItem, identity: item = parent.item } = node
  const within =
    sides.before === undefined ? 'added' : sides.after === undefined ? 'removed' : 'kept'
  const record = both(sides, isRecord) ?? parent.record
  const name = isItem ? parent.name : wordsOf(key)
  const words = isItem ? parent.words : [...parent.words, ...name].slice(-wordsMax)
  return { path, inside, key, isItem, name, words, record, item, parent, within }
}

/** Returns true if the node's values differ in more than their spelling. */
function visit(walk: Walk, node: Node, place: DifferencePlace): boolean {
  walk.nodes.push(node)
  const differs = compare(walk, node, place)
  if (!differs) walk.nodes.pop()
  return differs
}

function compare(walk: Walk, node: Node, place: DifferencePlace): boolean {
  const { texts, children, isReordered = false, ...sides } = walk.tree.open(node)
  const written = both(node, (value) => typeof value === 'string')
  if (texts && written) walk.texts.push({ ...place, ...written, ...texts })
  // Relations leave out what is not among a node's children in the tree, because it may be part of a secret.
  const inner = walk.tree.childrenOf(node).length > 0 ? walk : { ...walk, nodes: [] }
  const leaf = both(sides, isScalar)
  const lists = both(sides, isList)
  const records = both(sides, isRecord)
  if (leaf !== undefined) {
    // A spread would give each leaf a hidden class of its own in V8, which slows every rule.
    walk.leaves.push(Object.assign({}, place, leaf))
    const before = openQuery(leaf.before)
    const after = openQuery(leaf.after)
    if (before && after) compare(inner, { ...node, before, after }, place)
    return true
  }
  if (lists === undefined && records === undefined) {
    walk.types.push({ ...place, before: node.before ?? null, after: node.after ?? null })
    compare(inner, { ...node, before: sides.before, after: undefined }, place)
    return compare(inner, { ...node, before: undefined, after: sides.after }, place)
  }
  const entries = children.filter(
    (child) => isChanged(child) && visit(inner, child, placeIn(place, sides, child)),
  )
  const isKept = sides.before !== undefined && sides.after !== undefined
  if (isKept && entries.length === 0 && !isReordered) return false
  if (lists) walk.lists.push({ ...collectionOf(place, lists, entries), isReordered })
  if (records) walk.records.push(collectionOf(place, records, entries))
  return true
}

function collectionOf<Value>(
  place: DifferencePlace,
  sides: DifferenceSides<Value>,
  entries: readonly Node[],
): ComparedCollection<Value> {
  return Object.assign({}, place, sides, {
    added: entries.filter(({ before }) => before === undefined),
    removed: entries.filter(({ after }) => after === undefined),
    edited: entries.filter(({ before, after }) => before !== undefined && after !== undefined),
    isReordered: false,
  })
}
