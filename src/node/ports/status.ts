/** Types only: what a node says of itself. */
import type { Reader, Signal, SignalSource } from '../../approval/index.js'
import type { KnownCertificate } from '../../base/certificates.js'
import type { CheckedClock, NodeHealth, Round, Sample, UnitsFound } from '../../incidents/index.js'
import type { NodeId, RaftStatus } from '../../raft/index.js'
import type { Envelope } from '../../signing/index.js'
import type { MachineStatus } from '../../state-machine/index.js'
import type { NodeCopy, OwnClockFacts, PeerLink } from './peers.js'
import type { AuditLogFacts, WitnessFacts } from './reading.js'

/** A receiver of notices; counts are of this process. */
export interface WebhookFacts {
  /** Host of its address. */
  readonly name: string
  /** Notices that it has not taken yet. */
  readonly waiting: number
  readonly taken: number
  /** Attempts. */
  readonly failed: number
  /** Notices that it did not take in their time. */
  readonly givenUp: number
  /** It wants no more notices (HTTP 410), and gets none until this node starts again. */
  readonly isGone: boolean
}

/** The fetch of a peer's snapshot that is under way. */
export interface FetchProgress {
  readonly from: NodeId
  readonly index: number
  readonly storedBytes: number
  readonly size: number
}

export interface SnapshotFacts {
  /** Of the newest complete one; 0 before the first. */
  readonly index: number
  readonly bytes: number
  readonly isSaving: boolean
  readonly fetching: FetchProgress | null
  /** What peers fetched from this node since the process started, of whichever snapshot. */
  readonly sentBytes: number
  /** How long the last restore from a snapshot took; null before the first. */
  readonly lastRestoreMs: number | null
}

/** The log that is kept, behind what snapshots have cut. */
export interface LogFacts {
  readonly entries: number
  /** Of their payloads. */
  readonly bytes: number
  /**
   * How far back the log reaches at least, by this node's wall clock. Entries carry no time, Ticks
   * do: this is the age of the first Tick near the beginning of the log. Null: none is near.
   */
  readonly oldestAgeMs: number | null
}

/** Commands that this node did not put into the log, since the process started. */
export interface ProposalsRefused {
  /** It did not lead (any more). */
  readonly notLeader: number
  /** Too many payload bytes wait to be committed, or leadership is being handed over. */
  readonly bytesWaiting: number
  /** Too many commands wait for their answer on this node. */
  readonly commandsWaiting: number
}

export type LatencyStage = 'persist' | 'commit' | 'apply'

/** Hears how long a stage took, in milliseconds of the node's clock. */
export type LatencyListener = (stage: LatencyStage, ms: number) => void

/** A node that repairs its log: what is damaged, and what nobody could give yet. */
export interface RepairFacts {
  readonly damages: readonly {
    readonly file: string
    /** Which record, as a person reads it: `entries 4 to 9`. */
    readonly key: string
    readonly problem: string
    readonly range: { readonly from: number; readonly to: number } | null
  }[]
  readonly missing: { readonly from: number; readonly to: number } | null
  readonly rounds: number
}

export interface MemberFacts {
  readonly id: NodeId
  /** `outgoing`: a voter that is being left while the configuration is joint. */
  readonly role: 'voter' | 'outgoing' | 'learner'
  readonly address: string
}

/** The clocks of the nodes, compared all the time. */
export interface ClockFacts {
  /**
   * Of those that are known, this node's among them: ahead of the clock of a majority, or of this node's as
   * long as no majority agrees.
   */
  readonly clocks: readonly CheckedClock[]
  /** Which clock is wrong, and what to do; null: none is known to be. */
  readonly problem: string | null
}

/** It is not found at the address of its document. */
export interface MisplacedNode {
  readonly id: NodeId
  /** host:port of the document. */
  readonly address: string
  /** Host from which it comes to the others; null: not known here. */
  readonly from: string | null
}

export interface CertificateFacts extends KnownCertificate {
  /** It ends soon or has ended: what to do, in a sentence. */
  readonly problem: string | null
}

interface SetBackFacts {
  readonly node: NodeId
  /** End of the log that it is known to have had. */
  readonly lastTerm: number
  readonly lastIndex: number
  /** Since the epoch, by the wall clock of the node that noticed it. */
  readonly noticedMs: number
}

export interface NodeStatus {
  readonly nodeId: NodeId
  readonly incarnation: string
  readonly version: string
  readonly startedAt: number
  readonly ready: boolean
  /** Members that vote and store, and neither lead nor serve: the cluster has decided so. */
  readonly isolated: readonly NodeId[]
  readonly clientAddress: string
  readonly leaderClientAddress: string | null
  readonly raft: RaftStatus
  readonly machine: MachineStatus
  readonly links: readonly PeerLink[]
  /** The configuration in force, with the addresses that this node dials. */
  readonly members: readonly MemberFacts[]
  /** The cluster has given this node up: it waits to be stopped. */
  readonly removed: boolean
  /** Members that have moved, this node perhaps among them. */
  readonly misplaced: readonly MisplacedNode[]
  readonly snapshot: SnapshotFacts
  readonly log: LogFacts
  /** Null below the feature level that has the audit log. */
  readonly audit: AuditLogFacts | null
  /** In the order of the configuration. */
  readonly witnesses: readonly WitnessFacts[]
  /** The health of the nodes, as this one sees it; one row a member. */
  readonly health: readonly NodeHealth[]
  /** Between all members, as each end told last. */
  readonly measuredLinks: readonly MeasuredLink[]
  readonly clocks: ClockFacts
  /** Members that run on an older copy of their disk, until they are replaced. */
  readonly setBack: readonly SetBackFacts[]
  /** Two processes with one identity, seen in the last minutes. */
  readonly copies: readonly NodeCopy[]
  /** How often this leader has found itself unfit and asked another node to lead, since the start. */
  readonly handovers: number
  /** A write of the log has not come back for longer than an election timeout. */
  readonly diskStalled: boolean
  /** Why this leader lets no Tick into the log; null when nothing keeps it from that. */
  readonly timeHeldBack: string | null
  readonly clock: OwnClockFacts
  /** Of this node, of the CA, and of the nodes that it has seen. */
  readonly certificates: readonly CertificateFacts[]
  readonly proposalsRefused: ProposalsRefused
  readonly watchers: number
  /** The effective configuration, without secrets. */
  readonly configuration: Readonly<Record<string, unknown>>
}

/** How one node finds its link to another. */
export interface MeasuredLink {
  readonly from: NodeId
  readonly to: NodeId
  /** There and back; null: not measured lately. */
  readonly roundTripMs: number | null
  /** Since `from` heard `to` last. */
  readonly silentMs: number
}

/** The health of the nodes, as this node sees it. */
export interface HealthPort {
  /** One row a member, in the order of their ids. */
  all(): readonly NodeHealth[]
  measuredLinks(): readonly MeasuredLink[]
  /** As in {@link NodeStatus}. */
  readonly handovers: number
}

/** What others see of the signals that this node collects. */
export interface SourceFacts {
  readonly id: string
  readonly kind: SignalSource['kind']
  /** `waiting`: none has come yet, and it is early. `missing`: none for three intervals. */
  readonly state: 'fresh' | 'waiting' | 'missing'
  readonly last: Sample | null
  /** When it answered last, where that is later than `last`: nothing was measured in between. */
  readonly heardAt?: number
  readonly ageMs: number | null
  /** What went wrong lately; null when nothing did. */
  readonly problem: string | null
  /** Heard in the latest interval; null: the source does not tell them apart. */
  readonly units: number | null
}

export interface SignalFacts {
  readonly name: string
  readonly unit: string
  readonly direction: Signal['direction']
  readonly critical: boolean
  readonly intervalMs: number
  /** `partial`: some source is missing, and another one is not. */
  readonly state: 'fresh' | 'partial' | 'waiting' | 'missing'
  /** Critical and missing: to hear nothing is as bad as to hear of a failure. */
  readonly failing: boolean
  readonly sources: readonly SourceFacts[]
}

/**
 * `old`: not newer than the last one. `soon`: less than half an interval after it. `untimely`: too far from
 * the clock of the node.
 */
export type Outcome = 'taken' | 'old' | 'soon' | 'untimely'

export interface TakenSample {
  readonly signal: Signal
  readonly source: string
  readonly sample: Sample
}

/** Feeds the sources of kind `otlp` that belong to one token. */
export interface Exporter {
  /** Throws MALFORMED_REQUEST. */
  take(body: Uint8Array, format: 'protobuf' | 'json'): void
}

export interface SignalsPort {
  /** By name. */
  list(): readonly SignalFacts[]
  /** Oldest first, both ends included; empty for what is not collected here. */
  samplesOf(signal: string, source: string, from: number, to: number): readonly Sample[]
  /** What each unit measured after that time, oldest first; empty where units are not told apart. */
  roundsOf(signal: string, source: string, after: number): readonly Round[]
  /** A unit with the labels that its metrics have. */
  readerOf(signal: string, source: string, unit: string): Reader | undefined
  /** Calls for every sample that is taken from now on, in the order of each source. */
  onSample(listener: (taken: TakenSample) => void): { close(): void }
  /**
   * An outcome for each sample. Rejects with what is wrong with the message or its signer, and with
   * UNKNOWN_SIGNAL and NOT_A_POSTER; then none is taken.
   */
  post(envelope: Envelope): Promise<readonly Outcome[]>
  /** Null for a token that no source of this node has. */
  exporter(token: string): Exporter | null
}

/** A signal that is bad now, and for which a change may be rolled back. */
export interface SignalFinding {
  readonly signal: string
  /** The first bad sample. */
  readonly since: number
  readonly why: string
  /** Whom this node blames; null: nobody. */
  readonly changeId: string | null
  readonly blamed: string
  /** What it has signed, or would have; null: people have to look. */
  readonly action: 'rollback' | 'freeze' | null
}

/** While a change goes out in stages: units that have it beside those that have not. */
export interface ComparisonFacts extends UnitsFound {
  readonly changeId: string
  readonly signal: string
  readonly source: string
  /** From 0. */
  readonly stage: number
}

export interface ResponseFacts {
  readonly mode: 'act' | 'watch'
  readonly bad: readonly SignalFinding[]
  readonly comparisons: readonly ComparisonFacts[]
  /** Statements signed since the start. */
  readonly signed: number
}

export interface ResponsePort {
  facts(): ResponseFacts
}

/** Where a node reports how long the parts of a request took. It has none while tracing is off. */
export interface Tracing {
  /** A call, from now until `end`. `traceparent`: what came with it. Null: this one is not traced. */
  began(call: {
    readonly side: 'client' | 'server'
    readonly name: string
    readonly requestId: string
    readonly traceparent?: string
  }): CallSpan | null
  /** Of the way of a signed message through the log. Times are those of `performance.now()`. */
  passed(stage: {
    readonly requestId: string
    readonly name: LogStage
    readonly fromMs: number
    readonly toMs: number
    /** Place in the log; absent before it has one. */
    readonly index?: number
  }): void
  /** Sends what is left. */
  stop(): Promise<void>
}

export interface CallSpan {
  /** For whoever is called. */
  readonly traceparent: string
  /** `code`: of an error. */
  end(code?: string): void
}

/**
 * On the leader: `admit` until it is handed to the log, `commit` from there until it is applied, `replicate`
 * until a majority has it. On every node: `persist`, the write to the disk, and `apply`.
 */
export type LogStage = 'admit' | 'commit' | 'persist' | 'replicate' | 'apply'
