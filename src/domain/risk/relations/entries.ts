/** Finds a reference whose entry exists, but is not what it was: switched off, of another type, or nearly matching. */
import { isRecord, type Node } from '../changes/differences.js'
import type { Tree } from '../changes/tree.js'
import { readSwitch } from '../values/read-value.js'
import { relatedName, shownAt, weights, type Break } from './breaks.js'
import type { Occurrences } from './occurrences.js'
import { defines, type Occurrence } from './read-occurrences.js'
import { areSameSetting, siblingsOf, divergingAncestors, placeText } from './places.js'
import { isDistinctive } from './terms.js'

/** These bound the work for one report. */
const changedMax = 100
const entriesMax = 8

export function findBrokenUses(index: Occurrences, changed: readonly Node[]): readonly Break[] {
  const switches = changed.filter(isSwitchedOff).slice(0, changedMax)
  const added = changed.filter(isNewEntry).slice(0, changedMax)
  return [
    ...switches.flatMap((node) => stillUsed(index, node) ?? []),
    ...index.changed.flatMap((one) => otherType(index, one) ?? []),
    ...added.flatMap((entry) => nearMatch(index, entry) ?? []),
  ]
}

/** Returns true if `enabled`, `active` or `create` turns false, or `disabled` turns true. */
function isSwitchedOff({ key, before, after }: Node): boolean {
  if (!/^(enabled?|active|create|disabled)$/i.test(key)) return false
  const [was, is] = [before, after].map((side) =>
    typeof side === 'boolean' ? side : readSwitch(placeText(side)),
  )
  return is === /^d/i.test(key) && was === !is
}

/** An entry that is switched off is as good as removed. */
function stillUsed(index: Occurrences, node: Node): Break | undefined {
  const entry = node.parent ?? node
  const [name] = entry.isItem
    ? siblingsOf(index.tree, node)
        .flatMap((field) => index.at(field))
        .filter(({ value }) => value === entry.identity)
    : index.at(entry)
  if (name === undefined) return undefined
  const other = index.relatedTo(name).find((each) => {
    const [own, its] = divergingAncestors(entry, each.node)
    // A prerequisite may be written as `name: true`.
    const isUse = !defines(each) || (each.node.after === true && isDistinctive(each.value))
    return each.state === 'kept' && isUse && each.isWhole && own !== its
  })?.node
  if (other === undefined) return undefined
  const what = `switches ${shownAt(name.value, name.node, other)} off, but ${relatedName(other, node)} still uses it`
  return { ruleId: 'reference.dangling', node, other, weight: weights.sure, what }
}

/** Returns the single values of a record, without secrets. */
const fieldsOf = (tree: Tree, entry: Node): readonly Node[] =>
  tree
    .childrenOf(entry)
    .slice(0, entriesMax * 4)
    .filter((field) => tree.isValue(field))

const typeKey = /^(type|role|kind|mode|protocol|engine|state|status)$/i

/** A reference turns from one entry of a table to another that plays a different part, as from a writer to a reader. */
function otherType(index: Occurrences, now: Occurrence): Break | undefined {
  const { tree } = index
  const old = now.state === 'added' && !defines(now) ? index.counterpartOf(now) : undefined
  if (old === undefined) return undefined
  const [from = [], to = []] = [old, now].map((one) =>
    index
      .relatedTo(one)
      .filter(({ state, value, isWhole }) => state === 'kept' && isWhole && value === one.value)
      .filter(({ node }) => !areSameSetting(tree, node, now.node))
      .slice(0, entriesMax)
      .flatMap(({ node, usage }) =>
        fieldsOf(tree, usage === 'key' ? node : (node.parent ?? node)).filter(
          (field) => field !== node,
        ),
      )
      .filter(({ key }) => typeKey.test(key)),
  )
  for (const other of to) {
    const earlier = from.filter(
      ({ key, parent }) => key === other.key && parent?.parent === other.parent?.parent,
    )
    const [first] = earlier
    // In a failover, the entries change their parts together with the reference.
    if (first === undefined || earlier.some(({ before }) => before === other.after)) continue
    const [was, is] = [old, now].map(({ value }) => shownAt(value, now.node))
    const [had, has] = [first.before, other.after].map((value) => shownAt(placeText(value), other))
    return {
      ruleId: 'reference.mismatch',
      node: now.node,
      other,
      weight: weights.sure,
      what: `${was} -> ${is}, but ${relatedName(other, now.node)} is ${has}, and was ${had} for the old one`,
      advice: 'Check that the new one can do what the old one did.',
    }
  }
  return undefined
}

const isNewEntry = ({ isItem, before, after, parent }: Node): boolean =>
  isItem && before === undefined && isRecord(after) && parent?.parent?.before !== undefined

/** A new entry repeats one of another list in all fields but one, as a taint does that misses its toleration. */
function nearMatch(index: Occurrences, entry: Node): Break | undefined {
  const { tree } = index
  const fields = fieldsOf(tree, entry)
  if (fields.length < 3) return undefined
  const partners = fields
    .flatMap((field) => index.at(field).filter(({ usage, isWhole }) => isWhole && usage !== 'key'))
    .flatMap((term) => index.relatedTo(term).slice(0, entriesMax))
    .flatMap(({ node: { parent } }) => (parent?.isItem && parent.key !== entry.key ? parent : []))
  const differences = [...new Set(partners)].slice(0, entriesMax).map((partner) => {
    const theirs = new Map(fieldsOf(tree, partner).map((field) => [field.key, field]))
    return fields
      .map((node) => ({ node, other: theirs.get(node.key) }))
      .filter(({ node, other }) => node.after !== other?.after)
  })
  const [nearest = []] = differences.sort((a, b) => a.length - b.length)
  const [{ node, other } = {}, ...more] = nearest
  if (node === undefined || other?.after === undefined || more.length > 0) return undefined
  const [own, its] = [node, other].map(({ after }) => shownAt(placeText(after), node, other))
  return {
    ruleId: 'reference.mismatch',
    node,
    other,
    // The entries of one file often differ in just one field.
    weight: node.path === other.path ? weights.possible : weights.sure,
    what: `${own} is not the ${its} of ${relatedName(other, node)}, although the other fields match`,
    advice: 'Check whether the two entries have to be equal.',
  }
}
