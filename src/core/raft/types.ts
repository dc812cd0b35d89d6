/** The types of the Raft core. All are plain readonly data, and `kind` discriminates the unions. */
export type Term = number & { readonly brand: 'Term' }
export type LogIndex = number & { readonly brand: 'LogIndex' }
export type NodeId = string

export const term = (value: number): Term => value as Term
export const logIndex = (value: number): LogIndex => value as LogIndex

/**
 * A `noop` starts a leader's term (6.4). A `command` is for the state machine. The payload of a `configuration` is an
 * encoded {@link Configuration}.
 */
export type EntryKind = 'noop' | 'command' | 'configuration'

export interface Entry {
  readonly index: LogIndex
  readonly term: Term
  readonly kind: EntryKind
  readonly payload: Uint8Array
}

/** Always written as one record. If the term were stored without the vote, a node could vote twice. */
export interface HardState {
  readonly term: Term
  readonly votedFor: NodeId | null
  readonly commit: LogIndex
}

export type RaftRole = 'follower' | 'preCandidate' | 'candidate' | 'leader'

/**
 * The cluster's members. A node uses a configuration as soon as it is in its log, committed or not (4.1). Each list is
 * sorted and has no duplicates. A node is both voter and learner only while it is being demoted: it votes until the
 * voters are switched.
 */
export interface Configuration {
  readonly voters: readonly NodeId[]
  /** The voters of C_old during joint consensus (4.3). Otherwise empty. */
  readonly outgoing: readonly NodeId[]
  /** Non-voting members, which only receive the log. */
  readonly learners: readonly NodeId[]
  /**
   * The planned voters, or null. Any leader switches to them once the learners among them have caught up (4.2.1) and a
   * majority of them is reachable.
   */
  readonly target: readonly NodeId[] | null
}

/** A snapshot's position and configuration. Its content belongs to the state machine. */
export interface SnapshotMeta {
  readonly index: LogIndex
  readonly term: Term
  /** The latest *committed* configuration at `index`, and the index of its entry. */
  readonly configuration: Configuration
  readonly configurationIndex: LogIndex
}

/** The last compacted position, directly before the first retained entry. */
export interface LogAnchor {
  readonly index: LogIndex
  readonly term: Term
}

// ---- messages -----------------------------------------------------------------------------

interface Addressed {
  readonly from: NodeId
  readonly to: NodeId
  /** The sender's current term. In `preVote`, the term that it would campaign in. */
  readonly term: Term
}

export interface PreVote extends Addressed {
  readonly kind: 'preVote'
  readonly lastIndex: LogIndex
  readonly lastTerm: Term
}

export interface Vote extends Addressed {
  readonly kind: 'vote'
  readonly lastIndex: LogIndex
  readonly lastTerm: Term
  /** Set in a leadership transfer (3.10). Voters then grant their vote even though the leader is alive. */
  readonly transfer: boolean
}

export interface Append extends Addressed {
  readonly kind: 'append'
  /** The replication session. It increases with each new stream to the follower, and the reply echoes it. */
  readonly session: number
  readonly prevIndex: LogIndex
  readonly prevTerm: Term
  readonly entries: readonly Entry[]
  readonly commit: LogIndex
}

export interface Heartbeat extends Addressed {
  readonly kind: 'heartbeat'
  readonly session: number
  /** min(matchIndex, commitIndex), so that it never exceeds what the follower is known to have. */
  readonly commit: LogIndex
  /** The leader's ReadIndex token (6.4), or 0 if no read is waiting. */
  readonly readToken: number
}

export interface TimeoutNow extends Addressed {
  readonly kind: 'timeoutNow'
}

/**
 * Sent in place of InstallSnapshot when the follower needs compacted entries. The follower fetches the snapshot from
 * the sender outside the core, installs it, and replies with the AppendReply `matched` (5, 4.1).
 */
export interface SnapshotOffer extends Addressed {
  readonly kind: 'snapshotOffer'
  readonly session: number
  readonly snapshot: SnapshotMeta
}

export interface PreVoteReply extends Addressed {
  readonly kind: 'preVoteReply'
  readonly granted: boolean
}

export interface VoteReply extends Addressed {
  readonly kind: 'voteReply'
  readonly granted: boolean
}

export interface AppendReply extends Addressed {
  readonly kind: 'appendReply'
  readonly session: number
  readonly result:
    | { readonly kind: 'matched'; readonly matchIndex: LogIndex }
    | {
        readonly kind: 'rejected'
        /** The prevIndex of the rejected append. */
        readonly rejectedIndex: LogIndex
        /** A position in the follower's log where the logs may match. */
        readonly hintIndex: LogIndex
        readonly hintTerm: Term
      }
}

export interface HeartbeatReply extends Addressed {
  readonly kind: 'heartbeatReply'
  readonly session: number
  readonly readToken: number
  /** The longer heartbeat interval that an idle follower offers (rest.ts). */
  readonly restTicks?: number
}

/**
 * Messages that need not wait for the sender's disk. This includes `vote`, because the core creates it only after the
 * candidate's own vote is durable.
 */
export type RequestMessage = PreVote | Vote | Append | Heartbeat | TimeoutNow | SnapshotOffer
/** Messages that acknowledge state. They are sent only after the pending writes are durable. */
export type ReplyMessage = PreVoteReply | VoteReply | AppendReply | HeartbeatReply
export type Message = RequestMessage | ReplyMessage

// ---- events in ----------------------------------------------------------------------------

export type Event =
  | { readonly kind: 'tick'; readonly ticks: number }
  | { readonly kind: 'receive'; readonly message: Message }
  | { readonly kind: 'propose'; readonly id: number; readonly payload: Uint8Array }
  | { readonly kind: 'read'; readonly id: number }
  /** The persist effect with this token is durable, and so is the separate record of term, vote and log end. */
  | { readonly kind: 'persisted'; readonly token: number }
  /** The state machine has applied up to `index`. */
  | { readonly kind: 'applied'; readonly index: LogIndex }
  /** A new stream to this peer is open, which starts a new replication session. */
  | { readonly kind: 'peerConnected'; readonly peer: NodeId }
  /** The peer's stream broke and its port refused a reconnect, so its process is gone. */
  | { readonly kind: 'peerRefused'; readonly peer: NodeId }
  /** A client that needs the leader has contacted this node. */
  | { readonly kind: 'leaderWanted' }
  /** Every other voter has been reachable since this node started, so it need not wait a full election timeout. */
  | { readonly kind: 'votersPresent' }
  /** Transfers leadership to `to`, or to the most up-to-date voter if null (3.10). */
  | { readonly kind: 'transferLeadership'; readonly to: NodeId | null }
  /**
   * Changes the voters and learners. New voters join as learners and are promoted once they have caught up. `basedOn`
   * is an optimistic lock: the index of the configuration that the caller saw, or null for any.
   */
  | {
      readonly kind: 'changeMembership'
      readonly id: number
      readonly basedOn: LogIndex | null
      readonly voters: readonly NodeId[]
      readonly learners: readonly NodeId[]
    }
  /** A local snapshot is synced and verified, so the log may be compacted. */
  | { readonly kind: 'snapshotSaved'; readonly snapshot: SnapshotMeta }
  /** A peer's snapshot is fetched, synced and verified, and can be installed. */
  | { readonly kind: 'snapshotFetched'; readonly snapshot: SnapshotMeta }
  /**
   * The leader does not advance the cluster's agreed time. The core stops acknowledging it for two election timeouts,
   * and campaigns. The caller repeats the event if the problem persists.
   */
  | { readonly kind: 'distrustLeader' }
  /** Replaces the timing with one that the node derived from its measurements. */
  | { readonly kind: 'retime'; readonly timing: RaftTiming }
  /** A peer has fetched this snapshot up to offset `bytes`, so the log after it is kept for longer. */
  | {
      readonly kind: 'snapshotServed'
      readonly peer: NodeId
      readonly index: LogIndex
      readonly bytes: number
    }

// ---- effects out --------------------------------------------------------------------------

/**
 * One write for the single FIFO writer. `thenSend` may be sent only when this write and all earlier ones are durable.
 * An effect may hold only replies, which still wait for the earlier writes. The caller answers every effect with one
 * `persisted` event.
 */
export interface PersistEffect {
  readonly token: number
  /** Null when unchanged. */
  readonly hardState: HardState | null
  /** Entries after this index are removed before `entries` are written. */
  readonly truncateAfter: LogIndex | null
  readonly entries: readonly Entry[]
  /**
   * If set, the whole log is dropped first and restarts after this snapshot, which is already in the snapshot store.
   */
  readonly install: SnapshotMeta | null
  /** Entries up to this index are removed. A synced snapshot covers them. */
  readonly purgeTo: LogIndex | null
  readonly thenSend: readonly ReplyMessage[]
}

export type ProposalOutcome =
  | {
      readonly id: number
      readonly kind: 'appended'
      readonly index: LogIndex
      readonly term: Term
    }
  /** Nothing was appended. BUSY means that the byte limit is reached or a leadership transfer is running. */
  | {
      readonly id: number
      readonly kind: 'refused'
      readonly code: 'NOT_LEADER' | 'BUSY'
      readonly leader: NodeId | null
    }

export type ReadOutcome =
  /** The read may be served now. The core has already waited for the state machine to apply `index`. */
  | { readonly id: number; readonly kind: 'ready'; readonly index: LogIndex }
  | { readonly id: number; readonly kind: 'failed'; readonly leader: NodeId | null }

export type MembershipOutcome =
  | {
      readonly id: number
      readonly kind: 'appended'
      readonly index: LogIndex
      readonly term: Term
    }
  /**
   * Nothing was appended.
   * - PENDING: another change is in progress (`pendingIndex`), or the leader's no-op is not committed.
   * - STALE: `basedOn` is not the latest configuration.
   * - INVALID: there is no voter, or an id is empty or repeated.
   */
  | {
      readonly id: number
      readonly kind: 'refused'
      readonly code: 'NOT_LEADER' | 'BUSY' | 'PENDING' | 'STALE' | 'INVALID'
      readonly leader: NodeId | null
      readonly pendingIndex: LogIndex | null
    }

/** A configuration and the index of its entry. The cluster's first configuration has index 0. */
export interface ConfigurationInForce {
  readonly configuration: Configuration
  readonly index: LogIndex
}

export interface Leadership {
  readonly role: RaftRole
  readonly term: Term
  readonly leader: NodeId | null
}

export interface RaftOutput {
  /** Messages to send at once, in this order. */
  readonly send: readonly RequestMessage[]
  readonly persist: PersistEffect | null
  /**
   * The snapshot to restore the state machine from, after all earlier `apply` entries. The caller answers with
   * `applied` at its index, and gets no entries until then. The snapshot is in the snapshot store, and the write that
   * drops the old log is durable.
   */
  readonly restore: SnapshotMeta | null
  /** Entries to apply, in order and each once. They are committed, and durable on this node. */
  readonly apply: readonly Entry[]
  readonly proposals: readonly ProposalOutcome[]
  readonly reads: readonly ReadOutcome[]
  readonly memberships: readonly MembershipOutcome[]
  /**
   * Asks the caller to fetch this snapshot and then report `snapshotFetched`. It repeats with each offer: a running
   * fetch of the same index continues, a failed one resumes, and one of an older index is abandoned. Failures need no
   * event, because the leader offers again.
   */
  readonly fetchSnapshot: { readonly from: NodeId; readonly snapshot: SnapshotMeta } | null
  /** Set when role, term or leader changed. */
  readonly leadership: Leadership | null
  /** Set when the configuration in force changed. */
  readonly configuration: ConfigurationInForce | null
  readonly trace: readonly TraceEvent[]
}

/** One transition, ready to be written as NDJSON. core.ts lists the names. */
export interface TraceEvent {
  readonly name: string
  readonly nid: NodeId
  readonly state: { readonly term: Term; readonly vote: NodeId | null; readonly commit: LogIndex }
  readonly role: RaftRole
  readonly log: LogIndex
  readonly facts?: Readonly<Record<string, unknown>>
}

/** The timing that a node can adapt while it runs, in ticks. */
export interface RaftTiming {
  /** The election timeout is drawn from [min, max) each time. */
  readonly electionTicksMin: number
  readonly electionTicksMax: number
  /** The gap between the followers' campaigns after the leader's port refused a reconnect. */
  readonly staggerTicks: number
  /** The longest delay before such a campaign. */
  readonly refusalTicksMax: number
  /** The heartbeat interval of an idle cluster (rest.ts). 0 means the usual interval. */
  readonly restTicks: number
  /** How long a heartbeat may be overdue while a client waits, before the leader is forgotten. 0 disables this. */
  readonly doubtTicks: number
  /** The node is unhealthy and lets others campaign first. */
  readonly yields: boolean
}

// ---- construction and status --------------------------------------------------------------

/** Returns the durable entry with this index and term, or throws. */
export type ReadEntry = (index: LogIndex, term: Term) => Entry

export interface RaftOptions {
  readonly id: NodeId
  /**
   * The latest synced snapshot, or `initialSnapshot(voters)` if there is none. If the log does not contain its last
   * entry, the node crashed between fetch and install, and the core installs it at once.
   */
  readonly snapshot: SnapshotMeta
  /** The last compacted position, at or below the snapshot. `origin` if the log was never compacted. */
  readonly anchor: LogAnchor
  readonly hardState: HardState
  /** The durable entries after the anchor, without gaps. */
  readonly entries: readonly Entry[]
  /** Reads an applied entry from disk. Without it, the whole log stays in memory. */
  readonly readEntry?: ReadEntry
  /** The last index that the state machine has applied. It must not be below the anchor. */
  readonly applied: LogIndex
  /** The initial timing. A leader never waits less than this for its peers, even after `retime`. */
  readonly heartbeatTicks: number
  readonly electionTicksMin: number
  readonly electionTicksMax: number
  /** The longest delay before a pre-vote after the leader's port refused a reconnect. */
  readonly refusalTicksMax: number
  readonly limits: RaftLimits
  /** Uniform in [0, 1). The only source of randomness. */
  readonly random: () => number
  readonly trace: boolean
}

export interface RaftLimits {
  /** Size limit of one append: the payloads plus 32 bytes per entry. A single entry may exceed it. */
  readonly appendBytesMax: number
  /** Unacknowledged append messages to one peer. */
  readonly inflightMessagesMax: number
  readonly inflightBytesMax: number
  /** Limit on uncommitted payload bytes. Above it, proposals are refused with BUSY. */
  readonly uncommittedBytesMax: number
  /** Limit on payload bytes passed to the state machine and not yet applied. */
  readonly applyingBytesMax: number
  /** Entries kept below a snapshot, so that a slow follower needs no snapshot. */
  readonly keptEntries: number
  /** How long a snapshot transfer that makes no progress may hold back compaction. */
  readonly pinTicksMax: number
  /** How many payload bytes a snapshot transfer may keep from being compacted. */
  readonly pinnedBytesMax: number
}

export interface PeerStatus {
  readonly id: NodeId
  readonly state: 'probe' | 'replicate' | 'snapshot'
  /** False for a learner. */
  readonly votes: boolean
  readonly matchIndex: LogIndex
  readonly nextIndex: LogIndex
  readonly inflightMessages: number
  readonly inflightBytes: number
  /** Index of the snapshot being transferred to this peer, if any. That snapshot must not be deleted yet. */
  readonly fedIndex: LogIndex | null
  /** Ticks since this peer's last reply. */
  readonly silentTicks: number
  /** Set for a learner that is to be promoted. */
  readonly catchUp: CatchUpStatus | null
}

/** A learner's progress towards promotion (4.2.1), and what still blocks it. */
export interface CatchUpStatus {
  readonly rounds: number
  readonly caughtUp: boolean
  /** Null until the first round ends. Promotion needs a round shorter than `roundTicksMax`. */
  readonly lastRoundTicks: number | null
  readonly roundTicksMax: number
  /**
   * What blocks the promotion. Null if nothing does.
   * - `silent`: the learner does not reply.
   * - `round`: its first round has not ended.
   * - `slow`: its last round took too long.
   * - `others`: another learner of the same change has not caught up.
   * - `majority`: too few of the new voters are reachable.
   */
  readonly waitsFor: 'silent' | 'round' | 'slow' | 'others' | 'majority' | null
}

export interface RaftStatus {
  readonly id: NodeId
  readonly role: RaftRole
  readonly term: Term
  readonly votedFor: NodeId | null
  readonly leader: NodeId | null
  readonly voters: readonly NodeId[]
  readonly configuration: Configuration
  readonly configurationIndex: LogIndex
  readonly configurationCommitted: boolean
  /** The first index in the log. It is lastIndex + 1 if the log is empty. */
  readonly firstIndex: LogIndex
  readonly snapshotIndex: LogIndex
  readonly lastIndex: LogIndex
  readonly durableIndex: LogIndex
  readonly commitIndex: LogIndex
  readonly appliedIndex: LogIndex
  /** Payload bytes of the entries that the log still holds. */
  readonly logBytes: number
  readonly uncommittedBytes: number
  readonly pendingReads: number
  /** Empty unless this node is the leader. */
  readonly peers: readonly PeerStatus[]
  readonly transferTarget: NodeId | null
  readonly timing: RaftTiming
  /** How much later than usual the next heartbeat may arrive, because this follower is idle (rest.ts). */
  readonly graceTicks: number
  readonly counters: {
    readonly electionsStarted: number
    readonly electionsWon: number
    readonly electionsLost: number
    readonly preVotesRefused: number
    readonly proposalsRefused: number
  }
}
