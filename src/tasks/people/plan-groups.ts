/** Plans that people join and leave groups. */
import { isId, type Group } from '../../core/approval/index.js'
import { badInput, usage } from '../../base/failures.js'
import { nearest } from '../../base/nearest.js'
import { titleOf } from '../../client/api/index.js'
import type { Governance } from '../../client/changes/governed-documents.js'
import { putMembers, type IdentityChange } from './identity-change.js'

type Moves = Readonly<Record<'joined' | 'left' | 'created', readonly Group[]>>

export function newGroup({ governed }: Governance, name: string): Group {
  if (!isId(name)) throw usage(`"${name}" is not a valid group name.`, 'Use a-z, 0-9 and "-".')
  if (governed.group(name) === undefined) return { name, purpose: '', members: [] }
  throw badInput(`The group ${name} already exists.`, `To add people to it, use --join ${name}.`)
}

export function planGroups(
  found: Governance,
  ids: readonly string[],
  moves: Moves,
): IdentityChange {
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
    remarks: namesOf(created).flatMap((name) => {
      const near = nearest(name, namesOf(found.groups))
      return near === null ? [] : `${name} is a new group. Another has a similar name: ${near}.`
    }),
  }
}

const namesOf = (groups: readonly Group[]): readonly string[] => groups.map(({ name }) => name)

function movesText(ids: readonly string[], { joined, left, created }: Moves): string {
  const join = namesOf(joined)
  const leave = namesOf(left)
  const create = namesOf(created)
  if (ids.length === 0) return `Create the group ${create.join(', ')}`
  const [joins, leaves] = ids.length === 1 ? ['joins', 'leaves'] : ['join', 'leave']
  const entered = [...join, ...create.map((name) => `the new group ${name}`)]
  const parts = [
    ...(entered.length === 0 ? [] : [`${joins} ${entered.join(', ')}`]),
    ...(leave.length === 0 ? [] : [`${leaves} ${leave.join(', ')}`]),
  ]
  return `${ids.join(', ')} ${parts.join(' and ')}`
}
