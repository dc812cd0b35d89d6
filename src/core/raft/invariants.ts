/**
 * Executable safety invariants of one node: some hold in every state, others between an earlier and a later state. None
 * scans the log, so they can run after every step. Their descriptions are stable text. Modelled on LogCabin's
 * RaftConsensusInvariants and openraft's list.
 */
import { InvariantViolation } from '../../base/invariant.js'
import { isValidConfiguration, membersOf, votesIn } from './membership/configuration.js'
import { quorumValue, voteResult } from './majority.js'
import {
  term,
  type Configuration,
  type LogIndex,
  type NodeId,
  type PeerStatus,
  type RaftRole,
  type Term,
} from './types.js'

export interface RaftFacts {
  readonly id: NodeId
  /** The current and the committed configuration, with the indexes of their entries. */
  readonly configuration: Configuration
  readonly configurationIndex: LogIndex
  readonly committedConfiguration: Configuration
  readonly committedConfigurationIndex: LogIndex
  readonly role: RaftRole
  readonly term: Term
  readonly votedFor: NodeId | null
  readonly leader: NodeId | null
  /** The term and vote that are synced to disk. */
  readonly durableTerm: Term
  readonly durableVotedFor: NodeId | null
  /** Index of the latest synced snapshot, and the last compacted index. */
  readonly snapshotIndex: LogIndex
  readonly anchorIndex: LogIndex
  /** Index of the snapshot that is being restored, if any. */
  readonly restoringIndex: LogIndex | null
  /** The first index of each term in the log, ascending. The first run starts at the anchor. */
  readonly termRuns: readonly { readonly term: Term; readonly first: LogIndex }[]
  readonly lastIndex: LogIndex
  readonly durableIndex: LogIndex
  readonly commitIndex: LogIndex
  readonly applyingIndex: LogIndex
  readonly appliedIndex: LogIndex
  readonly applyingBytes: number
  /** The votes that a candidate has received. Its own is included once it is durable. */
  readonly grantedVotes: readonly NodeId[]
  /** Index of the no-op that started a leader's term. */
  readonly termStart: LogIndex | null
  readonly uncommittedBytes: number
  readonly peers: readonly PeerStatus[]
  readonly transferTarget: NodeId | null
  readonly lastReadToken: number
  readonly ackedReadToken: number
  readonly electionElapsedTicks: number
  readonly electionTimeoutTicks: number
  readonly electionTicksMax: number
}

export type PointCheck = readonly [sentence: string, holds: (at: RaftFacts) => boolean]
export type StepCheck = readonly [
  sentence: string,
  holds: (before: RaftFacts, after: RaftFacts) => boolean,
]

export const pointChecks: readonly PointCheck[] = [
  [
    'who campaigns is a voter, at least of the committed configuration',
    (at) =>
      !campaigns(at) ||
      votesIn(at.configuration, at.id) ||
      votesIn(at.committedConfiguration, at.id),
  ],
  ['the configuration in force is a sound one', (at) => isValidConfiguration(at.configuration)],
  [
    'the configuration in force is the committed one, or stands above the commit index',
    (at) =>
      at.configurationIndex === at.committedConfigurationIndex
        ? at.configuration === at.committedConfiguration
        : at.configurationIndex > at.commitIndex && at.configurationIndex <= at.lastIndex,
  ],
  [
    'the committed configuration is not above the commit index',
    (at) => at.committedConfigurationIndex <= at.commitIndex,
  ],
  [
    'terms in the log rise',
    (at) =>
      at.termRuns.every((run, position) => {
        const next = at.termRuns[position + 1]
        return next === undefined || (next.term > run.term && next.first > run.first)
      }),
  ],
  ['no entry is of a later term than the current one', (at) => termAt(at, at.lastIndex) <= at.term],
  ['the current term is never behind the disk', (at) => at.durableTerm <= at.term],
  ['applied <= applying', (at) => at.appliedIndex <= at.applyingIndex],
  ['applying <= commit', (at) => at.applyingIndex <= at.commitIndex],
  ['only what is durable here is applied', (at) => at.applyingIndex <= at.durableIndex],
  ['commit <= last', (at) => at.commitIndex <= at.lastIndex],
  ['durable <= last', (at) => at.durableIndex <= at.lastIndex],
  ['a snapshot covers what was purged', (at) => at.anchorIndex <= at.snapshotIndex],
  ['a snapshot holds only what is committed', (at) => at.snapshotIndex <= at.commitIndex],
  [
    'what was purged is applied, or a snapshot is being restored',
    (at) => at.anchorIndex <= Math.max(at.appliedIndex, at.restoringIndex ?? 0),
  ],
  [
    'bytes in flight are counted right',
    (at) =>
      at.applyingBytes >= 0 &&
      at.uncommittedBytes >= 0 &&
      (at.applyingIndex > at.appliedIndex || at.applyingBytes === 0) &&
      (at.lastIndex > at.commitIndex || at.uncommittedBytes === 0),
  ],
  [
    'who leads names itself the leader, and nobody else does',
    (at) => (at.role === 'leader') === (at.leader === at.id),
  ],
  ['a candidate knows no leader', (at) => !campaigns(at) || at.leader === null],
  [
    'who leads or is a candidate has voted for itself',
    (at) => (at.role !== 'leader' && at.role !== 'candidate') || at.votedFor === at.id,
  ],
  [
    'who leads has its own vote of this term on disk',
    (at) => at.role !== 'leader' || ownVoteIsDurable(at),
  ],
  [
    'no vote is counted before the own one is durable',
    (at) => at.grantedVotes.length === 0 || ownVoteIsDurable(at),
  ],
  ['a candidate with a majority leads', (at) => at.role !== 'candidate' || !hasWon(at)],
  [
    'a leader opened its term in its own log',
    (at) =>
      at.role !== 'leader' ||
      (at.termStart !== null && termAt(at, Math.max(at.termStart, at.anchorIndex)) === at.term),
  ],
  ['the commit index of a leader is as far as the quorum allows', leaderHasCommitted],
  ['only a leader follows the progress of others', (at) => hasPeersOfRole(at)],
  [
    'matchIndex < nextIndex <= last + 1',
    (at) =>
      at.peers.every(
        (peer) => peer.matchIndex < peer.nextIndex && peer.nextIndex <= at.lastIndex + 1,
      ),
  ],
  [
    'the window of a peer holds what lies between match and next',
    (at) =>
      at.peers.every(
        (peer) =>
          peer.inflightMessages <= Math.max(0, peer.nextIndex - 1 - peer.matchIndex) &&
          peer.inflightMessages > 0 === peer.inflightBytes > 0,
      ),
  ],
  [
    'leadership is handed only to another voter',
    (at) =>
      at.transferTarget === null ||
      (at.transferTarget !== at.id && at.configuration.voters.includes(at.transferTarget)),
  ],
  [
    'no read token is acknowledged before it is made',
    (at) => at.ackedReadToken <= at.lastReadToken,
  ],
  [
    'who does not lead has a timer within the election timeout',
    (at) =>
      at.role === 'leader' ||
      (at.electionElapsedTicks <= at.electionTimeoutTicks &&
        at.electionTimeoutTicks < at.electionTicksMax),
  ],
]

export const stepChecks: readonly StepCheck[] = [
  ['the term never goes back', (before, after) => before.term <= after.term],
  ['the durable term never goes back', (before, after) => before.durableTerm <= after.durableTerm],
  ['the commit index never goes back', (before, after) => before.commitIndex <= after.commitIndex],
  [
    'what is handed out for apply never goes back',
    (before, after) =>
      before.applyingIndex <= after.applyingIndex && before.appliedIndex <= after.appliedIndex,
  ],
  [
    'anchor and snapshot never go back',
    (before, after) =>
      before.anchorIndex <= after.anchorIndex && before.snapshotIndex <= after.snapshotIndex,
  ],
  [
    'the read token never goes back',
    (before, after) => before.lastReadToken <= after.lastReadToken,
  ],
  [
    'a vote is given once in a term',
    (before, after) =>
      before.term !== after.term || before.votedFor === null || before.votedFor === after.votedFor,
  ],
  [
    'a durable vote is not changed within its term',
    (before, after) =>
      before.durableTerm !== after.durableTerm ||
      before.durableVotedFor === null ||
      before.durableVotedFor === after.durableVotedFor,
  ],
  [
    'one term has one leader',
    (before, after) =>
      before.term !== after.term ||
      before.leader === null ||
      after.leader === null ||
      before.leader === after.leader,
  ],
  [
    'nobody leads a term that it did not campaign in',
    (before, after) =>
      after.role !== 'leader' ||
      before.term !== after.term ||
      before.role === 'leader' ||
      before.role === 'candidate',
  ],
  [
    'a leader only appends to its log',
    (before, after) =>
      after.role !== 'leader' ||
      before.role !== 'leader' ||
      before.term !== after.term ||
      (before.lastIndex <= after.lastIndex &&
        termAt(after, before.lastIndex) === termAt(before, before.lastIndex)),
  ],
  [
    'a committed entry never changes',
    (before, after) =>
      before.commitIndex < after.anchorIndex ||
      termAt(after, before.commitIndex) === termAt(before, before.commitIndex),
  ],
  [
    'a committed configuration is replaced by a later one only',
    (before, after) =>
      before.committedConfigurationIndex < after.committedConfigurationIndex ||
      (before.committedConfigurationIndex === after.committedConfigurationIndex &&
        before.committedConfiguration === after.committedConfiguration),
  ],
  [
    'a leader changes its configuration one step at a time',
    (before, after) =>
      before.role !== 'leader' ||
      after.role !== 'leader' ||
      before.term !== after.term ||
      before.configurationIndex === after.configurationIndex ||
      isOneStep(before.configuration, after.configuration),
  ],
  [
    'a campaign asks the voters of one configuration',
    (before, after) =>
      !campaigns(after) ||
      before.role !== after.role ||
      before.term !== after.term ||
      before.configurationIndex === after.configurationIndex,
  ],
  [
    'the known match of a session never goes back',
    (before, after) =>
      before.role !== 'leader' ||
      after.role !== 'leader' ||
      before.term !== after.term ||
      after.peers.every((peer) => {
        const old = before.peers.find(({ id }) => id === peer.id)
        // Only a new session resets the match index, and it resets it to 0.
        return old === undefined || peer.matchIndex >= old.matchIndex || peer.matchIndex === 0
      }),
  ],
]

/** Checks one node's states in order. A restarted node needs a new checker. */
export class InvariantChecker {
  private before: RaftFacts | null = null
  private leaderOfTerm: { readonly term: Term; readonly leader: NodeId } | null = null

  /** Throws InvariantViolation for the first invariant that does not hold. */
  check(at: RaftFacts): void {
    const { before } = this
    // This runs after every step, so error details are built only on failure.
    for (const [sentence, holds] of pointChecks) {
      if (!holds(at)) throw new InvariantViolation(sentence, { at })
    }
    if (before !== null) {
      for (const [sentence, holds] of stepChecks) {
        if (!holds(before, at)) throw new InvariantViolation(sentence, { before, at })
      }
    }
    this.rememberLeader(at)
    this.before = at
  }

  /** Checks that a term keeps its leader, even if the node forgot the leader in between. */
  private rememberLeader(at: RaftFacts): void {
    if (at.leader === null) return
    const known = this.leaderOfTerm
    if (known?.term !== at.term) this.leaderOfTerm = { term: at.term, leader: at.leader }
    else if (known.leader !== at.leader) {
      const sentence = 'one term has one leader, also after it was forgotten'
      throw new InvariantViolation(sentence, { known, at })
    }
  }
}

function campaigns(at: RaftFacts): boolean {
  return at.role === 'candidate' || at.role === 'preCandidate'
}

function ownVoteIsDurable(at: RaftFacts): boolean {
  return at.durableTerm === at.term && at.durableVotedFor === at.id
}

function hasPeersOfRole(at: RaftFacts): boolean {
  if (at.role !== 'leader') return at.peers.length === 0
  // The leader may track more peers than members, because it keeps departing nodes for a while.
  const isFollowed = (id: NodeId): boolean => at.peers.some((peer) => peer.id === id)
  return (
    !isFollowed(at.id) && membersOf(at.configuration).every((id) => id === at.id || isFollowed(id))
  )
}

/** Voters change only by entering or leaving a joint configuration (4.3). */
function isOneStep(before: Configuration, after: Configuration): boolean {
  if (before.outgoing.length > 0) {
    return after.outgoing.length === 0 && areSame(before.voters, after.voters)
  }
  return areSame(before.voters, after.outgoing.length > 0 ? after.outgoing : after.voters)
}

function areSame(some: readonly NodeId[], others: readonly NodeId[]): boolean {
  return some.length === others.length && some.every((id, at) => id === others[at])
}

function hasWon(at: RaftFacts): boolean {
  return voteResult(at.configuration, new Map(at.grantedVotes.map((id) => [id, true]))) === 'won'
}

function leaderHasCommitted(at: RaftFacts): boolean {
  if (at.role !== 'leader') return true
  const replicated = quorumValue(at.configuration, (voter) =>
    voter === at.id
      ? at.durableIndex
      : (at.peers.find((peer) => peer.id === voter)?.matchIndex ?? 0),
  )
  return replicated <= at.commitIndex || termAt(at, replicated) !== at.term
}

/** Returns 0 for index 0 and for an index outside the log. */
function termAt(at: RaftFacts, index: number): Term {
  if (index > at.lastIndex) return term(0)
  return at.termRuns.findLast((run) => run.first <= index)?.term ?? term(0)
}
