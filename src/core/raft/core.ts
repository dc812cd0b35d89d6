/**
 * The mutable Raft state of one node. raft.ts dispatches events to the other files of this folder, which work on it.
 * Role-specific state is kept in the role's variant, so a role change discards all of it.
 */
import { definedFields } from '../../base/defined-fields.js'
import { invariant } from '../../base/invariant.js'
import { Log } from './log.js'
import { ConfigurationHistory } from './membership/configuration.js'
import { OutputBuffer } from './output.js'
import type { Progress } from './progress.js'
import type { ReadQueue } from './read-index.js'
import {
  logIndex,
  term,
  type HardState,
  type Leadership,
  type LogIndex,
  type Message,
  type NodeId,
  type RaftOptions,
  type RaftTiming,
  type ReplyMessage,
  type RequestMessage,
  type SnapshotMeta,
  type Term,
} from './types.js'

/** The gap between nodes that campaign in turn. With two ticks, each pre-vote has a full tick before the next. */
const staggerTicks = 2

interface FollowerState {
  readonly kind: 'follower'
  readonly leader: NodeId | null
}

interface PreCandidateState {
  readonly kind: 'preCandidate'
  readonly votes: Map<NodeId, boolean>
}

interface CandidateState {
  readonly kind: 'candidate'
  readonly votes: Map<NodeId, boolean>
  /** The old leader started this election with TimeoutNow. */
  readonly transfer: boolean
  /** The vote requests are sent. This happens only after the candidate's term and vote are durable. */
  asked: boolean
}

export interface LeaderState {
  readonly kind: 'leader'
  /** All other members of the current configuration, plus the nodes in `departing`. */
  readonly peers: Map<NodeId, Progress>
  /** Removed nodes that may not know of their removal yet. */
  readonly departing: Set<NodeId>
  /** The tick at which replication to departing nodes stops. Null until the removal is committed. */
  departureDeadlineTicks: number | null
  /** Catch-up state of the learners that are to be promoted. */
  readonly catchUps: Map<NodeId, CatchUp>
  readonly reads: ReadQueue
  /** Index of this term's no-op. The leader's commit index may be stale until that entry is committed. */
  readonly termStart: LogIndex
  transfer: Transfer | null
  heartbeatAtTicks: number
  heartbeatDue: boolean
  /** The idle heartbeat interval that each peer offered in its last reply (rest.ts). */
  readonly rests: Map<NodeId, number>
  /** Payload bytes above the commit index. */
  uncommittedBytes: number
}

/** Progress of a learner towards promotion (membership/in-force.ts). */
export interface CatchUp {
  readonly rounds: number
  readonly caughtUp: boolean
  readonly roundEnd: LogIndex
  readonly roundStartedAtTicks: number
  /** Duration of the previous round. Null until the first round ends. */
  readonly lastRoundTicks: number | null
}

interface Transfer {
  readonly target: NodeId
  readonly startedAtTicks: number
  /** TimeoutNow has been sent. */
  sent: boolean
}

/** A follower's offer to wait longer for the next heartbeat (rest.ts). */
interface Rest {
  readonly session: number
  readonly graceTicks: number
  /** The follower has since asked the leader to resume normal heartbeats. */
  readonly isEnded: boolean
}

type RoleState = FollowerState | PreCandidateState | CandidateState | LeaderState

export class Core {
  readonly options: RaftOptions
  readonly id: NodeId
  readonly log: Log
  readonly configurations: ConfigurationHistory
  readonly output: OutputBuffer
  /** Ticks since construction. */
  now = 0
  timing: RaftTiming

  currentTerm: Term
  votedFor: NodeId | null
  role: RoleState = { kind: 'follower', leader: null }

  commitIndex: LogIndex
  appliedIndex: LogIndex
  /** Last index passed to the state machine. applied <= applying <= commit, and it was durable when passed. */
  applyingIndex: LogIndex
  applyingBytes = 0

  /** The latest synced snapshot. It covers all compacted entries. */
  snapshot: SnapshotMeta
  /** The snapshot that the state machine is being restored from. No entries are applied meanwhile. */
  restoring: { readonly snapshot: SnapshotMeta; readonly handedOut: boolean } | null = null
  /** The latest snapshot offer received, with the leader's replication session, which the reply must name. */
  offered: { readonly leader: NodeId; readonly term: Term; readonly session: number } | null = null

  /** The leader of `verifiedTerm` has shown that its log matches this one up to `verifiedIndex`. */
  verifiedTerm: Term = term(0)
  verifiedIndex: LogIndex = logIndex(0)

  /** The leader of the current term. It is kept after `forgetLeader`, because a term has only one leader. */
  leaderOfTerm: NodeId | null = null
  leaderContactAtTicks = 0
  electionStartedAtTicks = 0
  electionTimeoutTicks = 0
  /** The last tick with activity: the leader sent more than a heartbeat, or a client needed the leader. */
  lastActivityAtTicks = 0
  rest: Rest | null = null
  /** A client is waiting. The follower forgets the leader at this tick unless a message from it arrives first. */
  doubtEndsAtTicks: number | null = null
  /** Messages from the leader of this term are not acknowledged until `untilTicks`. */
  distrusted: { readonly term: Term; readonly untilTicks: number } | null = null
  /** A node with a less up-to-date log asked for a pre-vote, so this node must not delay its own campaign. */
  isNeeded = false
  /** Number of consecutive split votes. */
  splitsInRow = 0
  /** The last call of `forgetLeader` that took effect. */
  forgotten: { readonly leader: NodeId; readonly term: Term; readonly atTicks: number } | null =
    null

  /** Voters whose pre-vote was rejected because the leader was alive, with the tick of the last rejection. */
  readonly withheldFrom = new Map<NodeId, number>()

  /** Both counters only grow, so a process never reuses a session or a read token. */
  lastSession = 0
  lastReadToken = 0

  electionsStarted = 0
  electionsWon = 0
  preVotesRefused = 0
  proposalsRefused = 0

  constructor(options: RaftOptions) {
    const { id, snapshot, anchor, hardState, entries, applied } = options
    invariant(
      options.electionTicksMin > options.heartbeatTicks &&
        options.electionTicksMax > options.electionTicksMin,
      'heartbeat < least election timeout < greatest election timeout',
    )
    // The entries are dropped here so that the log alone decides which of them stay in memory.
    this.options = { ...options, entries: [] }
    const { electionTicksMin, electionTicksMax, refusalTicksMax } = options
    this.timing = {
      electionTicksMin,
      electionTicksMax,
      refusalTicksMax,
      staggerTicks,
      restTicks: 0,
      doubtTicks: 0,
      yields: false,
    }
    this.id = id
    invariant(anchor.index <= snapshot.index, 'a snapshot covers what was purged', {
      anchor: anchor.index,
      snapshot: snapshot.index,
    })
    invariant(applied >= anchor.index, 'the state machine is not behind the log', {
      applied,
      anchor: anchor.index,
    })
    this.snapshot = snapshot
    const readBack = new Log(entries, anchor, options.readEntry)
    const isInstalled = readBack.matches(snapshot)
    invariant(
      isInstalled || snapshot.index > Math.min(hardState.commit, readBack.lastIndex),
      'a snapshot does not contradict what the log has committed',
      { snapshot: snapshot.index, snapshotTerm: snapshot.term, commit: hardState.commit },
    )
    this.log = isInstalled ? readBack : new Log([], snapshot, options.readEntry)
    const movesTerm = snapshot.term > hardState.term
    this.currentTerm = movesTerm ? snapshot.term : hardState.term
    this.votedFor = movesTerm ? null : hardState.votedFor
    this.commitIndex = logIndex(Math.max(hardState.commit, applied, snapshot.index))
    const kept = isInstalled ? entries : []
    this.configurations = new ConfigurationHistory(snapshot, kept, this.commitIndex)
    this.appliedIndex = applied
    this.applyingIndex = applied
    invariant(
      this.commitIndex <= this.log.lastIndex,
      'the log that was read back reaches its commit index',
      { commit: hardState.commit, applied, lastIndex: this.log.lastIndex },
    )
    invariant(
      readBack.lastTerm <= hardState.term,
      'no entry that was read back is of a later term than the hard state',
      { lastTerm: readBack.lastTerm, term: hardState.term },
    )
    this.output = new OutputBuffer(hardState, this.leadership(), this.configurations.inForce)
    if (!isInstalled) {
      // The node crashed after fetching this snapshot and before installing it.
      this.output.install = snapshot
      if (applied < snapshot.index) this.restoring = { snapshot, handedOut: false }
    }
  }

  get leader(): NodeId | null {
    if (this.role.kind === 'leader') return this.id
    return this.role.kind === 'follower' ? this.role.leader : null
  }

  leadership(): Leadership {
    return { role: this.role.kind, term: this.currentTerm, leader: this.leader }
  }

  hardState(): HardState {
    return { term: this.currentTerm, votedFor: this.votedFor, commit: this.commitIndex }
  }

  /**
   * How long a leader waits for replies, and any node for its disk. An adapted, shorter election timeout does not
   * shorten this, because replies wait for disk writes and heartbeats do not.
   */
  get replyTimeoutTicks(): number {
    return Math.max(this.options.electionTicksMax, this.timing.electionTicksMax)
  }

  /** Reports whether a write has been outstanding for longer than `replyTimeoutTicks`. */
  diskStalls(): boolean {
    const issuedAt = this.log.unstable.oldestIssuedAtTicks()
    return issuedAt !== null && this.now - issuedAt > this.replyTimeoutTicks
  }
}

/**
 * One trace event per transition. The first group has the names of etcd-io/raft's state trace, which match the public
 * TLA+ model of Raft; the rest are ours. We omit its InitState (see the constructor's options) and Ready (each output
 * is one).
 */
type TraceName =
  | 'BecomeCandidate'
  | 'BecomeFollower'
  | 'BecomeLeader'
  | 'Commit'
  | 'Replicate'
  | 'SendAppendEntriesRequest'
  | 'ReceiveAppendEntriesRequest'
  | 'SendAppendEntriesResponse'
  | 'ReceiveAppendEntriesResponse'
  | 'SendRequestVoteRequest'
  | 'ReceiveRequestVoteRequest'
  | 'SendRequestVoteResponse'
  | 'ReceiveRequestVoteResponse'
  | 'BecomePreCandidate'
  | 'SendPreVoteRequest'
  | 'ReceivePreVoteRequest'
  | 'SendPreVoteResponse'
  | 'ReceivePreVoteResponse'
  | 'SendHeartbeatRequest'
  | 'ReceiveHeartbeatRequest'
  | 'SendHeartbeatResponse'
  | 'ReceiveHeartbeatResponse'
  | 'SendSnapshot'
  | 'ReceiveSnapshot'
  | 'InstallSnapshot'
  | 'SnapshotSaved'
  | 'Compact'
  | 'ChangeConf'
  | 'ApplyConfChange'
  | 'LearnerRound'
  | 'SendTimeoutNow'
  | 'ReceiveTimeoutNow'
  | 'ForgetLeader'
  | 'Persisted'
  | 'ReadToken'
  | 'ReadReady'
  | 'TransferStart'
  | 'TransferEnd'
  | 'ProgressState'
  | 'Refused'

export function trace(
  core: Core,
  name: TraceName,
  facts?: Readonly<Record<string, unknown>>,
): void {
  if (!core.options.trace) return
  core.output.trace.push({
    name,
    nid: core.id,
    state: { term: core.currentTerm, vote: core.votedFor, commit: core.commitIndex },
    role: core.role.kind,
    log: core.log.lastIndex,
    ...definedFields({ facts }),
  })
}

const subjects = {
  preVote: 'PreVoteRequest',
  preVoteReply: 'PreVoteResponse',
  vote: 'RequestVoteRequest',
  voteReply: 'RequestVoteResponse',
  append: 'AppendEntriesRequest',
  appendReply: 'AppendEntriesResponse',
  heartbeat: 'HeartbeatRequest',
  heartbeatReply: 'HeartbeatResponse',
  timeoutNow: 'TimeoutNow',
  snapshotOffer: 'Snapshot',
} as const satisfies Record<Message['kind'], string>

/** Queues a request, which is sent without waiting for the disk. */
export function send(core: Core, message: RequestMessage): void {
  core.output.send.push(message)
  traceMessage(core, 'Send', message)
}

/** Queues a reply, which is sent after the pending writes are durable. */
export function answer(core: Core, message: ReplyMessage): void {
  core.output.replies.push(message)
  traceMessage(core, 'Send', message)
}

/** An append is traced with the number of its entries, not with their payloads. */
export function traceMessage(core: Core, direction: 'Send' | 'Receive', message: Message): void {
  if (!core.options.trace) return
  const facts =
    message.kind === 'append' ? { ...message, entries: message.entries.length } : message
  trace(core, `${direction}${subjects[message.kind]}`, { msg: facts })
}
