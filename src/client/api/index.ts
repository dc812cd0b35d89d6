/** The typed gRPC client: calls and their retries, watches, verified reads, signed messages and sealed values. */
export { connect, outcomeOfRejection, type SubmitOutcome } from './client.js'
export {
  currentCa,
  readClusterDirectory,
  type ClusterDirectory,
  type ClusterFile,
  type ClusterNode,
} from './cluster-directory.js'
export {
  diffOps,
  diffRollbackPlan as diffWayBack,
  nextRevisionOf,
  openCheckResult,
  openComment,
  openEvidence,
  openReport,
  openRevision,
  openRisk,
  type CurrentEntries,
  type OpenedCheckResult,
  type OpenedRevision,
  type OpenedRisk,
} from '../../domain/changes/index.js'
export { kindOfPaths, readCurrent, readLevel, valueOf } from './current-entries.js'
export {
  composeAck,
  composeAction,
  composeCheck,
  composeComment,
  composeDecision,
  composePropose,
  composeReport,
  composeSamples,
  composeStage,
  sign,
  signAsync,
  signForPreview,
  type AckInput,
  type ActionInput,
  type CheckInput,
  type CommentInput,
  type Composed,
  type DecisionInput,
  type ProposedOp,
  type ProposeInput,
  type StageInput,
} from './messages.js'
export { createWriteCheck, type WriteCheck } from './check-writes.js'
export { verifyOldValues, type ClaimedWrite, type OldValueSource } from './old-values.js'
export {
  composeProposal,
  type Proposal,
  type ProposalInput,
  type ProposalSource,
} from './proposals/compose.js'
export { earlierObjections, type ObjectionSource } from './proposals/earlier-objections.js'
export { requestOfInverse } from './proposals/inverse.js'
export { requestOf, titleOf, type ProposalRequest } from './proposals/request.js'
export { fetchPublicFiles, type PublicFiles } from './public-files.js'
export { composeReadToken, composeReadTokenAsync, type ReadAs } from './read-token.js'
export {
  generateIdentity,
  openSealed,
  openSealedJson,
  recipientsOf,
  sealJson,
  sealValue,
  type Identity,
  type SealedContent,
  type SealTarget,
} from './secrets/sealing.js'
export { messageLifeMs } from './signing-time.js'
export type {
  CallOptions,
  ConfigReadOptions,
  ChangesQuery,
  ConnectOptions,
  CountersignClient,
  HistoryQuery,
  Preview,
  PreviewOptions,
  ProvenRead,
  Read,
  ReadOptions,
  SignedMessage,
  SubmitResult,
  SubmitStream,
  TrustOptions,
  WatchEvent,
  WatchOptions,
} from './types.js'
export { featureLevelMax } from '../../core/approval/index.js'
export type {
  ListSignalsResponse,
  SampleOutcome,
  SignalStatusView,
  SourceStatusView,
  UnitsComparisonView,
} from '../../wire/index.js'
export type {
  AuditLogStatusView,
  NodeClockView,
  NodeHealthView,
  PeerStatusView,
  StatusView,
} from '../../domain/queries/index.js'
export { readKeyFile } from '../../core/signing/key-file.js'
export type { AsyncSigner, Signer } from '../../core/signing/index.js'
export { CountersignError } from '../../base/errors.js'
export { readFailure } from '../../base/failures.js'
