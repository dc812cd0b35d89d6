import { everyMember } from '../../core/approval/index.js'
import { timeSlices } from '../../base/time-slices.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import type { NodeContact, NotificationSources } from '../node/index.js'
import type { ConfigReads, NodeStatus } from '../node/ports/index.js'
import { isSuspect } from '../../domain/risk/index.js'
import type { FirstWrites } from '../../domain/queries/index.js'
import { publicReads } from '../api/access/index.js'
import { differenceOf, isAway } from '../api/reading/index.js'
import { adoptionsOf, type Fleet } from '../api/replicas/index.js'

/** A webhook sees what a reader without a token sees, in the words of the command line and the page. */
export const notificationSources: NotificationSources = {
  difference: (reads, change) =>
    hasPlainSecret(reads.firstWrites(change.changeId))
      ? null
      : differenceOf(publicReads(reads), change),
}

/** The risk report may come after the notification, and says nothing about the value that a change replaces. */
function hasPlainSecret({ writes }: FirstWrites): boolean {
  return writes.some(({ path, before, after }) =>
    [before, after].some(
      (side) => side?.kind === 'value' && isSuspect({ path, value: side.value }),
    ),
  )
}

/** Nobody knows who reads a channel. So a restricted change gives only its counts, and no other names one. */
export async function publicAdoption(
  reads: ConfigReads,
  replicas: Fleet,
  changeId: string,
): Promise<Adoption | undefined> {
  const filter = reads.filterFor(everyMember)
  const isOpen = filter.seesChange(changeId)
  const sight = { seesAllOf: () => false, seesCountsOf: filter.seesAllOf }
  const query = { changeIds: [changeId], paths: [], ...sight }
  const [adoption] = await timeSlices.run(
    adoptionsOf(() => (isOpen ? publicReads(reads) : reads), replicas, query),
  )
  if (isOpen || adoption === undefined) return adoption
  const { waitsFor: _why, nextSteps: _steps, ...counts } = adoption
  return { ...counts, stragglers: [] }
}

/** A symptom is cleared only a while after its end, so a node that is back does not count as silent here. */
export function contactOf(status: NodeStatus): NodeContact {
  const { health, raft } = status
  return {
    silent: health.filter(
      ({ node, symptoms }) => symptoms.includes('silent') && isAway(status, node),
    ),
    voters: raft.voters,
    configurationIndex: raft.configurationIndex,
  }
}
