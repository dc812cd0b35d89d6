import { advanceCommit, applied, takeApply, takeRestore } from './commit.js'
import {
  compact,
  handleSnapshotOffer,
  snapshotFetched,
  snapshotSaved,
  snapshotServed,
} from './snapshot.js'
import { answer, Core, trace, traceMessage, type LeaderState } from './core.js'
import { ticksUntilDue } from './deadline.js'
import {
  requestVotes,
  campaignAtStart,
  checkQuorum,
  continueTransfer,
  handlePreVote,
  handlePreVoteReply,
  handleTimeoutNow,
  handleVote,
  handleVoteReply,
  retime,
  startPreVote,
  startTransfer,
  tickElection,
  tickTransfer,
} from './election.js'
import {
  distrustLeader,
  forgetLeader,
  handleAppend,
  handleHeartbeat,
  tickDoubt,
  withholdsVotes,
} from './follower.js'
import { changeMembership, continueChange, stepDownIfRemoved } from './membership/change.js'
import { dropDepartedPeers, mayCampaign } from './membership/in-force.js'
import { handleAppendReply, handleHeartbeatReply, propose, sendAppends } from './replication.js'
import { heartbeatIntervalTicks, doubtLeader } from './rest.js'
import { becomeFollower, restartElectionTimer } from './roles.js'
import { factsOf, statusOf } from './status.js'
import {
  logIndex,
  term,
  type Entry,
  type Event,
  type LogIndex,
  type Message,
  type RaftOutput,
  type RaftOptions,
  type RaftStatus,
  type ReplyMessage,
  type Term,
} from './types.js'
import type { RaftFacts } from './invariants.js'

/**
 * The largest accepted jump in term; no node misses a million elections. Without it, one message could raise every
 * node's term to 2^53 and leave no term for later elections.
 */
const termsAheadMax = 2 ** 20

/**
 * One Raft node as a deterministic state machine, without clock, disk or network.
 *
 * The caller passes a batch of events to `step`, then collects their effects with `takeOutput`. An InvariantViolation
 * means that the node's state is corrupt, and the process must exit.
 */
export class Raft {
  private readonly core: Core

  constructor(options: RaftOptions) {
    this.core = new Core(options)
    restartElectionTimer(this.core)
  }

  step(event: Event): void {
    const { core } = this
    switch (event.kind) {
      case 'tick':
        tick(core, event.ticks)
        return
      case 'receive':
        receive(core, event.message)
        return
      case 'propose':
        propose(core, event.id, event.payload)
        return
      case 'read':
        read(core, event.id)
        return
      case 'persisted':
        persisted(core, event.token)
        return
      case 'applied':
        applied(core, event.index)
        return
      case 'snapshotSaved':
        snapshotSaved(core, event.snapshot)
        return
      case 'snapshotFetched':
        snapshotFetched(core, event.snapshot)
        return
      case 'peerConnected':
        connected(core, event.peer)
        return
      case 'peerRefused':
        forgetLeader(core, event.peer, 'refused')
        // If this node is first in the campaign order, it starts without waiting for the next tick.
        if (core.role.kind !== 'leader') tickElection(core)
        return
      case 'leaderWanted':
        doubtLeader(core)
        return
      case 'votersPresent':
        campaignAtStart(core)
        return
      case 'transferLeadership':
        startTransfer(core, event.to)
        return
      case 'snapshotServed':
        snapshotServed(core, event)
        return
      case 'distrustLeader':
        if (distrustLeader(core) && mayCampaign(core)) startPreVote(core)
        return
      case 'retime':
        retime(core, event.timing)
        return
      case 'changeMembership':
        changeMembership(core, event)
        return
    }
  }

  /** Returns all effects since the last call, or null if there are none. */
  takeOutput(): RaftOutput | null {
    const { core } = this
    if (core.role.kind === 'leader') finishBatch(core, core.role)
    compact(core)
    core.log.release(core.appliedIndex, core.options.limits.appendBytesMax)
    const persist = core.output.takePersist(core.log, core.hardState(), core.now)
    const restore = takeRestore(core)
    const apply = takeApply(core)
    const leadership = core.output.takeLeadership(core.leadership())
    const configuration = core.output.takeConfiguration(core.configurations.inForce)
    const isEmpty =
      persist === null &&
      leadership === null &&
      configuration === null &&
      restore === null &&
      apply.length === 0 &&
      core.output.hasEmptyQueues
    // This is the common case on an idle node, where most batches are a single tick.
    if (isEmpty) return null
    const {
      send,
      proposals,
      reads,
      memberships,
      fetchSnapshot,
      trace: traced,
    } = core.output.takeQueues()
    // The fields are listed because V8 builds a slow object from a spread followed by more fields.
    return {
      send,
      persist,
      restore,
      apply,
      fetchSnapshot,
      proposals,
      reads,
      memberships,
      leadership,
      configuration,
      trace: traced,
    }
  }

  /** Returns how many ticks the caller may sleep if no event arrives. */
  ticksUntilDue(): number {
    return ticksUntilDue(this.core)
  }

  status(): RaftStatus {
    return statusOf(this.core)
  }

  /** Returns the durable entries from `first` that fit into `bytesMax`. Peers use them to repair their logs. */
  durableEntries(first: LogIndex, bytesMax: number): readonly Entry[] {
    const { log } = this.core
    if (first < log.firstIndex || first > log.durableIndex) return []
    return log.rangeWithin(first, bytesMax).filter(({ index }) => index <= log.durableIndex)
  }

  /** Returns null if the index is before the last compacted position, or beyond the log. */
  termAt(index: LogIndex): Term | null {
    return this.core.log.termAt(index)
  }

  facts(): RaftFacts {
    return factsOf(this.core)
  }
}

/** Builds the leader's messages, once per batch of events. */
function finishBatch(core: Core, leader: LeaderState): void {
  continueChange(core, leader)
  // The leader's commit index may be stale until its no-op is committed (6.4).
  if (core.commitIndex >= leader.termStart && leader.reads.open(core.commitIndex)) {
    leader.heartbeatDue = true
    trace(core, 'ReadToken', { token: leader.reads.latestToken })
  }
  leader.reads.confirm(core.configurations.inForce.configuration)
  for (const ready of leader.reads.takeReady(core.appliedIndex)) {
    core.output.reads.push({ id: ready.id, kind: 'ready', index: ready.index })
    trace(core, 'ReadReady', ready)
  }
  continueTransfer(core)
  sendAppends(core, leader)
  dropDepartedPeers(core, leader)
  stepDownIfRemoved(core, leader)
}

function tick(core: Core, ticks: number): void {
  core.now += ticks
  if (core.role.kind !== 'leader') {
    tickDoubt(core)
    tickElection(core)
    return
  }
  const leader = core.role
  tickTransfer(core, leader)
  if (core.now - leader.heartbeatAtTicks >= heartbeatIntervalTicks(core, leader)) {
    leader.heartbeatAtTicks = core.now
    leader.heartbeatDue = true
  }
  if (core.diskStalls()) {
    trace(core, 'Refused', { what: 'leading with a stalled disk' })
    becomeFollower(core, core.currentTerm, null)
    return
  }
  checkQuorum(core, leader)
}

function read(core: Core, id: number): void {
  if (core.role.kind === 'leader') core.role.reads.add(id)
  else core.output.reads.push({ id, kind: 'failed', leader: core.leader })
}

function persisted(core: Core, token: number): void {
  core.output.completed(token)
  core.log.unstable.completed(token)
  trace(core, 'Persisted', { token, durableIndex: core.log.durableIndex })
  requestVotes(core)
  advanceCommit(core)
}

function connected(core: Core, peer: string): void {
  if (core.role.kind !== 'leader') return
  const progress = core.role.peers.get(peer)
  if (progress === undefined) return
  core.lastSession += 1
  progress.startSession(core.lastSession)
}

function receive(core: Core, message: Message): void {
  traceMessage(core, 'Receive', message)
  if (message.to !== core.id || message.from === core.id || isReplyFromNonMember(core, message)) {
    trace(core, 'Refused', { what: 'message of no member', from: message.from, to: message.to })
    return
  }
  if (message.term - core.currentTerm > termsAheadMax) {
    trace(core, 'Refused', { what: 'term from nowhere', from: message.from, term: message.term })
    return
  }
  if (message.term > core.currentTerm && movesTerm(core, message)) {
    becomeFollower(core, message.term, null)
  }
  if (message.term < core.currentTerm && message.kind !== 'preVote') {
    replyToStaleTerm(core, message)
    return
  }
  dispatch(core, message)
}

/**
 * Replies count only if they come from a member. Requests are accepted from any node, because a node that is joining or
 * behind may not know its leader's configuration yet.
 */
function isReplyFromNonMember(core: Core, message: Message): boolean {
  switch (message.kind) {
    case 'preVoteReply':
    case 'voteReply':
      return !core.configurations.voters.includes(message.from)
    case 'appendReply':
    case 'heartbeatReply':
      return core.role.kind === 'leader'
        ? !core.role.peers.has(message.from)
        : !core.configurations.members.includes(message.from)
    default:
      return false
  }
}

/** A pre-vote and its grant carry the term of an election that has not started, so that term is not adopted. */
function movesTerm(core: Core, message: Message): boolean {
  switch (message.kind) {
    case 'preVote':
      return false
    case 'preVoteReply':
      return !message.granted
    case 'vote':
      return message.transfer || !withholdsVotes(core)
    default:
      return true
  }
}

/** Replies to a request from an older term with the current term, so that its sender does not stay stuck. */
function replyToStaleTerm(core: Core, message: Message): void {
  const head = { from: core.id, to: message.from, term: core.currentTerm }
  let reply: ReplyMessage
  switch (message.kind) {
    case 'vote':
      reply = { ...head, kind: 'voteReply', granted: false }
      break
    case 'append':
      reply = {
        ...head,
        kind: 'appendReply',
        session: message.session,
        result: {
          kind: 'rejected',
          rejectedIndex: message.prevIndex,
          hintIndex: logIndex(0),
          hintTerm: term(0),
        },
      }
      break
    case 'heartbeat':
    case 'snapshotOffer':
      reply = { ...head, kind: 'heartbeatReply', session: message.session, readToken: 0 }
      break
    default:
      return
  }
  answer(core, reply)
}

function dispatch(core: Core, message: Message): void {
  switch (message.kind) {
    case 'preVote':
      handlePreVote(core, message)
      return
    case 'preVoteReply':
      handlePreVoteReply(core, message)
      return
    case 'vote':
      handleVote(core, message)
      return
    case 'voteReply':
      handleVoteReply(core, message)
      return
    case 'append':
      handleAppend(core, message)
      return
    case 'appendReply':
      handleAppendReply(core, message)
      return
    case 'heartbeat':
      handleHeartbeat(core, message)
      return
    case 'heartbeatReply':
      handleHeartbeatReply(core, message)
      return
    case 'timeoutNow':
      handleTimeoutNow(core, message)
      return
    case 'snapshotOffer':
      handleSnapshotOffer(core, message)
      return
  }
}
