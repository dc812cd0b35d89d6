/** What the transport needs to know, and what it starts from where nothing else is said. */
import type { PeerMember } from '../ports/index.js'
import type { NodeId } from '../../raft/index.js'
import type { OwnRun } from './one-identity.js'

export interface PeersOptions {
  readonly clusterId: string
  readonly nodeId: NodeId
  readonly incarnation: string
  readonly featureLevelMax: number
  /** host:port where this node serves clients; the others hand it on as a hint. */
  readonly clientAddress: string
  /** Where people find its web page; the pages of the others link to it. */
  readonly pageUrl?: string | undefined
  /** host:port to listen on. Port 0 takes a free one: {@link GrpcPeers.listeningPort} says which. */
  readonly listen: string
  /** All other nodes at the start, with the incarnations that genesis (or the log) knows. */
  readonly peers: readonly KnownPeer[]
  /** PEM. The certificate carries the DNS name `<nodeId>.node`. */
  readonly tls: PeerIdentity
  /** A stream that takes nothing for this long is closed. */
  readonly electionTimeoutMs: number
  /** Uniform in [0, 1). */
  readonly random: () => number
  readonly log?: TransportLog
  readonly timing?: Partial<TransportTiming>
  /** Absent: that of this process. */
  readonly process?: OwnRun
}

export type KnownPeer = PeerMember

/** Its fields are read again for each connection. */
export interface PeerIdentity {
  /** One CA or several. */
  readonly ca: string
  readonly certificate: string
  readonly key: string
  /** Calls back when the fields have changed; returns the end of that. Absent: they never do. */
  readonly onRenewed?: (listener: () => void) => () => void
}

/** What is said of oneself, and how it is proved. */
export type Speaker = Pick<
  PeersOptions,
  'clusterId' | 'nodeId' | 'incarnation' | 'featureLevelMax' | 'clientAddress' | 'pageUrl' | 'tls'
>

/** The part of a pino logger that the transport uses. */
interface TransportLog {
  info(facts: Readonly<Record<string, unknown>>, message: string): void
  warn(facts: Readonly<Record<string, unknown>>, message: string): void
}

export interface TransportTiming {
  /** TCP connect, and then TLS and Hello together, must be done within this time, both ways. */
  readonly helloTimeoutMs: number
  /**
   * The time for TLS and Hello doubles up to this with each attempt that fails: on machines with too much to
   * do they would else be cut off and begun again for ever, which is the dearest part of a connection.
   */
  readonly helloTimeoutMaxMs: number
  readonly backoffMinMs: number
  readonly backoffMaxMs: number
  /** HTTP/2 pings on a standing stream: how a host that vanished without a reset is noticed. */
  readonly keepaliveMs: number
  /** A node that is no member any more keeps its streams this long, to hear of it. */
  readonly removedGraceMs: number
  /** Who does not answer within this time when another process says that it is the same node is gone. */
  readonly rollCallMs: number
  /** So often a node looks who answers at its own address. */
  readonly ownAddressMs: number
  /** A fetch that brings nothing for this long is given up. */
  readonly fetchStallMs: number
}

export const defaultTiming: TransportTiming = {
  helloTimeoutMs: 2000,
  helloTimeoutMaxMs: 16_000,
  backoffMinMs: 10,
  backoffMaxMs: 1000,
  keepaliveMs: 2000,
  removedGraceMs: 2000,
  rollCallMs: 1000,
  ownAddressMs: 10_000,
  fetchStallMs: 5000,
}

/** The version of the peer protocol that this build speaks, as a range. 2: nodes tell their vitals. 3: and
 * how far their disks are. */
export const protocol = { min: 1, max: 3 } as const
