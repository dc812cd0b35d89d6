/** Reads the replicated state: views for readers, the input of risk reports, evidence, and replays of the audit log. */
export type * from './views.js'
export type * from './incidents/incident-view.js'
export { filterOf, namesLogin, ReadFilter, restrictedText } from './access/read-filter.js'
export type { Shown } from './access/read-filter.js'
export { lastChangeIn, shownByReceipt } from './access/shown-by-receipt.js'
export { envelopeInLeaf, type ReplayDifference } from './audit/entry-replay.js'
export type {
  ActivationEvidence,
  ReceiptEvidence,
  RestoredStateEvidence,
} from './audit/evidence.js'
export { LogReplay } from './audit/log-replay.js'
export {
  checkStateProof,
  entryKey,
  parseStateProof,
  renderStateProof,
  stateProofFormat,
  type StateProof,
} from './audit/state-proof.js'
export type { DeliveredChange } from './changes/deliveries.js'
export type { RecordedSource } from './changes/sources.js'
export type { FirstWrites } from './changes/first-writes.js'
export type { ChangeSearch, DifferenceKey, FoundChanges } from './changes/search.js'
export type { WaitingChange, WaitingPage } from './changes/waiting.js'
export { idleAfterMs, mayTickMatter, type TimedPending } from './deadlines.js'
export type { HealingView, IsolatedNodeView } from './incidents/healing-view.js'
export { describeTimeline, timesFrom } from './incidents/incident-view.js'
export type { RolledBack } from './incidents/rollbacks.js'
export type { LiveChange } from './incidents/suspects.js'
export type {
  FreezeSpan,
  Period,
  TimelineEvent,
  TimelineEvents,
  TimelinePage,
  TimelinePageQuery,
} from './incidents/timeline.js'
export type { RelatedChange, RelatedTo, Relation } from './related/related-change.js'
export type { MachineReads } from './reads.js'
export { Touches } from './values/touches.js'
export { batchesOf, isFor, type WatchAudience, type WrittenBatch } from './values/watch.js'
export type { Membership } from './membership.js'
export { channelsOf, pathsShownMax, type ChangeOutline } from './changes/change-view.js'
export { progressOf } from './changes/rollout-view.js'
export { createMachine, openMachine, restoreMachine, type Machine } from './machine.js'
export { predictOutlook, type Outlook } from './what-if/outlook.js'
export type { GovernanceSnapshot } from './what-if/scene.js'
export type { ChangeScene, ReaderRights, Writes } from './risk/change-scene.js'
export { warnOfHidingRevision } from './access/hiding-revision.js'
export type { RolloutWait } from './changes/waiting-rollouts.js'
export { nameEnding } from './incidents/ending.js'
export type { OngoingIncident } from './incidents/ongoing.js'
export { warnOfOwnVeto } from './changes/own-veto.js'
export type { TrialState, TrialSummary, TrialView } from './changes/trials-view.js'
export type { TrialSubject } from './changes/trial-subject.js'
export type * from './fleet/types.js'
export type { FleetInput } from './fleet/view.js'
export { afterEndText, type PendingEnd } from './standing/pending-ends.js'
export type * from './node-status.js'
export { isKeyOfNode } from './access/node-keys.js'
export type { SealedProposal } from '../../core/state-machine/state/sealed-index.js'
