import type { Reader, ReadMode } from '../../../core/approval/index.js'
import type { PathRange } from '../../../base/prefixes.js'
import type { NodeId } from '../../../core/raft/index.js'
import {
  type ReadFilter,
  type MachineReads,
  type MachineStatus,
  type Viewer,
} from '../../../domain/queries/index.js'
import type { WrittenPath } from '../../../core/state-machine/index.js'

export interface WatchBatch {
  /** Log index of the activation, or of the rollout stage that reached the reader. Resume after it. */
  readonly revision: number
  readonly at: number
  readonly changeId: string
  readonly written: readonly WrittenPath[]
  /** Set when an edge (a read-only cache) has switched to a restored cluster. The batch replaces all values. */
  readonly isRestore?: true
  /** Set by an edge for a change that it could not verify. Only the paths count, and only proven watches get it. */
  readonly isSkipped?: true
  /** Set by an edge for writes that it has got after later ones. `revision` is then the edge's latest. */
  readonly isLate?: true
}

export interface Subscription {
  close(): void
}

export interface WatchSubscription extends Subscription {
  /** Returns the revision up to which everything has been delivered, for progress messages. */
  delivered(): number
  /** True while earlier revisions are still being read. `delivered` cannot show that if a filter drops their batches. */
  isCatchingUp?(): boolean
}

export interface WatchRequest extends PathRange {
  /** Deliver activations after this revision. Default: from now on. */
  readonly afterRevision?: number
  /** The name that the watching service gives itself. */
  readonly consumer?: string
  /** How the watcher says that it reads. */
  readonly readMode?: string
  readonly mode?: ReadMode
  /** Selects the stage of a rollout. Absent for an anonymous reader. */
  readonly reader?: Reader
  /** If true, the watcher gets each step of a rollout, whomever it reaches. Edges ask for that. */
  readonly everyStage?: boolean
  /** If true, each activation is sent with its receipt. */
  readonly isProven?: boolean
}

export type ChangeFilter = Parameters<MachineReads['changes']>[0]

export type Consistency = 'linearizable' | 'local'

/** Queries on this node's applied state. */
export interface ConfigReads extends Pick<
  MachineReads,
  | 'get'
  | 'list'
  | 'history'
  | 'paths'
  | 'pathsOf'
  | 'revisions'
  | 'sealedPaths'
  | 'sealedNamesakes'
  | 'writtenTwins'
  | 'filterFor'
  | 'milestones'
  | 'changes'
  | 'live'
  | 'incidents'
  | 'incident'
  | 'healing'
  | 'preview'
  | 'hiddenInPreview'
  | 'touched'
  | 'change'
  | 'outline'
  | 'related'
  | 'firstWrites'
  | 'scanChanges'
  | 'isShortIdTaken'
  | 'search'
  | 'waiting'
  | 'steerable'
  | 'standingApprovals'
  | 'serviceList'
  | 'serviceDetail'
  | 'temporaryIds'
  | 'temporary'
  | 'pendingEnds'
  | 'rolloutWaits'
  | 'rollbacks'
  | 'timeline'
  | 'freezes'
  | 'keysOf'
  | 'delivered'
  | 'blockedByChecks'
> {
  /** Set for a caller who may list changes but not read values. Rows then have no line of difference. */
  readonly hidesValues?: true
  /** Set for a caller from whom past values may be withheld. */
  readonly seesWrite?: ReadFilter['seesWrite']
  status(): MachineStatus
}

/** The queries that an edge supports too. */
export type EntryReads = Pick<ConfigReads, 'get' | 'paths' | 'touched' | 'history'>

/**
 * How strongly a receipt is backed:
 * - `promised`: signed by this node alone, at once
 * - `certified`: cosigned by a quorum of the nodes
 * - `witnessed`: also cosigned by the external witnesses
 */
export type ServedReceiptLevel = 'promised' | 'certified' | 'witnessed'

/**
 * Synchronous reads of the local state, which may be stale. Used for access control. `filterFor` may return the same
 * object again only while the state is unchanged, because its answers are kept.
 */
export interface PresentState extends Pick<ConfigReads, 'get' | 'list' | 'filterFor'> {
  clusterId(): string
  revision(): number
}

export interface ReceiptOptions {
  readonly level: ServedReceiptLevel
  readonly consistency: Consistency
  /** Include the lineage (proof of keys and rules since genesis) even if not required. An edge serves what it has. */
  readonly lineage?: boolean
}

/** An answer may be given again as long as its version is the same. Two sources never share a version. */
export interface AnswerVersions {
  /** Viewers have the same version if the same rollouts have reached them. Null if the list must be read each time. */
  ofList(prefix: string, viewer: Viewer | undefined): string | null
  /** Changes with each stage or rollback of one of these changes, and with each write under /sys/. */
  ofReceipts(changeIds: readonly string[]): string
}

/** A source of configuration: a node, or an edge that follows one. */
export interface ConfigPort {
  readonly present: PresentState
  /** If absent, every answer is made afresh. */
  readonly versions?: AnswerVersions | undefined
  /** Like {@link NodePort.read}. An edge refuses linearizable reads with ASK_A_NODE. */
  read<T>(
    consistency: Consistency,
    query: (reads: EntryReads) => T,
  ): Promise<{ readonly value: T; readonly revision: number }>
  watch(request: WatchRequest, next: (batch: WatchBatch) => void): WatchSubscription
  receipt(changeId: string, options: ReceiptOptions): Promise<Uint8Array>
  readonly audit: Pick<AuditPort, 'checkpoint' | 'upToDate' | 'consistency'>
  status(): {
    readonly ready: boolean
    readonly machine: Pick<MachineStatus, 'appliedIndex'>
    readonly audit: Pick<AuditLogFacts, 'certified'> | null
  }
}

/** A node that has signed a different audit log than other nodes. */
export interface DifferingNode {
  readonly node: NodeId
  /** Size of the tree that differs. */
  readonly size: number
}

export interface AuditLogFacts {
  /** Leaves in the tree at the applied index. */
  readonly size: number
  /** Leaves that are durable in tiles. */
  readonly flushed: number
  /** Leaves still to be fetched from peers (`to` is exclusive); null if there are none. */
  readonly missing: { readonly from: number; readonly to: number } | null
  /** The latest tree that enough nodes have cosigned; null before the first. */
  readonly certified: {
    readonly size: number
    /** Age of the newest node cosignature, by this node's wall clock; null if none has a time. */
    readonly ageMs: number | null
  } | null
  /** Nodes whose log differs from this node's. If this node is outvoted, only this node. */
  readonly differing: readonly DifferingNode[]
}

/** Evidence that an external witness has cosigned a tree that contradicts this cluster. */
export interface WitnessAlarm {
  /** `roll-back`: a larger tree than the cluster has. `split-view`: a tree that is not a prefix of the cluster's. */
  readonly kind: 'roll-back' | 'split-view'
  readonly found: string
  /** This node's wall time, in milliseconds since the epoch. */
  readonly timeMs: number
  /** The checkpoint that was submitted, a signed note. */
  readonly own: string
  /** The witness's latest checkpoint, a signed note; null if it does not publish one. */
  readonly seen: string | null
}

export interface WitnessFacts {
  /** The name in the witness's key. */
  readonly name: string
  readonly url: string
  /** The last tree that it cosigned for this node. The age uses the time in the cosignature. */
  readonly cosigned: { readonly size: number; readonly ageMs: number } | null
  /** Why the last request failed; null if it succeeded. */
  readonly problem: string | null
  /** Kept until the process ends, whatever the witness answers later. */
  readonly alarm: WitnessAlarm | null
}

export interface AuditPort {
  /** Returns the latest certified checkpoint as a signed note, with any witness cosignatures; null before the first. */
  checkpoint(): string | null
  /** Resolves when that checkpoint covers everything applied so far, or after a second. */
  upToDate(): Promise<void>
  /** Returns the latest checkpoint that a majority of the witnesses has also cosigned; null before the first. */
  witnessed(): string | null
  /**
   * Returns a tile (hashes) or bundle (leaves) of the certified tree, a command's attachment, a piece of a snapshot
   * or the proof of the nodes, by its path under the log's prefix. Null if it does not exist or this node does not have it.
   */
  resource(path: string): Promise<Uint8Array | null>
  /** Bundles that end at or before this leaf may have been pruned. 0 if none are. */
  entriesFrom(): number
  /** Returns the consistency proof between two tree sizes (RFC 9162); null if this node cannot build it. */
  consistency(from: number, to: number): Promise<readonly Uint8Array[] | null>
}
