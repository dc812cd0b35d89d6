/**
 * A change and the values around it as one tree: folders, paths, members, items, and the settings inside texts. Each
 * node has its old and its new value. A node is opened only when a rule asks for its children.
 */
import { isSystemPath } from '../../../core/approval/index.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { isSecretGroup, mayHoldSecret } from '../../../base/secret-names.js'
import type { Json, JsonObject } from '../../../core/signing/index.js'
import { memoized } from '../memoized.js'
import type { ConfigurationView, RiskEdit } from '../subject.js'
import {
  contentOf,
  isList,
  isRecord,
  isScalar,
  memberOf,
  type Node,
  type ComparedScalar,
  type DifferenceSides,
} from './differences.js'
import { identityOf, matchItems } from './match-items.js'
import { openList, openTexts, type OpenedTexts } from './open-value.js'
import { newYamlBudget } from './read-documents.js'

export interface ComparedTree {
  readonly edits: readonly RiskEdit[]
  /** Without it, a path has only the neighbours that the change writes. */
  readonly configuration?: ConfigurationView
}

/** What is in a node. The sides are its values as they are read: a text as its document, options as a record. */
export interface ComparedContent extends DifferenceSides<Json> {
  readonly children: readonly Node[]
  readonly texts?: OpenedTexts | undefined
  readonly isReordered?: boolean
}

/** These bound the work for one report. What a change writes is opened however large it is. */
const unchangedMax = 40_000
const textDepthMax = 3
const keyLengthMax = 120
const nearbyMax = 400

export class Tree {
  readonly root: Node
  readonly #contents = new Map<Node, ComparedContent>()
  readonly #below = new Map<Node, readonly Node[]>()
  readonly #yaml = newYamlBudget()
  #left = unchangedMax

  constructor(paths: readonly RiskEdit[]) {
    const place = { parent: undefined, depth: 0, path: '', inside: '', key: '', isItem: false }
    this.root = { ...place, before: undefined, after: undefined, paths }
  }

  open(node: Node): ComparedContent {
    const { before, after, paths } = node
    if (isPlain(before) && isPlain(after) && !paths) return { before, after, children: [] }
    const content = this.#contents.get(node) ?? this.#read(node)
    this.#contents.set(node, content)
    return content
  }

  /** Leaves out the parts of a secret text. */
  childrenOf(node: Node): readonly Node[] {
    const { children, texts } = this.open(node)
    return texts !== undefined && isSecret(node) ? [] : children
  }

  /** Returns true for a single value that is no secret. A relation to a secret would give the secret away. */
  isValue(node: Node): boolean {
    const isSingle = isScalar(node.before) || isScalar(node.after)
    return isSingle && this.childrenOf(node).length === 0 && !isSecret(node)
  }

  /** Returns a node and those below it, level by level. */
  walk(from: Node, most: number, isWanted: (node: Node) => boolean = () => true): readonly Node[] {
    const nodes = [from]
    for (const node of nodes) {
      for (const child of this.childrenOf(node)) {
        if (nodes.length >= most) return nodes
        if (isWanted(child)) nodes.push(child)
      }
    }
    return nodes
  }

  /** Yields the nodes of each enclosing record or folder, from the nearest to that of the service. */
  *around(node: Node): Iterable<readonly Node[]> {
    for (let at = node.parent; at !== undefined; at = at.parent) {
      if (at.depth < serviceDepth && at !== node.parent) return
      const nodes = this.#below.get(at) ?? this.walk(at, nearbyMax)
      this.#below.set(at, nodes)
      yield nodes
    }
  }

  #read(node: Node): ComparedContent {
    const { before, after, paths } = node
    if (paths) return { before, after, children: inFolder(node, paths) }
    if (before === after && this.#left <= 0) return { before, after, children: [] }
    const sides = both(node, (value) => typeof value === 'string')
    const isOpened = sides !== undefined && this.#textsAround(node) < textDepthMax
    const texts = isOpened ? openTexts(node.key, sides, this.#yaml) : undefined
    const content = inValue(node, texts?.contents ?? node)
    if (before === after) this.#left -= content.children.length
    return texts === undefined ? content : { ...content, texts }
  }

  #textsAround({ parent }: Node): number {
    if (parent === undefined) return 0
    return Number(this.#contents.get(parent)?.texts !== undefined) + this.#textsAround(parent)
  }
}

/** Returns the sides if each is of one kind, or absent. */
export function both<Kind extends Json>(
  { before, after }: DifferenceSides<Json>,
  is: (value: Json | undefined) => value is Kind,
): DifferenceSides<Kind> | undefined {
  const fits = (before === undefined || is(before)) && (after === undefined || is(after))
  return fits ? { before, after } : undefined
}

function inValue(parent: Node, { before, after }: DifferenceSides<Json>): ComparedContent {
  const records = both({ before, after }, isRecord)
  if (records !== undefined) return inRecord(parent, records)
  const lists = both({ before: listed(before, after), after: listed(after, before) }, isList)
  return lists === undefined ? { before, after, children: [] } : inList(parent, lists)
}

/** Beside a list, a single value is a list of one, as when a directive is repeated. So is a block that the list has. */
function listed(value: Json | undefined, other: Json | undefined): Json | undefined {
  if (!isList(other) || value == null || isList(value)) return value
  return isScalar(value) || other.map(contentOf).includes(contentOf(value)) ? [value] : value
}

function inRecord(parent: Node, sides: DifferenceSides<JsonObject>): ComparedContent {
  const depth = parent.depth + 1
  const path = parent.path
  const children = Object.keys({ ...sides.before, ...sides.after }).map((whole) => {
    const key = whole.slice(0, keyLengthMax)
    const inside = parent.inside === '' ? key : `${parent.inside}.${key}`
    const before = memberOf(sides.before, whole)
    const after = memberOf(sides.after, whole)
    return { parent, depth, path, inside, key, isItem: false, before, after }
  })
  return { children, ...sides }
}

function inList(parent: Node, sides: DifferenceSides<readonly Json[]>): ComparedContent {
  const { before: from = [], after: to = [] } = sides
  const isSame = from === to || contentOf(from) === contentOf(to)
  const old = openList(from)
  const now = isSame ? old : openList(to)
  if ((old ?? now) && (old || from.length === 0) && (now || to.length === 0)) {
    return inRecord(parent, {
      before: sides.before && (old ?? {}),
      after: sides.after && (now ?? {}),
    })
  }
  const matching = isSame ? undefined : matchItems(from, to)
  const { depth, path, key } = parent
  const item = (at: number, before: Json | undefined, after: Json | undefined): Node => {
    const inside = `${parent.inside}[${at}]`
    const identity = identityOf(after ?? before, matching?.identity)
    return { parent, depth: depth + 1, path, inside, key, isItem: true, before, after, identity }
  }
  if (matching === undefined)
    return { ...sides, children: to.map((each, at) => item(at, each, each)) }
  const children = [
    ...matching.matches.map((match) => item(match.to, from[match.from], to[match.to])),
    ...matching.removed.map((at) => item(at, from[at], undefined)),
    ...matching.added.map((at) => item(at, undefined, to[at])),
  ]
  return { ...sides, children, isReordered: matching.isReordered }
}

/** Returns true for a value that has no parts. */
export const isPlain = (value: Json | undefined): value is ComparedScalar | undefined =>
  typeof value === 'string' ? /^[\w./][\w.:/-]*$/.test(value) : typeof value !== 'object'

function inFolder(parent: Node, paths: readonly RiskEdit[]): readonly Node[] {
  const start = parent.path.length + 1
  const groups = groupedBy(paths, ({ path }) =>
    path.slice(start, path.indexOf('/', start) + 1 || undefined),
  )
  return [...groups].map(([segment, below]) => {
    const key = segment.replace('/', '')
    const path = `${parent.path}/${key}`
    const paths = key === segment ? undefined : below
    const { before, after } = paths ? sidesOfFolder(paths) : (below[0] as RiskEdit)
    return {
      parent,
      depth: parent.depth + 1,
      path,
      inside: '',
      key,
      isItem: false,
      before,
      after,
      paths,
    }
  })
}

/** A folder has no value. Its sides only say whether it exists, and whether anything in it changes. */
function sidesOfFolder(paths: readonly RiskEdit[]): DifferenceSides<Json> {
  const sideOf = (side: 'before' | 'after'): Json | undefined =>
    paths.some((edit) => edit[side] !== undefined) ? {} : undefined
  const before = sideOf('before')
  return { before, after: paths.some(isChanged) ? sideOf('after') : before }
}

export const isChanged = ({ before, after }: DifferenceSides<Json>): boolean => before !== after

const isSecretKey = memoized(mayHoldSecret)

function isSecret({ key, parent, before, after }: Node): boolean {
  const isInVault = isSecretGroup(parent?.key ?? '') && key !== 'name'
  if (!isInVault && !isSecretKey(key)) return false
  const value = after ?? before
  // `private_a: 10.0.0.0/19`, `refresh_token_after: 45m` and `proxy_pass http://pool` are only named like secrets.
  return (
    typeof value !== 'string' ||
    !/^(\d{1,3}[smhd]|[\d.]{7,15}\/\d+|https?:\/\/[\w.:-]+\/?|unix:\/[\w./-]+)$/.test(value)
  )
}

/** The first segment of a path names the environment, and the second the service. */
export const serviceDepth = 2

/** Has the environments that the change writes to, as far as the subject has their values. */
export function treeOf({ edits, configuration }: ComparedTree): Tree {
  const paths = [...edits]
  const written = new Set(paths.map(({ path }) => path))
  for (const prefix of new Set(paths.map(({ path }) => path.slice(0, path.indexOf('/', 1) + 1)))) {
    if (prefix === '' || isSystemPath(prefix)) continue
    for (const [path, value] of configuration?.under(prefix) ?? []) {
      if (!written.has(path)) paths.push({ path, before: value, after: value })
    }
  }
  return new Tree(paths)
}
