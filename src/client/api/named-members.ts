/** Adds to the diff of a standing approval who is in its groups today, verified like old values. */
import { isId, standingWrittenBy } from '../../core/approval/index.js'
import { ignoreFailure } from '../../base/failures.js'
import { listOf, membersOf } from '../../base/unknown-json.js'
import { entriesAt } from './current-entries.js'
import {
  claimOf,
  groupMembers,
  type ClaimedDiff,
  type ShownDiff,
} from '../../domain/differences/index.js'
import type { CountersignClient } from './types.js'

const groupsPrefix = '/sys/groups/'

interface GroupSource extends Pick<CountersignClient, 'get'> {
  readonly verify: (claimed: ClaimedDiff) => Promise<readonly ShownDiff[]>
}

export async function withNamedMembers(
  diff: readonly ShownDiff[],
  source: GroupSource,
): Promise<readonly ShownDiff[]> {
  const approval = standingWrittenBy(diff.map(({ path, after }) => ({ ...after, path })))
  if (approval === undefined) return diff
  const paths = approval.groups.map((name) => groupsPrefix + name)
  const entries = await entriesAt(source, paths).catch(ignoreFailure)
  const members = new Map<string, readonly string[]>()
  for (const group of await source.verify(claimOf([...(entries?.values() ?? [])]))) {
    if (group.unverified !== undefined || group.before?.kind !== 'value') continue
    const names = listOf(membersOf(group.before.value)['members']).map(String)
    members.set(group.path.slice(groupsPrefix.length), names.filter(isId))
  }
  return diff.map((item) => ({ ...item, [groupMembers]: members }))
}
