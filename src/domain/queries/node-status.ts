/**
 * What a node says about itself. The package exports these types, and the compiler checks the messages of wire/ against
 * them.
 */
import type { ChangeState } from '../../core/approval/index.js'
import type { OngoingIncident } from './incidents/ongoing.js'
import type { RunningRollout, WaitingReview } from './views.js'

/** A node's status, as it sees it. */
export interface StatusView {
  readonly nodeId: string
  readonly incarnation: string
  readonly clusterId: string
  readonly clusterName: string
  readonly version: string
  /** The git commit of the node's build. */
  readonly commit?: string
  readonly ready: boolean
  readonly role: 'follower' | 'preCandidate' | 'candidate' | 'leader'
  readonly term: number
  readonly leaderId: string | null
  readonly leaderClientAddress: string | null
  readonly clientAddress: string
  readonly lastIndex: number
  readonly durableIndex: number
  readonly commitIndex: number
  readonly appliedIndex: number
  /** Equal on every node at an equal applied index. */
  readonly stateDigest: string
  /** The time that the nodes have agreed on in the log, in ms since the Unix epoch. */
  readonly logTime: number
  /** The node's wall time when it answered. */
  readonly wallTime?: number
  readonly featureLevel: number
  readonly voters: readonly string[]
  /** Empty unless the node is the leader. */
  readonly peers: readonly PeerStatusView[]
  readonly changesByState: Readonly<Partial<Record<ChangeState, number>>>
  /** How many of the ROLLED_BACK changes are temporary ones that have ended. Absent if none. */
  readonly endedChanges?: number
  readonly watchers: number
  /** Authenticated attempts that were refused and recorded. */
  readonly refusals: number
  /** Log entries that the leader should have refused ("noise", docs/reference/approval-model.md). */
  readonly noise: number
  /** The index that `/sys/cluster/noiseAcknowledged` has to name. */
  readonly lastNoiseIndex: number
  /** True if there is noise and all of it is acknowledged. */
  readonly noiseAcknowledged: boolean
  /** Index of the newest snapshot; 0 before the first. */
  readonly snapshotIndex: number
  /** First index that the log still holds. */
  readonly firstIndex: number
  /** The current Raft configuration. */
  readonly members: readonly MemberView[]
  readonly configurationIndex: number
  readonly configurationCommitted: boolean
  /** True if this node was removed from the cluster. */
  readonly removed: boolean
  /** Members that this node has no contact with. */
  readonly away: readonly string[]
  readonly diskStalled: boolean
  /** `state` completes a sentence that begins with the name. */
  readonly badSignals: readonly Readonly<{ name: string; state: string; since: number }>[]
  /** Isolated members vote and store entries, but do not lead or serve clients. */
  readonly isolated: readonly string[]
  /** Members that run on an older copy of their disk, until they are replaced. */
  readonly setBack: readonly SetBackMemberView[]
  /** Node ids under which two processes run. */
  readonly copies: readonly CopiedNodeView[]
  /** Why this leader is not advancing `logTime`; null if it is. */
  readonly timeHeldBack: string | null
  /** Members that have moved, and are not reachable at their registered address. */
  readonly misplaced: readonly {
    readonly nodeId: string
    /** The registered address (host:port). */
    readonly address: string
    /** The host that it connects from; null if the answering node does not know. */
    readonly from: string | null
  }[]
  /** Emergency changes that await ratification, most urgent first. */
  readonly unratified: readonly WaitingReview[]
  /** Staged changes that are rolling out, oldest first. */
  readonly rollouts: readonly RunningRollout[]
  /** The health of the members, as this node sees it. */
  readonly health: readonly NodeHealthView[]
  /** The clocks that this node knows, including its own. */
  readonly clocks: readonly NodeClockView[]
  /** Names the wrong clock and the remedy; null if none is known to be wrong. */
  readonly clockProblem: string | null
  /** The readers that cannot follow. Absent if there are none. */
  readonly readers?: readonly ReaderFinding[]
  /** The incidents that are not over. Absent if there are none. */
  readonly ongoingIncidents?: readonly OngoingIncident[]
  /** The disk, the backups and further warnings. */
  readonly maintenance?: MaintenanceView
  /** Null below the feature level that adds the audit log. */
  readonly auditLog: AuditLogStatusView | null
  /** The certificates of this node, the CA, and the peers seen so far. */
  readonly certificates: readonly CertificateView[]
}

interface CertificateView {
  readonly kind: 'ca' | 'node'
  /** The node's id, or `ca`. */
  readonly name: string
  /** Milliseconds since the Unix epoch. */
  readonly endsAtMs: number
  /** SHA-256 of the certificate, in hex. */
  readonly fingerprint: string
  /** Fingerprint of the issuing CA; null if unknown. */
  readonly issuer: string | null
  /** The remedy in a sentence, if the certificate has expired or expires soon. */
  readonly problem: string | null
}

interface SetBackMemberView {
  readonly nodeId: string
  /** The last index of its log before its disk was reverted to an older copy. */
  readonly hadIndex: number
  /** Wall time of the node that noticed it, in ms since the Unix epoch. */
  readonly noticed: number
}

interface CopiedNodeView {
  readonly nodeId: string
  /** The address of the younger process or, if the copied node itself answers, of the other process. */
  readonly address: string
}

export interface NodeHealthView {
  readonly nodeId: string
  /** From 0 (healthy) to 1 (unusable). */
  readonly score: number
  /** Later builds may add symptoms. */
  readonly symptoms: readonly string[]
  /** When this state began, by the answering node's clock. */
  readonly since: number
  readonly why: string
}

export interface NodeClockView {
  readonly nodeId: string
  /** Offset from the majority's clock, or from the answering node's if no majority agrees. Negative means behind. */
  readonly aheadMs: number
  /** The measurement error, in either direction. */
  readonly errorMs: number
  readonly isWrong: boolean
}

export interface AuditLogStatusView {
  /** The number of leaves at the applied index. */
  readonly size: number
  /** Size of the latest tree that enough nodes have cosigned; 0 before the first. */
  readonly certifiedSize: number
  /** Age of its newest cosignature, by the answering node's clock. */
  readonly certifiedAgeMs: number
  /** Nodes that have signed a different log than the answering node's. */
  readonly differing: readonly string[]
}

interface MemberView {
  readonly nodeId: string
  /** `outgoing` is a voter of the old configuration only, during joint consensus. */
  readonly role: 'voter' | 'outgoing' | 'learner'
  readonly address: string
}

export interface PeerStatusView {
  readonly nodeId: string
  readonly state: 'probe' | 'replicate' | 'snapshot'
  readonly matchIndex: number
  readonly nextIndex: number
  /** Entries of the leader's log that this peer is not known to hold. */
  readonly lag: number
  readonly silentMs: number
  readonly connected: boolean
  /** False for a learner. */
  readonly votes: boolean
  /** Catch-up rounds of a learner that is to be promoted. */
  readonly catchUpRounds: number
  /** Why the learner is not promoted yet; null if it is ready, or is not to be promoted. */
  readonly waitsFor: 'silent' | 'round' | 'slow' | 'others' | 'majority' | null
  /** Duration of the last catch-up round; 0 before the first ends. It must be below `roundMsMax`. */
  readonly lastRoundMs: number
  readonly roundMsMax: number
}

/** A reader that cannot follow. The fields are explained in audit.proto. */
export interface ReaderFinding {
  readonly kind: string
  readonly person?: string
  readonly name?: string
  readonly host?: string
  readonly through?: string
  readonly isEdge?: boolean
  readonly isFault?: boolean
  readonly units?: number
  readonly revision?: number
  readonly disk?: DiskUsage
  readonly prefix?: string
  readonly ca?: string
}

export interface DiskUsage {
  readonly usedBytes: number
  readonly freeBytes: number
  readonly usedInodes: number
  readonly freeInodes: number
}

/** What one person or service has reported of its backups. A time of 0 means never. */
export interface BackupRecord {
  readonly person: string
  readonly copiedAt: number
  readonly verifiedAt: number
  /** When `maxAgeMs` and `failure` were reported. */
  readonly reportedAt: number
  /** 0 without a schedule. */
  readonly maxAgeMs: number
  /** An error code, or empty. */
  readonly failure: string
}

export interface NodeWarning {
  readonly kind: string
  readonly subject: string
}

export interface MaintenanceView {
  readonly now: number
  readonly disk?: DiskUsage
  readonly backups: readonly BackupRecord[]
  readonly warnings: readonly NodeWarning[]
  readonly isExample: boolean
  /** The short id of the node's analyser key, or empty if it has none. */
  readonly analyser?: { readonly key: string }
  readonly protection?: ProtectionView
}

export interface ProtectionView {
  /** The node itself, and what its peers last said about themselves. */
  readonly nodes: readonly NodeProtection[]
  /** For the rules that let detectors roll a change back. */
  readonly rollbackNeeds: readonly RollbackNeed[]
  readonly isAutomationOff: boolean
}

export type DetectorState = 'acts' | 'watches' | 'unregistered' | 'no-key'

export interface NodeProtection {
  readonly nodeId: string
  readonly detector: DetectorState
  readonly hasAnalyser: boolean
  readonly settings: readonly GivenSetting[]
}

/** A key of node.json that differs from its default. Anybody may read it, so it has no value. */
export interface GivenSetting {
  readonly key: string
  /** For an entry of a list: the host of a webhook, the name of a witness, or the id of a source. Otherwise empty. */
  readonly item: string
}

/** The detectors of `count` of these nodes must agree. */
export interface RollbackNeed {
  readonly count: number
  readonly nodes: readonly string[]
}
