import type { Reader, Metric, MetricSource } from '../../../core/approval/index.js'
import type { KnownCertificate } from '../../../base/certificates.js'
import type { Steps } from '../../../base/steps.js'
import type {
  CheckedClock,
  NodeHealth,
  Round,
  Sample,
  ReplicasVerdict,
} from '../../../domain/incidents/index.js'
import type { KnownReplica } from '../../../domain/rollouts/index.js'
import type { NodeId, RaftStatus } from '../../../core/raft/index.js'
import type { Envelope } from '../../../core/signing/index.js'
import type { MachineStatus } from '../../../domain/queries/index.js'
import type { SampleOutcome, SetBackReport } from '../../../wire/index.js'
import type { NodeCopy, OwnClockFacts, PeerLink } from './peers.js'
import type { AuditLogFacts, WitnessFacts } from './reading.js'

/** Counts are since the process started. */
export interface WebhookFacts {
  /** The host of its URL. */
  readonly name: string
  /** Notices not delivered yet. */
  readonly waiting: number
  readonly taken: number
  /** Failed attempts. */
  readonly failed: number
  /** Notices that expired undelivered. */
  readonly givenUp: number
  /** True after HTTP 410. The webhook gets no notices until this node restarts. */
  readonly isGone: boolean
}

export interface FetchProgress {
  readonly from: NodeId
  readonly index: number
  readonly storedBytes: number
  readonly size: number
}

export interface SnapshotFacts {
  /** Index of the newest complete snapshot; 0 before the first. */
  readonly index: number
  readonly bytes: number
  readonly isSaving: boolean
  readonly fetching: FetchProgress | null
  /** Snapshot bytes served to peers since the process started. */
  readonly sentBytes: number
  /** How long the last restore from a snapshot took; null before the first. */
  readonly lastRestoreMs: number | null
}

/** The Raft log that is retained after compaction. */
export interface LogFacts {
  readonly entries: number
  /** Total size of the payloads. */
  readonly bytes: number
  /**
   * A lower bound on the log's age, by this node's wall clock. Only Tick entries, which advance the cluster's time,
   * have a timestamp, so this is the age of the first one near the start of the log; null if there is none.
   */
  readonly oldestAgeMs: number | null
}

/** Counts of commands that this node did not append, since the process started. */
export interface ProposalsRefused {
  readonly notLeader: number
  /** Too many bytes were uncommitted, or leadership was being transferred. */
  readonly bytesWaiting: number
  /** Too many commands were waiting on this node. */
  readonly commandsWaiting: number
}

export type LatencyStage = 'persist' | 'commit' | 'apply'

export type LatencyListener = (stage: LatencyStage, ms: number) => void

/** The status of a node that is repairing its log: the damage, and the entries that no peer has supplied yet. */
export interface RepairFacts {
  readonly damages: readonly {
    readonly file: string
    /** The damaged record in words, such as `entries 4 to 9`. */
    readonly key: string
    readonly problem: string
    readonly range: { readonly from: number; readonly to: number } | null
  }[]
  readonly missing: { readonly from: number; readonly to: number } | null
  readonly rounds: number
}

export interface MemberFacts {
  readonly id: NodeId
  /** `outgoing` is a voter of the old configuration only, during joint consensus. */
  readonly role: 'voter' | 'outgoing' | 'learner'
  readonly address: string
}

export interface ClockFacts {
  /** The offset of each known clock from the majority's time, or from this node's if no majority agrees. */
  readonly clocks: readonly CheckedClock[]
  /** Names the wrong clock and the remedy; null if none is known to be wrong. */
  readonly problem: string | null
}

/** A node that is not reachable at its registered address. */
export interface MisplacedNode {
  readonly id: NodeId
  /** The registered address (host:port). */
  readonly address: string
  /** The host that it connects from; null if unknown. */
  readonly from: string | null
}

export interface CertificateFacts extends KnownCertificate {
  /** The remedy in a sentence, if the certificate has expired or expires soon. */
  readonly problem: string | null
}

export interface NodeStatus {
  readonly nodeId: NodeId
  readonly incarnation: string
  readonly version: string
  readonly startedAt: number
  readonly ready: boolean
  /** Members that the cluster has isolated. They vote and store entries, but do not lead or serve clients. */
  readonly isolated: readonly NodeId[]
  readonly clientAddress: string
  readonly leaderClientAddress: string | null
  readonly raft: RaftStatus
  readonly machine: MachineStatus
  readonly links: readonly PeerLink[]
  /** The current Raft configuration, with the addresses that this node dials. */
  readonly members: readonly MemberFacts[]
  /** True if this node was removed from the cluster and waits to be stopped. */
  readonly removed: boolean
  /** Members that are not at their registered address. This node may be one. */
  readonly misplaced: readonly MisplacedNode[]
  readonly snapshot: SnapshotFacts
  readonly log: LogFacts
  /** Null below the feature level that adds the audit log. */
  readonly audit: AuditLogFacts | null
  /** In configuration order. */
  readonly witnesses: readonly WitnessFacts[]
  /** The health of each member, as this node sees it. */
  readonly health: readonly NodeHealth[]
  /** When members were unhealthy since this node started, oldest first. */
  readonly failures: readonly NodeFailure[]
  /** The links between all members, as last reported by each end. */
  readonly measuredLinks: readonly MeasuredLink[]
  readonly clocks: ClockFacts
  /** Members that run on an older copy of their disk, until they are replaced. */
  readonly setBack: readonly Omit<SetBackReport, 'incarnation'>[]
  /** Copied nodes seen in the last few minutes. */
  readonly copies: readonly NodeCopy[]
  /** How often this node has handed over leadership because it was unhealthy, far or isolated, since it started. */
  readonly handovers: number
  /** True if a log write has been pending for longer than an election timeout. */
  readonly diskStalled: boolean
  /** Why this leader is not advancing the cluster's time (log time); null if it is. */
  readonly timeHeldBack: string | null
  readonly clock: OwnClockFacts
  /** The certificates of this node, the CA, and the peers seen so far. */
  readonly certificates: readonly CertificateFacts[]
  readonly proposalsRefused: ProposalsRefused
  readonly watchers: number
  /** The effective configuration, without secrets. */
  readonly configuration: Readonly<Record<string, unknown>>
}

/** One node's measurement of its link to another. */
export interface MeasuredLink {
  readonly from: NodeId
  readonly to: NodeId
  /** Null if not measured recently. */
  readonly roundTripMs: number | null
  /** Time since `from` last received a message from `to`. */
  readonly silentMs: number
}

/** A period in which a member was unhealthy, by this node's wall clock. */
export interface NodeFailure extends Pick<NodeHealth, 'node' | 'symptoms'> {
  readonly from: number
  /** Null while it lasts. */
  readonly until: number | null
}

export interface HealthPort {
  /** Returns one row per member, sorted by id. */
  all(): readonly NodeHealth[]
  failures(): readonly NodeFailure[]
  measuredLinks(): readonly MeasuredLink[]
  /** Handovers because this node was unhealthy, far or isolated, since it started. */
  readonly handovers: number
}

export interface SourceFacts {
  readonly id: string
  readonly kind: MetricSource['kind']
  /** `waiting`: the first sample is not overdue yet. `missing`: no sample for three intervals. */
  readonly state: 'fresh' | 'waiting' | 'missing'
  readonly last: Sample | null
  /** Time of the source's last answer, if that had no measurement and is later than `last`. */
  readonly heardAt?: number
  readonly ageMs: number | null
  /** A recent error, if any. */
  readonly problem: string | null
  /** Replicas that reported in the latest interval; null if the source has no values per replica. */
  readonly units: number | null
}

export interface MetricFacts {
  readonly name: string
  readonly unit: string
  readonly direction: Metric['direction']
  readonly critical: boolean
  readonly intervalMs: number
  /** The longest range in the queries that give values per replica. Samples within it share their requests. */
  readonly windowMs?: number
  /** `partial`: some sources are missing, but not all. */
  readonly state: 'fresh' | 'partial' | 'waiting' | 'missing'
  /** True if the signal is critical and missing. Silence then counts as a failure. */
  readonly failing: boolean
  /** Set if it is missing and has never had a sample: when this node began to listen. */
  readonly blindSince?: number
  readonly threshold?: NonNullable<Metric['threshold']>
  /** Set while the signal is bad, whether or not a change is blamed. `since` is the time of the first bad sample. */
  readonly alert?: { readonly since: number; readonly why: string }
  readonly sources: readonly SourceFacts[]
}

export interface TakenSample {
  readonly signal: Metric
  readonly source: string
  readonly sample: Sample
}

/** Feeds the sources of kind `otlp` that belong to one token. */
export interface Exporter {
  /** Throws MALFORMED_REQUEST. */
  take(body: Uint8Array, format: 'protobuf' | 'json'): void
}

export interface MetricsPort {
  /** Sorted by name. */
  list(): readonly MetricFacts[]
  /** Returns samples oldest first, with both ends inclusive. Empty for a source that is not collected here. */
  samplesOf(signal: string, source: string, from: number, to: number): readonly Sample[]
  /** Returns the values per replica after that time, oldest first. Empty if the source has none. */
  roundsOf(signal: string, source: string, after: number): readonly Round[]
  /** Returns a replica (a service instance) as a configuration reader, with the labels of its metrics. */
  readerOf(signal: string, source: string, replica: string): Reader | undefined
  /** Calls `listener` for every sample accepted from now on, in order for each source. */
  onSample(listener: (taken: TakenSample) => void): { close(): void }
  /** Returns each sample's outcome. Rejects on a bad message or signer, and with UNKNOWN_SIGNAL or NOT_A_POSTER. */
  post(envelope: Envelope): Promise<readonly SampleOutcome[]>
  /** Returns null for an unknown token. */
  exporter(token: string): Exporter | null
}

/** A signal that is bad now, and for which a change may be rolled back. */
export interface MetricFinding {
  readonly signal: string
  /** Time of the first bad sample. */
  readonly since: number
  readonly why: string
  /** The change that this node blames, if any. */
  readonly changeId: string | null
  readonly blamed: string
  /** The action that this node signed, or would have signed; null if an operator has to investigate. */
  readonly action: 'rollback' | 'freeze' | null
}

export interface ComparisonFacts extends ReplicasVerdict {
  readonly changeId: string
  readonly signal: string
  readonly source: string
  /** Counted from 0. */
  readonly stage: number
}

export interface ResponseFacts {
  readonly mode: 'act' | 'watch'
  readonly bad: readonly MetricFinding[]
  readonly comparisons: readonly ComparisonFacts[]
  /** Statements signed since the start. */
  readonly signed: number
}

export interface ResponsePort {
  facts(): ResponseFacts
}

/** What this node has heard of the replicas that read the configuration. */
export interface ReplicasPort {
  /** Returns the same array until something is heard or changes. */
  units(): Steps<readonly KnownReplica[]>
  /** False while replicas may be missing because the node has just started. Conclude nothing until then. */
  isComplete(): boolean
  /** When the node began to listen. It knows nothing of the replicas that ended before. */
  listensSince(): number
}

/** Records how long the stages of a request take. A node has none while tracing is off. */
export interface Tracing {
  /** Starts the span of a call, under the incoming `traceparent` if any. Returns null if the call is not sampled. */
  began(call: {
    readonly side: 'client' | 'server'
    readonly name: string
    readonly requestId: string
    readonly traceparent?: string
  }): CallSpan | null
  /** Records a stage of a signed message's path through the log. Times are from `performance.now()`. */
  passed(stage: {
    readonly requestId: string
    readonly name: LogStage
    readonly fromMs: number
    readonly toMs: number
    /** The log index, once the message has one. */
    readonly index?: number
  }): void
  /** Flushes the remaining spans. */
  stop(): Promise<void>
}

export interface CallSpan {
  /** The header to pass to the callee. */
  readonly traceparent: string
  /** `code` is the error code of a failed call. */
  end(code?: string): void
}

/**
 * Stages on the leader: `admit` lasts until the proposal, `commit` from there until the entry is applied, and
 * `replicate` until a majority has it. Stages on every node: `persist` (the disk write) and `apply`.
 */
export type LogStage = 'admit' | 'commit' | 'persist' | 'replicate' | 'apply'
