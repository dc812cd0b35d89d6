/**
 * The parts from which server/start/ assembles a running node. Importing this file loads the whole node, so other code
 * uses the smaller entry points: ports/ (types), config/, tracing/ and engine/watch-hub.ts.
 */
export { AnalysisThread } from './analysis/analysis-thread.js'
export { Diverged } from './certification/divergence.js'
export { configuredWitnesses, type WitnessLink } from './certification/witness-link.js'
export { inRounds, systemClock } from './clock.js'
export { ServingNode } from './cluster-node.js'
export { startOwnClock, type ClockAnchorStore } from './engine/jump-guarded-clock.js'
export { Healer } from './incidents/healer.js'
export { readServiceKey } from './incidents/own-service.js'
export { Responder } from './incidents/responder.js'
export { RecordKeeper } from './replicas/record-keeper.js'
export { ReplicaResponder } from './replicas/replica-responder.js'
export {
  findSelf,
  knownMembers,
  OwnCertificates,
  readAuditKeys,
  readConfigured,
  readGenesis,
  readNodeKey,
  readTls,
  requireKnownKeys,
  type AuditKeyFiles,
  type Self,
} from './membership/identity.js'
export {
  callerIdentityOf,
  transferBy,
  type TransferResult,
} from './membership/leadership-transfer.js'
export { HistoryOverwritten, setBackStory } from './membership/other-history.js'
export { Replaced, ReplacedNodes } from './membership/replaced.js'
export { Notifier } from './notifications/notifier.js'
export {
  configuredWebhooks,
  shownConfiguration,
  type ConfiguredWebhook,
} from './notifications/configured-webhooks.js'
export type { NotificationSources } from './notifications/change-facts.js'
export type { NodeContact } from './notifications/notification.js'
export { storedEntries } from './recovery/peer-answers.js'
export {
  genesisSnapshotOf,
  readSurvivor,
  recoverNode,
  restoredStart,
  type RecoveredNode,
  type Survivor,
} from './recovery/recover-node.js'
export { RepairMode, type RepairStorage } from './recovery/repair-mode.js'
export { Scrub } from './recovery/scrub.js'
export { configuredSources, type ConfiguredSources } from './watched-metrics/configured-sources.js'
export { WatchedMetrics } from './watched-metrics/watched-metrics.js'
export { askForTransfer, createPeers, showRestore } from './transport/index.js'
export { signSettingsQuestion } from './membership/settings-question.js'
