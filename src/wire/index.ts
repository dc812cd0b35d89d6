export { decodeCommand, encodeCommand } from './log-codec.js'
export { decodeFrame, encodeFrame } from './frame-codec.js'
export {
  fetchedPartBytesMax,
  frameBytesTarget,
  frameMessagesMax,
  messageBytesMax,
  troubledTrialsMax,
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
} from './peer-methods.js'
export {
  decodeFetchAnswer,
  decodeFetchRequest,
  encodeFetchAnswer,
  encodeFetchRequest,
  type FetchAnswer,
} from './fetch-codec.js'
export { decodeMetrics, type MetricPoint, type MetricsFormat } from './otlp-metrics.js'
export type * from './message-names.js'

// The client API, used by server/grpc/ and client/.
export {
  auditMethods,
  callsMethods,
  incidentsMethods,
  invitationsMethods,
  secretsMethods,
  servicesMethods,
  trialsMethods,
} from './generated/codecs.js'
export {
  changesMethods,
  clusterMethods,
  configMethods,
  previewDiff,
  previewWithoutDiff,
  metricsMethods,
  type ReportRequest,
} from './api/methods.js'
export { callsInBatchMax, isStreamed, streamedBytesMax } from './api/calls.js'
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
export type { Method } from './api/codec.js'
export { isChangeState } from './api/conversions.js'
export {
  backupAgeMsMax,
  backupAudienceOf,
  courierAudienceOf,
  type CourierReport,
  type BackupReport,
} from './api/maintenance.js'
export { digestOfMembers } from './members-digest.js'
export { dictionaryOfPiece, differenceBytesMax, receiptPieceBytes } from './receipt-pieces.js'
