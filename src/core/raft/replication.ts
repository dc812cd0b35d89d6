/** The leader's side of log replication: proposals, appends and their replies (3.5). */
import { invariant } from '../../base/invariant.js'
import { advanceCommit } from './commit.js'
import { send, trace, type Core, type LeaderState } from './core.js'
import { entryBytes } from './log.js'
import type { Progress } from './progress.js'
import { offerSnapshot } from './snapshot.js'
import {
  logIndex,
  type Append,
  type AppendReply,
  type Heartbeat,
  type HeartbeatReply,
  type NodeId,
} from './types.js'

export function propose(core: Core, id: number, payload: Uint8Array): void {
  const refused = refusalOf(core, payload)
  if (refused !== null || core.role.kind !== 'leader') {
    core.proposalsRefused += 1
    const code = refused ?? 'NOT_LEADER'
    core.output.proposals.push({ id, kind: 'refused', code, leader: core.leader })
    trace(core, 'Refused', { what: 'proposal', code })
    return
  }
  const index = logIndex(core.log.lastIndex + 1)
  core.log.append([{ index, term: core.currentTerm, kind: 'command', payload }])
  core.role.uncommittedBytes += payload.length
  core.output.proposals.push({ id, kind: 'appended', index, term: core.currentTerm })
  trace(core, 'Replicate', { index })
}

function refusalOf(core: Core, payload: Uint8Array): 'NOT_LEADER' | 'BUSY' | null {
  if (core.role.kind !== 'leader') return 'NOT_LEADER'
  // A transfer ends soon, with or without success, and the client can then retry.
  if (core.role.transfer !== null) return 'BUSY'
  const { uncommittedBytes } = core.role
  const limit = core.options.limits.uncommittedBytesMax
  // A payload larger than the whole limit is accepted if nothing else is uncommitted.
  return uncommittedBytes > 0 && uncommittedBytes + payload.length > limit ? 'BUSY' : null
}

/** Sends each peer what it is due. This runs once per batch, so that proposals share messages. */
export function sendAppends(core: Core, leader: LeaderState): void {
  for (const [peer, progress] of leader.peers) {
    if (leader.heartbeatDue) sendHeartbeat(core, leader, peer, progress)
    while (progress.wantsAppend(core.log.lastIndex, core.commitIndex)) {
      const isFromDisk = core.log.isReleased(progress.nextIndex)
      if (progress.nextIndex > core.log.anchor.index) sendAppend(core, peer, progress)
      else needSnapshot(core, peer, progress)
      // Read from disk only once per batch. The peer's reply triggers the next read.
      if (isFromDisk) break
    }
    if (progress.offerDue) offerSnapshot(core, peer, progress)
  }
  leader.heartbeatDue = false
}

function needSnapshot(core: Core, peer: NodeId, progress: Progress): void {
  progress.needSnapshot(core.now)
  traceProgress(core, peer, progress)
}

function sendAppend(core: Core, peer: NodeId, progress: Progress): void {
  const prevIndex = logIndex(progress.nextIndex - 1)
  const prevTerm = core.log.termAt(prevIndex)
  invariant(prevTerm !== null, 'a leader has the entry before those it sends', { prevIndex })
  const { appendBytesMax } = core.options.limits
  const entries = progress.hasRoom() ? core.log.rangeWithin(progress.nextIndex, appendBytesMax) : []
  const message: Append = {
    kind: 'append',
    from: core.id,
    to: peer,
    term: core.currentTerm,
    session: progress.session,
    prevIndex,
    prevTerm,
    entries,
    commit: core.commitIndex,
  }
  progress.sent({
    lastIndex: logIndex(prevIndex + entries.length),
    bytes: entries.reduce((sum, entry) => sum + entryBytes(entry), 0),
    commit: core.commitIndex,
  })
  send(core, message)
}

function sendHeartbeat(core: Core, leader: LeaderState, peer: NodeId, progress: Progress): void {
  const message: Heartbeat = {
    kind: 'heartbeat',
    from: core.id,
    to: peer,
    term: core.currentTerm,
    session: progress.session,
    commit: logIndex(Math.min(progress.matchIndex, core.commitIndex)),
    readToken: leader.reads.tokenToSend,
  }
  send(core, message)
}

/** Records a reply and returns the peer's progress. Returns null for a reply from an old session. */
function answered(
  core: Core,
  leader: LeaderState,
  reply: { readonly from: NodeId; readonly session: number },
): Progress | null {
  const progress = leader.peers.get(reply.from)
  if (progress?.session !== reply.session) {
    trace(core, 'Refused', { what: 'answer of an old session', from: reply.from })
    return null
  }
  progress.lastReplyAtTicks = core.now
  leader.rests.delete(reply.from)
  return progress
}

export function handleAppendReply(core: Core, reply: AppendReply): void {
  if (core.role.kind !== 'leader') return
  const progress = answered(core, core.role, reply)
  if (progress === null) return
  const { result } = reply
  const before = progress.kind
  if (result.kind === 'matched') {
    if (result.matchIndex > core.log.lastIndex) {
      trace(core, 'Refused', { what: 'match beyond the log', from: reply.from })
      return
    }
    progress.matched(result.matchIndex, core.log.anchor.index)
    advanceCommit(core)
  } else {
    const fit = core.log.lastWithTermAtMost(result.hintIndex, result.hintTerm)
    // If no retained position can match, point before the anchor, so that the peer gets a snapshot.
    progress.rejected(result.rejectedIndex, fit?.index ?? logIndex(core.log.anchor.index - 1))
  }
  if (progress.kind !== before) traceProgress(core, reply.from, progress)
}

function traceProgress(core: Core, peer: NodeId, progress: Progress): void {
  const { kind, matchIndex, nextIndex } = progress
  trace(core, 'ProgressState', { peer, kind, matchIndex, nextIndex })
}

export function handleHeartbeatReply(core: Core, reply: HeartbeatReply): void {
  if (core.role.kind !== 'leader') return
  const progress = answered(core, core.role, reply)
  if (progress === null) return
  progress.heartbeatAnswered(core.now, core.options.electionTicksMax)
  if (reply.restTicks !== undefined) core.role.rests.set(reply.from, reply.restTicks)
  core.role.reads.acknowledge(reply.from, reply.readToken)
}
