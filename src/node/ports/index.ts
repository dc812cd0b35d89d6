/**
 * Types only: what others see of it, and what it asks of them. compose.ts is
 * the one place where the two sides meet.
 */
import type { Command, CommandResult, MachineEvent } from '../../state-machine/index.js'
import type { Json } from '../../signing/index.js'
import type {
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
  AuditLogFacts,
  AuditPort,
  ChangeFilter,
  ConfigPort,
  ConfigReads,
  Consistency,
  DifferingNode,
  EntryReads,
  PresentState,
  ReceiptLevel,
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
  CopySeen,
  Defer,
  KnownMembers,
  LeaderKnown,
  NodeCopy,
  PeerEvents,
  PeerFrame,
  PeerHello,
  PeerLink,
  PeerMember,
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
  LogFacts,
  LogStage,
  MeasuredLink,
  MemberFacts,
  MisplacedNode,
  NodeStatus,
  Outcome,
  ProposalsRefused,
  RepairFacts,
  ResponseFacts,
  ResponsePort,
  SignalFacts,
  SignalFinding,
  SignalsPort,
  SnapshotFacts,
  SourceFacts,
  TakenSample,
  Tracing,
  WebhookFacts,
} from './status.js'

export type { CheckedClock, NodeHealth, NodeSymptom } from '../../incidents/index.js'

/** Everything that happens after apply, in log order. */
export type AppliedListener = (applied: {
  readonly index: number
  readonly events: readonly MachineEvent[]
}) => void

export interface NodePort {
  readonly present: PresentState
  /** Throws NODE_ISOLATED, with a hint as of NOT_LEADER: the cluster has decided that it serves nobody. */
  refuseClients(): void
  /**
   * Commits and applies one command; its result when the entry is applied here. Rejects with
   * NOT_LEADER (hint in details), BUSY, UNKNOWN_OUTCOME, NODE_STOPPING, NODE_STARTING; refusals of
   * the state machine are results, not rejections.
   */
  submit(command: Command): Promise<CommandResult>
  /** Rejects with NOT_LEADER, NO_QUORUM. `revision` is the applied index of the answer. */
  read<T>(
    consistency: Consistency,
    query: (reads: ConfigReads) => T,
  ): Promise<{ readonly value: T; readonly revision: number }>
  /** Refuses with COMPACTED when the revision is no longer kept. `next` is called in log order. */
  watch(request: WatchRequest, next: (batch: WatchBatch) => void): WatchSubscription
  /** Calls for every applied entry from now on; for the page's and metrics' live view. */
  onApplied(listener: AppliedListener): Subscription
  /** Calls for every write, commit and apply from now on; for metrics. */
  onLatency(listener: LatencyListener): Subscription
  readonly audit: AuditPort
  /**
   * The receipt of an activation, a file. Rejects as `read` does, and with UNKNOWN_CHANGE, NOT_ACTIVE,
   * FEATURE_LEVEL, NOT_CERTIFIED, UNWITNESSED, UNKNOWN_TILE, TOO_LARGE.
   */
  receipt(changeId: string, options: ReceiptOptions): Promise<Uint8Array>
  /**
   * The risk report (docs/risk.md) that a proposal would get here; null for another message. Rejects as
   * `read` does.
   */
  previewRisk(command: Command): Promise<Json | null>
  status(): NodeStatus
  /**
   * A client hears nothing from the leader at this address: this node checks on its leader. Resolves when another
   * one leads, or after a while.
   */
  leaderSilent(clientAddress: string): Promise<void>
}
