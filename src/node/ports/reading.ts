/** Types only: reading and following the configuration, on a node or an edge. */
import type { ChangeState, Reader } from '../../approval/index.js'
import type { NodeId } from '../../raft/index.js'
import type {
  ChangeSummary,
  Command,
  EntryView,
  HealingView,
  HistoryView,
  IncidentSummary,
  IncidentView,
  LiveChange,
  MachineReads,
  MachineStatus,
  Milestones,
  PreviewView,
  Viewer,
  WrittenPath,
} from '../../state-machine/index.js'

export interface WatchBatch {
  /** Log index of the activation, or of the later stage of it that reached the reader; resume after it. */
  readonly revision: number
  readonly at: number
  readonly changeId: string
  readonly written: readonly WrittenPath[]
  /** An edge has changed over to a restored cluster: this batch replaces all values. */
  readonly isRestore?: true
}

export interface Subscription {
  close(): void
}

export interface WatchSubscription extends Subscription {
  /** Everything up to this revision has been delivered: as far as a progress message may say. */
  delivered(): number
}

export interface WatchRequest {
  /** A path, or a prefix ending in `/` or equal to `/`: everything below it. */
  readonly prefix: string
  /** Deliver activations after this revision; absent: from now on. */
  readonly afterRevision?: number
  /** The service that reads it, as it calls itself. */
  readonly consumer?: string
  /** Absent: nobody in particular. */
  readonly reader?: Reader
  /** Each activation goes out with its receipt. */
  readonly isProven?: boolean
}

export interface ChangeFilter {
  readonly states?: readonly ChangeState[]
  /** Only changes that touch this path or something below it. */
  readonly prefix?: string
  readonly author?: string
  readonly idPrefix?: string
  readonly limit: number
  /** Newest first; continue below this log index of opening. */
  readonly before?: number
}

export type Consistency = 'linearizable' | 'local'

/** Reading happens on the applied state of this node, after a ReadIndex round if asked. */
export interface ConfigReads extends Pick<
  MachineReads,
  'paths' | 'touched' | 'change' | 'scanChanges' | 'search' | 'waiting' | 'rollbacks' | 'keysOf'
> {
  get(path: string, viewer?: Viewer): EntryView | undefined
  list(
    prefix: string,
    page: { readonly limit: number; readonly after?: string },
    viewer?: Viewer,
  ): readonly EntryView[]
  history(
    path: string,
    page: { readonly limit: number; readonly before?: number },
  ): readonly HistoryView[]
  /** What any of its revisions would write; none when it is not known. */
  pathsOf(changeId: string): readonly string[]
  /** Nothing when it is not known. */
  milestones(changeId: string): Milestones
  changes(filter: ChangeFilter): readonly ChangeSummary[]
  live(): readonly LiveChange[]
  incidents(page: { readonly limit: number; readonly before?: number }): readonly IncidentSummary[]
  healing(): HealingView
  incident(changeId: string): IncidentView | undefined
  preview(command: Command): PreviewView
  status(): MachineStatus
}

/** What an edge can answer too. */
export type EntryReads = Pick<ConfigReads, 'get' | 'paths' | 'touched' | 'history'>

/**
 * `promised`: this node gives its word, at once. `certified`: enough nodes have cosigned it. `witnessed`:
 * and the external witnesses.
 */
export type ReceiptLevel = 'promised' | 'certified' | 'witnessed'

/** What stands here at this very moment, whatever others have committed: for those who judge callers. */
export interface PresentState extends Pick<ConfigReads, 'get' | 'list'> {
  clusterId(): string
  /** What the change wrote; none when it is not known. */
  pathsOf(changeId: string): readonly string[]
}

export interface ReceiptOptions {
  readonly level: ReceiptLevel
  readonly consistency: Consistency
  /** Include the lineage even if the cluster does not require it. An edge serves what it has stored. */
  readonly lineage?: boolean
}

/** Who hands out configuration: a node, or an edge that follows one. */
export interface ConfigPort {
  readonly present: PresentState
  /** As {@link NodePort.read}; an edge refuses what is to be linearizable with ASK_A_NODE. */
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

/** A node that has signed another audit log than others have. */
export interface DifferingNode {
  readonly node: NodeId
  /** Leaves of the tree that differs. */
  readonly size: number
}

/** The audit log as this node holds it. */
export interface AuditLogFacts {
  /** Leaves in the tree, up to what is applied. */
  readonly size: number
  /** Leaves that are durable in tiles. */
  readonly flushed: number
  /** Leaves that are still to be fetched from the others, `to` not included; null when none are. */
  readonly missing: { readonly from: number; readonly to: number } | null
  /** The latest tree that enough nodes have cosigned; null before the first. */
  readonly certified: {
    readonly size: number
    /** Since the newest cosignature of a node, by this node's wall clock; null when none tells a time. */
    readonly ageMs: number | null
  } | null
  /** Whose log is not that of this node; this node itself when a majority is against it. */
  readonly differing: readonly DifferingNode[]
}

/** What an external witness has cosigned that contradicts this cluster. */
export interface WitnessAlarm {
  /**
   * `roll-back`: a larger tree than the cluster has. `split-view`: a tree that is not the beginning of
   * the cluster's.
   */
  readonly kind: 'roll-back' | 'split-view'
  readonly found: string
  /** By this node's wall clock, since the epoch. */
  readonly timeMs: number
  /** The checkpoint that was submitted, a signed note. */
  readonly own: string
  /** The checkpoint that the witness has cosigned last, a signed note; null when it does not show it. */
  readonly seen: string | null
}

/** An external witness as this node knows it. */
export interface WitnessFacts {
  /** Of its key. */
  readonly name: string
  readonly url: string
  /** What it cosigned last for this node, and how long ago by the time that it states. */
  readonly cosigned: { readonly size: number; readonly ageMs: number } | null
  /** Why it did not cosign when it was asked last; null when it did. */
  readonly problem: string | null
  /** Kept until the process ends, whatever the witness answers later. */
  readonly alarm: WitnessAlarm | null
}

/** What others read of the audit log. */
export interface AuditPort {
  /**
   * The latest certified checkpoint, a signed note, with what external witnesses have cosigned of it;
   * null before the first.
   */
  checkpoint(): string | null
  /** Resolves when that checkpoint covers what has happened so far, or after a second. */
  upToDate(): Promise<void>
  /** The latest that a majority of the external witnesses has cosigned too; null before the first. */
  witnessed(): string | null
  /**
   * A tile or bundle of the certified tree, a detached part or a piece of a snapshot, by its path below the prefix of the
   * log. Null when there is no such thing, or this node does not hold it.
   */
  resource(path: string): Promise<Uint8Array | null>
  /** Bundles that end there or below may have been removed for good; 0 when none are. */
  entriesFrom(): number
  /**
   * That the tree of `to` leaves continues that of `from` (RFC 9162). Null when this node cannot show it.
   */
  consistency(from: number, to: number): Promise<readonly Uint8Array[] | null>
}
