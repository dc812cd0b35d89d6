/** The dependencies of a node. All I/O and time come in through here, so that a simulator can replace them. */
import type { Logger } from 'pino'
import type { afterEachIteration, TimeSlices } from '../../base/time-slices.js'
import type { Machine } from '../../domain/queries/index.js'
import type { ConfigurationInForce, NodeId, Raft } from '../../core/raft/index.js'
import type { RiskReport, Subject } from '../../domain/risk/index.js'
import type { Signer, Verify } from '../../core/signing/index.js'
import type {
  AuditLogStore,
  StoreIdentity,
  LogStore,
  PeerDiskRecord,
  SetBackRecord,
  SignedTreeStore,
  SnapshotStore,
  StateStore,
} from '../storage/index.js'
import type { CheckOptions } from './analysis/services/check-input.js'
import type { AuditKeys } from './membership/identity.js'
import type { TimingBounds } from './health/elections.js'
import type { UsualTripsOptions } from './health/usual-trips.js'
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

export interface ClusterNodeOptions extends UsualTripsOptions {
  readonly identity: StoreIdentity
  readonly version: string
  readonly clientAddress: string
  readonly raft: Raft
  readonly machine: Machine
  readonly verify: Verify
  readonly logStore: LogStore
  readonly stateStore: StateStore
  /** The audit log, already positioned to append after the leaves that the state machine has recorded. */
  readonly auditLog: AuditLogStore
  readonly signedTrees: SignedTreeStore
  readonly snapshotStore: SnapshotStore
  readonly snapshots: SnapshotThresholds
  /** Entries and bytes applied since the newest snapshot. */
  readonly appliedBefore: AppliedSince
  /** The committed Raft configuration at the applied index. */
  readonly committed: ConfigurationInForce
  readonly peers: Peers
  /** Members named by genesis and by this node's configuration. */
  readonly known: readonly PeerMember[]
  /** Addresses that this node dials instead of those recorded in the cluster. */
  readonly addresses: Readonly<Record<NodeId, string>>
  readonly clock: Clock
  /** The processor time that all threads of the process have used. A simulated node has none. */
  readonly processorMs?: () => number
  /** Tells whether `clock` can be trusted after a sudden jump. If absent, the clock is assumed to be right. */
  readonly clockTrust?: ClockTrust
  readonly defer: Defer
  readonly timeSlices: TimeSlices
  /** Absent in a simulated node, whose time slices take no time. */
  readonly afterEachIteration?: typeof afterEachIteration
  readonly log: Logger
  /** Absent when tracing is off. */
  readonly tracing?: Tracing
  /** Signs this node's clock readings, from which the cluster derives its agreed time (log time). */
  readonly nodeKey: Signer
  /** Null if this node has no audit keys. It then does not cosign the audit log. */
  readonly auditKeys: AuditKeys | null
  /** Signs risk reports while this node leads. Without a key it makes none. */
  readonly analyserKey?: Signer | null
  readonly assess: (subject: Subject) => Promise<RiskReport>
  /** Delivers many values off the event loop. Without it, only the new values of a large service are checked. */
  readonly performDryRun?: CheckOptions['runAside']
  readonly ticks: {
    readonly tickMs: number
    readonly heartbeatTicks: number
    readonly electionTicksMax: number
  }
  /** Bounds for adaptive election timing. If absent, the timing is fixed. */
  readonly pace?: TimingBounds
  readonly limits: {
    readonly commandsInFlightMax: number
    readonly watchersMax: number
    readonly keyBytesPerDay?: number
  }
  /** Describes this node's certificates and those that its peers presented. Absent without TLS. */
  readonly certificates?: (links: readonly PeerLink[]) => readonly CertificateFacts[]
  /** Members known to run on older copies of their disks, as saved by `keepSetBack` before this start. */
  readonly setBackBefore?: readonly SetBackRecord[]
  readonly keepSetBack?: (members: readonly SetBackRecord[]) => void
  /** The peers' last disk reports, as saved by `keepPeerDisks` before this start. */
  readonly peerDisksBefore?: readonly PeerDiskRecord[]
  readonly keepPeerDisks?: (disks: readonly PeerDiskRecord[]) => void
  /** True if `keepRemoved` was called before this start. */
  readonly wasRemoved?: boolean
  readonly keepRemoved?: () => void
  readonly witnesses?: readonly WitnessLink[]
  /** Appends commands without checking them. Tests use this to simulate a dishonest leader. */
  readonly admitForged: boolean
  readonly configuration: Readonly<Record<string, unknown>>
  /** Returns the settings that a new member takes over, with their secrets. */
  readonly settings?: () => Promise<Uint8Array>
  /** Fault injection for the simulator. */
  readonly rare?: FaultPoint
  /** Called once when the node cannot continue. The process reports the error and exits. */
  readonly failed: (thrown: unknown) => void
}
