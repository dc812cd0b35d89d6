/**
 * Heartbeats on demand. While a cluster has nothing to do they are most of its cost, and nobody would gain by a
 * quick election; while a client waits, the election timeout is most of the outage.
 *
 * Rest: a follower without work says in its answer that the next heartbeat may come later, and waits that much
 * longer. The leader beats slowly only while every peer says so each time; an older build never does.
 *
 * Doubt: a follower that a client turns to ends its rest, and gives the leader a short time to be heard.
 *
 * Both only move timers, and the safety of Raft never depends on time.
 */
import { answer, type Core, type LeaderState } from './core.js'
import { mayCampaign } from './membership/in-force.js'
import type { Heartbeat, NodeId } from './types.js'

/** From one heartbeat of this leader to the next. */
export function beatTicks(core: Core, leader: LeaderState): number {
  let ticks = core.timing.restTicks
  for (const [peer, progress] of leader.peers) {
    const isCurrent = progress.kind === 'replicate' && progress.matchIndex === core.log.lastIndex
    const hasAnswered = progress.heardAtTicks >= leader.heartbeatAtTicks
    ticks = Math.min(ticks, isCurrent && hasAnswered ? (leader.rests.get(peer) ?? 0) : 0)
  }
  return Math.max(ticks, core.options.heartbeatTicks)
}

/** So much later than usual the next answer of this peer may come. */
export function graceTicksOf(core: Core, leader: LeaderState, peer: NodeId): number {
  const restTicks = Math.min(leader.rests.get(peer) ?? 0, core.options.electionTicksMin)
  return Math.max(0, restTicks - core.options.heartbeatTicks)
}

/** This heartbeat was followed. Returns how long the next one may take; 0: as usual. */
export function offerRest(core: Core, { session, readToken }: Heartbeat): number {
  if (readToken > 0) core.workedAtTicks = core.now
  const { restTicks } = core.timing
  const graceTicks = restTicks - core.options.heartbeatTicks
  if (graceTicks <= 0 || core.now - core.workedAtTicks < restTicks) return 0
  core.rest = { session, graceTicks, isEnded: false }
  core.electionStartedAtTicks += graceTicks
  return restTicks
}

/** By when the next word of the leader is owed. */
export function leaderOwesAtTicks(core: Core): number {
  return core.leaderHeardAtTicks + core.options.heartbeatTicks + (core.rest?.graceTicks ?? 0)
}

/** Somebody waits for the leader. Its next word ends the doubt (follower.ts). */
export function doubtLeader(core: Core): void {
  const { role, rest, timing } = core
  if (role.kind !== 'follower' || role.leader === null) return
  core.workedAtTicks = core.now
  if (rest?.isEnded === false) {
    core.rest = { ...rest, isEnded: true }
    const head = { from: core.id, to: role.leader, term: core.currentTerm }
    answer(core, { ...head, kind: 'heartbeatReply', session: rest.session, readToken: 0 })
  }
  if (timing.doubtTicks === 0 || !mayCampaign(core)) return
  const owedAtTicks = Math.max(core.now, core.leaderHeardAtTicks + core.options.heartbeatTicks)
  core.doubtEndsAtTicks ??= owedAtTicks + timing.doubtTicks
}
