/**
 * Quorum arithmetic. Values are sorted on each call: with at most nine voters an incremental structure saves nothing,
 * and one has caused a safety bug in another Raft implementation.
 */
import type { Configuration, NodeId } from './types.js'

/** The voter sets that each need a majority. `outgoing` is empty unless the configuration is joint. */
export type VoterSets = Pick<Configuration, 'voters' | 'outgoing'>

export function majorityOf(voterCount: number): number {
  return Math.floor(voterCount / 2) + 1
}

/** Returns the highest value that a majority has reached. `values` has one value per voter. */
export function majorityValue(values: readonly number[]): number {
  const descending = [...values].sort((a, b) => b - a)
  return descending[majorityOf(values.length) - 1] ?? 0
}

/** Returns the highest value that a quorum has reached. Joint consensus needs a majority of both sets (4.3). */
export function quorumValue(voterSets: VoterSets, valueOf: (voter: NodeId) => number): number {
  const incoming = majorityValue(voterSets.voters.map(valueOf))
  if (voterSets.outgoing.length === 0) return incoming
  return Math.min(incoming, majorityValue(voterSets.outgoing.map(valueOf)))
}

export function hasQuorum(voterSets: VoterSets, holds: (voter: NodeId) => boolean): boolean {
  return quorumValue(voterSets, (voter) => (holds(voter) ? 1 : 0)) === 1
}

type VoteResult = 'won' | 'lost' | 'pending'

/**
 * Counts an election. Voters missing from `votes` are undecided, and non-voters are ignored. Under joint consensus the
 * candidate must win both sets, and loses if it loses either.
 */
export function voteResult(voterSets: VoterSets, votes: ReadonlyMap<NodeId, boolean>): VoteResult {
  if (hasQuorum(voterSets, (voter) => votes.get(voter) === true)) return 'won'
  return hasQuorum(voterSets, (voter) => votes.get(voter) !== false) ? 'pending' : 'lost'
}
