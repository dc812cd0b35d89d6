/**
 * Adaptive heartbeats. In an idle cluster, heartbeats are most of the cost and a fast election helps no client. While a
 * client waits, the election timeout is most of the outage. Two mechanisms address this:
 *
 * - Rest: an idle follower offers a longer heartbeat interval in its reply, and extends its timeout to match. The
 *   leader slows down only while every peer makes that offer in every reply. Older builds never do.
 * - Doubt: when a client contacts a follower, the follower ends its rest and gives the leader a short deadline.
 *
 * Both only move timers, and Raft's safety does not depend on timing.
 */
import { answer, type Core, type LeaderState } from './core.js'
import { mayCampaign } from './membership/in-force.js'
import type { Heartbeat, NodeId } from './types.js'

export function heartbeatIntervalTicks(core: Core, leader: LeaderState): number {
  let ticks = core.timing.restTicks
  for (const [peer, progress] of leader.peers) {
    const isCurrent = progress.kind === 'replicate' && progress.matchIndex === core.log.lastIndex
    const hasAnswered = progress.lastReplyAtTicks >= leader.heartbeatAtTicks
    ticks = Math.min(ticks, isCurrent && hasAnswered ? (leader.rests.get(peer) ?? 0) : 0)
  }
  return Math.max(ticks, core.options.heartbeatTicks)
}

/** Returns how much later than usual this peer's next reply may arrive. */
export function graceTicksOf(core: Core, leader: LeaderState, peer: NodeId): number {
  const restTicks = Math.min(leader.rests.get(peer) ?? 0, core.options.electionTicksMin)
  return Math.max(0, restTicks - core.options.heartbeatTicks)
}

/** Starts a rest if the follower is idle. Returns the heartbeat interval to offer, or 0 for the usual one. */
export function offerRest(core: Core, { session, readToken }: Heartbeat): number {
  if (readToken > 0) core.lastActivityAtTicks = core.now
  const { restTicks } = core.timing
  const graceTicks = restTicks - core.options.heartbeatTicks
  if (graceTicks <= 0 || core.now - core.lastActivityAtTicks < restTicks) return 0
  core.rest = { session, graceTicks, isEnded: false }
  core.electionStartedAtTicks += graceTicks
  return restTicks
}

/** Returns the tick by which the leader's next heartbeat should arrive. */
export function heartbeatDeadlineTicks(core: Core): number {
  return core.leaderContactAtTicks + core.options.heartbeatTicks + (core.rest?.graceTicks ?? 0)
}

/** Ends the rest and sets a short deadline, because a client is waiting. Any message from the leader clears it. */
export function doubtLeader(core: Core): void {
  const { role, rest, timing } = core
  if (role.kind !== 'follower' || role.leader === null) return
  core.lastActivityAtTicks = core.now
  if (rest?.isEnded === false) {
    core.rest = { ...rest, isEnded: true }
    const head = { from: core.id, to: role.leader, term: core.currentTerm }
    answer(core, { ...head, kind: 'heartbeatReply', session: rest.session, readToken: 0 })
  }
  if (timing.doubtTicks === 0 || !mayCampaign(core)) return
  const dueAtTicks = Math.max(core.now, core.leaderContactAtTicks + core.options.heartbeatTicks)
  core.doubtEndsAtTicks ??= dueAtTicks + timing.doubtTicks
}
