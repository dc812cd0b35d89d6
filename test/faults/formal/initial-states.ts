/**
 * Initial states of the search. From empty nodes, a few thousand states cover little more than the first election, so
 * searches also start from hard cases in the literature. Raft can reach each of them.
 */
import type { InitialState } from './model.js'

const fresh = { log: [], term: 0, votedFor: null }

export const initialStates: readonly InitialState[] = [
  { name: 'rest', nodes: [fresh, fresh, fresh] },
  {
    // Dissertation, figure 3.7 (c), with three nodes. `a` led term 2 and `b` led term 3, and neither replicated its
    // entry. `a` may be elected in term 4 and replicate the entry of term 2 to a majority, which must not commit it.
    name: 'figure-3.7',
    nodes: [
      { log: [1, 2], term: 3, votedFor: null },
      { log: [1, 3], term: 3, votedFor: 'b' },
      { log: [1], term: 3, votedFor: 'b' },
    ],
  },
  {
    // A candidate of term 2 has stored its own vote, and one other node has voted for it. No message is in flight.
    name: 'vote-on-its-way',
    nodes: [
      { log: [1], term: 2, votedFor: 'a' },
      { log: [1], term: 2, votedFor: 'a' },
      { log: [1], term: 1, votedFor: null },
    ],
  },
  {
    // Three logs that end in different terms, so that every pair conflicts.
    name: 'three-tails',
    nodes: [
      { log: [1, 1], term: 3, votedFor: null },
      { log: [1, 2], term: 3, votedFor: null },
      { log: [1, 3], term: 3, votedFor: 'c' },
    ],
  },
]
