/** Weighs a relation by whether it held in earlier versions, and whether it holds in other environments. */
import type { Json } from '../../../core/signing/index.js'
import type { Node } from '../changes/differences.js'
import { Tree, type ComparedTree } from '../changes/tree.js'
import type { PastChange } from '../subject.js'
import { didHarm } from '../values/accepted-values.js'
import type { Break } from './breaks.js'
import { placeText } from './places.js'

export interface RelationSource extends ComparedTree {
  readonly history?: readonly PastChange[]
}

/** The values of the paths of a relation's two ends. */
type Version = readonly [own: Json | undefined, other: Json | undefined]

const versionsMax = 12
/** A relation has held long if it outlasted this many changes of its paths. */
const longMin = 5

/** Returns a function that gives what to add to the weight of a break. It is negative if the relation is often broken. */
export function evidenceOf(source: RelationSource): (found: Break) => number {
  // All versions share one tree, and so one budget.
  const tree = new Tree([])
  let environments: readonly string[] | undefined
  const { configuration } = source
  return ({ node, other, holds }) => {
    if (holds === undefined || configuration === undefined) return 0
    environments ??= [
      ...new Set([...configuration.under('/')].map(([path]) => environmentOf(path))),
    ]
    const siblings = environments
      .filter((name) => name !== environmentOf(node.path))
      .map((name): Version => {
        const [own, its] = [node, other].map(({ path }) =>
          configuration.valueAt(name + path.slice(environmentOf(path).length)),
        )
        return [own, its]
      })
    const [past = [], elsewhere = []] = [earlierVersions(source, node, other), siblings].map(
      (versions) =>
        versions
          .map(([own, its]) => [textAt(tree, node, own), textAt(tree, other, its)] as const)
          .filter((texts) => !texts.includes('')),
    )
    const agreeing = [...past, ...elsewhere].filter(([own, its]) => holds(own, its))
    if (agreeing.length * 2 < past.length + elsewhere.length) return -1
    // Values that were merely copied or left alone say less than values that moved together.
    const movedTogether =
      agreeing.some(([own]) => !holds(own, placeText(other.before))) ||
      agreeing.some(([, its]) => !holds(placeText(node.before), its))
    return movedTogether ? 2 : Number(agreeing.length >= longMin)
  }
}

const environmentOf = (path: string): string => path.slice(0, path.indexOf('/', 1) + 1)

/** Undoes the history of two paths, newest first. */
function earlierVersions(
  { history = [], configuration }: RelationSource,
  one: Node,
  other: Node,
): readonly Version[] {
  const values = new Map([one, other].map(({ path }) => [path, configuration?.valueAt(path)]))
  const versions: Version[] = []
  for (const past of history.toReversed()) {
    const edits = didHarm(past) ? [] : past.edits.filter(({ path }) => values.has(path))
    for (const { path, before } of edits) values.set(path, before)
    if (edits.length > 0) versions.push([values.get(one.path), values.get(other.path)])
    if (versions.length === versionsMax) break
  }
  return versions
}

/** Returns what another value of a node's path has at the node's place. */
function textAt(tree: Tree, node: Node, value: Json | undefined): string {
  const find = (place: Node): Node | undefined => {
    if (place.inside === '' || !place.parent) return { ...place, before: value, after: value }
    const parent = find(place.parent)
    return parent && tree.childrenOf(parent).find(({ inside }) => inside === place.inside)
  }
  return placeText(find(node)?.after)
}
