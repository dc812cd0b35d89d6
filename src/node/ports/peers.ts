/** Types only: clock, chance and the other nodes, as this node asks for them. */
import type { CertificateSummary } from '../../base/certificates.js'
import type { CountersignError } from '../../base/errors.js'
import type { Message, NodeId, Term } from '../../raft/index.js'
import type { Envelope } from '../../signing/index.js'
import type {
  FetchAnswer,
  Frame,
  RestoreOutcome,
  RestoreShown,
  Run,
  DiskReport,
  VitalsReport,
  Wanted,
} from '../../wire/index.js'

export interface Clock {
  /** Monotonic milliseconds; for ticks and timeouts. */
  monotonicMs(): number
  /**
   * Milliseconds since the epoch, as far as this node believes its wall clock; for stamps, samples
   * and what is compared with log time.
   */
  wallMs(): number
  /** Calls back once after `ms`; returns the cancel. */
  after(ms: number, callback: () => void): () => void
}

/** Calls back soon, never within the call: setImmediate, or a simulator's own queue. */
export type Defer = (callback: () => void) => void

/** How far the wall clock of a node is believed (jump-guarded-clock.ts). */
export interface ClockTrust {
  facts(): OwnClockFacts
  /** Log time has come so far. */
  attested(ms: number): void
  /** The clock of the machine as it is, to be compared with those of others. */
  readonly machine: Clock
}

export interface OwnClockFacts {
  /** How far the wall clock of the machine is ahead of the time that the node believes; else 0. */
  readonly wallAheadMs: number
  /** Since when it is held back, by the time that is believed; null: it is not. */
  readonly heldBackSince: number | null
}

export interface Random {
  /** Uniform in [0, 1). */
  next(): number
}

/** A service that follows its configuration, as it calls itself. */
export interface Consumer {
  readonly name: string
  /** A path, or everything below one that ends with `/`. */
  readonly prefix: string
}

/** What a node says to another one, after Hello; what the streams say to each other is not in it. */
export type PeerFrame = Exclude<Frame, { readonly kind: 'hello' | 'rollCall' | 'present' }>

export interface PeerEvents {
  /**
   * What a peer says, in the order in which it said it, its identity checked. One frame with messages of the
   * consensus core is what a drain of the peer made.
   */
  frame(from: NodeId, frame: PeerFrame): void
  /** Our stream to this peer stands: a new replication session. */
  connected(peer: NodeId, hello: PeerHello): void
  disconnected(peer: NodeId, why: CountersignError): void
  /** A node that is not known here was let in, and says where it is to be found. */
  introduced(peer: PeerMember): void
  /** Our stream broke and a plain TCP redial was refused. */
  refused(peer: NodeId): void
  /**
   * Two processes are one node: its folder or its machine was copied. The one at `address` is the younger, or, where
   * this node itself is meant, the other one.
   */
  copySeen(copy: CopySeen): void
  /** NODE_COPIED: this process is the younger one of two, and has to stop. */
  displaced(why: CountersignError): void
  /** The peer fetches something; it sets the pace. Throws FETCH_GONE when it is not held here. */
  fetched(from: NodeId, wanted: Wanted): AsyncIterable<FetchAnswer>
  /** The peer says that this node was removed from the cluster. */
  removedBy(peer: NodeId): void
  /**
   * A person who holds the key of a member asks this node to hand leadership over; null: to the
   * voter that is furthest. Rejects with INPUT_INVALID, TRANSFER_FAILED, NODE_STOPPING.
   */
  transferAsked(to: NodeId | null): Promise<LeaderKnown>
  /** A restored cluster says that this node was replaced, and by what people have signed. */
  restoreShown(shown: RestoreShown): RestoreOutcome
}

export interface CopySeen {
  readonly node: NodeId
  /** Where it dials from, or is found. */
  readonly address: string
}

/** The same, remembered for some minutes. */
export interface NodeCopy extends CopySeen {
  /** Since the epoch, by this node's wall clock. */
  readonly seenMs: number
}

/** The root of the audit log at one size as a node has made it, signed by its two keys for the log. */
export interface SignedRoot {
  /** Leaves. */
  readonly size: number
  readonly root: Uint8Array
  /** Time and signature: what follows the key id in a C2SP cosignature. */
  readonly signature: Uint8Array
  /** Of the checkpoint by the log key; null from a build that sends none. */
  readonly logSignature: Uint8Array | null
}

/** What a service has signed, with its detached parts. */
export interface Statement {
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
}

/** The answer to the wish for another leader. */
export interface LeaderKnown {
  /** This node led and was asked; false: ask the leader, if one is named. */
  readonly asked: boolean
  /** Who leads now; null when this node knows of nobody. */
  readonly leader: NodeId | null
  readonly term: Term
  /** host:port where peers find the leader. */
  readonly address: string | null
}

export interface PeerMember {
  readonly id: NodeId
  /** host:port */
  readonly address: string
  readonly incarnation: string
}

/** Who a node may talk to. */
export interface KnownMembers {
  readonly members: readonly PeerMember[]
  /** Used ids that are gone: their streams are closed after a moment, and refused from then on. */
  readonly removed: readonly NodeId[]
  /** This node is no member yet. */
  readonly joins: boolean
  /**
   * This node does not know the members, since it joins, or not those of today, since it has heard
   * no leader for long: it lets every node of the cluster CA in.
   */
  readonly anyone: boolean
  /** host:port where the others find this node; null while nobody has said so. */
  readonly ownAddress: string | null
}

export interface PeerHello {
  readonly clusterId: string
  readonly nodeId: NodeId
  readonly incarnation: string
  readonly protocolMin: number
  readonly protocolMax: number
  readonly featureLevelMax: number
  /** host:port where this node serves clients. */
  readonly clientAddress: string
  /** host:port where other nodes find this one; empty when it does not say so. */
  readonly peerAddress: string
  /** Where people find its web page; absent from older builds. */
  readonly pageUrl?: string
  /** The process that speaks; absent from older builds. */
  readonly run?: Run
}

export interface PeerLink {
  readonly id: NodeId
  readonly address: string
  readonly connected: boolean
  readonly hello: PeerHello | null
  readonly lastError: string | null
  /** Host from which its own stream to this node comes; null while there is none. Absent: not known. */
  readonly comesFrom?: string | null
  /** That the peer has shown last; null or absent: none yet. */
  readonly certificate?: CertificateSummary | null
}

/** The peer transport; one frame a drain and peer. Never buffers without bound. */
export interface Peers {
  start(events: PeerEvents): Promise<void>
  send(to: NodeId, messages: readonly Message[]): void
  /** Asks for a stamp of log time; only a peer whose log has reached `lastIndex` gives one. */
  requestStamp(to: NodeId, request: { readonly id: number; readonly lastIndex: number }): void
  sendStamp(to: NodeId, stamp: { readonly id: number; readonly envelope: Envelope }): void
  /** Asks for a cosignature of the audit log's tree with so many leaves. */
  requestCosignature(to: NodeId, size: number): void
  sendCosignature(to: NodeId, signed: SignedRoot): void
  /** May be lost without a word, all four. */
  sendVitals(to: NodeId, told: VitalsReport): void
  sendDiskReport(to: NodeId, stand: DiskReport): void
  sendConsumers(to: NodeId, consumers: readonly Consumer[]): void
  sendStatement(to: NodeId, statement: Statement): void
  /** Replaces who is dialled and let in; before `start` too. */
  setMembers(known: KnownMembers): void
  /**
   * Fetches from a member over a connection of its own, as fast as the caller takes it. Throws
   * UNREACHABLE, PEER_REFUSED, FETCH_GONE, MALFORMED_REQUEST.
   */
  fetch(from: NodeId, wanted: Wanted): AsyncIterable<FetchAnswer>
  links(): readonly PeerLink[]
  /** This process is on its way out: the next one of this node may take its place at any time. */
  leave(): void
  stop(): Promise<void>
}
