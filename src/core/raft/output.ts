/**
 * Collects the core's output. Messages go into one of two queues.
 *
 * Requests in `send` promise nothing about this node's disk and go out at once, so a leader replicates while it writes
 * (10.2.1). `replies` acknowledge state, so they travel inside the persist effect and go out after the write. All
 * events of one batch share one persist effect (group commit).
 */
import { invariant } from '../../base/invariant.js'
import type { Log } from './log.js'
import type {
  ConfigurationInForce,
  HardState,
  Leadership,
  LogIndex,
  MembershipOutcome,
  RaftOutput,
  PersistEffect,
  ProposalOutcome,
  ReadOutcome,
  ReplyMessage,
  RequestMessage,
  SnapshotMeta,
  TraceEvent,
} from './types.js'

export class OutputBuffer {
  send: RequestMessage[] = []
  replies: ReplyMessage[] = []
  proposals: ProposalOutcome[] = []
  reads: ReadOutcome[] = []
  memberships: MembershipOutcome[] = []
  trace: TraceEvent[] = []
  /** Only the latest request is kept, since a newer offer supersedes an older one. */
  fetchSnapshot: RaftOutput['fetchSnapshot'] = null
  /** The snapshot that the next write installs. */
  install: SnapshotMeta | null = null
  /** The index up to which the next write compacts the log. */
  purgeTo: LogIndex | null = null

  /** The hard state that is synced to disk. A candidate counts votes only once its own vote is in it. */
  durableHardState: HardState
  private handedHardState: HardState
  private lastToken = 0
  private readonly hardStatesInFlight: { readonly token: number; readonly state: HardState }[] = []
  private reportedLeadership: Leadership
  private reportedConfiguration: ConfigurationInForce

  constructor(hardState: HardState, leadership: Leadership, configuration: ConfigurationInForce) {
    this.durableHardState = hardState
    this.handedHardState = hardState
    this.reportedLeadership = leadership
    this.reportedConfiguration = configuration
  }

  /** Returns all changes since the last call as one write, or null if there are no changes and no replies. */
  takePersist(log: Log, current: HardState, nowTicks: number): PersistEffect | null {
    const { install, purgeTo } = this
    const hasLogWork = install !== null || purgeTo !== null || log.unstable.hasWork(log.lastIndex)
    const moved =
      current.term !== this.handedHardState.term ||
      current.votedFor !== this.handedHardState.votedFor
    // A new commit index alone is not worth a sync, because the node learns it again after a restart.
    const hardState =
      moved || (hasLogWork && current.commit !== this.handedHardState.commit) ? current : null
    if (!hasLogWork && hardState === null && this.replies.length === 0) return null

    this.lastToken += 1
    const work = log.unstable.take(log.lastIndex)
    log.unstable.issued(this.lastToken, nowTicks)
    if (hardState !== null) {
      this.handedHardState = hardState
      this.hardStatesInFlight.push({ token: this.lastToken, state: hardState })
    }
    const thenSend = this.replies
    this.replies = []
    this.install = null
    this.purgeTo = null
    return {
      token: this.lastToken,
      hardState,
      truncateAfter: work.truncateAfter,
      entries: log.range(work.first, log.lastIndex),
      install,
      purgeTo,
      thenSend,
    }
  }

  /** Records that a write and all earlier ones are durable. A repeated completion changes nothing. */
  completed(token: number): void {
    invariant(token <= this.lastToken, 'only a write that was asked for completes', { token })
    let first = this.hardStatesInFlight[0]
    while (first !== undefined && first.token <= token) {
      this.durableHardState = first.state
      this.hardStatesInFlight.shift()
      first = this.hardStatesInFlight[0]
    }
  }

  /** Returns `current` if it changed since the last call. */
  takeLeadership(current: Leadership): Leadership | null {
    const before = this.reportedLeadership
    if (
      before.role === current.role &&
      before.term === current.term &&
      before.leader === current.leader
    ) {
      return null
    }
    this.reportedLeadership = current
    return current
  }

  /** Returns `current` if it changed since the last call. */
  takeConfiguration(current: ConfigurationInForce): ConfigurationInForce | null {
    if (current === this.reportedConfiguration) return null
    this.reportedConfiguration = current
    return current
  }

  get hasEmptyQueues(): boolean {
    return (
      this.fetchSnapshot === null &&
      this.send.length === 0 &&
      this.proposals.length === 0 &&
      this.reads.length === 0 &&
      this.memberships.length === 0 &&
      this.trace.length === 0
    )
  }

  takeQueues(): {
    readonly send: readonly RequestMessage[]
    readonly proposals: readonly ProposalOutcome[]
    readonly reads: readonly ReadOutcome[]
    readonly memberships: readonly MembershipOutcome[]
    readonly fetchSnapshot: RaftOutput['fetchSnapshot']
    readonly trace: readonly TraceEvent[]
  } {
    const taken = {
      send: this.send,
      proposals: this.proposals,
      reads: this.reads,
      memberships: this.memberships,
      fetchSnapshot: this.fetchSnapshot,
      trace: this.trace,
    }
    this.send = []
    this.proposals = []
    this.reads = []
    this.memberships = []
    this.fetchSnapshot = null
    this.trace = []
    return taken
  }
}
