/**
 * Keeps the configuration in step with the log. An append, a truncation or a snapshot install can change it, and the
 * change takes effect at once, committed or not (4.1).
 */
import { trace, type CatchUp, type Core, type LeaderState } from '../core.js'
import { Progress } from '../progress.js'
import { hasQuorum } from '../majority.js'
import {
  logIndex,
  type CatchUpStatus,
  type Entry,
  type LogIndex,
  type NodeId,
  type SnapshotMeta,
} from '../types.js'
import { votesIn } from './configuration.js'

export function appendToLog(core: Core, entries: readonly Entry[]): void {
  core.log.append(entries)
  if (core.configurations.appended(entries)) onConfigurationChange(core)
}

export function truncateLog(core: Core, index: LogIndex): void {
  core.log.truncateAfter(index)
  if (core.configurations.truncatedAfter(index)) onConfigurationChange(core)
}

export function restoreConfiguration(core: Core, snapshot: SnapshotMeta): void {
  if (core.configurations.restored(snapshot)) onConfigurationChange(core)
}

/**
 * Learners and nodes that know they were removed never campaign. A node that loses its vote through an entry not known
 * to be committed still may. Its own vote does not count, but it may be the only node with that entry, and would then
 * deny its vote to every other candidate (4.2.2).
 */
export function mayCampaign(core: Core): boolean {
  const { inForce, committed } = core.configurations
  return votesIn(inForce.configuration, core.id) || votesIn(committed.configuration, core.id)
}

/** This is never called on a candidate, because an append or an install first makes it a follower. */
function onConfigurationChange(core: Core): void {
  const { configuration, index } = core.configurations.inForce
  trace(core, 'ApplyConfChange', { index, configuration })
  if (core.role.kind === 'leader') trackMembers(core, core.role)
}

/**
 * Gives every member a Progress. A removed node keeps its Progress for a while, so that it can learn of its removal and
 * not disrupt the cluster (4.2.3); it counts in no quorum. A node that is added again gets a new session, so its old
 * replies are ignored.
 */
export function trackMembers(core: Core, leader: LeaderState): void {
  const { members } = core.configurations
  for (const peer of members) {
    if (peer === core.id || (leader.peers.has(peer) && !leader.departing.has(peer))) continue
    core.lastSession += 1
    const nextIndex = logIndex(core.log.lastIndex + 1)
    const start = { nextIndex, session: core.lastSession, nowTicks: core.now }
    leader.peers.set(peer, new Progress(start, core.options.limits))
    leader.departing.delete(peer)
  }
  for (const peer of leader.peers.keys()) {
    if (!members.includes(peer)) leader.departing.add(peer)
  }
  leader.departureDeadlineTicks = null
  trackCatchUps(core, leader)
}

/**
 * Stops replicating to a removed node once it has been sent the commit of its removal. The node may be down or far
 * behind, so the leader gives up one election timeout after that commit.
 */
export function dropDepartedPeers(core: Core, leader: LeaderState): void {
  if (leader.departing.size === 0 || !core.configurations.isCommitted) return
  leader.departureDeadlineTicks ??= core.now + core.options.electionTicksMax
  const { index } = core.configurations.inForce
  for (const peer of leader.departing) {
    const progress = leader.peers.get(peer)
    const knowsRemoval =
      progress === undefined || Math.min(progress.matchIndex, progress.sentCommit) >= index
    if (knowsRemoval || core.now >= leader.departureDeadlineTicks) {
      leader.peers.delete(peer)
      leader.departing.delete(peer)
      leader.reads.forget(peer)
    }
  }
}

/** Returns the learners that the current `target` promotes to voters. */
function promotedOf(core: Core): readonly NodeId[] {
  const { voters, target } = core.configurations.inForce.configuration
  return (target ?? []).filter((id) => !voters.includes(id))
}

/**
 * Starts catch-up rounds (4.2.1) for the learners to be promoted, when the configuration or the leader changes. A round
 * ends when the learner has all entries that the leader had at its start. A round shorter than the minimum election
 * timeout shows that the learner keeps up: as a voter, it would delay commits less than an election does. The number of
 * rounds is unlimited. A slow learner stays a learner, and the status shows why.
 */
function trackCatchUps(core: Core, leader: LeaderState): void {
  const promoted = promotedOf(core)
  for (const id of leader.catchUps.keys()) {
    if (!promoted.includes(id)) leader.catchUps.delete(id)
  }
  for (const id of promoted) {
    if (!leader.catchUps.has(id)) leader.catchUps.set(id, startRound(core, 0))
  }
}

/** Ends the completed rounds. A learner that stops replying has to catch up again. */
export function advanceCatchUps(core: Core, leader: LeaderState): void {
  for (const [id, catchUp] of leader.catchUps) {
    const progress = leader.peers.get(id)
    if (progress === undefined) continue
    const isActive = isResponsive(core, progress)
    if (!isActive && catchUp.caughtUp) {
      leader.catchUps.set(id, startRound(core, catchUp.rounds))
    } else if (isActive && !catchUp.caughtUp && progress.matchIndex >= catchUp.roundEnd) {
      leader.catchUps.set(id, endRound(core, id, catchUp))
    }
  }
}

export function isResponsive(core: Core, progress: Progress): boolean {
  return core.now - progress.lastReplyAtTicks <= core.options.electionTicksMin
}

/**
 * Reports whether a majority of `voters` replied recently. A joint configuration cannot commit without that majority,
 * so the leader does not enter it before.
 */
export function majorityIsResponsive(
  core: Core,
  leader: LeaderState,
  voters: readonly NodeId[],
): boolean {
  return hasQuorum({ voters, outgoing: [] }, (id) => {
    const progress = leader.peers.get(id)
    return id === core.id || (progress !== undefined && isResponsive(core, progress))
  })
}

export function everyoneHasCaughtUp(leader: LeaderState): boolean {
  return [...leader.catchUps.values()].every(({ caughtUp }) => caughtUp)
}

function endRound(core: Core, id: NodeId, catchUp: CatchUp): CatchUp {
  const ticks = core.now - catchUp.roundStartedAtTicks
  const caughtUp = ticks < core.options.electionTicksMin
  const rounds = catchUp.rounds + 1
  trace(core, 'LearnerRound', { peer: id, rounds, ticks, caughtUp })
  return { ...startRound(core, rounds), caughtUp, lastRoundTicks: ticks }
}

function startRound(core: Core, rounds: number): CatchUp {
  const { lastIndex } = core.log
  return {
    rounds,
    caughtUp: false,
    roundEnd: lastIndex,
    roundStartedAtTicks: core.now,
    lastRoundTicks: null,
  }
}

/** Returns null unless the node is a learner that is to be promoted. */
export function catchUpStatus(core: Core, leader: LeaderState, id: NodeId): CatchUpStatus | null {
  const catchUp = leader.catchUps.get(id)
  const progress = leader.peers.get(id)
  if (catchUp === undefined || progress === undefined) return null
  const { rounds, caughtUp, lastRoundTicks } = catchUp
  const waitsFor = isResponsive(core, progress) ? promotionBlocker(core, leader, catchUp) : 'silent'
  const roundTicksMax = core.options.electionTicksMin
  return { rounds, caughtUp, lastRoundTicks, roundTicksMax, waitsFor }
}

/** Returns the first unmet condition for promotion, in the order that change.ts checks them. */
function promotionBlocker(
  core: Core,
  leader: LeaderState,
  { caughtUp, lastRoundTicks }: CatchUp,
): CatchUpStatus['waitsFor'] {
  if (!caughtUp) return lastRoundTicks === null ? 'round' : 'slow'
  if (!everyoneHasCaughtUp(leader)) return 'others'
  const { target } = core.configurations.inForce.configuration
  return target === null || majorityIsResponsive(core, leader, target) ? null : 'majority'
}
