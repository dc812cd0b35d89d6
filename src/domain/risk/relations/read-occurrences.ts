/** Reads the terms in one node's key and value (terms.ts), and notes how each is used and what the change does to it. */
import type { Node } from '../changes/differences.js'
import { serviceDepth, type Tree } from '../changes/tree.js'
import { memoized } from '../memoized.js'
import { isProse } from '../structure/meanings.js'
import { wordsOf } from '../values/names.js'
import { fieldPathOf, keysOf, placeText } from './places.js'
import { termsOf, type RelationTerm } from './terms.js'

/**
 * How a term is written. For the term `orders`:
 * - `key`: `queues: { orders: {...} }` defines it.
 * - `entryName`: `queues: [{ name: orders }]` defines it too.
 * - `listItem`: `allowed: [orders, mail]` and `allowed: "orders,mail"` offer it as a choice.
 * - `reference`: `queue: orders` uses it, as any other value does.
 */
type Usage = 'key' | 'entryName' | 'listItem' | 'reference'

/** One term at one place in the configuration. */
export interface Occurrence extends RelationTerm {
  readonly node: Node
  readonly usage: Usage
  /**
   * The place without list positions, such as `/prod/shop/app routes.host`. All keys of a record share one, such as
   * `/prod/shop/app queues.*`. Occurrences with the same field path are alternatives, and do not refer to each other.
   */
  readonly fieldPath: string
  readonly state: 'kept' | 'added' | 'removed'
}

export const defines = ({ usage }: Occurrence): boolean => usage === 'key' || usage === 'entryName'

/** Returns true for a key such as `description`, whose value is written for people. */
export const isProseKey = memoized((key) => isProse({ name: wordsOf(key) }))

export function readOccurrences(tree: Tree, node: Node): readonly Occurrence[] {
  return [...inKey(node), ...(tree.isValue(node) ? inValue(node) : [])]
}

/** Only the last word of a key counts: the block `upstream api { ... }` defines `api`. */
export const termsOfKey = ({ key, isItem }: Node): readonly RelationTerm[] =>
  isItem ? [] : termsOf(key.slice(key.lastIndexOf(' ') + 1), '')

/** These keys need the key above them to say what they hold: `port: { number: 80 }`, `cookie: { domain: a.com }`. */
const genericKey = /^(number|domain)$/

export const termsOfValue = (node: Node, side: 'before' | 'after'): readonly RelationTerm[] =>
  termsOf(placeText(node[side]), genericKey.test(node.key) ? keysOf(node, 2).join('.') : node.key)

function inKey(node: Node): readonly Occurrence[] {
  const { parent, before, after } = node
  if (node.isItem || parent === undefined || node.depth < serviceDepth) return []
  const state = before === undefined ? 'added' : after === undefined ? 'removed' : 'kept'
  return termsOfKey(node)
    .filter(({ isWhole, isVariable }) => isWhole && !isVariable)
    .map((term) => ({ node, usage: 'key', fieldPath: `${fieldPathOf(parent)}.*`, state, ...term }))
}

/**
 * Matches `image`, `imageName`, `repository` and `app_version`. An image is named like its service, and does
 * not refer to it.
 */
const imageKey = /(image|repo|repository|tag|version)(.?name)?$/i

function inValue(node: Node): readonly Occurrence[] {
  const [above = '', key = above] = keysOf(node, 2)
  const old = termsOfValue(node, 'before')
  const now = termsOfValue(node, 'after')
  if (old.length + now.length === 0) return []
  if (isProseKey(key) || imageKey.test(key) || above === 'image') return []
  const usage = usageOfValue(node, above, key)
  const fieldPath = fieldPathOf(node)
  // A text with several hosts, or with words between commas, is a list.
  const listed = [node.before, node.after].flatMap((side) => wordsBetweenCommas(placeText(side)))
  const hosts = old.filter(({ kind }) => kind === 'host').length
  const occurrence = (term: RelationTerm, state: Occurrence['state']): Occurrence => {
    const isListed = term.kind === 'host' ? hosts > 1 : listed.includes(term.value)
    if (isListed) return { node, usage: 'listItem', fieldPath, state, ...term, isWhole: true }
    const isPart = !term.isWhole && term.kind !== 'host'
    return { node, usage: isPart ? 'reference' : usage, fieldPath, state, ...term }
  }
  return [
    ...old.map((term) => occurrence(term, includes(now, term) ? 'kept' : 'removed')),
    ...now.filter((term) => !includes(old, term)).map((term) => occurrence(term, 'added')),
  ]
}

/** Matches the field that names its entry: `name`, `id`, the `kid` of a JSON Web Key, Prometheus's `job_name`. */
const entryNameKey = /^(name|k?id|job.name)$/i

/** `key` is the value's own key, and `above` the one before it. */
function usageOfValue({ isItem, parent }: Node, above: string, key: string): Usage {
  if (isItem) return 'listItem'
  // An entry is an item of a list, the whole value of a path, or an object with `metadata`.
  const isInEntry = parent?.isItem === true || parent?.inside === '' || above === 'metadata'
  return isInEntry && entryNameKey.test(key) ? 'entryName' : 'reference'
}

/** Matches `orders` and `mail` in `--queues=orders,mail`, and nothing in `first this, then that`. */
const wordAtComma = /(?<=[\w-],)[\w-]+|(?<![\w-])[\w-]+(?=,[\w-])/g
const searchedLengthMax = 600

const wordsBetweenCommas = (text: string): readonly string[] =>
  text.slice(0, searchedLengthMax).match(wordAtComma) ?? []

const includes = (terms: readonly RelationTerm[], { kind, value }: RelationTerm): boolean =>
  terms.some((term) => term.kind === kind && term.value === value)
