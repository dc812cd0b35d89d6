/**
 * Caches quorum evaluations: the same few people approve under the same few rules, and one activation evaluates them
 * three times. Which approvals count is not cached; the caller determines that at every index.
 */
import type { Group } from '../approval/documents/types.js'
import type { Governed } from '../approval/governed.js'
import { evaluateQuorum, type Quorum } from '../approval/rules/quorum.js'
import type { Id } from '../approval/types.js'
import { caches, type Cache } from '../../base/caches.js'
import type { BindingRules } from './apply-context.js'

interface CachedQuorum {
  /** The documents of the required groups, compared by identity. Writing a group creates a new object. */
  readonly groups: readonly (Group | undefined)[]
  readonly quorum: Quorum
}

/** Keyed by the list of rules, then by tier, minimum approvals and approvers. */
const known = caches.byObject<BindingRules['rules'], Cache<string, CachedQuorum>>()
const knownMax = 32

export function knownQuorum(
  governed: Pick<Governed, 'group'>,
  { rules, tier, groups }: BindingRules,
  approvers: readonly Id[],
  approversMin: number,
): Quorum {
  const byName = known.of(rules, () => caches.bounded(knownMax))
  let name = `${tier} ${approversMin}`
  for (const person of approvers) name += ` ${person}`
  const found = byName.get(name)
  if (found !== undefined && groups.every((id, at) => governed.group(id) === found.groups[at])) {
    return found.quorum
  }
  const quorum = evaluateQuorum({ rules, tier, governed, approvers, approversMin })
  byName.set(name, { groups: groups.map((id) => governed.group(id)), quorum })
  return quorum
}
