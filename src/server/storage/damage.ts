import type { Entry, LogIndex, Term } from '../../core/raft/index.js'
import type { Anchor, ChainPoint, GuardRecord, StoreIdentity } from './record.js'
import type { SnapshotInfo, SnapshotStore } from './snapshots/snapshot-store.js'

export interface Damage {
  readonly file: string
  /** A readable name of the record: `entries 4 to 9`, `hard state`. */
  readonly key: string
  /** The rest of a sentence that starts with the file and the key: `does not match its digest`. */
  readonly problem: string
  /** The affected entries, both ends inclusive. Null if no entry is affected. */
  readonly range: IndexRange | null
}

export interface IndexRange {
  readonly from: number
  readonly to: number
}

/** An entry that matches its own digest. Only its chain value shows whether it belongs at its index. */
export interface SoundEntry {
  readonly entry: Entry
  readonly digest: Buffer
  readonly chain: Buffer
}

/** The intact parts of a damaged log, and the log end that a repair has to restore. */
export interface LogRemains {
  /** Null if the anchor is lost. */
  readonly anchor: Anchor | null
  readonly entries: ReadonlyMap<number, SoundEntry>
  /** The last log end that this node may have acknowledged, from the guard file or a newer, intact hard state. */
  readonly end: ChainPoint
  /** A lower bound on this node's commit index. Entries up to it are the same on all nodes. */
  readonly commit: number
  /**
   * True if the latest hard state is intact and the only damage is one run of entries at the end. Only then are the
   * earlier entries known to be this node's log.
   */
  readonly isTailOnly: boolean
  /** At least the guard's term. */
  readonly term: number
  readonly votedFor: string | null
}

export interface DamageReport {
  readonly directory: string
  readonly identity: StoreIdentity
  /** Never empty. */
  readonly damages: readonly Damage[]
  readonly guard: GuardRecord
  readonly remains: LogRemains
  /** The runs of entries whose digests and chain values match. */
  readonly sound: readonly (IndexRange & { readonly chain: string })[]
  /** The intact snapshots. A repair stores a fetched snapshot here. */
  readonly snapshots: SnapshotStore
}

/** Returns an intact entry for a peer that is repairing too, or null if this node cannot verify the entry. */
export function soundEntry(report: DamageReport, index: LogIndex): Entry | null {
  const isSound = report.sound.some(({ from, to }) => from <= index && index <= to)
  return isSound ? (report.remains.entries.get(index)?.entry ?? null) : null
}

/** Tells a peer whether this node holds an entry. It never denies it, because the entry may have been lost. */
export function holdingWithDamage(
  report: DamageReport,
  index: LogIndex,
  term: Term | null,
): 'held' | 'unknown' {
  const entry = soundEntry(report, index)
  return entry !== null && (term === null || entry.term === term) ? 'held' : 'unknown'
}

/** The data that a repair (repair.ts) requests from the other nodes. */
export interface RepairSources {
  /**
   * Yields each peer's entries in the range, in order, with gaps where that peer is damaged too. Peers are queried one
   * at a time until the chain is complete.
   */
  entries(from: LogIndex, to: LogIndex): AsyncIterable<readonly Entry[]>
  /** Fetches a snapshot at or above `minIndex` into the store. Returns null if no peer has one at the moment. */
  snapshot(minIndex: LogIndex, into: SnapshotStore): Promise<SnapshotInfo | null>
  /**
   * Returns true if every other member confirms that it never held an entry with this index and term (with any term, if
   * `term` is null). A majority is not enough, because a silent member may be the leader that counted this node's
   * acknowledgement. A node that is damaged or has compacted that index must not confirm.
   */
  neverHeld(index: LogIndex, term: Term | null): Promise<boolean>
}
