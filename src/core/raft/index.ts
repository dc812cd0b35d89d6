/**
 * The Raft core. It is pure and synchronous: events go in, and batches of effects come out.
 *
 * Section and figure numbers in this folder refer to D. Ongaro's dissertation, "Consensus: Bridging Theory and
 * Practice" (2014).
 */
export { Raft } from './raft.js'
export { logIndex, term } from './types.js'
export {
  configurationOf,
  decodeConfiguration,
  initialSnapshot,
  membersOf,
  origin,
} from './membership/configuration.js'
export type {
  Append,
  AppendReply,
  Configuration,
  ConfigurationInForce,
  Entry,
  EntryKind,
  Event,
  HardState,
  Leadership,
  LogAnchor,
  LogIndex,
  MembershipOutcome,
  Message,
  NodeId,
  RaftOutput,
  PeerStatus,
  PersistEffect,
  ProposalOutcome,
  RaftLimits,
  RaftOptions,
  RaftStatus,
  RaftTiming,
  ReadOutcome,
  ReplyMessage,
  RaftRole,
  SnapshotMeta,
  Term,
} from './types.js'

// The safety checks run in tests, and as a tripwire in production.
export { InvariantChecker } from './invariants.js'
export type { RaftFacts } from './invariants.js'
