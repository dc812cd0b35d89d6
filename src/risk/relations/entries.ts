/** Follows names to the entries that they stand for, and finds what a change does to those who use them. */
import type { Node } from '../changes/differences.js'
import { rounded } from '../quantities/changed-setting.js'
import { inSameUnit } from '../quantities/read-quantity.js'
import { parseNetwork } from '../security/networks.js'
import { wordsOf } from '../values/names.js'
import { readSwitch } from '../values/read-value.js'
import { quantityAt } from './amounts.js'
import { nameOf, shownAt, weights, type Break } from './breaks.js'
import { defines, type Occurrence, type Occurrences } from './occurrences.js'
import { besideOf, forkOf, textOf } from './places.js'
import { isDistinctive } from './terms.js'

/** These bound the work for one report. */
const switchesMax = 100
const fieldsMax = 24

export function findBrokenUses(index: Occurrences, changed: readonly Node[]): readonly Break[] {
  const switches = changed.filter(isSwitchedOff).slice(0, switchesMax)
  const names = index.changed.filter(
    ({ state, role, isWhole }) => state === 'added' && role === 'use' && isWhole,
  )
  return [
    ...switches.flatMap((node) => stillUsed(index, node) ?? []),
    ...names.flatMap((one) => otherScale(index, one) ?? copied(index, one) ?? []),
  ]
}

function isSwitchedOff({ key, before, after }: Node): boolean {
  if (!/^(enabled?|active|create|disabled)$/i.test(key)) return false
  const [was, is] = [before, after].map((side) =>
    typeof side === 'boolean' ? side : readSwitch(textOf(side)),
  )
  return is === /^d/i.test(key) && was === !is
}

/** An entry that is switched off is as good as removed. */
function stillUsed(index: Occurrences, node: Node): Break | undefined {
  const entry = node.parent ?? node
  const [name] = entry.isItem
    ? besideOf(index.tree, node)
        .flatMap((field) => index.at(field))
        .filter(({ value }) => value === entry.identity)
    : index.at(entry)
  if (name === undefined) return undefined
  const other = index.relatedTo(name).find((each) => {
    const [own, its] = forkOf(entry, each.node)
    // A prerequisite may be written as `name: true`.
    const isUse = !defines(each) || (each.node.after === true && isDistinctive(each.value))
    return each.state === 'kept' && isUse && each.isWhole && own !== its
  })?.node
  if (other === undefined) return undefined
  const what = `switches ${shownAt(name.value, name.node, other)} off, but ${nameOf(other, node)} still uses it`
  return { ruleId: 'reference.dangling', node, other, weight: weights.sure, what }
}

function entryOf(index: Occurrences, use: Occurrence | undefined): Node | undefined {
  const home = use && index.relatedTo(use).find((each) => defines(each) && each.value === use.value)
  if (home?.role !== 'identity') return home?.node
  const { parent } = home.node
  return parent?.key === 'metadata' ? parent.parent : parent
}

/** Tuning stays below this factor. */
const factorMin = 10

/** A name that turns to another entry changes every amount in which the two entries differ. */
function otherScale(index: Occurrences, one: Occurrence): Break | undefined {
  const from = entryOf(index, index.counterpartOf(one))
  const to = from && entryOf(index, one)
  if (from === undefined || to === undefined || from.parent !== to.parent) return undefined
  const { tree } = index
  const valuesOf = (entry: Node): ReadonlyMap<string, Node> => {
    const values = tree.walk(entry, fieldsMax).filter((node) => tree.isValue(node))
    const start = entry.path.length + entry.inside.length
    return new Map(values.map((node) => [(node.path + node.inside).slice(start), node]))
  }
  const old = valuesOf(from)
  for (const [field, other] of valuesOf(to)) {
    const ratio = ratioOf(other, textOf(old.get(field)?.before))
    const factor = Math.max(ratio, 1 / ratio)
    if (factor < factorMin) continue
    return {
      ruleId: ratio < 1 ? 'quantity.cut' : 'quantity.grown',
      node: one.node,
      other,
      weight: weights.sure,
      what: `${shownAt(one.value, one.node)} brings ${nameOf(other, one.node)}, which is ${rounded(factor)} times ${ratio < 1 ? 'less' : 'more'}`,
      advice: 'Compare the new entry with the old one.',
    }
  }
  return undefined
}

/** Returns 1 if the node's value and the old one have no size to compare. */
function ratioOf(node: Node, old: string): number {
  if (/(port|id|version)s?$/i.test(node.key)) return 1
  const texts = [old, textOf(node.after)]
  const [wide, narrow] = texts.map(parseNetwork)
  if (wide && narrow) return 2 ** (wide.prefix - narrow.prefix)
  const [from, to] = texts.map((text) => quantityAt(node, text))
  const [a = 1, b = 1] = (from && to && inSameUnit(from, to)) ?? []
  return b / a
}

/** Each entry of a kind had its own name in a value, and one gets that of another, as a copy does. */
function copied(index: Occurrences, one: Occurrence): Break | undefined {
  if (!isDistinctive(one.value)) return undefined
  const same = index.relatedTo(one).filter(({ value }) => value === one.value)
  const other = same.length === 1 && same[0]?.state === 'kept' ? same[0].node : undefined
  if (other?.key !== one.node.key || other.depth !== one.node.depth) return undefined
  const words = wordsOf(one.value)
  const [own, its] = forkOf(one.node, other)
  const isNamed = ({ identity, key }: Node): boolean =>
    wordsOf(identity ?? key).every((word) => words.includes(word))
  // Entries share code and servers on purpose, but not the place of their data.
  const isPlace = /(key|path|dir|prefix|file|bucket|table|queue|id|lock)$/i.test(other.key)
  if (isNamed(own) || !isNamed(its)) return undefined
  return {
    ruleId: 'reference.same-target',
    node: one.node,
    other,
    weight: isPlace ? weights.sure : weights.likely,
    what: `${shownAt(one.value, one.node, other)} is also the value of ${nameOf(other, one.node)}, after which it is named`,
    advice: 'If the entry was copied, give it its own value.',
  }
}
