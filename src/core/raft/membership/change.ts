/**
 * Membership changes on the leader. Every change of voters uses joint consensus (4.3), even for a single voter, so
 * there is only one code path to get right.
 */
import { advanceCommit } from '../commit.js'
import { trace, type Core, type LeaderState } from '../core.js'
import { mostUpToDateVoter, sendTimeoutNow } from '../election.js'
import { becomeFollower } from '../roles.js'
import {
  logIndex,
  type Configuration,
  type Event,
  type LogIndex,
  type MembershipOutcome,
  type NodeId,
} from '../types.js'
import { encodeConfiguration, isJoint, sorted, votesIn } from './configuration.js'
import {
  advanceCatchUps,
  appendToLog,
  everyoneHasCaughtUp,
  isResponsive,
  majorityIsResponsive,
} from './in-force.js'

type MembershipChange = Omit<Extract<Event, { kind: 'changeMembership' }>, 'kind'>
type Refusal = Pick<Extract<MembershipOutcome, { kind: 'refused' }>, 'code' | 'pendingIndex'>

export function changeMembership(core: Core, change: MembershipChange): void {
  const { id } = change
  const refusal = refusalOf(core, change)
  if (refusal !== null || core.role.kind !== 'leader') {
    const { code, pendingIndex } = refusal ?? { code: 'NOT_LEADER', pendingIndex: null }
    core.output.memberships.push({ id, kind: 'refused', code, leader: core.leader, pendingIndex })
    trace(core, 'Refused', { what: 'change of members', code })
    return
  }
  const { role } = core
  const current = core.configurations.inForce.configuration
  const next = firstStep(current, change, {
    keepsUp: (learner) => keepsUp(core, role, learner),
    majorityAnswers: majorityIsResponsive(core, role, change.voters),
  })
  const index = appendConfiguration(core, role, next)
  core.output.memberships.push({ id, kind: 'appended', index, term: core.currentTerm })
}

/**
 * Appends a configuration, which takes effect at once. It is exempt from `uncommittedBytesMax`, because the change may
 * be what allows the waiting entries to commit.
 */
function appendConfiguration(
  core: Core,
  leader: LeaderState,
  configuration: Configuration,
): LogIndex {
  const index = logIndex(core.log.lastIndex + 1)
  const payload = encodeConfiguration(configuration)
  leader.uncommittedBytes += payload.length
  trace(core, 'ChangeConf', { index, configuration })
  appendToLog(core, [{ index, term: core.currentTerm, kind: 'configuration', payload }])
  // A smaller set of voters may already have a majority for earlier entries.
  advanceCommit(core)
  return index
}

/** Returns C_old,new (4.3). Learners that the target does not promote stay learners. */
export function jointStep(current: Configuration, target: readonly NodeId[]): Configuration {
  return {
    voters: target,
    outgoing: current.voters,
    learners: current.learners.filter((id) => !target.includes(id)),
    target: null,
  }
}

/** Returns C_new of a joint configuration. */
export function finalStep(joint: Configuration): Configuration {
  return { ...joint, outgoing: [] }
}

/**
 * Returns the first configuration of a change. It is joint at once if all new voters are caught-up learners and a
 * majority of the new voters is reachable. Otherwise the switch could stall commits, so the new voters are added as
 * learners and the goal is recorded in `target`.
 */
export function firstStep(
  current: Configuration,
  target: { readonly voters: readonly NodeId[]; readonly learners: readonly NodeId[] },
  now: { readonly keepsUp: (learner: NodeId) => boolean; readonly majorityAnswers: boolean },
): Configuration {
  const voters = sorted(target.voters)
  const newcomers = voters.filter((id) => !current.voters.includes(id))
  const plain: Configuration = {
    voters: current.voters,
    outgoing: [],
    learners: sorted([...target.learners, ...newcomers]),
    target: voters,
  }
  if (newcomers.length === 0 && voters.length === current.voters.length) {
    return { ...plain, target: null }
  }
  const isReady = newcomers.every((id) => current.learners.includes(id) && now.keepsUp(id))
  return isReady && now.majorityAnswers ? jointStep(plain, voters) : plain
}

function refusalOf(core: Core, change: MembershipChange): Refusal | null {
  if (core.role.kind !== 'leader') return { code: 'NOT_LEADER', pendingIndex: null }
  if (core.role.transfer !== null) return { code: 'BUSY', pendingIndex: null }
  const ids = [...change.voters, ...change.learners]
  if (change.voters.length === 0 || new Set(ids).size !== ids.length || ids.includes('')) {
    return { code: 'INVALID', pendingIndex: null }
  }
  const { inForce, isCommitted } = core.configurations
  if (!isCommitted || isJoint(inForce.configuration)) {
    return { code: 'PENDING', pendingIndex: inForce.index }
  }
  // Until it commits an entry of its own term, a leader might build on a configuration that was replaced.
  if (core.commitIndex < core.role.termStart) return { code: 'PENDING', pendingIndex: null }
  if (change.basedOn !== null && change.basedOn !== inForce.index) {
    return { code: 'STALE', pendingIndex: null }
  }
  return null
}

/** Reports whether a learner replied recently, and either has the whole log or finished a fast round. */
function keepsUp(core: Core, leader: LeaderState, learner: NodeId): boolean {
  const progress = leader.peers.get(learner)
  if (progress === undefined || !isResponsive(core, progress)) return false
  return (
    progress.matchIndex === core.log.lastIndex || leader.catchUps.get(learner)?.caughtUp === true
  )
}

/**
 * Takes the next step of a membership change: enters the joint configuration when the target is ready, or leaves it.
 * The step is derived from the current configuration, so a new leader finishes what its predecessor began (4.3).
 * Nothing happens during a leadership transfer, or until that configuration and an entry of the current term are
 * committed.
 */
export function continueChange(core: Core, leader: LeaderState): void {
  advanceCatchUps(core, leader)
  if (leader.transfer !== null || !isSettled(core, leader)) return
  const { configuration } = core.configurations.inForce
  if (isJoint(configuration)) {
    appendConfiguration(core, leader, finalStep(configuration))
    return
  }
  const { target } = configuration
  if (target === null || !everyoneHasCaughtUp(leader)) return
  if (majorityIsResponsive(core, leader, target)) {
    appendConfiguration(core, leader, jointStep(configuration, target))
  }
}

/**
 * A leader that is no longer a voter keeps leading, without counting itself, until its removal is committed. Then it
 * transfers leadership to the most up-to-date voter and steps down (4.2.2).
 */
export function stepDownIfRemoved(core: Core, leader: LeaderState): void {
  if (!isSettled(core, leader)) return
  if (votesIn(core.configurations.inForce.configuration, core.id)) return
  const successor = mostUpToDateVoter(core, leader)
  if (successor !== null) sendTimeoutNow(core, successor)
  becomeFollower(core, core.currentTerm, null)
}

function isSettled(core: Core, leader: LeaderState): boolean {
  return core.configurations.isCommitted && core.commitIndex >= leader.termStart
}
