/** The generated types that other folders use, under the names that they have there. */
import type {
  LeaseRequest,
  PostSamplesResponse,
  SignalStatus,
  SourceStatus,
  UnitsComparison,
} from './generated/messages.js'

export type { HoldingAnswer as Holding } from './api/types.js'
export type {
  AuditLeaf as FetchedLeaf,
  DueTrial,
  FetchRequestWanted as FetchQuery,
  Frame,
  GetCheckpointResponse,
  GetReviewResponse as Review,
  Hello,
  KnownSimulation,
  LeaseRequest,
  LeaseResponse as LeaseAnswer,
  ListChangesRequest,
  ListSignalsResponse,
  RestoreShown as RestoreNotice,
  Run,
  SetBack as SetBackReport,
  SignedMessage,
  SimulateRequest,
  SimulateResponse as SimulateAnswer,
  Stand as DiskReport,
  StreamedAnswer,
  StreamedCall,
  StreamSubmitRequest as NumberedMessage,
  StreamSubmitResponse as NumberedAnswer,
  SubmitResponse as Accepted,
  TransferAnswer as TransferOutcome,
  TrialProgram,
  TriedRevision,
  Vitals as VitalsReport,
  WatchResponse,
} from './generated/messages.js'

export type TrialObstacle = NonNullable<LeaseRequest['obstacle']>

/**
 * What happened to a posted sample. `old`: not newer than the last one. `soon`: less than half an interval after it.
 * `untimely`: too far from the node's clock.
 */
export type SampleOutcome = PostSamplesResponse['outcomes'][number]

export type SignalStatusView = SignalStatus
export type SourceStatusView = SourceStatus
/** A comparison of replicas (instances of a service) with and without a staged change. */
export type UnitsComparisonView = UnitsComparison
