import type { CertificateSummary } from '../../../base/certificates.js'
import type { CountersignError } from '../../../base/errors.js'
import type { PathRange } from '../../../base/prefixes.js'
import type { ReadMode } from '../../../core/approval/index.js'
import type { Message, NodeId } from '../../../core/raft/index.js'
import type {
  FetchAnswer,
  Frame,
  RestoreOutcome,
  RestoreNotice,
  Hello,
  FetchQuery,
  TransferOutcome,
} from '../../../wire/index.js'

export interface Clock {
  monotonicMs(): number
  /** Milliseconds since the epoch, for stamps, samples and comparisons with log time. May ignore a recent jump. */
  wallMs(): number
  /** Calls back once after `ms`. Returns a function that cancels the timer. */
  after(ms: number, callback: () => void): () => void
}

/** Calls back soon, but never synchronously: setImmediate, or a simulator's queue. */
export type Defer = (callback: () => void) => void

/** The jump guard of a node's wall clock (jump-guarded-clock.ts). */
export interface ClockTrust {
  facts(): OwnClockFacts
  /** Called with a log time that a majority has signed. */
  attested(ms: number): void
  /** The unguarded machine clock, for comparison with other nodes. */
  readonly machine: Clock
}

export interface OwnClockFacts {
  /** The size of the forward jump being ignored; 0 if there is none. */
  readonly wallAheadMs: number
  /** When the jump was first ignored, in guarded time; null if there is none. */
  readonly heldBackSince: number | null
}

export interface Random {
  /** Uniform in [0, 1). */
  next(): number
}

/** A service that watches configuration, under the name that it gave. */
export interface Consumer {
  readonly name: string
  /** A path, or a prefix that ends in `/`. */
  readonly prefix: string
}

/** A frame between nodes, excluding those that the transport handles itself. */
export type PeerFrame = Exclude<Frame, { readonly kind: 'hello' | 'rollCall' | 'present' }>

export type ControlFrame = Exclude<PeerFrame, { readonly kind: 'messages' }>

type Content<Kind extends Frame['kind']> = Omit<Extract<Frame, { readonly kind: Kind }>, 'kind'>

export interface PeerEvents {
  /** A frame from an authenticated peer, in the order sent. One frame holds the Raft messages of one output batch. */
  frame(from: NodeId, frame: PeerFrame): void
  /** The stream to this peer is open, which starts a new replication session. */
  connected(peer: NodeId, hello: PeerHello): void
  disconnected(peer: NodeId, why: CountersignError): void
  /** An unknown node was admitted and has announced its address. */
  introduced(peer: PeerMember): void
  /** The stream to this peer broke, and a plain TCP connection was then refused. */
  refused(peer: NodeId): void
  /**
   * Two processes run as one node, because its folder or machine was copied. `address` is that of the younger process
   * or, if this node is the copied one, that of the other process.
   */
  copySeen(copy: CopySeen): void
  /** This process is the younger of two with one identity, and must stop with NODE_COPIED. */
  displaced(why: CountersignError): void
  /** Serves a peer's fetch, at the peer's pace. Throws FETCH_GONE if this node does not have the data. */
  fetched(from: NodeId, query: FetchQuery): AsyncIterable<FetchAnswer>
  /** The peer says that this node was removed from the cluster. */
  removedBy(peer: NodeId): void
  /**
   * An operator with a member's key asks this node to transfer leadership; null means to the most up-to-date voter.
   * Rejects with INPUT_INVALID, TRANSFER_FAILED or NODE_STOPPING.
   */
  transferRequested(to: NodeId | null): Promise<LeaderInfo>
  /** A restored cluster presents the signed notice that this node was replaced. */
  restoreNoticeReceived(shown: RestoreNotice): RestoreOutcome
}

export interface CopySeen {
  readonly node: NodeId
  /** The address that the copy dials from or listens on. */
  readonly address: string
}

/** A sighting of a copy. It is remembered for a few minutes. */
export interface NodeCopy extends CopySeen {
  /** This node's wall time, in milliseconds since the epoch. */
  readonly seenMs: number
}

/** A node's root of the audit log at one size, signed with its two audit keys. */
export type SignedRoot = Content<'cosignature'>

/** A message signed by a node's analyser or detector, with the attachments that it names by digest. */
export type Statement = Content<'statement'>

/** Reports of replicas that one node passes to another, and the signers of those that it has turned away. */
export type PassedReports = Content<'reports'>

/** One kind of message between the nodes, for a part that starts after the node. */
interface PeerChannel<Sent> {
  ids(): readonly NodeId[]
  /** Returns false if it should be tried again later. */
  readonly send: (to: NodeId, content: Sent) => boolean
  /** Replaces the listener. */
  listen(listener: (from: NodeId, content: Sent) => void): void
}

export type PeerReports = PeerChannel<PassedReports>

/** What one node tells another about the webhook notices that need not be sent again. */
export type DeliveredNotices = Content<'delivered'>

export type PeerNotices = PeerChannel<DeliveredNotices>

/** What one node tells another about the sessions of the page that have ended early. */
export type ToldLogouts = Content<'logouts'>

export interface PeerLogouts extends PeerChannel<ToldLogouts> {
  /** True for a peer of 0.6, at which nobody can have logged out. */
  keepsNone(id: NodeId): boolean
}

export const knowsLogouts = (peer: Hello): boolean => peer.protocolMax >= 5

export type LeaderInfo = Omit<TransferOutcome, 'hello'>

export interface PeerMember {
  readonly id: NodeId
  /** host:port */
  readonly address: string
  readonly incarnation: string
}

/** The nodes that the transport dials and accepts. */
export interface KnownMembers {
  readonly members: readonly PeerMember[]
  /** Ids of removed nodes. Their streams are closed after a moment, and refused from then on. */
  readonly removed: readonly NodeId[]
  /** True if this node is not a member yet. */
  readonly joins: boolean
  /**
   * True if any node with a certificate of the cluster's CA is admitted. That is the case while this node is joining,
   * or has had no leader for so long that its member list may be stale.
   */
  readonly anyone: boolean
  /** This node's registered peer address (host:port); null if unknown. */
  readonly ownAddress: string | null
}

export type PeerHello = Hello

export interface PeerLink {
  readonly id: NodeId
  readonly address: string
  readonly connected: boolean
  readonly hello: PeerHello | null
  readonly lastError: string | null
  /** The host that the peer's inbound stream comes from; null if there is no such stream, absent if unknown. */
  readonly comesFrom?: string | null
  /** The certificate that the peer last presented, if any. */
  readonly certificate?: CertificateSummary | null
}

/** The peer transport. It sends each peer one frame per batch of Raft output, and its buffers are bounded. */
export interface Peers {
  start(events: PeerEvents): Promise<void>
  send(to: NodeId, messages: readonly Message[]): void
  /** Returns false if the peer is down or too old for the frame. A frame that is sent may still be dropped silently. */
  sendFrame(to: NodeId, frame: Exclude<ControlFrame, { readonly kind: 'reports' }>): boolean
  /** Returns false if the stream is busy. Reports for a peer that is down or too old for them are dropped. */
  sendReports(to: NodeId, passed: PassedReports): boolean
  /** Sets the nodes to dial and accept. May be called before `start`. */
  setMembers(known: KnownMembers): void
  /**
   * Fetches from a member over a separate connection, at the caller's pace. Throws UNREACHABLE, PEER_REFUSED,
   * FETCH_GONE or MALFORMED_REQUEST.
   */
  fetch(from: NodeId, query: FetchQuery): AsyncIterable<FetchAnswer>
  links(): readonly PeerLink[]
  /** Marks this process as stopping, so that its successor is not mistaken for a copy. */
  leave(): void
  stop(): Promise<void>
}

/** How a watcher says that it reads. */
export interface WatchMode extends PathRange {
  readonly mode?: ReadMode
}
