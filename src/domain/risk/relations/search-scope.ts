/** Decides where the other end of a relation may be: in the changed services, and where another service names them. */
import type { Node } from '../changes/differences.js'
import { isChanged, serviceDepth, type Tree } from '../changes/tree.js'
import { divergingAncestors, keysOf, siblingsOf } from './places.js'
import { termsOfValue, type Occurrence } from './read-occurrences.js'
import { isDistinctive } from './terms.js'

/** These bound the work for one report. */
const nodesMax = 6000
const namesMax = 32

/**
 * Returns the changed nodes, and then the others of the changed services. If the change removes a term, other services
 * may still use it, so their nodes that are about a changed service follow.
 */
export function nodesToSearch(
  tree: Tree,
  changed: readonly Node[],
  { removesTerm }: { readonly removesTerm: boolean },
): readonly Node[] {
  const services = changed.filter(({ depth }) => depth === serviceDepth)
  const others = changed
    .filter(({ depth }) => depth === serviceDepth - 1)
    .flatMap((environment) => tree.childrenOf(environment))
    .filter((service) => !isChanged(service))
  const below = (roots: readonly Node[]): readonly Node[] =>
    roots.flatMap((root) => tree.walk(root, nodesMax / roots.length))
  // Values such as /prod/db-host and /prod/db-url have no service folder, so they all count as one service.
  const ungrouped = services.some(({ paths }) => !paths) ? others.filter(({ paths }) => !paths) : []
  const found = new Set([...changed, ...below(services), ...below(ungrouped)])
  const names = services.slice(0, removesTerm ? namesMax : 0).map(({ key }) => key)
  for (const node of below(others.filter((service) => mentions(service, names)))) {
    if (names.some((name) => isAboutService(tree, node, name))) found.add(node)
  }
  return [...found]
}

/**
 * Returns false if two equal terms are probably equal by chance. That holds between environments. It also holds between
 * two services, unless one names the other, a port is written with its host, or the term is as distinctive as `orders-db`.
 */
export function mayBeRelated(tree: Tree, one: Occurrence, other: Occurrence): boolean {
  if (one.node === other.node) return false
  const [branch, otherBranch] = divergingAncestors(one.node, other.node)
  const areTwoServices = branch.depth === serviceDepth && branch.paths !== undefined
  if (!areTwoServices) return branch.depth >= serviceDepth
  if (isAboutService(tree, other.node, branch.key)) return true
  if (isAboutService(tree, one.node, otherBranch.key)) return true
  if (one.kind === 'port') return (one.host ?? other.host) !== undefined
  return one.kind !== 'file' && isDistinctive(one.value)
}

/** Matches a field that says which service its record is about: `name`, `app`, `service`, `id` or `client_id`. */
const serviceNameKey = /^(name|app|service|(client.?)?id)$/i

/**
 * For the service `shop`, returns true for a value that names it (`http://shop:80`), that is in a block named after it
 * (`upstream shop`, `service "shop"`), or that is beside a field such as `app: shop`.
 */
function isAboutService(tree: Tree, node: Node, service: string): boolean {
  const field = node.isItem ? (node.parent ?? node) : node
  return (
    termsOfValue(node, 'before').some(({ value }) => value === service) ||
    keysOf(node, Math.min(3, node.depth - serviceDepth)).some((key) =>
      key.split(/[ "]/).includes(service),
    ) ||
    siblingsOf(tree, field).some(
      ({ key, before }) => before === service && serviceNameKey.test(key),
    )
  )
}

/** Searching the text of a service is far cheaper than parsing its values. */
function mentions(service: Node, names: readonly string[]): boolean {
  if (names.length === 0) return false
  return (service.paths ?? [service]).some(({ path, after }) => {
    const text = path.slice(service.path.length) + JSON.stringify(after)
    return names.some((name) => text.includes(name))
  })
}
