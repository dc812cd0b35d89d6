/**
 * The same few people approve under the same few rules, and an activation asks three times: the matching of seats is
 * worked out once. Who counts as an approver is not kept here; the caller looks that up at every index.
 */
import {
  evaluateQuorum,
  type Governed,
  type Group,
  type Id,
  type Quorum,
} from '../approval/index.js'
import type { BindingRules } from './apply-context.js'

interface Known {
  /** The documents of the groups of the seats; one that is written again is another object. */
  readonly groups: readonly (Group | undefined)[]
  readonly quorum: Quorum
}

/** By the list of rules, then by tier, floor and approvers. */
const known = new WeakMap<BindingRules['rules'], Map<string, Known>>()
const knownMax = 32

export function knownQuorum(
  governed: Pick<Governed, 'group'>,
  { rules, tier, groups }: BindingRules,
  approvers: readonly Id[],
  floorNeed: number,
): Quorum {
  let byName = known.get(rules)
  if (byName === undefined) known.set(rules, (byName = new Map<string, Known>()))
  let name = `${tier} ${floorNeed}`
  for (const person of approvers) name += ` ${person}`
  const found = byName.get(name)
  if (found !== undefined && groups.every((id, at) => governed.group(id) === found.groups[at])) {
    return found.quorum
  }
  const quorum = evaluateQuorum({ rules, tier, governed, approvers, floorNeed })
  if (byName.size >= knownMax) byName.clear()
  byName.set(name, { groups: groups.map((id) => governed.group(id)), quorum })
  return quorum
}
