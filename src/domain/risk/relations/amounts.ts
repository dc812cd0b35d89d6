/** The index of the quantities around a change, each with its dimension. */
import { groupedBy } from '../../../base/grouped-by.js'
import type { Json } from '../../../core/signing/index.js'
import { isList, type Node, type DifferenceSides } from '../changes/differences.js'
import type { Tree } from '../changes/tree.js'
import { phraseOf } from '../quantities/changed-setting.js'
import { readQuantity, type Quantity } from '../quantities/read-quantity.js'
import { isProse } from '../structure/meanings.js'
import { wordsOf } from '../values/names.js'
import { boundedThing } from './known-orders.js'
import { keysOf, placeText, topicsOf } from './places.js'

export interface RelatedAmount extends DifferenceSides<Quantity> {
  readonly node: Node
  readonly after: Quantity
  /** The words of its own key, of its last two keys and of its last three, joined by spaces. */
  readonly names: readonly [string, string, string]
}

export class Amounts {
  readonly tree: Tree
  readonly #at = new Map<Node, RelatedAmount | undefined>()
  readonly #among = new Map<readonly Node[], readonly RelatedAmount[]>()
  readonly #kinds = new Map<
    readonly RelatedAmount[],
    ReadonlyMap<string, readonly { each: RelatedAmount }[]>
  >()
  readonly #bounds = new Map<Node, ReadonlyMap<string | undefined, readonly Node[]>>()

  constructor(tree: Tree) {
    this.tree = tree
  }

  at(node: Node): RelatedAmount | undefined {
    if (!this.#at.has(node)) this.#at.set(node, this.#read(node))
    return this.#at.get(node)
  }

  /** Yields the amounts of each enclosing record, from the nearest on. */
  *around({ node }: RelatedAmount): Iterable<readonly RelatedAmount[]> {
    for (const nodes of this.tree.around(node)) {
      const amounts = this.#among.get(nodes) ?? nodes.flatMap((each) => this.at(each) ?? [])
      this.#among.set(nodes, amounts)
      yield amounts
    }
  }

  /** Returns the amounts around one that have its dimension. Plain numbers must have a word in common instead. */
  comparableTo(one: RelatedAmount): readonly RelatedAmount[] {
    const near = [...this.around(one)].flatMap((amounts) => {
      const groups =
        this.#kinds.get(amounts) ??
        groupedBy(
          amounts.flatMap((each) => kindsOf(each).map((kind) => ({ kind, each }))),
          ({ kind }) => kind,
        )
      this.#kinds.set(amounts, groups)
      return kindsOf(one).flatMap((kind) => groups.get(kind) ?? [])
    })
    return [...new Set(near.map(({ each }) => each))]
  }

  /** Returns the members of an amount's record that bound the same thing, however large the record is. */
  boundsBeside({ node: { key, parent } }: RelatedAmount): readonly Node[] {
    const thing = boundedThing(phraseOf(key))
    if (thing === undefined || parent === undefined) return []
    const bounds =
      this.#bounds.get(parent) ??
      groupedBy(this.tree.childrenOf(parent), (each) => boundedThing(phraseOf(each.key)))
    this.#bounds.set(parent, bounds)
    return bounds.get(thing) ?? []
  }

  #read(node: Node): RelatedAmount | undefined {
    // A quorum depends on the length of a list of members.
    const isGroup =
      isList(node.after) &&
      /(members|nodes|voters|servers|brokers|peers|replicas|seeds)$/i.test(node.key)
    const read = (side: Json | undefined): Quantity | undefined =>
      quantityAt(node, isGroup && isList(side) ? String(side.length) : placeText(side))
    const after = read(node.after)
    if (after === undefined || !(isGroup || this.tree.isValue(node))) return undefined
    const phrases = keysOf(node, 3).map(phraseOf)
    const nameOf = (count: number): string => phrases.slice(-count).join(' ')
    const before = node.before === node.after ? after : read(node.before)
    const own = nameOf(isReservation(nameOf(2)) ? 2 : 1)
    return { node, before, after, names: [own, nameOf(2), nameOf(3)] }
  }
}

function kindsOf({ after, node }: RelatedAmount): readonly string[] {
  const dimensions = Object.keys(after.amounts).filter((name) => name !== 'count')
  return dimensions.length > 0 ? dimensions : topicsOf(node.key).map((word) => `${word} count`)
}

/** A program may use more than is reserved for it, so `requests memory` or `mem reservation` bounds nothing. */
export const isReservation = (name: string): boolean =>
  /(requests?|reservations?) (memory|cpu)$|mem(ory)? (requests?|guarantee|reservation)$/.test(name)

/** Matches the `30` of `sleep 30`, and the `5m` of `rate(errors[5m])`. */
const durationInText = /(?<=\bsleep )\d+\b|(?<=\[)\d+[smhd](?=\])/

/** Zero and negative numbers are left out, because they are codes such as "no limit". */
export function quantityAt({ key }: Node, text: string): Quantity | undefined {
  if (text.length > 600 || !/\d/.test(text)) return undefined
  const name = wordsOf(key)
  const inner = isProse({ name }) ? undefined : durationInText.exec(text)?.[0]
  const quantity = inner === undefined ? readQuantity(text, name) : readQuantity(inner, ['seconds'])
  if (quantity === undefined || quantity.number <= 0) return undefined
  const { number, unit, amounts } = quantity
  // A small duration without a unit is nearly always in seconds.
  const isSeconds = unit === '' && number < 1000 && /(timeout|interval|ttl|period)$/i.test(key)
  if (isSeconds) return { number, unit, amounts: { ...amounts, time: number * 1000 } }
  const isSize = amounts.size !== undefined && /size|mem|xm[sx]|buffer/i.test(key)
  return isSize ? { number, unit, amounts: { size: amounts.size } } : quantity
}
