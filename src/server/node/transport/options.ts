import type { PeerMember } from '../ports/index.js'
import type { NodeId } from '../../../core/raft/index.js'
import type { OwnRun } from './one-identity.js'

export interface PeersOptions {
  readonly clusterId: string
  readonly nodeId: NodeId
  readonly incarnation: string
  readonly featureLevelMax: number
  /** This node's client address (host:port). Peers pass it on as the leader hint. */
  readonly clientAddress: string
  /** The URL of this node's web page. The other nodes' pages link to it. */
  readonly pageUrl?: string | undefined
  /** This node's build, which the other nodes' pages show. */
  readonly build?: { readonly version: string; readonly commit: string }
  /** host:port to listen on. Port 0 picks a free one; see {@link GrpcPeers.listeningPort}. */
  readonly listen: string
  /** The other nodes at startup, with their incarnations from genesis or the log. */
  readonly peers: readonly PeerMember[]
  /** PEM. The certificate carries the DNS name `<nodeId>.node`. */
  readonly tls: PeerIdentity
  /** A stream that accepts no data for this long is closed. */
  readonly electionTimeoutMs: number
  /** Uniform in [0, 1). */
  readonly random: () => number
  readonly log?: TransportLog
  readonly timing?: Partial<TransportTiming>
  /** Default: this process's identity. */
  readonly process?: OwnRun
}

/** TLS material in PEM. The fields are read again for each connection. */
export interface PeerIdentity {
  /** One CA or several. */
  readonly ca: string
  readonly certificate: string
  readonly key: string
  /** Subscribes to changes of the fields, and returns the unsubscribe function. Absent if they never change. */
  readonly onRenewed?: (listener: () => void) => () => void
}

export type CallerIdentity = Pick<
  PeersOptions,
  | 'clusterId'
  | 'nodeId'
  | 'incarnation'
  | 'featureLevelMax'
  | 'clientAddress'
  | 'pageUrl'
  | 'build'
  | 'tls'
>

interface TransportLog {
  info(facts: Readonly<Record<string, unknown>>, message: string): void
  warn(facts: Readonly<Record<string, unknown>>, message: string): void
}

export interface TransportTiming {
  /** Timeout for the TCP connect, and then for TLS and both Hellos together. */
  readonly helloTimeoutMs: number
  /**
   * The timeout for TLS and Hello doubles with each failed attempt, up to this. On overloaded machines the handshake,
   * the most expensive part of a connection, would otherwise restart forever.
   */
  readonly helloTimeoutMaxMs: number
  readonly backoffMinMs: number
  readonly backoffMaxMs: number
  /** Interval of HTTP/2 pings, which detect a host that vanished without a reset. */
  readonly keepaliveMs: number
  /** A removed node keeps its streams this long, so that it can learn of its removal. */
  readonly removedGraceMs: number
  /** A process that does not answer a roll call within this time is considered gone. */
  readonly rollCallMs: number
  /** How often a node checks which process answers at its own address. */
  readonly ownAddressMs: number
  /** A fetch that receives nothing for this long is abandoned. */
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

/** The peer protocol versions that this build supports. Version 5 adds logouts. */
export const protocol = { min: 1, max: 5 } as const

/** The oldest release whose nodes may be peers, and the highest feature level that it knows. */
export const oldestPeer = { version: '0.6', featureLevelMax: 18 } as const
