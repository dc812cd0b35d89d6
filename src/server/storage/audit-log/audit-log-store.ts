/**
 * The interface to this node's copy of the audit log: the leaves and the Merkle tree over them. The state machine
 * creates the leaves and keeps only the tree's frontier.
 *
 * New leaves are written immediately, so they survive a killed process, and are synced in the background, so a power
 * cut may lose the newest. They can be recreated from the Raft log, which is therefore compacted only up to leaves that
 * are {@link AuditLogStore.durable}.
 *
 * A node that installed a peer's snapshot has a gap: it lacks the leaves before the snapshot. It keeps appending while
 * it fetches them from its peers.
 */
import { makeFrontier, type Frontier } from '../../../core/audit/index.js'
import type { CountersignError } from '../../../base/errors.js'
import { invariant } from '../../../base/invariant.js'

export interface AuditLeaf {
  /** At most 65,535 bytes. */
  readonly bytes: Uint8Array
  /** The detached parts (data named only by digest) of the command that created the leaf. */
  readonly parts: readonly Uint8Array[]
}

/** A tree in the form in which the replicated state stores it. */
export interface TreePoint {
  readonly size: number
  /** The roots of the perfect subtrees, largest first. There is one for each set bit of `size`. */
  readonly frontier: readonly Uint8Array[]
}

/** Both ends are inclusive. */
export interface StoredLeafRange {
  readonly first: number
  readonly last: number
}

export interface LeafGap {
  /** The index of the first missing leaf. */
  readonly from: number
  /** The tree that the missing leaves complete. The store holds the leaves after it. */
  readonly to: TreePoint
}

/** The store has no tree until `continueAt` or `startAt` is called. Before that, only `setAside` is allowed. */
export interface AuditLogStore {
  /** The number of leaves in the tree, including those in a gap and those that are not durable yet. */
  readonly size: number
  /** All leaves below this index are durable in tiles. It may exceed `size` until the Raft log has been replayed. */
  readonly flushedTo: number
  readonly gap: LeafGap | null
  /** The content of leaves below this index may have been removed. Their hashes are kept. */
  readonly entriesFrom: number

  /**
   * Resumes after the tree of the stored state. Leaves stored beyond it are recreated and must match. Returns `behind`,
   * without changing anything, if leaves of that tree are lost and an older state must be used. Throws TILES_DAMAGED if
   * the stored leaves do not give that frontier.
   */
  continueAt(state: TreePoint): Promise<'ready' | 'behind'>
  /** Like `continueAt`, for the state of a snapshot. Missing leaves before it become a gap. */
  startAt(snapshot: TreePoint): Promise<void>

  /** Moves damaged files aside, replacing any from before. After the next `startAt`, the whole log is a gap. */
  setAside(): Promise<void>

  /** Appends leaves. Calls must not overlap. Once it resolves, the leaves survive a killed process. */
  append(leaves: readonly AuditLeaf[]): Promise<void>
  flush(): Promise<void>
  /** Resolves once every leaf below `size`, outside the gap, survives a power cut. */
  durable(size: number): Promise<void>
  /**
   * Durably stores the next leaves of the gap, which the caller has verified against its frontier. Does nothing if the
   * gap does not begin at `from`. Throws TILES_DAMAGED if the leaves before the gap do not lead to that frontier.
   */
  fill(from: number, leaves: readonly AuditLeaf[]): Promise<void>
  /** Like `fill`, for leaves whose content has expired. It stores their hashes, and the leaves in `kept`. */
  fillHashes(
    from: number,
    hashes: readonly Uint8Array[],
    kept?: readonly AuditLeaf[],
  ): Promise<void>

  /**
   * Removes the durable bundles (files of 256 leaves) that are entirely below `size` and outside `kept`. `entry` still
   * returns leaves that receipts need. The next call finishes an interrupted removal.
   */
  removeEntries(size: number, kept: readonly StoredLeafRange[]): Promise<void>

  /**
   * This and the following reads return null if the tree or leaf does not exist or is not stored here, and throw
   * TILES_DAMAGED. A root or frontier that they return always belongs to the tree that this node built.
   */
  rootAt(size: number): Promise<Uint8Array | null>
  frontierAt(size: number): Promise<readonly Uint8Array[] | null>
  entry(index: number): Promise<Uint8Array | null>
  inclusion(index: number, size: number): Promise<readonly Uint8Array[] | null>
  consistency(from: number, to: number): Promise<readonly Uint8Array[] | null>
  /**
   * Returns the file at a path under the log's prefix: a tile or bundle as in C2SP tlog-tiles (`tile/...`), or a
   * detached part (`parts/<hex digest>`). With `publishedSize`, no tile is wider than in a tree of that size.
   */
  resource(path: string, publishedSize?: number): Promise<Uint8Array | null>

  /**
   * Rereads all durable tiles, calling `rest` after each bundle. Returns the first damage, or null. Everything from the
   * damage on becomes a gap, which is filled like any other.
   */
  verify(rest: () => Promise<void>): Promise<CountersignError | null>

  /** Sets the only listener for damage found by a read. `verify` then locates it. */
  onDamaged(listener: () => void): void
  /**
   * Sets the only listener for a failed background write. The store then accepts nothing more, and the node must exit.
   */
  onFailed(listener: (thrown: unknown) => void): void
  /** Makes everything durable first, unless a write has failed. */
  close(): Promise<void>
}

/** Converts a tree from its form in the replicated state to that of audit/. `pointOf` is the inverse. */
export function frontierAt({ size, frontier }: TreePoint): Frontier {
  const whole = makeFrontier(BigInt(size), frontier)
  invariant(whole !== null, 'The frontier in the state is one of its size.', { size })
  return whole
}

export function pointOf({ size, hashes }: Frontier): TreePoint {
  return { size: Number(size), frontier: hashes }
}
