/**
 * A view of a node's audit tree at one moment: the tiles on disk, possibly a gap, and then the pending leaves. Reads
 * return null for anything in the gap and for removed entries.
 */
import { join } from 'node:path'
import {
  concatenated,
  emptyFrontier,
  encodeBundle,
  hashBytes,
  isConsistent,
  nodeHash,
  parsePath,
  proveConsistency,
  proveInclusion,
  readFrontier,
  computeRoot,
  tileAt,
  tileHeight,
  tileWidthMax,
  type Frontier,
  type HashReader,
  type NamedTile,
} from '../../../core/audit/index.js'
import { detachedDigest } from '../../../core/signing/index.js'
import {
  covers,
  partsOf,
  pendingLeaf,
  type PendingLeaf,
  type PendingRun,
} from './pending-leaves.js'
import { tilesDamaged, type StoredTiles } from './stored-tiles.js'
import type { TreeHead } from './tile-store.js'
import type { AuditLeaf } from './audit-log-store.js'

const width = BigInt(tileWidthMax)

export class LeafTree {
  readonly #stored: StoredTiles
  /** The tree on which the pending leaves build. */
  readonly #base: Frontier
  readonly #pending: readonly PendingLeaf[]
  readonly #size: bigint
  readonly #hasGap: boolean

  constructor(stored: StoredTiles, base: Frontier, pending: readonly PendingLeaf[]) {
    this.#stored = stored
    this.#base = base
    this.#pending = pending
    this.#size = base.size + BigInt(pending.length)
    this.#hasGap = stored.size < base.size
  }

  async frontierAt(size: bigint): Promise<Frontier | null> {
    if (size < 0n || size > this.#size) return null
    if (size > this.#base.size) return this.#pendingAt(size - 1n).after
    if (size === this.#base.size) return this.#base
    if (size > this.#stored.size) return null
    return this.#stored.read(size, (read) => readFrontier(size, read))
  }

  async entry(index: bigint): Promise<Uint8Array | null> {
    if (index < 0n || index >= this.#size) return null
    if (index >= this.#base.size) return this.#pendingAt(index).bytes
    if (index >= this.#stored.size) return null
    return this.#stored.keptEntry(index)
  }

  async inclusion(index: bigint, size: bigint): Promise<readonly Uint8Array[] | null> {
    if (index < 0n || index >= size || !this.#holds(size)) return null
    return this.#read((read) => proveInclusion(index, size, read))
  }

  async consistency(from: bigint, to: bigint): Promise<readonly Uint8Array[] | null> {
    if (from <= 0n || from > to || !this.#holds(to)) return null
    return this.#read((read) => proveConsistency(from, to, read))
  }

  /** Returns the tile or bundle at a path, if a tree of `size` leaves has it at that width. */
  async resource(path: string, size: bigint): Promise<Uint8Array | null> {
    const named = parsePath(path)
    if (named === null) return null
    const { level, index, width: wanted } = named.tile
    const limit = size < this.#size ? size : this.#size
    if ((tileAt(level, index, limit)?.width ?? 0) < wanted) return null
    // The tile exists in a tree of fewer than 2^53 leaves, so the shift is small.
    const end = (index * width + BigInt(wanted)) << BigInt(tileHeight * level)
    if (!this.#holds(end)) return null
    return named.kind === 'entries' ? this.#bundle(named) : this.#tile(named, end)
  }

  async #tile({ tile }: NamedTile, end: bigint): Promise<Uint8Array> {
    if (end <= this.#stored.size) {
      return (await this.#stored.tile(tile)).subarray(0, tile.width * hashBytes)
    }
    const level = tileHeight * tile.level
    const first = tile.index * width
    return this.#read((read) => {
      const hashes = Array.from({ length: tile.width }, (_, at) => read(level, first + BigInt(at)))
      return concatenated(hashes)
    })
  }

  async #bundle({ tile }: NamedTile): Promise<Uint8Array | null> {
    const first = tile.index * width
    const stored = first < this.#stored.size ? await this.#stored.keptBundle(tile.index) : []
    if (stored === null) return null
    const entries = stored.slice(0, tile.width)
    for (let at = first + BigInt(entries.length); entries.length < tile.width; at++) {
      entries.push(this.#pendingAt(at).bytes)
    }
    return encodeBundle(entries)
  }

  /** Runs `work` with a reader for the hashes of both the stored tree and the pending leaves. */
  #read<Result>(work: (read: HashReader) => Result): Promise<Result> {
    return this.#stored.read(this.#stored.size, (readStored) => work(this.#joined(readStored)))
  }

  #joined(readStored: HashReader): HashReader {
    const readAny: HashReader = (level, index) => {
      if ((index + 1n) << BigInt(level) <= this.#stored.size) return readStored(level, index)
      if (level === 0) return this.#pendingAt(index).hash
      // A left child is the last frontier hash of the tree that ends with it, so its leaves need no rehashing.
      const last = ((index + 1n) << BigInt(level)) - 1n
      if (index % 2n === 0n) return this.#pendingAt(last).after.hashes.at(-1) as Uint8Array
      return nodeHash(readAny(level - 1, 2n * index), readAny(level - 1, 2n * index + 1n))
    }
    return readAny
  }

  #pendingAt(index: bigint): PendingLeaf {
    return this.#pending[Number(index - this.#base.size)] as PendingLeaf
  }

  /** Returns true if all leaves below `end` are available. */
  #holds(end: bigint): boolean {
    return end <= (this.#hasGap ? this.#stored.size : this.#size)
  }
}

/** The leaves that are not in tiles yet, held in memory with their detached parts. */
export class LeafTail {
  /** The tree on which these leaves build. */
  #base: Frontier = emptyFrontier
  /** This array is only appended to or replaced, because a LeafTree may still be reading its earlier items. */
  #leaves: PendingLeaf[] = []
  readonly #parts = new Map<string, Uint8Array>()

  get base(): Frontier {
    return this.#base
  }

  get leaves(): readonly PendingLeaf[] {
    return this.#leaves
  }

  /** The tree that includes all pending leaves. */
  get end(): Frontier {
    return this.#leaves.at(-1)?.after ?? this.#base
  }

  /** Returns the tree of this size, if its last leaf is pending. */
  treeAt(size: number): Frontier | undefined {
    return this.#leaves[size - Number(this.#base.size) - 1]?.after
  }

  part(digest: string): Uint8Array | undefined {
    return this.#parts.get(digest)
  }

  place(base: Frontier, leaves: readonly PendingLeaf[]): void {
    this.#base = base
    this.#leaves = [...leaves]
    this.#parts.clear()
    this.#keepParts(leaves)
  }

  append(leaves: readonly AuditLeaf[]): void {
    for (const leaf of leaves) this.#leaves.push(pendingLeaf(leaf, this.end))
    this.#keepParts(leaves)
  }

  /** Drops the first leaves, once they are in tiles. */
  dropFirst(count: number): void {
    const gone = this.#leaves.slice(0, count)
    this.#base = gone.at(-1)?.after ?? this.#base
    this.#leaves = this.#leaves.slice(count)
    // Compare parts by identity, because hashing them again could mean many megabytes.
    const parts = new Set(partsOf(gone))
    for (const [digest, part] of this.#parts) if (parts.has(part)) this.#parts.delete(digest)
  }

  #keepParts(leaves: readonly AuditLeaf[]): void {
    for (const part of partsOf(leaves)) this.#parts.set(detachedDigest(part), part)
  }
}

/**
 * Recovers the leaves between the trees `first` and `target` from the pending files. Returns null if some are missing.
 * `requireSame` throws if the stored leaves give a different tree.
 */
export function leavesBetween(
  { first, target }: { readonly first: Frontier; readonly target: Frontier },
  runs: readonly PendingRun[],
  requireSame: (stored: Frontier, right: Frontier) => void,
): readonly PendingLeaf[] | null {
  const run = runs.find((each) => covers(each, target.size))
  if (run === undefined || run.before.size > first.size) {
    if (first.size !== target.size) return null
    requireSame(first, target)
    return []
  }
  const leaves = run.leaves.slice(0, Number(target.size - run.before.size))
  requireSame(leaves.at(-1)?.after ?? run.before, target)
  const before = Number(first.size - run.before.size)
  if (before > leaves.length) return null
  requireSame(leaves[before - 1]?.after ?? run.before, first)
  return leaves.slice(before)
}

/** The number of recent trees to cache, which covers a few tenths of a second under full load. */
const rememberedMax = 1024

/**
 * Provides earlier trees of the audit log, which a node needs to compare its roots with its peers'. The newest are
 * cached, because they are requested right after they are written. A tree read from disk must pass a consistency proof
 * against the known tree. Otherwise a corrupt tile would look like a diverged history.
 */
export class ProvenTrees {
  readonly #directory: string
  #newest: readonly Frontier[] = []

  constructor(directory: string) {
    this.#directory = directory
  }

  /** Caches the trees of leaves that are about to leave memory. */
  remember(leaves: readonly PendingLeaf[]): void {
    const trees = leaves.slice(-rememberedMax).map(({ after }) => after)
    this.#newest = [...this.#newest, ...trees].slice(-rememberedMax)
  }

  forget(): void {
    this.#newest = []
  }

  /** `known` is the trusted tree against which a tree from disk is verified. Throws TILES_DAMAGED. */
  async frontierAt(size: bigint, tree: LeafTree, known: TreeHead): Promise<Frontier | null> {
    const remembered = this.#newest.find((each) => each.size === size)
    if (remembered !== undefined) return remembered
    const frontier = await tree.frontierAt(size)
    if (frontier === null || size === 0n || size > known.size) return frontier
    const path = (await tree.consistency(size, known.size)) ?? []
    const sizes = { first: size, second: known.size }
    const roots = { firstRoot: computeRoot(frontier), secondRoot: known.root }
    if (isConsistent({ ...sizes, ...roots, path })) return frontier
    const problem = `does not give a tree of ${size} leaves that this log continues`
    throw tilesDamaged(join(this.#directory, 'tile'), problem)
  }
}
