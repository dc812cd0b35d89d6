/** Derives notices from the applied state, so that every leader sends the same ones. */
import { openStates } from '../../approval/index.js'
import type { ChangeSummary } from '../../queries/index.js'
import { ofChange } from './events/changes.js'
import { ofConversation, type Conversations } from './events/conversation.js'
import { ofIncident } from './events/incidents.js'
import { ofUnhealthyNode } from './events/nodes.js'
import { ofPause, ofStages } from './events/rollouts.js'
import { ofMissingRecovery, ofMissingReports } from './events/units.js'
import { scannedMax } from './limits.js'
import type { Notice, NoticeScan } from './notice.js'

export interface Scan extends NoticeScan {
  /** Changes to look at besides the newest: those that were updated recently, or whose deadline is near. */
  readonly others: ReadonlySet<string>
  readonly conversations: Conversations
  /** Asks for the time to read one more change as a whole. */
  readonly mayRead: () => boolean
}

export function noticesIn(scan: Scan): readonly Notice[] {
  const { reads, conversations, mayRead } = scan
  return [
    ...reads
      .incidents({ limit: scannedMax })
      .flatMap((one) => [...ofIncident(scan, one), ...ofMissingRecovery(scan, one)]),
    ...changesIn(scan).flatMap((change) => [
      ...ofConversation(scan, change, conversations.of(reads, change, mayRead)),
      ...ofChange(scan, change),
    ]),
    ...reads.healing().episodes.flatMap((episode) => ofUnhealthyNode(scan, episode)),
    ...reads.live().flatMap((change) => ofStages(scan, change)),
    ...reads
      .status()
      .rollouts.flatMap((rollout) =>
        (rollout.state === 'paused' ? ofPause : ofMissingReports)(scan, rollout),
      ),
  ]
}

function changesIn({ reads, others }: Scan): readonly ChangeSummary[] {
  const summaries = new Map(
    [
      ...reads.changes({ limit: scannedMax }),
      ...reads.changes({ states: ['OPEN'], limit: scannedMax }),
      ...reads.changes({ states: openStates, limit: scannedMax }),
    ].map((change) => [change.changeId, change]),
  )
  const older = [...others].flatMap((changeId) =>
    summaries.has(changeId) ? [] : (reads.change(changeId, undefined, 'latest') ?? []),
  )
  return [...summaries.values(), ...older]
}
