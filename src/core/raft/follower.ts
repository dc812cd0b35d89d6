/** The follower's handling of AppendEntries and heartbeats (3.5). */
import { invariant } from '../../base/invariant.js'
import { commitTo } from './commit.js'
import { answer, trace, type Core } from './core.js'
import { decodeConfiguration } from './membership/configuration.js'
import { appendToLog, truncateLog } from './membership/in-force.js'
import { offerRest } from './rest.js'
import { becomeFollower, staggerCampaign, restartElectionTimer } from './roles.js'
import {
  logIndex,
  type Append,
  type AppendReply,
  type Heartbeat,
  type HeartbeatReply,
  type LogIndex,
  type NodeId,
} from './types.js'

export function handleAppend(core: Core, message: Append): void {
  if (!isWellFormed(message)) {
    trace(core, 'Refused', { what: 'append that no leader makes', from: message.from })
    return
  }
  if (!followLeader(core, message.from)) return
  core.lastActivityAtTicks = core.now
  const kept = afterAnchor(core, message)
  if (kept === null) {
    reply(core, message, { kind: 'matched', matchIndex: core.commitIndex })
    return
  }
  const { prevIndex, prevTerm, entries } = kept
  if (!core.log.matches({ index: prevIndex, term: prevTerm })) {
    rejectAppend(core, kept)
    return
  }
  takeEntries(core, kept)
  const lastIndex = logIndex(prevIndex + entries.length)
  verifyUpTo(core, lastIndex)
  // Entries after those of this append may be a stale suffix from another leader, so they are not committed.
  commitTo(core, logIndex(Math.min(message.commit, lastIndex)))
  reply(core, message, { kind: 'matched', matchIndex: lastIndex })
}

/**
 * Returns the part of an append after this log's anchor, or null if nothing is left. Earlier entries are committed, so
 * every leader has the same ones (Leader Completeness, 3.6.3). With null, the logs therefore match up to the commit
 * index.
 */
function afterAnchor(core: Core, message: Append): Append | null {
  const { anchor } = core.log
  const before = anchor.index - message.prevIndex
  if (before <= 0) return message
  const atAnchor = message.entries[before - 1]
  if (atAnchor === undefined) return null
  invariant(atAnchor.term === anchor.term, 'a committed entry is never overwritten', {
    node: core.id,
    index: anchor.index,
    commitIndex: core.commitIndex,
    ownTerm: anchor.term,
    leaderEntryTerm: atAnchor.term,
    leader: message.from,
    leaderTerm: message.term,
  })
  return {
    ...message,
    prevIndex: anchor.index,
    prevTerm: anchor.term,
    entries: message.entries.slice(before),
  }
}

/** Rejects with a hint where the logs may match: the last local position whose term is at most `prevTerm`. */
function rejectAppend(core: Core, message: Append): void {
  const { log } = core
  const hint = log.lastWithTermAtMost(message.prevIndex, message.prevTerm) ?? log.anchor
  reply(core, message, {
    kind: 'rejected',
    rejectedIndex: message.prevIndex,
    hintIndex: hint.index,
    hintTerm: hint.term,
  })
}

/** Appends the new entries. Only a term conflict truncates the log; a late or duplicate append never does (3.5). */
function takeEntries(core: Core, message: Append): void {
  const fresh = message.entries.findIndex((entry) => !core.log.matches(entry))
  if (fresh < 0) return
  const entries = message.entries.slice(fresh)
  const first = entries[0]
  if (first !== undefined && first.index <= core.log.lastIndex) {
    invariant(first.index > core.commitIndex, 'a committed entry is never overwritten', {
      node: core.id,
      index: first.index,
      commitIndex: core.commitIndex,
      ownTerm: core.log.termAt(first.index),
      leaderEntryTerm: first.term,
      leader: message.from,
      leaderTerm: message.term,
    })
    truncateLog(core, logIndex(first.index - 1))
    core.verifiedIndex = logIndex(Math.min(core.verifiedIndex, core.log.lastIndex))
  }
  appendToLog(core, entries)
}

export function handleHeartbeat(core: Core, message: Heartbeat): void {
  if (!followLeader(core, message.from)) return
  // Commit only what this leader has verified here. The disk may have been wiped while the node kept its id.
  const known = core.verifiedTerm === core.currentTerm ? core.verifiedIndex : core.commitIndex
  commitTo(core, logIndex(Math.min(message.commit, known)))
  const reply: HeartbeatReply = {
    kind: 'heartbeatReply',
    from: core.id,
    to: message.from,
    term: core.currentTerm,
    session: message.session,
    readToken: message.readToken,
  }
  const restTicks = offerRest(core, message)
  answer(core, restTicks === 0 ? reply : { ...reply, restTicks })
}

/** Records that the current leader's log matches this one up to `index`. */
function verifyUpTo(core: Core, index: LogIndex): void {
  if (core.verifiedTerm !== core.currentTerm) {
    core.verifiedTerm = core.currentTerm
    core.verifiedIndex = index
  } else if (index > core.verifiedIndex) {
    core.verifiedIndex = index
  }
}

function reply(core: Core, message: Append, result: AppendReply['result']): void {
  const reply: AppendReply = {
    kind: 'appendReply',
    from: core.id,
    to: message.from,
    term: core.currentTerm,
    session: message.session,
    result,
  }
  answer(core, reply)
}

/**
 * Checks that entries follow prevIndex without a gap, that their terms never decrease or exceed the leader's, and that
 * configuration entries can be decoded.
 */
function isWellFormed(message: Append): boolean {
  let { prevIndex: index, prevTerm: lastTerm } = message
  for (const entry of message.entries) {
    if (entry.index !== index + 1 || entry.term < lastTerm || entry.term > message.term) {
      return false
    }
    if (entry.kind === 'configuration' && decodeConfiguration(entry.payload) === null) return false
    index = entry.index
    lastTerm = entry.term
  }
  return lastTerm <= message.term
}

/**
 * Handles any message from the current term's leader. Returns false if the message must not be acknowledged, because
 * this node distrusts the leader or knows another leader for this term.
 */
export function followLeader(core: Core, leader: NodeId): boolean {
  const { distrusted } = core
  if (distrusted?.term === core.currentTerm && core.now < distrusted.untilTicks) {
    trace(core, 'Refused', { what: 'distrusted leader', from: leader })
    return false
  }
  // This also covers a node that led this term itself and stepped down.
  if (core.leaderOfTerm !== null && core.leaderOfTerm !== leader) {
    trace(core, 'Refused', { what: 'second leader of one term', from: leader })
    return false
  }
  core.leaderContactAtTicks = core.now
  core.rest = null
  core.doubtEndsAtTicks = null
  if (core.leader === leader) restartElectionTimer(core)
  else becomeFollower(core, core.currentTerm, leader)
  return true
}

/**
 * A node grants no vote or pre-vote within the minimum election timeout after a message from the leader. This stops
 * rejoining or removed nodes from disrupting the cluster (4.2.3). A leader never grants one; check-quorum bounds how
 * long that lasts.
 */
export function withholdsVotes(core: Core): boolean {
  if (core.role.kind === 'leader') return true
  return core.leader !== null && silentTicks(core) < core.timing.electionTicksMin
}

/** Ticks since the leader's last message, not counting the extra time that this idle follower allowed it. */
function silentTicks(core: Core): number {
  return core.now - core.leaderContactAtTicks - (core.rest?.graceTicks ?? 0)
}

/**
 * Forgets a leader that seems dead: its port refused a reconnect, or it stayed silent while a client waited. This also
 * ends vote withholding, so that an election can succeed. A false alarm is harmless: the other nodes still withhold
 * their votes, and the next heartbeat restores the leader here. The same leader is forgotten at most once per minimum
 * election timeout, so a flapping link cannot cause a flood of pre-votes.
 */
export function forgetLeader(core: Core, peer: NodeId, why: 'refused' | 'silent'): void {
  if (core.role.kind !== 'follower' || core.role.leader !== peer) return
  const last = core.forgotten
  if (
    last !== null &&
    last.leader === peer &&
    last.term === core.currentTerm &&
    core.now - last.atTicks < core.options.electionTicksMin
  ) {
    trace(core, 'Refused', { what: 'forgetting the leader again so soon', peer })
    return
  }
  core.forgotten = { leader: peer, term: core.currentTerm, atTicks: core.now }
  core.role = { kind: 'follower', leader: null }
  staggerCampaign(core, peer)
  trace(core, 'ForgetLeader', { leader: peer, why })
}

export function tickDoubt(core: Core): void {
  if (core.doubtEndsAtTicks === null || core.now < core.doubtEndsAtTicks) return
  core.doubtEndsAtTicks = null
  if (core.leader !== null) forgetLeader(core, core.leader, 'silent')
}

/**
 * Stops acknowledging the leader for two election timeouts. If a majority does the same, check-quorum deposes the
 * leader within the first. Otherwise this node follows it again and catches up, because distrust for the whole term
 * would cost the cluster a member with no way to recover. The caller repeats the event if the reason persists. Returns
 * false if there is no leader.
 */
export function distrustLeader(core: Core): boolean {
  if (core.role.kind !== 'follower' || core.role.leader === null) return false
  trace(core, 'ForgetLeader', { leader: core.role.leader, why: 'distrusted' })
  core.distrusted = {
    term: core.currentTerm,
    untilTicks: core.now + 2 * core.replyTimeoutTicks,
  }
  core.role = { kind: 'follower', leader: null }
  return true
}
