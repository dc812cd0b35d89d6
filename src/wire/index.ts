export { decodeCommand, encodeCommand } from './log-codec.js'
export {
  decodeFrame,
  encodeFrame,
  type Frame,
  type SetBackReport,
  type DiskReport,
  type VitalsReport,
} from './frame-codec.js'
export type { Hello, Run } from './peer-fields.js'
export {
  fetchedPartBytesMax,
  frameBytesTarget,
  frameMessagesMax,
  messageBytesMax,
} from './limits.js'
export {
  decodeRestoreAnswer,
  decodeRestoreNotice,
  decodeTransferAnswer,
  decodeTransferRequest,
  encodeRestoreAnswer,
  encodeRestoreNotice,
  encodeTransferAnswer,
  encodeTransferRequest,
  exchangePath,
  fetchPath,
  showRestorePath,
  transferPath,
  type RestoreOutcome,
  type RestoreNotice,
  type TransferOutcome,
} from './peer-methods.js'
export {
  decodeFetchAnswer,
  decodeFetchRequest,
  encodeFetchAnswer,
  encodeFetchRequest,
  type FetchAnswer,
  type FetchedLeaf,
  type Holding,
  type FetchQuery,
} from './fetch-codec.js'
export { decodeMetrics, type MetricPoint, type MetricsFormat } from './otlp-metrics.js'

// The client API, used by server/grpc/ and client/.
export { auditMethods } from './api/audit.js'
export {
  callsInBatchMax,
  callsMethods,
  isStreamed,
  streamedBytesMax,
  type StreamedAnswer,
  type StreamedCall,
} from './api/calls.js'
export { clusterMethods } from './api/cluster.js'
export { incidentsMethods } from './api/incidents.js'
export { servicesMethods } from './api/services.js'
export { invitationsMethods } from './api/invitations.js'
export { signalsMethods } from './api/signals.js'
export {
  decodeRefusal,
  encodeRefusal,
  encodeStatusDetails,
  refusalTrailer,
  statusDetailsTrailer,
} from './api/refusals.js'
export {
  isIdentityRequired,
  newRequestId,
  readerHeader,
  readNotCounted,
  readTraceparent,
  requestIdHeader,
  requestIdOf,
  traceparentHeader,
  writeNotCounted,
  writeTraceparent,
} from './headers.js'
export type { Method } from './api/message.js'
export { isChangeState } from './api/values.js'
export { configMethods, type WatchResponse } from './api/config.js'
export type { ReportRequest } from './api/reports.js'
export {
  changesMethods,
  previewDiff,
  previewWithoutDiff,
  type Accepted,
  type ListChangesRequest,
  type NumberedAnswer,
  type NumberedMessage,
  type Review,
} from './api/changes.js'
export type {
  GetCheckpointResponse,
  ListSignalsResponse,
  SampleOutcome,
  SignalStatusView,
  SignedMessage,
  SourceStatusView,
  UnitsComparisonView,
} from './api/types.js'
export type { KnownSimulation, SimulateAnswer, SimulateRequest } from './api/simulations.js'
export { trialsMethods, troubledTrialsMax } from './api/trials.js'
export type {
  DueTrial,
  LeaseAnswer,
  LeaseRequest,
  TrialObstacle,
  TrialProgram,
  TriedRevision,
} from './api/trials.js'
export {
  backupAgeMsMax,
  backupAudienceOf,
  courierAudienceOf,
  type CourierReport,
  type BackupReport,
} from './api/maintenance.js'
export { digestOfMembers } from './members-digest.js'
