/** Copies and verifies backups, and restores a cluster from one or from its surviving nodes. */
export { lockBackup, logFolder, writeClusterFiles } from './backup-folder.js'
export { copyLog, type CopiedLog } from './copy-log.js'
export {
  checkBackup,
  createRestoredNodes,
  endedCluster,
  livingNodes,
  oldClusterAnswers,
  type EndedCluster,
  type SourceOptions,
} from './ended-cluster.js'
export {
  readRestoreFile,
  restoreFileOf,
  restoreJson,
  restoreLines,
  unsigned,
  writeRestoreFile,
} from './restore-file.js'
export { compareWithReaders, comparisonLines, type HeldValues } from './lost-values.js'
export { notedSource, noteSource } from './restore-source.js'
export { refuseUnnamed } from './verify-source.js'
export { standingAtRestore, type StandingAtRestore } from './standing-at-restore.js'
export { askNodes, dialNode, type BackupTarget, type BackupAccess } from './backup-target.js'
