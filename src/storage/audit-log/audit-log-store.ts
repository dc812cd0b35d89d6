/**
 * Port: the leaves of the cluster's audit log as this node keeps them, and the Merkle tree over them. The
 * state machine makes the leaves and knows the tree by its frontier alone; here lies everything else.
 *
 * New leaves are first only written, so that a process that is killed finds them again, and become
 * durable behind: a power cut may take the newest. So the log of consensus, from which they can be made
 * again, is cut only up to leaves that are {@link AuditLogStore.durable}.
 *
 * A node that took over a peer's state has a gap: it lacks the leaves before that state, and goes on
 * behind them. They are fetched from the others meanwhile.
 */
import { frontierOf, type Frontier } from '../../audit/index.js'
import type { CountersignError } from '../../base/errors.js'
import { invariant } from '../../base/invariant.js'

export interface AuditLeaf {
  /** At most 65,535. */
  readonly bytes: Uint8Array
  /** Detached parts of the command that made the leaf; each is found by the digest of its bytes. */
  readonly parts: readonly Uint8Array[]
}

/** A tree as the replicated state knows it. */
export interface TreePoint {
  /** Leaves in it. */
  readonly size: number
  /** Roots of its perfect subtrees, the largest first: as many as `size` has ones in binary. */
  readonly frontier: readonly Uint8Array[]
}

/** Both ends included. */
export interface LeafRange {
  readonly first: number
  readonly last: number
}

export interface LeafGap {
  /** Index of the first leaf that is missing. */
  readonly from: number
  /** The tree that the missing leaves complete; the leaves behind it are held. */
  readonly to: TreePoint
}

/** Before `continueAt` or `startAt` it has no tree, and nothing else but `setAside` may be called. */
export interface AuditLogStore {
  /** Leaves in the tree, those in a gap and those that are not yet durable included. */
  readonly size: number
  /** All leaves below are durable in tiles; it may be above `size` until the log is applied again. */
  readonly flushedTo: number
  readonly gap: LeafGap | null
  /** What leaves below say may be gone for good here; their hashes are not. */
  readonly entriesFrom: number

  /**
   * Goes on behind the tree of the stored state. What is held beyond it is made again and must come out
   * the same. `behind`: leaves of that tree are lost, nothing was changed, and an older state has to be
   * taken. Throws TILES_DAMAGED when what is held does not give that frontier.
   */
  continueAt(state: TreePoint): Promise<'ready' | 'behind'>
  /** The same for the state of a snapshot: what is not held before it is a gap from now on. */
  startAt(snapshot: TreePoint): Promise<void>

  /**
   * What is held is damaged: it is moved out of the way, and kept there until the next damage. After a
   * `startAt` everything is a gap.
   */
  setAside(): Promise<void>

  /** At the end of the tree, one call at a time. Once it resolves a killed process finds them again. */
  append(leaves: readonly AuditLeaf[]): Promise<void>
  /** Makes everything durable that is not. */
  flush(): Promise<void>
  /** Resolves when no crash takes a leaf below `size` that is not in the gap. */
  durable(size: number): Promise<void>
  /**
   * The next leaves of the gap, which the caller has verified against its frontier; ignored when the
   * gap does not begin at `from` (any more). Durable when it resolves. Throws TILES_DAMAGED when what
   * was held before the gap does not lead to that frontier.
   */
  fill(from: number, leaves: readonly AuditLeaf[]): Promise<void>
  /**
   * The same for a bundle that was removed: its hashes, and those of its leaves that receipts show. From then on
   * the bundle may lack here.
   */
  fillHashes(
    from: number,
    hashes: readonly Uint8Array[],
    kept?: readonly AuditLeaf[],
  ): Promise<void>

  /**
   * Removes the entry bundles that lie wholly below `size` and are durable, but for those that `kept`
   * touches. `entry` still gives the leaves that receipts show. What a crash has left of it goes with the next call.
   */
  removeEntries(size: number, kept: readonly LeafRange[]): Promise<void>

  /**
   * Each of them is null for what this node does not hold, or what is no such tree or leaf. Throws
   * TILES_DAMAGED. A root and a frontier are those of the tree that this node has made, or nothing.
   */
  rootAt(size: number): Promise<Uint8Array | null>
  /** Of the tree of so many leaves, as {@link TreePoint.frontier}. */
  frontierAt(size: number): Promise<readonly Uint8Array[] | null>
  entry(index: number): Promise<Uint8Array | null>
  inclusion(index: number, size: number): Promise<readonly Uint8Array[] | null>
  consistency(from: number, to: number): Promise<readonly Uint8Array[] | null>
  /**
   * What stands at a path below the prefix of the log: tiles and bundles where C2SP tlog-tiles has them
   * (`tile/...`), a detached part at `parts/<hex digest>`. With `publishedSize` no tile is wider than a
   * tree of that size has it.
   */
  resource(path: string, publishedSize?: number): Promise<Uint8Array | null>

  /**
   * Reads what is durable in tiles again, with a rest after each bundle. Returns what is damaged, null when
   * nothing is: from there on everything is a gap, and can be filled like any other.
   */
  verify(rest: () => Promise<void>): Promise<CountersignError | null>

  /** Something that was read is damaged: `verify` finds out where. One listener. */
  onDamaged(listener: () => void): void
  /** A write behind has failed: nothing is taken any more, and the node must end. One listener. */
  onFailed(listener: (thrown: unknown) => void): void
  /** Everything is durable first, unless a write has failed. */
  close(): Promise<void>
}

/** Trees as the replicated state names them, and as the audit log works with them. */
export function frontierAt({ size, frontier }: TreePoint): Frontier {
  const whole = frontierOf(BigInt(size), frontier)
  invariant(whole !== null, 'The frontier in the state is one of its size.', { size })
  return whole
}

export function pointOf({ size, hashes }: Frontier): TreePoint {
  return { size: Number(size), frontier: hashes }
}
