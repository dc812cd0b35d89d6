/** Plans that people join and leave groups. */
import type { Group } from '../../core/approval/index.js'
import { titleOf } from '../../client/api/index.js'
import { putMembers, type IdentityChange } from './identity-change.js'

type Moves = Readonly<Record<'joined' | 'left' | 'created', readonly Group[]>>

export function planGroups(ids: readonly string[], moves: Moves): IdentityChange {
  const { joined, left, created } = moves
  return {
    ops: [
      ...[...created, ...joined].map((group) => putMembers(group, [...group.members, ...ids])),
      ...left.map((group) =>
        putMembers(
          group,
          group.members.filter((id) => !ids.includes(id)),
        ),
      ),
    ],
    title: titleOf({ reason: movesText(ids, moves) }) ?? '',
  }
}

const namesOf = (groups: readonly Group[]): readonly string[] => groups.map(({ name }) => name)

function movesText(ids: readonly string[], { joined, left, created }: Moves): string {
  const [join, leave, create] = [namesOf(joined), namesOf(left), namesOf(created)]
  if (ids.length === 0) return `Create the group ${create.join(', ')}`
  const [joins, leaves] = ids.length === 1 ? ['joins', 'leaves'] : ['join', 'leave']
  const entered = [...join, ...create.map((name) => `the new group ${name}`)]
  const parts = [
    ...(entered.length === 0 ? [] : [`${joins} ${entered.join(', ')}`]),
    ...(leave.length === 0 ? [] : [`${leaves} ${leave.join(', ')}`]),
  ]
  return `${ids.join(', ')} ${parts.join(' and ')}`
}
