/** Finds an entry that is switched off while others use it. */
import type { Node } from '../changes/differences.js'
import { readSwitch } from '../values/read-value.js'
import { nameOf, shownAt, weights, type Break } from './breaks.js'
import { defines, type Occurrences } from './occurrences.js'
import { besideOf, forkOf, textOf } from './places.js'
import { isDistinctive } from './terms.js'

/** This bounds the work for one report. */
const switchesMax = 100

export function findBrokenUses(index: Occurrences, changed: readonly Node[]): readonly Break[] {
  const switches = changed.filter(isSwitchedOff).slice(0, switchesMax)
  return switches.flatMap((node) => stillUsed(index, node) ?? [])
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
