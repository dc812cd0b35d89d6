/**
 * Types of answers and of signed messages that no view of the state machine says. The package
 * exports them, so they stand here as people read them, free of generated code; the compiler holds
 * the declarations of the messages to them.
 */
import type { RunningRollout, WaitingReview } from '../../state-machine/index.js'
import type { ChangeState } from '../../approval/index.js'
import type { Envelope } from '../../signing/index.js'

/** A signed message with the detached parts that it names by digest. */
export interface SignedMessage {
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
}

export interface GetCheckpointResponse {
  /** A signed note. */
  readonly checkpoint: Uint8Array
  readonly consistency: readonly Uint8Array[]
  readonly revision: number
}

/** One node as it sees itself. */
export interface StatusView {
  readonly nodeId: string
  readonly incarnation: string
  readonly clusterId: string
  readonly clusterName: string
  readonly version: string
  readonly ready: boolean
  readonly role: 'follower' | 'preCandidate' | 'candidate' | 'leader'
  readonly term: number
  readonly leaderId: string | null
  readonly leaderClientAddress: string | null
  readonly clientAddress: string
  readonly lastIndex: number
  readonly durableIndex: number
  readonly commitIndex: number
  readonly appliedIndex: number
  /** Equal on every node at an equal applied index. */
  readonly stateDigest: string
  /** Log time, ms since the Unix epoch. */
  readonly logTime: number
  /** The clock of the node as it answered; absent: an older build. */
  readonly wallTime?: number
  readonly featureLevel: number
  readonly voters: readonly string[]
  /** Only of a leader; empty otherwise. */
  readonly peers: readonly PeerStatusView[]
  readonly changesByState: Readonly<Partial<Record<ChangeState, number>>>
  readonly watchers: number
  /** Authenticated attempts that were refused and recorded. */
  readonly refusals: number
  /** Entries of the log that are noise (docs/protocol.md#approval-model). */
  readonly noise: number
  /** The index that `/sys/cluster/noiseAcknowledged` has to name. */
  readonly lastNoiseIndex: number
  /** There is noise, and people have acknowledged all of it. */
  readonly noiseAcknowledged: boolean
  /** Index of the newest snapshot; 0 before the first. */
  readonly snapshotIndex: number
  /** First index that the log still holds. */
  readonly firstIndex: number
  /** The consensus configuration in force. */
  readonly members: readonly MemberView[]
  readonly configurationIndex: number
  readonly configurationCommitted: boolean
  /** The cluster has given this node up. */
  readonly removed: boolean
  /** Members that vote and store, and neither lead nor serve. */
  readonly isolated: readonly string[]
  /** Members that run on an older copy of their disk, until they are replaced. */
  readonly setBack: readonly SetBackMemberView[]
  /** Nodes as which two processes run. */
  readonly copies: readonly CopiedNodeView[]
  /** Why this leader lets log time stand still; null when it goes on. */
  readonly timeHeldBack: string | null
  /** Members that are not found at the address of their document: they have moved. */
  readonly misplaced: readonly {
    readonly nodeId: string
    /** host:port of the document. */
    readonly address: string
    /** Host from which it comes to the others; null: the node that answers does not know it. */
    readonly from: string | null
  }[]
  /** Emergencies that have to be ratified, the most urgent first. */
  readonly unratified: readonly WaitingReview[]
  /** Changes that go out in stages now, the oldest first. */
  readonly rollouts: readonly RunningRollout[]
  /** The health of the members, as this node sees it; empty: an older build. */
  readonly health: readonly NodeHealthView[]
  /** As far as this node knows them, its own among them; empty: an older build. */
  readonly clocks: readonly NodeClockView[]
  /** Which clock is wrong, and what to do; null: none is known to be. */
  readonly clockProblem: string | null
  /** Null below the feature level that has an audit log. */
  readonly auditLog: AuditLogStatusView | null
  /** Of this node, of the CA, and of the nodes that it has seen; empty: an older build. */
  readonly certificates: readonly CertificateView[]
}

interface CertificateView {
  readonly kind: 'ca' | 'node'
  /** The node that has it, or `ca`. */
  readonly name: string
  /** Milliseconds since the Unix epoch. */
  readonly endsAtMs: number
  /** SHA-256 of the certificate, in hex. */
  readonly fingerprint: string
  /** Fingerprint of the CA that issued it; null: not known. */
  readonly issuer: string | null
  /** It ends soon or has ended: what to do, in a sentence. */
  readonly problem: string | null
}

interface SetBackMemberView {
  readonly nodeId: string
  /** End of the log that it is known to have had. */
  readonly hadIndex: number
  /** By the clock of the node that noticed it, ms since the Unix epoch. */
  readonly noticed: number
}

interface CopiedNodeView {
  readonly nodeId: string
  /** Where the younger process is, or, as the node itself tells it, the other one. */
  readonly address: string
}

export interface NodeHealthView {
  readonly nodeId: string
  /** 0: well, 1: of no use. */
  readonly score: number
  /** Words of the server: later builds may know more. */
  readonly symptoms: readonly string[]
  /** When it became so, by the clock of the node that answers. */
  readonly since: number
  readonly why: string
}

export interface NodeClockView {
  readonly nodeId: string
  /** Of the clock of a majority, or of the answering node's as long as no majority agrees; behind it below 0. */
  readonly aheadMs: number
  /** The truth is at most so far away, to either side. */
  readonly errorMs: number
  readonly isWrong: boolean
}

export interface AuditLogStatusView {
  /** Leaves, up to what is applied. */
  readonly size: number
  /** Of the latest tree that enough nodes have cosigned; 0 before the first. */
  readonly certifiedSize: number
  /** Since its newest cosignature, by the clock of the node that answers. */
  readonly certifiedAgeMs: number
  /** Nodes that have signed another log than the node that answers has made. */
  readonly differing: readonly string[]
}

interface MemberView {
  readonly nodeId: string
  /** `outgoing`: a voter that is being left while the configuration is joint. */
  readonly role: 'voter' | 'outgoing' | 'learner'
  readonly address: string
}

export interface PeerStatusView {
  readonly nodeId: string
  readonly state: 'probe' | 'replicate' | 'snapshot'
  readonly matchIndex: number
  readonly nextIndex: number
  /** Entries of the leader's log that this peer is not known to hold. */
  readonly lag: number
  readonly silentMs: number
  readonly connected: boolean
  /** False: a learner. */
  readonly votes: boolean
  /** Of a learner that shall be promoted. */
  readonly catchUpRounds: number
  /** Why it is not promoted yet; null: nothing lacks, or it is no such learner. */
  readonly waitsFor: 'silent' | 'round' | 'slow' | 'others' | 'majority' | null
  /** 0 before the first round is over; a round has to be shorter than `roundMsMax`. */
  readonly lastRoundMs: number
  readonly roundMsMax: number
}

export interface ListSignalsResponse {
  readonly nodeId: string
  readonly nowMs: number
  readonly signals: readonly SignalStatusView[]
}

export interface SignalStatusView {
  readonly name: string
  readonly unit: string
  readonly direction: 'up' | 'down' | 'either'
  readonly critical: boolean
  readonly intervalMs: number
  readonly state: 'fresh' | 'partial' | 'waiting' | 'missing'
  readonly sources: readonly SourceStatusView[]
  /** While a change that it watches goes out in stages. */
  readonly comparisons: readonly UnitsComparisonView[]
}

/** The units that have a change beside those that have not. */
export interface UnitsComparisonView {
  readonly changeId: string
  readonly source: string
  /** From 0. */
  readonly stage: number
  readonly verdict: 'worse' | 'silent' | 'no difference' | 'no data'
  /** Heard in the latest interval. */
  readonly units: { readonly with: number; readonly without: number }
  /** Intervals compared since the stage began. */
  readonly rounds: number
  readonly shift: number
  readonly usual: number
  readonly p: number
}

export interface SourceStatusView {
  readonly id: string
  readonly kind: 'prometheus' | 'push' | 'otlp'
  readonly state: 'fresh' | 'waiting' | 'missing'
  readonly problem: string | null
  /** Heard in the latest interval; 0 also where they are not told apart. */
  readonly units: number
  /** The newest last. */
  readonly samples: readonly { readonly at: number; readonly value: number }[]
}

/** What became of a sample that was posted. */
export type SampleOutcome = 'taken' | 'old' | 'soon' | 'untimely'
