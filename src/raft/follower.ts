/** What a follower does with AppendEntries and heartbeats of its leader (3.5). */
import { invariant } from '../base/invariant.js'
import { commitTo } from './commit.js'
import { answer, trace, type Core } from './core.js'
import { decodeConfiguration } from './membership/configuration.js'
import { appendToLog, truncateLog } from './membership/in-force.js'
import { offerRest } from './rest.js'
import { becomeFollower, campaignInTurn, restartElectionTimer } from './roles.js'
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
  core.workedAtTicks = core.now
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
  // An entry beyond what this append covers may be a stale suffix of another leader.
  commitTo(core, logIndex(Math.min(message.commit, lastIndex)))
  reply(core, message, { kind: 'matched', matchIndex: lastIndex })
}

/**
 * The part of an append that lies after the own anchor. What lies before is committed, so every
 * leader holds the same (leader completeness, 3.6.3): null, when it is all of the append, and then
 * this node agrees with the leader up to the commit index.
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

/** Says where the logs may agree: the last own position of a term not above the one asked for. */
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

/** A late or repeated append removes nothing: only a differing term at an index does (3.5). */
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
  // Capped by what this leader has verified here: a wiped disk under an old id is no crash.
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

/** The leader of the current term has shown that the logs agree up to `index`. */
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
 * Entries follow prevIndex without a gap, in terms that never fall nor exceed the leader's, and
 * configurations can be read.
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
 * A message of this term's leader has come. Returns false when it must not be acknowledged: the
 * node distrusts this leader, or the message contradicts what is known of this term.
 */
export function followLeader(core: Core, leader: NodeId): boolean {
  const { distrusted } = core
  if (distrusted?.term === core.currentTerm && core.now < distrusted.untilTicks) {
    trace(core, 'Refused', { what: 'distrusted leader', from: leader })
    return false
  }
  // A node that led this term and stepped down follows nobody in it either.
  if (core.leaderOfTerm !== null && core.leaderOfTerm !== leader) {
    trace(core, 'Refused', { what: 'second leader of one term', from: leader })
    return false
  }
  core.leaderHeardAtTicks = core.now
  core.rest = null
  core.doubtEndsAtTicks = null
  if (core.leader === leader) restartElectionTimer(core)
  else becomeFollower(core, core.currentTerm, leader)
  return true
}

/**
 * While the leader was heard within the least election timeout, no vote and no pre-vote is given:
 * a node that comes back, or was removed, cannot disturb (4.2.3). A leader withholds as long as it
 * leads; check-quorum bounds that.
 */
export function withholdsVotes(core: Core): boolean {
  if (core.role.kind === 'leader') return true
  return core.leader !== null && silentTicks(core) < core.timing.electionTicksMin
}

/** A rest that this node has granted is no silence. */
function silentTicks(core: Core): number {
  return core.now - core.leaderHeardAtTicks - (core.rest?.graceTicks ?? 0)
}

/**
 * The leader is gone: its port refused a redial, or it was wanted and stayed silent. Forgetting it in
 * the same term ends the withholding too, else nobody would grant. A false alarm is harmless: the
 * others still hear the leader, and its next heartbeat restores it here. One leader of one term is
 * forgotten at most once in the least election timeout, so a flapping link makes no stream of pre-votes.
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
  campaignInTurn(core, peer)
  trace(core, 'ForgetLeader', { leader: peer, why })
}

export function tickDoubt(core: Core): void {
  if (core.doubtEndsAtTicks === null || core.now < core.doubtEndsAtTicks) return
  core.doubtEndsAtTicks = null
  if (core.leader !== null) forgetLeader(core, core.leader, 'silent')
}

/**
 * Nothing of this leader is acknowledged for two election timeouts. When a majority does the same,
 * the leader loses its quorum within the first of them; when it does not, the node goes back and
 * catches up, since a doubt that lasted the whole term would cost the cluster a member and could
 * never be dispelled. A node that still doubts then says so again. Returns whether there was a leader.
 */
export function distrustLeader(core: Core): boolean {
  if (core.role.kind !== 'follower' || core.role.leader === null) return false
  trace(core, 'ForgetLeader', { leader: core.role.leader, why: 'distrusted' })
  core.distrusted = {
    term: core.currentTerm,
    untilTicks: core.now + 2 * core.patienceTicks,
  }
  core.role = { kind: 'follower', leader: null }
  return true
}
