/** Derives notices from the applied state, so that every leader sends the same ones. */
import { openStates } from '../../../core/approval/index.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import { ofChange } from './events/changes.js'
import { ofConversation, type Conversations } from './events/conversation.js'
import { ofIncident } from './events/incidents.js'
import { ofSilentNodes, ofUnhealthyNode } from './events/nodes.js'
import { ofPause, ofStages } from './events/rollouts.js'
import { ofMissingRecovery, ofMissingReports, ofUnwellReplicas } from './events/replicas.js'
import { scannedMax } from './limits.js'
import type { Notification, NotificationScan } from './notification.js'
import { ofComingExpiry, ofSuspension } from './events/standing.js'

export interface Scan extends NotificationScan {
  /** Changes to look at besides the newest: those that were updated recently, or whose deadline is near. */
  readonly others: ReadonlySet<string>
  readonly conversations: Conversations
  /** Asks for the time to read one more change as a whole. */
  readonly mayRead: () => boolean
}

/** Entries may be applied between steps. What a scan misses because of that, the next one finds. */
export function* notificationsIn(scan: Scan): Steps<readonly Notification[]> {
  const { reads } = scan
  const found: (readonly Notification[])[] = []
  for (const incident of yield* paced(() => reads.incidents({ limit: scannedMax }))) {
    found.push(yield* inSteps(scan, incident, [ofIncident, ofMissingRecovery]))
  }
  for (const one of scan.unwell ?? []) found.push(yield* inSteps(scan, one, [ofUnwellReplicas]))
  for (const changeId of changeIdsIn(scan)) found.push(yield* inSteps(scan, changeId, [ofReview]))
  for (const episode of reads.healing().episodes) found.push(ofUnhealthyNode(scan, episode))
  found.push(ofSilentNodes(scan))
  for (const change of yield* paced(() => reads.live())) {
    found.push(yield* inSteps(scan, change, [ofStages]))
  }
  for (const rollout of reads.status().rollouts) {
    found.push(
      yield* inSteps(scan, rollout, [rollout.state === 'paused' ? ofPause : ofMissingReports]),
    )
  }
  for (const standing of yield* reads.standingApprovals(scan.nowMs)) {
    found.push(yield* inSteps(scan, standing, [ofSuspension, ofComingExpiry]))
  }
  return found.flat()
}

/** Paces the notifications of one subject. A scan gives out each notification only once, so later attempts reuse its answers. */
function* inSteps<Subject>(
  scan: Scan,
  subject: Subject,
  builders: readonly ((scan: Scan, subject: Subject) => readonly Notification[])[],
): Steps<readonly Notification[]> {
  const taken = new Set<string>()
  let mayRead = false
  const repeatable: Scan = {
    ...scan,
    mayRead: () => (mayRead ||= scan.mayRead()),
    isNew(id, type) {
      if (!taken.has(id) && scan.isNew(id, type)) taken.add(id)
      return taken.has(id)
    },
  }
  const notifications = yield* paced(() => builders.flatMap((build) => build(repeatable, subject)))
  yield 0
  return notifications
}

function ofReview(scan: Scan, idPrefix: string): readonly Notification[] {
  const { reads, conversations, mayRead } = scan
  return reads
    .changes({ idPrefix, limit: 1 })
    .flatMap((change) => [
      ...ofConversation(scan, change, conversations.of(reads, change, mayRead)),
      ...ofChange(scan, change),
    ])
}

function changeIdsIn({ reads, others }: Scan): ReadonlySet<string> {
  const filters = [{}, { states: ['OPEN'] }, { states: openStates }] as const
  const newest = filters.flatMap((filter) => {
    const ids: string[] = []
    let before: number | null = Number.MAX_SAFE_INTEGER
    while (before !== null && ids.length < scannedMax) {
      const page = reads.scanChanges({ ...filter, limit: scannedMax, before })
      for (const { changeId } of page.found) ids.push(changeId)
      before = page.next
    }
    return ids.slice(0, scannedMax)
  })
  return new Set([...newest, ...others])
}
