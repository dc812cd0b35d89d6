/**
 * Finds the vetoes and rollbacks that a change of people, keys or groups weakens without touching a policy. This needs
 * the whole state, so only the risk report says it.
 */
import { compareCodeUnits } from '../../signing/index.js'
import type { Line } from '../documents/types.js'
import { membersOf, type Governed } from '../governed.js'
import type { Id } from '../types.js'
import { clause, listed, sentencesAbout, type Sentence } from './sentence.js'

export function describeLostPowers(before: Governed, after: Governed): readonly Sentence[] {
  const [could, can] = [ableMembers(before), ableMembers(after)]
  const isLost = ({ count, group }: Line): boolean => can(group) < count && count <= could(group)
  const leavers = (group: Id): readonly Id[] =>
    [...membersOf(before, group)].filter((id) => !membersOf(after, group).has(id))
  const policies = [...after.policies()].sort((a, b) => compareCodeUnits(a.name, b.name))
  return policies
    .flatMap(({ document }) => document.rules)
    .flatMap(({ id, veto = [], rollback }) => {
      const by = rollback?.plan === 'inverse' ? rollback.by : []
      return sentencesAbout(`Rule ${id}`, [
        ...veto.flatMap((line) => {
          if (isLost(line)) return clause(`too few of ${line.group} are left to veto`, 'veto')
          const gone = listed(leavers(line.group))
          return gone === ''
            ? []
            : clause(`${gone} can no longer veto for ${line.group}`, 'safeguard')
        }),
        ...by
          .filter(isLost)
          .map(({ group }) => clause(`too few of ${group} are left to roll back`, 'rollback')),
      ])
    })
}

/** Returns a function that counts the active members of a group who have a key to decide or to detect with. */
function ableMembers(governed: Governed): (group: Id) => number {
  const able = new Set<Id>()
  for (const { person, status, uses } of governed.keys()) {
    const fits = status === 'active' && (uses.includes('approve') || uses.includes('detect'))
    if (fits && governed.person(person)?.status === 'active') able.add(person)
  }
  const counts = new Map<Id, number>()
  return (group) => {
    const count =
      counts.get(group) ?? [...membersOf(governed, group)].filter((id) => able.has(id)).length
    counts.set(group, count)
    return count
  }
}
