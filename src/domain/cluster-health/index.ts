/** Decides whether the cluster is healthy, and says why not: nodes, disks, backups, readers and incidents. */
export { isBackupOverdue, lastBackupText, mergeBackups } from './backup-verdict.js'
export { buildText, differentBuildsLines, groupByBuild } from './builds.js'
export {
  compareStates,
  evaluateCluster,
  isFullyHealthy,
  type ClusterVerdict,
} from './cluster-verdict.js'
export { findShortage } from './disk-verdict.js'
export type { WarningKind } from './maintenance-verdict.js'
export { isProgressKnown, roleWord, silentAfterMs } from './node-texts.js'
export { ongoingIncidentsIn } from './ongoing-incidents.js'
export { canLoseText, spareVoters } from './protection-verdict.js'
export { readerName, selectFindings, weightOf } from './reader-verdict.js'
