/** Finds the renames that have begun. The part that adds a new name asserts the old one. */
import {
  differInOneName,
  documentPutBy,
  documentsIn,
  partOf,
  serviceScopeOf,
  type Id,
  type Person,
  type ProposeBody,
} from '../../core/approval/index.js'
import type { ClusterAccess } from '../../client/changes/index.js'
import { openRevision } from '../../client/api/index.js'

export interface SettingMove {
  /** The old name. */
  readonly id: Id
  readonly from: string
  readonly to: string
  /** The log index at which the rename was proposed. */
  readonly since: number
  /** False once the old folder may have been cleared. */
  readonly isOldActive: boolean
}

const people = '/sys/people/'

export function asserted({ asserts = [] }: ProposeBody, folder = people): readonly Id[] {
  return asserts.flatMap(({ path }) => (path.startsWith(folder) ? path.slice(folder.length) : []))
}

export function peopleIn({ ops }: ProposeBody): readonly Person[] {
  return ops.flatMap((op) => documentPutBy('person', op) ?? [])
}

/** Returns the folders that this change renames, if it adds the new name of a service with these prefixes. */
export function foldersRenamedBy(
  body: ProposeBody,
  id: Id,
  prefixes: readonly string[],
): readonly Pick<SettingMove, 'from' | 'to'>[] {
  if (!asserted(body).includes(id)) return []
  const added = peopleIn(body).flatMap((one) => serviceScopeOf(one) ?? [])
  return prefixes.flatMap((from) => {
    const to = added.find((one) => !prefixes.includes(one) && differInOneName(from, one))
    return to === undefined || added.includes(from) ? [] : { from, to }
  })
}

/** Leaves out a rename whose new name has been removed again. */
export async function findMoves(access: ClusterAccess): Promise<readonly SettingMove[]> {
  const client = await access.client()
  const { clusterId } = await access.cluster()
  const { value: changes } = await client.listChanges({ prefix: people, states: ['ACTIVE'] })
  const firsts = changes.filter(({ changeId }) => partOf(changeId)?.number === 1)
  if (firsts.length === 0) return []
  const all = documentsIn('person', (await client.list(people)).value)
  const isRead = (folder: string): boolean =>
    all.some((one) => one.status !== 'removed' && serviceScopeOf(one)?.includes(folder))
  const moves: SettingMove[] = []
  for (const { changeId, openedIndex: since } of firsts) {
    const { body } = openRevision((await client.getChange(changeId)).value, { clusterId })
    for (const old of all)
      for (const move of foldersRenamedBy(body, old.id, serviceScopeOf(old) ?? []))
        if (isRead(move.to))
          moves.push({ ...move, id: old.id, since, isOldActive: old.status === 'active' })
  }
  return moves
}
