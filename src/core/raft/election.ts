/** Pre-vote (9.6), votes (3.4, 3.6.1) and check-quorum (6.2). */
import { answer, send, trace, type Core, type LeaderState } from './core.js'
import { withholdsVotes } from './follower.js'
import { mayCampaign } from './membership/in-force.js'
import { hasQuorum, voteResult } from './majority.js'
import { doubtLeader, graceTicksOf } from './rest.js'
import {
  becomeCandidate,
  becomeFollower,
  becomeLeader,
  becomePreCandidate,
  campaignAfterSplit,
  staggerCampaign,
  campaignSoon,
  restartElectionTimer,
} from './roles.js'
import {
  term,
  type NodeId,
  type PreVote,
  type PreVoteReply,
  type RaftTiming,
  type TimeoutNow,
  type Vote,
  type VoteReply,
} from './types.js'

/** Runs the election timer of a non-leader. A node that cannot or should not campaign restarts the timer. */
export function tickElection(core: Core): void {
  if (core.now - core.electionStartedAtTicks < core.electionTimeoutTicks) return
  if (!mayCampaign(core)) {
    forgetSilentLeader(core)
    restartElectionTimer(core)
  } else if (core.diskStalls() || yieldsToOthers(core)) {
    restartElectionTimer(core)
  } else {
    startPreVote(core)
  }
}

/**
 * A voter forgets its leader by campaigning. A learner has to do so explicitly: one that was removed without learning
 * of it would otherwise name that leader forever, and its peers would wait for it to catch up.
 */
function forgetSilentLeader(core: Core): void {
  if (core.role.kind !== 'follower' || core.role.leader === null) return
  trace(core, 'ForgetLeader', { leader: core.role.leader, why: 'silent' })
  core.role = { kind: 'follower', leader: null }
}

/**
 * Starts an early election, since all nodes may have started together. If there is a leader, its heartbeat arrives
 * during the initial wait, and a pre-vote would not disrupt it anyway.
 */
export function campaignAtStart(core: Core): void {
  const isUntouched = core.leaderOfTerm === null && core.currentTerm === core.options.hardState.term
  if (core.role.kind !== 'follower' || !isUntouched) return
  staggerCampaign(core, null)
  if (otherVoters(core).length > 0) core.electionStartedAtTicks += core.timing.refusalTicksMax
}

/** Steps down if a majority has not replied in time. */
export function checkQuorum(core: Core, leader: LeaderState): void {
  const isResponsive = (voter: NodeId) => {
    if (voter === core.id) return true
    const progress = leader.peers.get(voter)
    const replyTimeoutTicks = core.replyTimeoutTicks + graceTicksOf(core, leader, voter)
    return progress !== undefined && core.now - progress.lastReplyAtTicks <= replyTimeoutTicks
  }
  if (!hasQuorum(core.configurations.inForce.configuration, isResponsive)) {
    trace(core, 'Refused', { what: 'leading without a majority' })
    becomeFollower(core, core.currentTerm, null)
  }
}

export function startPreVote(core: Core): void {
  becomePreCandidate(core)
  for (const peer of otherVoters(core)) {
    send(core, {
      kind: 'preVote',
      from: core.id,
      to: peer,
      term: term(core.currentTerm + 1),
      lastIndex: core.log.lastIndex,
      lastTerm: core.log.lastTerm,
    })
  }
  countPreVotes(core)
}

/**
 * Requests votes once the candidate's term, vote and log are durable. Asking earlier would save one sync. But after a
 * crash in between, the node could campaign again in the same term with a shorter log, and count a vote that was
 * granted for the longer one.
 */
export function requestVotes(core: Core): void {
  const { role } = core
  const { term: durableTerm, votedFor } = core.output.durableHardState
  if (role.kind !== 'candidate' || role.asked) return
  if (durableTerm !== core.currentTerm || votedFor !== core.id) return
  role.asked = true
  for (const peer of otherVoters(core)) {
    send(core, {
      kind: 'vote',
      from: core.id,
      to: peer,
      term: core.currentTerm,
      lastIndex: core.log.lastIndex,
      lastTerm: core.log.lastTerm,
      transfer: role.transfer,
    })
  }
  role.votes.set(core.id, true)
  countVotes(core)
}

export function handlePreVote(core: Core, message: PreVote): void {
  const withheld = withholdsVotes(core)
  const upToDate = core.log.isUpToDate(message)
  const granted = !withheld && upToDate && message.term > core.currentTerm
  if (!granted) core.preVotesRefused += 1
  if (withheld && core.configurations.voters.includes(message.from)) {
    core.withheldFrom.set(message.from, core.now)
    // The sender may have noticed a dead leader first, through a waiting client, so doubt the leader too.
    doubtLeader(core)
  }
  answer(core, {
    kind: 'preVoteReply',
    from: core.id,
    to: message.from,
    // A rejection carries the current term, so that a sender with a stale term can catch up.
    term: granted ? message.term : core.currentTerm,
    granted,
  })
  // Neither node has a leader, and the sender's log is behind this one. Campaign without waiting for the timeout.
  const leaderless = core.role.kind === 'preCandidate' || core.role.kind === 'follower'
  if (!withheld && !upToDate && leaderless && core.leader === null) {
    core.isNeeded = true
    campaignSoon(core)
  }
}

export function handlePreVoteReply(core: Core, reply: PreVoteReply): void {
  if (core.role.kind !== 'preCandidate') return
  if (reply.granted && reply.term !== core.currentTerm + 1) return
  core.role.votes.set(reply.from, reply.granted)
  countPreVotes(core)
}

function countPreVotes(core: Core): void {
  if (core.role.kind !== 'preCandidate') return
  const result = voteResult(core.configurations.inForce.configuration, core.role.votes)
  if (result === 'won') becomeCandidate(core, false)
  if (result === 'lost') becomeFollower(core, core.currentTerm, null)
}

/** If the request has a higher term, raft.ts has already adopted it, unless this node withholds its vote. */
export function handleVote(core: Core, message: Vote): void {
  const free = core.votedFor === message.from || (core.votedFor === null && core.leader === null)
  const granted = message.term === core.currentTerm && free && core.log.isUpToDate(message)
  if (granted) {
    core.votedFor = message.from
    restartElectionTimer(core)
  }
  answer(core, {
    kind: 'voteReply',
    from: core.id,
    to: message.from,
    term: core.currentTerm,
    granted,
  })
  if (core.role.kind === 'candidate' && message.term === core.currentTerm) {
    campaignAfterSplit(core)
  }
}

/** A vote that arrives before the requests were sent belongs to another campaign and is ignored. */
export function handleVoteReply(core: Core, reply: VoteReply): void {
  if (core.role.kind !== 'candidate' || !core.role.asked) return
  core.role.votes.set(reply.from, reply.granted)
  countVotes(core)
}

function countVotes(core: Core): void {
  if (core.role.kind !== 'candidate') return
  const result = voteResult(core.configurations.inForce.configuration, core.role.votes)
  if (result === 'won') becomeLeader(core)
  if (result === 'lost') becomeFollower(core, core.currentTerm, null)
}

/** Starts an election at once and without pre-vote, because the leader is transferring leadership (3.10). */
export function handleTimeoutNow(core: Core, message: TimeoutNow): void {
  if (core.role.kind !== 'follower' || core.role.leader !== message.from) {
    trace(core, 'Refused', { what: 'handover by a node that does not lead', from: message.from })
    return
  }
  if (!mayCampaign(core)) {
    trace(core, 'Refused', { what: 'handover to no voter', from: message.from })
    return
  }
  becomeCandidate(core, true)
}

function otherVoters(core: Core): readonly NodeId[] {
  return core.configurations.voters.filter((voter) => voter !== core.id)
}

/**
 * Starts a leadership transfer (3.10) to `to`, or to the most up-to-date voter if `to` is null. The target must be
 * another voter. The transfer is part of the leader's role state and ends with the role.
 */
export function startTransfer(core: Core, to: NodeId | null): void {
  const { role } = core
  if (role.kind !== 'leader') {
    trace(core, 'Refused', { what: 'transfer by a node that does not lead' })
    return
  }
  const { voters } = core.configurations.inForce.configuration
  const target = to ?? mostUpToDateVoter(core, role)
  if (target === null || target === core.id || !voters.includes(target)) {
    trace(core, 'Refused', { what: 'transfer to no other voter', to })
    return
  }
  if (role.transfer?.target === target) return
  role.transfer = { target, startedAtTicks: core.now, sent: false }
  trace(core, 'TransferStart', { target })
  continueTransfer(core)
}

/** Sends TimeoutNow as soon as the target has the whole log. */
export function continueTransfer(core: Core): void {
  if (core.role.kind !== 'leader') return
  const { transfer, peers } = core.role
  if (transfer === null || transfer.sent) return
  if (peers.get(transfer.target)?.matchIndex !== core.log.lastIndex) return
  transfer.sent = true
  sendTimeoutNow(core, transfer.target)
}

export function sendTimeoutNow(core: Core, to: NodeId): void {
  const message: TimeoutNow = { kind: 'timeoutNow', from: core.id, to, term: core.currentTerm }
  send(core, message)
}

/** Aborts a transfer that has not finished within an election timeout. This node stays leader. */
export function tickTransfer(core: Core, leader: LeaderState): void {
  const { transfer } = leader
  if (transfer === null) return
  if (core.now - transfer.startedAtTicks < core.replyTimeoutTicks) return
  leader.transfer = null
  trace(core, 'TransferEnd', { target: transfer.target })
}

/** Returns the voter with the highest match index. Ties go to the most recent reply, which avoids dead peers. */
export function mostUpToDateVoter(core: Core, leader: LeaderState): NodeId | null {
  let best: NodeId | null = null
  for (const peer of core.configurations.inForce.configuration.voters) {
    const progress = leader.peers.get(peer)
    const bestProgress = best === null ? undefined : leader.peers.get(best)
    if (progress === undefined) continue
    if (
      bestProgress === undefined ||
      progress.matchIndex > bestProgress.matchIndex ||
      (progress.matchIndex === bestProgress.matchIndex &&
        progress.lastReplyAtTicks > bestProgress.lastReplyAtTicks)
    ) {
      best = peer
    }
  }
  return best
}

/** An unhealthy node lets other nodes campaign first, for at most this many election timeouts. */
const yieldedTimeouts = 3

/**
 * Adopts timing that the node derived from its own measurements. Nodes need not agree on timing, because safety depends
 * only on terms, votes and logs. Liveness needs two things: several heartbeats fit into the shortest timeout that any
 * node may use, and a node that gets none eventually campaigns.
 */
export function retime(core: Core, timing: RaftTiming): void {
  core.timing = timing
  if (core.role.kind !== 'leader' && core.electionTimeoutTicks >= timing.electionTicksMax) {
    const { electionStartedAtTicks } = core
    restartElectionTimer(core)
    // While the follower is idle, the timer's start lies in the future (rest.ts).
    core.electionStartedAtTicks = Math.max(core.now, electionStartedAtTicks)
  }
}

/** True if this unhealthy node lets others campaign first. It stops once a node with an older log has tried. */
function yieldsToOthers(core: Core): boolean {
  const { yields, electionTicksMax } = core.timing
  const leaderlessTicks = core.now - core.leaderContactAtTicks
  return yields && !core.isNeeded && leaderlessTicks < yieldedTimeouts * electionTicksMax
}
