/** The index of the typed terms in a change and around it, in values and in keys. */
import type { Node } from '../changes/differences.js'
import { isChanged, serviceDepth, type Tree } from '../changes/tree.js'
import { memoized } from '../memoized.js'
import { isProse } from '../structure/meanings.js'
import { wordsOf } from '../values/names.js'
import { besideOf, columnOf, forkOf, keysOf, textOf } from './places.js'
import { covers, isDistinctive, termsOf, type Term } from './terms.js'

export interface Occurrence extends Term {
  readonly node: Node
  /** A key or the `name` of an entry defines the term, a list offers it, and any other value uses it. */
  readonly role: 'key' | 'identity' | 'member' | 'use'
  /** The occurrences of one column are alternatives: the keys of a record, or one field of a list's items. */
  readonly column: string
  readonly state: 'kept' | 'added' | 'removed'
}

export const defines = ({ role }: Occurrence): boolean => role === 'key' || role === 'identity'

const isProseKey = memoized((key) => isProse({ name: wordsOf(key) }))

/** These bound the work for one report. */
const nodesMax = 6000
const changedMax = 500
const comparedMax = 200
const namesMax = 32

export class Occurrences {
  readonly tree: Tree
  readonly changed: readonly Occurrence[]
  /** The single values of the changed services, without secrets and prose. The changed ones come first. */
  readonly values: readonly Node[]
  /** All nodes that were read, also records and texts that have parts. */
  readonly nodes: readonly Node[]
  readonly #at = new Map<Node, readonly Occurrence[]>()
  readonly #related = new Map<Occurrence, readonly Occurrence[]>()
  readonly #families = new Map<string, readonly Occurrence[]>()
  readonly #columns = new Map<string, readonly Occurrence[]>()
  #groups: ReadonlyMap<string, readonly Node[]> | undefined

  /** `nodes` are those that the change touches. */
  constructor(tree: Tree, nodes: readonly Node[]) {
    this.tree = tree
    const all = nodes.flatMap((node) => this.at(node))
    this.changed = (['removed', 'added'] as const).flatMap((wanted) =>
      all.filter(({ state }) => state === wanted).slice(0, changedMax),
    )
    this.nodes = this.#around(nodes)
    this.values = this.nodes.filter((node) => tree.isValue(node) && !isProseKey(node.key))
  }

  at(node: Node): readonly Occurrence[] {
    const found = this.#at.get(node) ?? [
      ...inKey(node),
      ...(this.tree.isValue(node) ? inValue(node) : []),
    ]
    this.#at.set(node, found)
    return found
  }

  /** Returns the occurrences elsewhere that equal this one, contain it or lie in it. */
  relatedTo(one: Occurrence): readonly Occurrence[] {
    const related = this.#related.get(one) ?? this.#search(one)
    this.#related.set(one, related)
    return related
  }

  #search(one: Occurrence): readonly Occurrence[] {
    const family = familyOf(one)
    let members = this.#families.get(family)
    if (members === undefined) {
      this.#groups ??= this.#readAll()
      const all = this.#groups.get(family)?.flatMap((node) => this.at(node)) ?? []
      members = all.filter((each) => familyOf(each) === family)
      this.#families.set(family, members)
    }
    return members.filter(
      (other) => (covers(one, other) || covers(other, one)) && this.#mayMeet(one, other),
    )
  }

  /** Returns true if an entry has this name after the change. */
  isDefined(one: Occurrence): boolean {
    return this.relatedTo(one).some((each) => each.state !== 'removed' && defines(each))
  }

  /** Returns the same field in the other items of the enclosing lists. */
  inColumn({ node, column, kind }: Occurrence): readonly Occurrence[] {
    let list = node
    for (let at = node; at.parent !== undefined; at = at.parent) if (at.isItem) list = at.parent
    const all =
      this.#columns.get(column) ??
      this.tree
        .walk(list, comparedMax, (each) => column.startsWith(columnOf(each)))
        .flatMap((each) => this.at(each))
        .filter((other) => other.column === column)
    this.#columns.set(column, all)
    return all.filter((other) => other.kind === kind)
  }

  /** Returns what the change writes in the place of an occurrence, or what that took the place of. */
  counterpartOf(one: Occurrence): Occurrence | undefined {
    return this.at(one.node).find(
      ({ kind, state }) => kind === one.kind && state !== 'kept' && state !== one.state,
    )
  }

  /** Reads the changed services. In the others, only what is about a changed service counts. */
  #around(changed: readonly Node[]): readonly Node[] {
    const { tree } = this
    const services = changed.filter(({ depth }) => depth === serviceDepth)
    const others = changed
      .filter(({ depth }) => depth === serviceDepth - 1)
      .flatMap((environment) => tree.childrenOf(environment))
      .filter((service) => !isChanged(service))
    const below = (roots: readonly Node[]): readonly Node[] =>
      roots.flatMap((root) => tree.walk(root, nodesMax / roots.length))
    // Values directly in an environment have no folder that says which belong together.
    const loose = services.some(({ paths }) => !paths) ? others.filter(({ paths }) => !paths) : []
    const own = new Set([...changed, ...below(services), ...below(loose)])
    const removes = this.changed.some(({ state }) => state === 'removed')
    const names = services.slice(0, removes ? namesMax : 0).map(({ key }) => key)
    for (const node of below(others.filter((service) => mentions(service, names)))) {
      if (names.some((name) => this.#isAbout(node, name))) own.add(node)
    }
    return [...own]
  }

  /** Returns true if a value names a service, or lies in a block or an entry that is named after it. */
  #isAbout(node: Node, service: string): boolean {
    const field = node.isItem ? (node.parent ?? node) : node
    return (
      termsOfSide(node, 'before').some(({ value }) => value === service) ||
      keysOf(node, Math.min(3, node.depth - serviceDepth)).some((key) =>
        key.split(/[ "]/).includes(service),
      ) ||
      besideOf(this.tree, field).some(
        ({ key, before }) => before === service && /^(name|app|service|(client.?)?id)$/i.test(key),
      )
    )
  }

  /** Environments are independent. Services meet where one names the other, and in distinctive names. */
  #mayMeet(one: Occurrence, other: Occurrence): boolean {
    if (one.node === other.node) return false
    const [fork, otherFork] = forkOf(one.node, other.node)
    if (fork.depth !== serviceDepth || fork.paths === undefined) return fork.depth >= serviceDepth
    if (this.#isAbout(other.node, fork.key) || this.#isAbout(one.node, otherFork.key)) return true
    if (one.kind === 'port') return (one.host ?? other.host) !== undefined
    return one.kind !== 'file' && isDistinctive(one.value)
  }

  #readAll(): ReadonlyMap<string, readonly Node[]> {
    const groups = new Map<string, Node[]>()
    const file = (node: Node, terms: readonly Term[]): void => {
      for (const term of terms) {
        const nodes = groups.get(familyOf(term))
        if (nodes === undefined) groups.set(familyOf(term), [node])
        else if (nodes.length < comparedMax && nodes.at(-1) !== node) nodes.push(node)
      }
    }
    for (const node of this.nodes) {
      file(node, termsOfKey(node))
      file(node, termsOfSide(node, 'before'))
      if (isChanged(node)) file(node, termsOfSide(node, 'after'))
    }
    return groups
  }
}

/** Searching the text of a service is far cheaper than opening it. */
function mentions(service: Node, names: readonly string[]): boolean {
  if (names.length === 0) return false
  return (service.paths ?? [service]).some(({ path, after }) => {
    const text = path.slice(service.path.length) + JSON.stringify(after)
    return names.some((name) => text.includes(name))
  })
}

/** Terms that can equal or contain each other are of one family. */
function familyOf({ kind, value }: Term): string {
  if (kind === 'network') return value.slice(0, value.search(/[.:]/) + 1)
  if (kind === 'host') return value.slice(value.lastIndexOf('.', value.lastIndexOf('.') - 1) + 1)
  return kind === 'file' ? value.slice(0, `${value}/`.indexOf('/', 1)) : value
}

/** A block such as `upstream api { ... }` defines its last word. */
const termsOfKey = ({ key, isItem }: Node): readonly Term[] =>
  isItem ? [] : termsOf(key.slice(key.lastIndexOf(' ') + 1), '')

const termsOfSide = (node: Node, side: 'before' | 'after'): readonly Term[] =>
  termsOf(
    textOf(node[side]),
    /^(number|domain)$/.test(node.key) ? keysOf(node, 2).join('.') : node.key,
  )

function inKey(node: Node): readonly Occurrence[] {
  const { parent, before, after } = node
  if (node.isItem || parent === undefined || node.depth < serviceDepth) return []
  const state = before === undefined ? 'added' : after === undefined ? 'removed' : 'kept'
  return termsOfKey(node)
    .filter(({ isWhole, isVariable }) => isWhole && !isVariable)
    .map((term) => ({ node, role: 'key', column: `${columnOf(parent)}.*`, state, ...term }))
}

const listedIn = (text: string): readonly string[] =>
  text.slice(0, 600).match(/(?<=[\w-],)[\w-]+|(?<![\w-])[\w-]+(?=,[\w-])/g) ?? []

function inValue(node: Node): readonly Occurrence[] {
  const [above = '', key = above] = keysOf(node, 2)
  const [old, now] = [termsOfSide(node, 'before'), termsOfSide(node, 'after')]
  if (old.length + now.length === 0) return []
  // An image is named like its service, and does not refer to it.
  if (
    isProseKey(key) ||
    /(image|repo|repository|tag|version)(.?name)?$/i.test(key) ||
    above === 'image'
  )
    return []
  const isEntry = node.parent?.isItem === true || node.parent?.inside === '' || above === 'metadata'
  const role = node.isItem
    ? 'member'
    : isEntry && /^(name|k?id|job.name)$/i.test(key)
      ? 'identity'
      : 'use'
  const column = columnOf(node)
  const isIn = (terms: readonly Term[], { kind, value }: Term): boolean =>
    terms.some((term) => term.kind === kind && term.value === value)
  // A text with several hosts, or with words between commas, lists them.
  const listed = [node.before, node.after].flatMap((side) => listedIn(textOf(side)))
  const hosts = old.filter(({ kind }) => kind === 'host').length
  const placed = (term: Term, state: Occurrence['state']): Occurrence => {
    const isListed = term.kind === 'host' ? hosts > 1 : listed.includes(term.value)
    if (isListed) return { node, role: 'member', column, state, ...term, isWhole: true }
    const isPart = !term.isWhole && term.kind !== 'host'
    return { node, role: isPart ? 'use' : role, column, state, ...term }
  }
  return [
    ...old.map((term) => placed(term, isIn(now, term) ? 'kept' : 'removed')),
    ...now.filter((term) => !isIn(old, term)).map((term) => placed(term, 'added')),
  ]
}
