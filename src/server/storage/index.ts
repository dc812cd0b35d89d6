/** LevelDB stores, snapshots, the audit log's files, and their repair. */
export type { LogBatch, LogStore, RecoveredLog, VerifiableLog, WrittenLog } from './log-store.js'
export type {
  RecordChange,
  SnapshotHead,
  SnapshotInfo,
  SnapshotReceiver,
  SnapshotStore,
  StateCheck,
} from './snapshots/snapshot-store.js'
export type {
  AppliedPoint,
  StateReader,
  StateStore,
  StoreWrite,
  VerifiableState,
} from './state-store.js'
export type {
  AuditLeaf,
  AuditLogStore,
  StoredLeafRange,
  TreePoint,
} from './audit-log/audit-log-store.js'
export {
  openSignedTrees,
  type Reliance,
  type SignedTree,
  type SignedTreeStore,
} from './audit-log/signed-tree-file.js'
export type { StoreIdentity } from './record.js'
export {
  bootId,
  endDataDirectory,
  initialiseDataDirectory,
  readClockAnchor,
  writeClockAnchor,
  type StoredEpochStart,
  type Successor,
  type ClockAnchor,
} from './data-directory.js'
export {
  examineStores,
  openStores,
  type ExaminedStores,
  type OpenedStores,
  type OpenOptions,
} from './open-stores.js'
export { WitnessState } from './witness-state.js'
export { EdgeStore, type EdgeRecord } from './edge-store.js'
export {
  lockFolder,
  LogMirror,
  readMirror,
  readMirroredNodes,
  readMirroredPart,
  type MirroredCheckpoint,
} from './audit-log/log-mirror.js'
export { checkTiles, tilesDamaged, type StoredTiles } from './audit-log/stored-tiles.js'
export type { TileStore } from './audit-log/tile-store.js'
export {
  holdingWithDamage,
  soundEntry,
  type Damage,
  type DamageReport,
  type IndexRange,
  type RepairSources,
} from './damage.js'
export { repairStores, type RepairOutcome } from './repair.js'
export { keepEvidence, setDivergedAside } from './diverged-state.js'
export { systemDisk, type Disk, type StorageWrappers } from './disk.js'
export { notedFeatureLevel, noteFeatureLevel } from './feature-level-file.js'
export { openSnapshotStore } from './snapshots/file-snapshot-store.js'
export {
  keepPeerDisks,
  keepSetBack,
  keepUsualTrips,
  readPeerDisks,
  readSetBack,
  readUsualTrips,
  type PeerDiskRecord,
  type SetBackRecord,
  type UsualTrip,
} from './peer-records.js'
export { keepBackups, readBackups } from './backups-file.js'
export { DiskWatch } from './disk-watch.js'
export { keepInvitations, readInvitations } from './invitations-file.js'
export { keepLogouts, readLogouts } from './logouts-file.js'
export { keepDelivered, readDelivered } from './delivered-file.js'
export type { SnapshotRecord } from './snapshots/snapshot-file.js'
export { keepRemoved, readRemoved } from './removed-file.js'
export { hideFolder } from './hide-folder.js'
