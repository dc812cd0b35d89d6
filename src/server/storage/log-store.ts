import { invariant } from '../../base/invariant.js'
import type {
  Entry,
  HardState,
  LogAnchor,
  LogIndex,
  SnapshotMeta,
  Term,
} from '../../core/raft/index.js'
import type { SnapshotInfo } from './snapshots/snapshot-store.js'

export interface LogBatch {
  /**
   * If set, the log is first dropped and restarted after this snapshot. The snapshot must be in the snapshot store, and
   * provides the anchor and its chain value.
   */
  readonly install: SnapshotMeta | null
  /** If set, entries up to this index are removed as the last step. It becomes the anchor, the log's new base. */
  readonly purgeTo: LogIndex | null
  /** Null if unchanged. */
  readonly hardState: HardState | null
  readonly truncateAfter: LogIndex | null
  readonly entries: readonly Entry[]
}

export interface RecoveredLog {
  readonly hardState: HardState
  /** The position before the first entry. */
  readonly anchor: LogAnchor
  /** All entries after the anchor, each verified against its digest and the chain. */
  readonly entries: readonly Entry[]
}

/** The durable end of the log. */
export interface WrittenLog {
  /** The number of writes to the store. It decreases only if the disk was replaced by an older copy. */
  readonly writes: number
  readonly lastTerm: number
  readonly lastIndex: number
}

export interface LogStore {
  /**
   * Writes one synced batch and then the guard record, and resolves when both are durable. Calls must not overlap.
   * After a rejection, every later call rejects too.
   */
  write(batch: LogBatch): Promise<void>
  /** Returns the log's hash chain value (hex) at a durable index from the anchor on, or null for any other. */
  chainAt(index: LogIndex): Promise<string | null>
  /**
   * Synchronously reads a durable entry after the anchor and checks its digest. Throws STORE_DAMAGED or NODE_STOPPING.
   */
  entryAt(index: LogIndex, term: Term): Entry
  /** Absent for a store that does not count its writes. */
  written?(): WrittenLog
  close(): Promise<void>
}

/** A log on a disk, which may become corrupt while the process runs. */
export interface VerifiableLog {
  /**
   * Checks the digests and the chain of up to `entriesMax` durable entries from `first` on, without blocking the
   * writer. Resolves with the index at which to continue, or null at the end. That index may be `first` again if
   * entries were removed meanwhile. Rejects with STORE_DAMAGED.
   */
  verify(first: LogIndex, entriesMax: number): Promise<LogIndex | null>
}

/**
 * The state against which every log store checks a batch before writing it. A batch that fails these checks is a bug in
 * this process, never a peer's fault, so the node stops instead of writing it.
 */
export interface LogEnd {
  readonly term: number
  readonly votedFor: string | null
  readonly commit: number
  readonly lastIndex: number
  readonly lastTerm: number
}

/** Returns the end of a log that restarts after a snapshot. `snapshot` is the stored one at the index of `install`. */
export function endAfterInstall(
  now: LogEnd,
  install: NonNullable<LogBatch['install']>,
  snapshot: SnapshotInfo | null,
): LogEnd & { readonly snapshot: SnapshotInfo } {
  const facts = { now, index: install.index, term: install.term }
  invariant(
    snapshot?.term === install.term,
    'Only a snapshot that the snapshot store holds is installed.',
    facts,
  )
  invariant(install.index > now.commit, 'A snapshot is installed above the commit index.', facts)
  const { index, term } = install
  return { ...now, commit: index, lastIndex: index, lastTerm: term, snapshot }
}

/** Checks that the log may be compacted up to `purgeTo`. `snapshot` is the newest one that is synced and verified. */
export function checkPurge(
  purgeTo: number,
  anchorIndex: number,
  end: LogEnd,
  snapshot: SnapshotInfo | null,
): asserts snapshot is SnapshotInfo {
  const facts = { purgeTo, anchorIndex, end, snapshot: snapshot?.index ?? null }
  invariant(purgeTo > anchorIndex && purgeTo <= end.commit, 'What is purged is committed.', facts)
  invariant(
    snapshot !== null && snapshot.index >= purgeTo,
    'The log is purged only as far as a synced and verified snapshot covers it.',
    facts,
  )
}

/**
 * Checks a batch against the invariants of the durable log, and returns the log's next end. `keptTerm` is the term of
 * the last entry that remains after any truncation.
 */
export function nextLogEnd(now: LogEnd, batch: LogBatch, keptTerm: number): LogEnd {
  const { hardState, truncateAfter, entries } = batch
  const term = hardState?.term ?? now.term
  const votedFor = hardState === null ? now.votedFor : hardState.votedFor
  const facts = { now, hardState, truncateAfter, first: entries[0]?.index ?? null }
  invariant(term >= now.term, 'The durable term never goes back.', facts)
  invariant(
    term > now.term || now.votedFor === null || votedFor === now.votedFor,
    'A durable vote is never changed within its term.',
    facts,
  )
  invariant(
    truncateAfter === null || (truncateAfter >= now.commit && truncateAfter <= now.lastIndex),
    'The log is truncated only above the commit index and below its end.',
    facts,
  )
  let lastIndex = truncateAfter ?? now.lastIndex
  let lastTerm = keptTerm
  for (const entry of entries) {
    invariant(entry.index === lastIndex + 1, 'Entries are appended without a gap.', facts)
    invariant(entry.term <= term, 'An entry is never durable before its term.', facts)
    lastIndex = entry.index
    lastTerm = entry.term
  }
  const commit = Math.max(now.commit, hardState?.commit ?? 0)
  invariant(commit <= lastIndex, 'What is committed here is in the durable log.', {
    commit,
    lastIndex,
    ...facts,
  })
  return { term, votedFor, commit, lastIndex, lastTerm }
}

/**
 * Returns true if a batch only moves the commit index. Such a batch is not written, but merged into the next one. That
 * is safe because the commit index follows from the logs of a majority, and a restarted node learns it from the leader.
 */
export function isCommitOnly(now: LogEnd, batch: LogBatch): boolean {
  return (
    batch.entries.length === 0 &&
    batch.truncateAfter === null &&
    batch.install === null &&
    batch.purgeTo === null &&
    (batch.hardState === null ||
      (batch.hardState.term === now.term && batch.hardState.votedFor === now.votedFor))
  )
}
