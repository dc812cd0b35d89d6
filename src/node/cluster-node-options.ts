/** What a node is made of. All of the world comes in here, so that a simulator can be the world. */
import type { Logger } from 'pino'
import type { Turns } from '../base/turns.js'
import type { Machine } from '../state-machine/index.js'
import type { ConfigurationInForce, NodeId, Raft } from '../raft/index.js'
import type { RiskReport, Subject } from '../risk/index.js'
import type { Signer, Verify } from '../signing/index.js'
import type {
  AuditLogStore,
  LogStore,
  PeerDiskRecord,
  SetBackRecord,
  SignedTreeStore,
  SnapshotStore,
  StateStore,
} from '../storage/index.js'
import type { AuditKeys } from './membership/identity.js'
import type { TimingBounds } from './health/elections.js'
import type {
  CertificateFacts,
  Clock,
  ClockTrust,
  Defer,
  PeerLink,
  PeerMember,
  Peers,
  Tracing,
} from './ports/index.js'
import type { FaultPoint } from './engine/rare-sites.js'
import type { AppliedSince, SnapshotThresholds } from './snapshots/snapshot-maker.js'
import type { WitnessLink } from './certification/witness-link.js'

export interface ClusterNodeOptions {
  readonly identity: {
    readonly nodeId: NodeId
    readonly clusterId: string
    readonly incarnation: string
  }
  readonly version: string
  readonly clientAddress: string
  readonly raft: Raft
  readonly machine: Machine
  readonly verify: Verify
  readonly logStore: LogStore
  readonly stateStore: StateStore
  /** Given its place. */
  readonly auditLog: AuditLogStore
  readonly signedTrees: SignedTreeStore
  readonly snapshotStore: SnapshotStore
  readonly snapshots: SnapshotThresholds
  /** What is applied beyond the newest snapshot. */
  readonly appliedBefore: AppliedSince
  /** The consensus configuration that was committed last, as of what is applied. */
  readonly committed: ConfigurationInForce
  readonly peers: Peers
  /** Members that genesis and this node's own configuration name. */
  readonly known: readonly PeerMember[]
  /** Addresses that this node dials instead of those that the cluster knows. */
  readonly addresses: Readonly<Record<NodeId, string>>
  readonly clock: Clock
  /** Of this clock. Absent: it is taken for right. */
  readonly clockTrust?: ClockTrust
  readonly defer: Defer
  /** Long work pauses by these. */
  readonly turns: Turns
  readonly log: Logger
  /** Absent: tracing is off. */
  readonly tracing?: Tracing
  /** Signs this node's stamps of log time. */
  readonly nodeKey: Signer
  /** Null: this node has none, and neither cosigns nor certifies the audit log. */
  readonly auditKeys: AuditKeys | null
  /** Signs reports on proposed changes while this node leads. Absent or null: it makes none. */
  readonly analyserKey?: Signer | null
  /** What is found in a change. */
  readonly assess: (subject: Subject) => Promise<RiskReport>
  readonly ticks: {
    readonly tickMs: number
    readonly heartbeatTicks: number
    readonly electionTicksMax: number
  }
  /** What the timing of elections may be adapted to. Absent: it stays as it is. */
  readonly pace?: TimingBounds
  readonly limits: {
    readonly commandsInFlightMax: number
    readonly watchersMax: number
    readonly keyBytesPerDay?: number
  }
  /** What this node knows of certificates, with those that its peers have shown. Absent: none are used. */
  readonly certificates?: (links: readonly PeerLink[]) => readonly CertificateFacts[]
  /** Members that ran on older copies of their disks when this node was last here, and who keeps them for it. */
  readonly setBackBefore?: readonly SetBackRecord[]
  readonly keepSetBack?: (members: readonly SetBackRecord[]) => void
  /** What the disks of the peers held, as an earlier process of this node heard last. */
  readonly peerDisksBefore?: readonly PeerDiskRecord[]
  readonly keepPeerDisks?: (disks: readonly PeerDiskRecord[]) => void
  /** External witnesses of the audit log. Absent: none. */
  readonly witnesses?: readonly WitnessLink[]
  /** Put commands into the log without looking at them: a cheating leader, for tests. */
  readonly admitForged: boolean
  /** The effective configuration, shown by status. */
  readonly configuration: Readonly<Record<string, unknown>>
  /** For a simulator: where something rare happens. Absent: nowhere. */
  readonly rare?: FaultPoint
  /** Called once when the node cannot go on; the process reports it and ends. */
  readonly failed: (thrown: unknown) => void
}
