/**
 * A node's audit log in a folder: durable leaves in tiles with a head record (covered-tiles.ts), newer leaves in
 * pending files (pending-leaves.ts), and the detached parts.
 *
 * One background writer flushes leaves in the order of {@link TileStore.commit}: parts, then entries and tiles, then
 * the head. Only then are the pending files removed. So every leaf is always in at least one place, and a leaf that a
 * crash leaves in both is identical.
 *
 * Nothing is created on disk before the first leaf.
 */
import { dirname, join } from 'node:path'
import {
  appendLeaf,
  leafHash,
  computeRoot,
  tileWidthMax,
  type Frontier,
} from '../../../core/audit/index.js'
import { CountersignError } from '../../../base/errors.js'
import { invariant } from '../../../base/invariant.js'
import { BundleRemoval, CoveredTiles } from './covered-tiles.js'
import { findDamage, tilesDamaged } from './stored-tiles.js'
import { DetachedParts, type PartStore } from './detached-parts.js'
import { systemDisk, type Disk } from '../disk.js'
import { guarded } from '../failure.js'
import { OneWriter, type Files } from '../files.js'
import { keepLeaves, keptLeaf } from './kept-leaves.js'
import { LeafTail, LeafTree, leavesBetween, ProvenTrees } from './leaf-tree.js'
import { isSameFrontier, partsOf, PendingLeaves, type PendingLeaf } from './pending-leaves.js'
import {
  frontierAt,
  pointOf,
  type AuditLeaf,
  type AuditLogStore,
  type LeafGap,
  type StoredLeafRange,
  type TreePoint,
} from './audit-log-store.js'

/**
 * The number of pending leaves that triggers a flush: sixteen bundles. A flush syncs a dozen files whatever its size,
 * so on a busy cluster flushing every bundle would cost more than the leaves themselves.
 */
const flushThreshold = 4096
/** Pending leaves are flushed after one to two idle periods, so that a flush does not delay commands. */
const idleMs = 1500

const partPath = /^parts\/([0-9a-f]{64})$/

interface StoredAuditLogOptions {
  readonly directory: string
  readonly files: Files
  readonly parts: PartStore
  /** Runs the callback once after `ms`, and returns a function that cancels it. */
  readonly after: (ms: number, callback: () => void) => () => void
}

export class StoredAuditLog implements AuditLogStore {
  readonly #directory: string
  readonly #options: StoredAuditLogOptions
  readonly #pendingFiles: PendingLeaves
  readonly #tiles: CoveredTiles
  /** While leaves are being recreated after a restart, the tail's base is smaller than the tree in the tiles. */
  readonly #tail = new LeafTail()
  /** Serializes all work on the tiles. */
  readonly #writer = new OneWriter()
  readonly #removal: BundleRemoval
  readonly #trees: ProvenTrees
  #onDamaged: () => void = () => undefined
  #flushIsDue = false
  /** Null while no timer runs. */
  #cancelIdle: (() => void) | null = null
  #isMade = false

  constructor(options: StoredAuditLogOptions) {
    this.#directory = options.directory
    this.#options = options
    this.#tiles = new CoveredTiles(options.directory, options.files)
    this.#pendingFiles = new PendingLeaves(join(options.directory, 'pending'), options.files)
    this.#removal = new BundleRemoval(options.directory, options.files, this.#writer, (index) =>
      this.#keepLeavesOf(index),
    )
    this.#trees = new ProvenTrees(options.directory)
  }

  get size(): number {
    return Number(this.#tail.end.size)
  }

  get flushedTo(): number {
    return Number(this.#tiles.size)
  }

  get entriesFrom(): number {
    return Number(this.#tiles.entriesFrom)
  }

  get gap(): LeafGap | null {
    return this.#hasGap ? { from: this.flushedTo, to: pointOf(this.#tail.base) } : null
  }

  continueAt(state: TreePoint): Promise<'ready' | 'behind'> {
    return this.#writer.enqueue(() => this.#load(frontierAt(state)))
  }

  async startAt(snapshot: TreePoint): Promise<void> {
    const target = frontierAt(snapshot)
    await this.#writer.enqueue(async () => {
      if (this.#tiles.isOpen) await this.#flushPending()
      if ((await this.#load(target)) === 'ready') return
      await this.#make()
      await this.#tiles.leaveGapBefore(target)
      await this.#place(target, [])
    })
  }

  async setAside(): Promise<void> {
    const { files, parts } = this.#options
    const aside = `${this.#directory}.damaged`
    await this.#writer.enqueue(async () => {
      await this.#pendingFiles.close()
      await parts.close()
      this.#tiles.close()
      await guarded(this.#directory, files.remove(aside))
      await guarded(this.#directory, files.rename(this.#directory, aside))
      await guarded(this.#directory, files.syncDirectory(dirname(this.#directory)))
    })
  }

  async append(leaves: readonly AuditLeaf[]): Promise<void> {
    this.#writer.refuseWhenFailed()
    if (leaves.length === 0) return
    if (!this.#isMade) await this.#make()
    const isAgain = this.#tiles.size > this.#tail.end.size
    const fresh = isAgain ? await this.#withoutKnown(leaves) : leaves
    if (fresh.length === 0) return
    const before = this.#tail.end
    this.#tail.append(fresh)
    await this.#pendingFiles.append(fresh, before)
    this.#flushSoon()
  }

  async flush(): Promise<void> {
    await this.#writer.write(() => this.#flushPending())
  }

  async durable(size: number): Promise<void> {
    invariant(size <= this.size, 'No leaf becomes durable before there is one.', { size })
    if (size <= this.flushedTo) return
    await this.#writer.write(() =>
      this.#hasGap ? this.#pendingFiles.sync() : this.#flushPending(),
    )
  }

  async fill(from: number, leaves: readonly AuditLeaf[]): Promise<void> {
    await this.#fill(from, (most) => this.#write(leaves.slice(0, most)))
  }

  async fillHashes(
    from: number,
    hashes: readonly Uint8Array[],
    kept: readonly AuditLeaf[] = [],
  ): Promise<void> {
    await this.#fill(from, async (most) => {
      const { parts } = this.#options
      // The rest of this bundle comes as hashes only, so the bundle file is dropped. Save leaves that receipts need.
      if (from % tileWidthMax > 0) await this.#keepLeavesOf(Math.floor(from / tileWidthMax))
      await parts.put(partsOf(kept))
      await keepLeaves(
        parts,
        kept.map(({ bytes }) => bytes),
      )
      await this.#tiles.appendHashes(hashes.slice(0, most), this.#tail.base)
    })
  }

  async removeEntries(size: number, kept: readonly StoredLeafRange[]): Promise<void> {
    await this.#writer.write(async () => {
      if (size > this.flushedTo) await this.#flushPending()
      const end = Math.min(size, this.flushedTo)
      await this.#tiles.expireEntriesBelow(end, this.#tail.base)
    })
    await this.#removal.upTo(Math.min(size, this.flushedTo, this.entriesFrom), kept)
  }

  frontierAt(size: number): Promise<readonly Uint8Array[] | null> {
    const pending = this.#tail.treeAt(size)
    if (pending !== undefined) return Promise.resolve(pending.hashes)
    const known = this.#hasGap
      ? this.#tiles.head
      : { size: this.#tail.base.size, root: computeRoot(this.#tail.base) }
    return this.#read(size, async (tree) => {
      return (await this.#trees.frontierAt(BigInt(size), tree, known))?.hashes ?? null
    })
  }

  async rootAt(size: number): Promise<Uint8Array | null> {
    const hashes = await this.frontierAt(size)
    return hashes && computeRoot({ size: BigInt(size), hashes })
  }

  async entry(index: number): Promise<Uint8Array | null> {
    const entry = await this.#read(index, (tree) => tree.entry(BigInt(index)))
    const mayBeKept = entry === null && index >= 0 && index < this.entriesFrom
    return mayBeKept ? keptLeaf(this.#options.parts, this, index) : entry
  }

  inclusion(index: number, size: number): Promise<readonly Uint8Array[] | null> {
    if (!Number.isSafeInteger(index)) return Promise.resolve(null)
    return this.#read(size, (tree) => tree.inclusion(BigInt(index), BigInt(size)))
  }

  consistency(from: number, to: number): Promise<readonly Uint8Array[] | null> {
    if (!Number.isSafeInteger(from)) return Promise.resolve(null)
    return this.#read(to, (tree) => tree.consistency(BigInt(from), BigInt(to)))
  }

  async resource(path: string, publishedSize = this.size): Promise<Uint8Array | null> {
    const [, digest] = partPath.exec(path) ?? []
    if (digest !== undefined) {
      return this.#tail.part(digest) ?? (await this.#options.parts.get(digest))
    }
    return this.#read(publishedSize, (tree) => tree.resource(path, BigInt(publishedSize)))
  }

  async verify(rest: () => Promise<void>): Promise<CountersignError | null> {
    // Take the tree between two writes, because during a write the tiles are ahead of the head.
    const tree = await this.#writer.enqueue(() =>
      Promise.resolve({ stored: this.#tiles.stored, root: this.#tiles.head.root }),
    )
    const found = await findDamage(tree.stored, tree.root, rest)
    if (found !== null) await this.#writer.write(() => this.#giveUp(found.from))
    // Cached hashes may have come from damaged tiles.
    this.#tiles.clearCache()
    return found?.damage ?? null
  }

  onDamaged(listener: () => void): void {
    this.#onDamaged = listener
  }

  onFailed(listener: (thrown: unknown) => void): void {
    this.#writer.onFailed(listener)
  }

  async close(): Promise<void> {
    this.#endIdle()
    try {
      if (!this.#writer.hasFailed && this.#tiles.isOpen) await this.flush()
    } finally {
      await this.#writer.settled()
      await this.#pendingFiles.close()
      await this.#options.parts.close()
    }
  }

  get #hasGap(): boolean {
    return this.#tiles.size < this.#tail.base.size
  }

  /** `write` stores up to the given number of the gap's next leaves. */
  async #fill(from: number, write: (most: number) => Promise<void>): Promise<void> {
    await this.#writer.write(async () => {
      if (from !== this.gap?.from) return
      await write(Number(this.#tail.base.size - this.#tiles.size))
      if (this.#hasGap) return
      this.#requireSame(this.#tiles.frontier, this.#tail.base)
      await this.#flushPending()
    })
  }

  async #load(target: Frontier): Promise<'ready' | 'behind'> {
    const { files, parts } = this.#options
    const directory = this.#directory
    this.#isMade = (await guarded(directory, files.list(directory))).length > 0
    await parts.open()
    const runs = await guarded(directory, this.#pendingFiles.read())
    const { gap } = await this.#tiles.open()
    const { size, frontier } = this.#tiles
    if (target.size <= size) {
      this.#requireSame(await this.#tiles.frontierAt(target.size), target)
      return this.#place(target, [])
    }
    // Pending leaves must continue the tiles or start where a gap ends. Any others are unusable.
    const first = gap === null || size >= gap.size ? frontier : gap
    const leaves = leavesBetween({ first, target }, runs, this.#requireSame)
    return leaves === null ? 'behind' : this.#place(first, leaves)
  }

  /** Sets the tail. Pending files beyond it are removed, because their leaves will be recreated. */
  async #place(base: Frontier, pending: readonly PendingLeaf[]): Promise<'ready'> {
    this.#tail.place(base, pending)
    // A new node makes its first leaf from genesis, but the log of a restored cluster begins with another one.
    if (this.#hasGap && this.#tiles.size === 1n) await this.#tiles.giveUp(0n, base)
    this.#trees.forget()
    await this.#pendingFiles.removeFrom(pending.length === 0 ? 0 : this.size)
    if (pending.length > 0) this.#flushSoon()
    return 'ready'
  }

  /** Drops the leaves that a replay has recreated and that are already in tiles, after checking that they match. */
  async #withoutKnown(leaves: readonly AuditLeaf[]): Promise<readonly AuditLeaf[]> {
    const known = Number(this.#tiles.size - this.#tail.end.size)
    const again = leaves
      .slice(0, known)
      .reduce((before, { bytes }) => appendLeaf(before, leafHash(bytes)), this.#tail.base)
    this.#requireSame(await this.#tiles.frontierAt(again.size), again)
    this.#tail.place(again, [])
    return leaves.slice(known)
  }

  #flushSoon(): void {
    if (this.#hasGap || this.#flushIsDue) return
    if (this.#tail.leaves.length >= flushThreshold) {
      this.#flushInBackground()
      return
    }
    if (this.#cancelIdle !== null) return
    const { end } = this.#tail
    this.#cancelIdle = this.#options.after(idleMs, () => {
      this.#cancelIdle = null
      if (this.#tail.end === end) this.#flushInBackground()
      else this.#flushSoon()
    })
  }

  #endIdle(): void {
    this.#cancelIdle?.()
    this.#cancelIdle = null
  }

  #flushInBackground(): void {
    this.#flushIsDue = true
    // A failure is reported to the listener.
    this.#writer
      .write(async () => {
        this.#flushIsDue = false
        await this.#flushPending()
      })
      .catch(() => undefined)
  }

  async #flushPending(): Promise<void> {
    this.#endIdle()
    if (this.#hasGap || this.#tail.leaves.length === 0) return
    const due = [...this.#tail.leaves]
    await this.#pendingFiles.rotate()
    await this.#write(
      due,
      due.map(({ hash }) => hash),
    )
    this.#trees.remember(due)
    this.#tail.dropFirst(due.length)
    await this.#pendingFiles.removeBelow(this.flushedTo)
    if (this.#tail.leaves.length > 0) this.#flushSoon()
  }

  async #giveUp(from: bigint): Promise<void> {
    await this.#flushPending()
    await this.#tiles.giveUp(from, this.#tail.base)
  }

  /** Durably appends leaves to the tiles. */
  async #write(leaves: readonly AuditLeaf[], hashes?: readonly Uint8Array[]): Promise<void> {
    await this.#options.parts.put(partsOf(leaves))
    const entries = leaves.map(({ bytes }) => bytes)
    // A bundle that started with bare hashes is never written, so save the leaves in it that receipts need.
    const withoutBundle = entries.slice(0, Math.max(0, this.entriesFrom - this.flushedTo))
    await keepLeaves(this.#options.parts, withoutBundle)
    await this.#tiles.append(entries, this.#tail.base, hashes)
  }

  /** Saves the leaves that receipts need before their bundle goes. A damaged bundle is skipped: other nodes have it. */
  async #keepLeavesOf(bundle: number): Promise<void> {
    if (bundle * tileWidthMax >= this.flushedTo) return
    const entries = await this.#tiles.stored.keptBundle(BigInt(bundle)).catch((thrown: unknown) => {
      if (CountersignError.from(thrown).code === 'TILES_DAMAGED') return null
      throw thrown
    })
    await keepLeaves(this.#options.parts, entries ?? [])
  }

  /** Creates the folder and makes its name durable, before any file in it needs to be. */
  async #make(): Promise<void> {
    if (this.#isMade) return
    const { files } = this.#options
    await guarded(this.#directory, files.makeDirectory(this.#directory))
    await guarded(this.#directory, files.syncDirectory(dirname(this.#directory)))
    this.#isMade = true
  }

  async #read<Found>(
    size: number,
    read: (tree: LeafTree) => Promise<Found | null>,
  ): Promise<Found | null> {
    if (!Number.isSafeInteger(size)) return null
    try {
      return await read(new LeafTree(this.#tiles.known, this.#tail.base, this.#tail.leaves))
    } catch (thrown) {
      if (thrown instanceof CountersignError && thrown.code === 'TILES_DAMAGED') this.#onDamaged()
      throw thrown
    }
  }

  readonly #requireSame = (stored: Frontier, right: Frontier): void => {
    if (isSameFrontier(stored, right)) return
    const problem = `does not match the tree of ${right.size} leaves in the state`
    throw tilesDamaged(this.#directory, problem)
  }
}

/** Returns a node's audit log, which reads nothing before `continueAt` or `startAt`. */
export function openAuditLog(directory: string, disk: Disk = systemDisk): AuditLogStore {
  const parts = new DetachedParts(join(directory, 'parts'), disk)
  return new StoredAuditLog({ directory, files: disk.files, parts, after })
}

function after(ms: number, callback: () => void): () => void {
  const timer = setTimeout(callback, ms)
  return () => clearTimeout(timer)
}
