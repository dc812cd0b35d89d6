/** Types only: the interfaces that a node offers, and those it depends on. server/start/ connects them. */
import type { ReportBody } from '../../../core/approval/index.js'
import type { Command, CommandResult, MachineEvent } from '../../../core/state-machine/index.js'
import type { Json } from '../../../core/signing/index.js'
import type {
  AnswerVersions,
  AuditPort,
  ConfigReads,
  Consistency,
  PresentState,
  ReceiptOptions,
  Subscription,
  WatchBatch,
  WatchRequest,
  WatchSubscription,
} from './reading.js'
import type { LatencyListener, NodeStatus } from './status.js'

export type {
  AnswerVersions,
  AuditLogFacts,
  AuditPort,
  ChangeFilter,
  ConfigPort,
  ConfigReads,
  Consistency,
  DifferingNode,
  EntryReads,
  PresentState,
  ServedReceiptLevel,
  ReceiptOptions,
  Subscription,
  WatchBatch,
  WatchRequest,
  WatchSubscription,
  WitnessAlarm,
  WitnessFacts,
} from './reading.js'
export type {
  Clock,
  OwnClockFacts,
  ClockTrust,
  Consumer,
  WatchMode,
  ControlFrame,
  CopySeen,
  Defer,
  KnownMembers,
  LeaderInfo,
  NodeCopy,
  PassedReports,
  PeerEvents,
  PeerHello,
  PeerLink,
  PeerMember,
  PeerLogouts,
  ToldLogouts,
  PeerNotices,
  DeliveredNotices,
  PeerReports,
  Peers,
  Random,
  SignedRoot,
  Statement,
} from './peers.js'
export type {
  CallSpan,
  CertificateFacts,
  ClockFacts,
  ComparisonFacts,
  Exporter,
  FetchProgress,
  HealthPort,
  LatencyListener,
  LatencyStage,
  MeasuredLink,
  NodeFailure,
  MemberFacts,
  MisplacedNode,
  NodeStatus,
  ProposalsRefused,
  RepairFacts,
  ResponseFacts,
  ResponsePort,
  MetricFacts,
  MetricFinding,
  MetricsPort,
  SnapshotFacts,
  TakenSample,
  Tracing,
  ReplicasPort,
  WebhookFacts,
} from './status.js'

/** Called with the events of each applied entry, in log order. */
export type AppliedListener = (applied: {
  readonly index: number
  readonly events: readonly MachineEvent[]
}) => void

/** What a single read of this node's own state asks for: a path or prefix, or the receipt of a change. */
export interface LocalRead {
  readonly path?: string
  readonly receiptOf?: string | undefined
}

export interface NodePort {
  readonly present: PresentState
  readonly versions?: AnswerVersions | undefined
  /** Throws NODE_ISOLATED if the cluster has isolated or removed this node. A removed one admits a `read` of the nodes. */
  refuseClients(read?: LocalRead): void
  /** Aborted, with the error for clients, when this node learns that it was removed. */
  readonly removal: AbortSignal
  /**
   * Commits a command, and resolves with its result once it is applied here. Rejects with NOT_LEADER (hint in details),
   * BUSY, UNKNOWN_OUTCOME, NODE_STOPPING or NODE_STARTING. A refusal by the state machine is a result, not a rejection.
   */
  submit(command: Command): Promise<CommandResult>
  /** Rejects with NOT_LEADER, NO_QUORUM. `revision` is the applied index of the answer. */
  read<T>(
    consistency: Consistency,
    query: (reads: ConfigReads) => T,
  ): Promise<{ readonly value: T; readonly revision: number }>
  /** Throws COMPACTED if the revision is no longer kept. `next` is called in log order. */
  watch(request: WatchRequest, next: (batch: WatchBatch) => void): WatchSubscription
  /** Calls `listener` for every entry applied from now on. */
  onApplied(listener: AppliedListener): Subscription
  /** Calls `listener` with the duration of every write, commit and apply, for metrics. */
  onLatency(listener: LatencyListener): Subscription
  readonly audit: AuditPort
  /**
   * Returns the receipt file of an activation. Rejects as `read` does, and with UNKNOWN_CHANGE, NOT_ACTIVE,
   * FEATURE_LEVEL, NOT_CERTIFIED, UNWITNESSED, UNKNOWN_TILE or TOO_LARGE.
   */
  receipt(changeId: string, options: ReceiptOptions): Promise<Uint8Array>
  /**
   * Returns the risk report (docs/reference/risk.md) that a proposal would get; null for other messages. Rejects as `read` does.
   */
  previewRisk(command: Command): Promise<Json | null>
  status(): NodeStatus
  /**
   * Called when a client gets no answer from the leader at this address. The node probes its leader, and resolves when
   * another node leads or after a timeout.
   */
  leaderSilent(clientAddress: string): Promise<void>
}

/** The review of what services will get (docs/reference/trials.md#the-review-of-services). */
export interface ServiceReviewPort {
  /** Learns from a verified report how its replicas read. */
  hear(report: ReportBody): void
  /** Takes the id of a change, or a proposal that would be accepted. Everybody who may see that may see the result. */
  warnings(of: string | Command): Promise<readonly string[]>
}

export { knowsLogouts } from './peers.js'
