/** Role transitions and the election timer. Other files send the messages that follow a transition. */
import { invariant } from '../../base/invariant.js'
import { trace, type Core, type LeaderState } from './core.js'
import { trackMembers } from './membership/in-force.js'
import { ReadQueue } from './read-index.js'
import { logIndex, term, type Entry, type NodeId, type Term } from './types.js'

/** Draws a new election timeout, uniform in [min, max) (3.4). */
export function restartElectionTimer(core: Core): void {
  const { electionTicksMin, electionTicksMax } = core.timing
  core.electionStartedAtTicks = core.now
  core.electionTimeoutTicks =
    electionTicksMin + Math.floor(core.options.random() * (electionTicksMax - electionTicksMin))
}

/** Starts an election after a random delay of up to refusalTicksMax, so that two nodes rarely collide. */
export function campaignSoon(core: Core): void {
  campaignWithin(core, core.timing.refusalTicksMax)
}

/**
 * Retries soon after meeting another candidate of the same term. The vote may be split, and if a voter is dead neither
 * candidate would learn that. The random range doubles with each split, so that distant nodes separate too, until the
 * ordinary timeout takes over.
 */
export function campaignAfterSplit(core: Core): void {
  core.splitsInRow += 1
  const rangeTicks = core.timing.refusalTicksMax * 2 ** core.splitsInRow
  if (rangeTicks < core.timing.electionTicksMin) campaignWithin(core, rangeTicks)
}

/**
 * Schedules this node's campaign by its position among the voters' ids, leaving out the `lost` leader. Turns are far
 * enough apart for the previous node to finish, and none is later than refusalTicksMax. Random delays would sometimes
 * collide, which costs another election. Viewstamped Replication also picks the next primary by a fixed order. Here the
 * order only decides which node tries first: a node with a longer log rejects it and campaigns itself.
 *
 * A peer whose pre-vote this node just rejected, while the leader still seemed alive, is now waiting for its timeout
 * and is skipped.
 */
export function staggerCampaign(core: Core, lost: NodeId | null): void {
  const { staggerTicks, refusalTicksMax } = core.timing
  const isOver = (id: NodeId): boolean => {
    const askedAtTicks = core.withheldFrom.get(id)
    return askedAtTicks !== undefined && core.now - askedAtTicks <= refusalTicksMax
  }
  const before = core.configurations.voters.filter(
    (id) => id < core.id && id !== lost && !isOver(id),
  )
  core.electionStartedAtTicks = core.now
  core.electionTimeoutTicks = Math.min(before.length * staggerTicks, refusalTicksMax)
}

function campaignWithin(core: Core, rangeTicks: number): void {
  core.electionStartedAtTicks = core.now
  core.electionTimeoutTicks = Math.floor(core.options.random() * (rangeTicks + 1))
}

export function becomeFollower(core: Core, newTerm: Term, leader: NodeId | null): void {
  invariant(newTerm >= core.currentTerm, 'the term never goes back', {
    newTerm,
    currentTerm: core.currentTerm,
  })
  failReads(core, leader)
  if (core.role.kind === 'leader') core.leaderContactAtTicks = core.now
  if (newTerm > core.currentTerm) {
    core.currentTerm = newTerm
    core.votedFor = null
    core.leaderOfTerm = null
    core.distrusted = null
  }
  core.role = { kind: 'follower', leader }
  core.leaderOfTerm ??= leader
  core.lastActivityAtTicks = core.now
  core.doubtEndsAtTicks = null
  if (leader !== null) {
    core.splitsInRow = 0
    core.isNeeded = false
  }
  restartElectionTimer(core)
  trace(core, 'BecomeFollower', { leader })
}

/** A pre-candidate checks whether it could win, without incrementing its term (9.6). */
export function becomePreCandidate(core: Core): void {
  core.role = { kind: 'preCandidate', votes: new Map([[core.id, true]]) }
  restartElectionTimer(core)
  trace(core, 'BecomePreCandidate')
}

/** The candidate votes for itself here, but counts that vote only once it is durable. */
export function becomeCandidate(core: Core, transfer: boolean): void {
  core.currentTerm = term(core.currentTerm + 1)
  core.votedFor = core.id
  core.leaderOfTerm = null
  core.distrusted = null
  core.role = { kind: 'candidate', votes: new Map(), transfer, asked: false }
  core.electionsStarted += 1
  restartElectionTimer(core)
  trace(core, 'BecomeCandidate')
}

/** Starts the term with a no-op, because entries of earlier terms are never committed by counting replicas (3.6.2). */
export function becomeLeader(core: Core): void {
  const { log } = core
  const noop: Entry = {
    index: logIndex(log.lastIndex + 1),
    term: core.currentTerm,
    kind: 'noop',
    payload: new Uint8Array(0),
  }
  const leader: LeaderState = {
    kind: 'leader',
    peers: new Map(),
    departing: new Set(),
    departureDeadlineTicks: null,
    catchUps: new Map(),
    reads: new ReadQueue(core.id, core.lastReadToken),
    termStart: noop.index,
    transfer: null,
    heartbeatAtTicks: core.now,
    heartbeatDue: false,
    rests: new Map(),
    uncommittedBytes: log.payloadBytes(core.commitIndex, log.lastIndex),
  }
  trackMembers(core, leader)
  log.append([noop])
  core.role = leader
  core.leaderOfTerm = core.id
  core.electionsWon += 1
  core.splitsInRow = 0
  core.isNeeded = false
  trace(core, 'BecomeLeader')
}

/** Fails the pending reads of a leader that steps down. Clients retry at the next leader. */
function failReads(core: Core, leader: NodeId | null): void {
  if (core.role.kind !== 'leader') return
  core.lastReadToken = core.role.reads.latestToken
  for (const id of core.role.reads.takeAll()) {
    core.output.reads.push({ id, kind: 'failed', leader })
  }
}
