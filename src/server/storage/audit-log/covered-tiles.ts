/** An audit log's tiles, and the head record that says how many leaves are committed. Later leaves are ignored. */
import { dirname, join } from 'node:path'
import {
  edgeTilesOf,
  emptyRoot,
  hashBytes,
  makeFrontier,
  pathOf,
  readFrontier,
  computeRoot,
  tileWidthMax,
  type Frontier,
} from '../../../core/audit/index.js'
import { invariant } from '../../../base/invariant.js'
import { fromHex, sha256Hex, toHex } from '../../../core/signing/index.js'
import { guarded, writeFailure } from '../failure.js'
import { readWhole, replaceFile, type Files, type OneWriter } from '../files.js'
import { TileCache, StoredTiles, tilesDamaged } from './stored-tiles.js'
import { TileStore, type TreeHead } from './tile-store.js'
import type { StoredLeafRange } from './audit-log-store.js'

const width = BigInt(tileWidthMax)

/** `base` is always the tree before the leaves in memory. If the tiles end earlier, leaves are missing (a gap). */
export class CoveredTiles {
  readonly #directory: string
  readonly #files: Files
  /** Null until `open` is called. */
  #store: TileStore | null = null
  #head: TreeHead = { size: 0n, root: emptyRoot() }
  #entriesFrom = 0n
  #cache = new TileCache()

  constructor(directory: string, files: Files) {
    this.#directory = directory
    this.#files = files
  }

  get isOpen(): boolean {
    return this.#store !== null
  }

  get head(): TreeHead {
    return this.#head
  }

  get size(): bigint {
    return this.#head.size
  }

  get frontier(): Frontier {
    return this.#written.frontier
  }

  /** Bundles that end at or below this index may have been removed. */
  get entriesFrom(): bigint {
    return this.#entriesFrom
  }

  /** A reader that bypasses the shared cache, for loading, checking and repairing what is on the disk. */
  get stored(): StoredTiles {
    return this.#storedWith(new TileCache())
  }

  /** A reader that shares a cache of hashes, for proofs. */
  get known(): StoredTiles {
    return this.#storedWith(this.#cache)
  }

  clearCache(): void {
    this.#cache = new TileCache()
  }

  frontierAt(size: bigint): Promise<Frontier> {
    return this.stored.read(size, (read) => readFrontier(size, read))
  }

  /** Returns the tree after the gap, if the head records a gap. Throws TILES_DAMAGED. */
  async open(): Promise<{ readonly gap: Frontier | null }> {
    const head = await guarded(this.#directory, readAuditLogHead(this.#directory, this.#files))
    this.#store = await TileStore.open(this.#directory, head, this.#files)
    this.#head = head
    this.#entriesFrom = head.entriesFrom
    this.clearCache()
    return { gap: head.gap }
  }

  close(): void {
    this.#store = null
  }

  /** Once it resolves, the entries are durable and covered by the head. */
  async append(
    entries: readonly Uint8Array[],
    base: Frontier,
    hashes?: readonly Uint8Array[],
  ): Promise<void> {
    await this.#written.append(entries, hashes)
    await this.#cover(base)
  }

  /** Like `append`, for leaves of which only the hashes are available. */
  async appendHashes(hashes: readonly Uint8Array[], base: Frontier): Promise<void> {
    await this.#written.appendHashes(hashes)
    // Entries are now required only from the next bundle boundary on.
    const { size } = this.#written.head
    const end = size + ((width - (size % width)) % width)
    if (end > this.#entriesFrom) this.#entriesFrom = end
    await this.#cover(base)
  }

  /** Records that the log continues at `base`, with a gap before it. */
  leaveGapBefore(base: Frontier): Promise<void> {
    return this.#writeHead(this.#written.head, base)
  }

  /** Allows the removal of the bundles that end at or below this leaf. */
  async expireEntriesBelow(leaf: number, base: Frontier): Promise<void> {
    const from = BigInt(leaf - (leaf % tileWidthMax))
    if (from <= this.#entriesFrom) return
    this.#entriesFrom = from
    await this.#writeHead(this.#written.head, base)
  }

  /** Discards the tiles from this leaf on, which turns them into a gap. */
  async giveUp(from: bigint, base: Frontier): Promise<void> {
    const { stored } = this
    const head = await headBefore(from, base, stored)
    await this.#writeEdge(head.size, stored)
    await this.#writeHead(head, base)
    this.#store = await TileStore.open(this.#directory, head, this.#files)
    this.#head = head
  }

  /** The log may have grown past this size in one write, and then has no partial tiles of that size. */
  async #writeEdge(size: bigint, stored: StoredTiles): Promise<void> {
    for (const tile of edgeTilesOf(size)) {
      if (tile === null) continue
      const bytes = (await stored.tile(tile)).subarray(0, tile.width * hashBytes)
      const file = join(this.#directory, pathOf({ kind: 'hashes', tile }))
      const folder = dirname(file)
      await guarded(folder, this.#files.makeDirectory(folder))
      await guarded(folder, replaceFile(file, bytes, this.#files))
      for (const each of [folder, dirname(folder)])
        await guarded(each, this.#files.syncDirectory(each))
    }
  }

  get #written(): TileStore {
    invariant(this.#store !== null, 'An audit log is used after it was given its place.')
    return this.#store
  }

  async #cover(base: Frontier): Promise<void> {
    const { head } = this.#written
    await this.#written.commit(() => this.#writeHead(head, base))
    this.#head = head
  }

  async #writeHead({ size, root }: TreeHead, base: Frontier): Promise<void> {
    const gap = size < base.size ? base : null
    const head = { size, root, gap, entriesFrom: this.#entriesFrom }
    await guarded(this.#directory, writeAuditLogHead(this.#directory, head, this.#files))
  }

  #storedWith(known: TileCache): StoredTiles {
    const entriesFrom = () => this.#entriesFrom
    return new StoredTiles(this.#directory, this.size, this.#files, { entriesFrom, known })
  }
}

/**
 * The head record of a node's audit log. It has the size and root of the tree that is durable in tiles, the tree after
 * the gap if there is one, and the index from which entries must exist. The file is replaced atomically. Its first line
 * has the format and the SHA-256 of the rest, which is JSON.
 */
const headName = 'head'
const header = 'countersign-audit-log/v1'
/** Enough for two sizes and 65 hashes. */
const bytesMax = 8192

interface AuditLogHead extends TreeHead {
  /** The tree that the missing leaves complete. Null if there is no gap. */
  readonly gap: Frontier | null
  /** Bundles that end at or below this index may have been removed. */
  readonly entriesFrom: bigint
}

/** Returns the head of the empty tree if there is no file. Throws TILES_DAMAGED. */
async function readAuditLogHead(directory: string, files: Files): Promise<AuditLogHead> {
  const path = join(directory, headName)
  const bytes = await readWhole(path, bytesMax, files).catch((thrown: unknown) => {
    if (thrown instanceof RangeError) throw tilesDamaged(path, thrown.message)
    throw thrown
  })
  if (bytes === null) return { size: 0n, root: emptyRoot(), gap: null, entriesFrom: 0n }
  const head = decode(bytes)
  if (head === null) throw tilesDamaged(path, 'does not match its digest')
  return head
}

/** Durable when it resolves. */
async function writeAuditLogHead(
  directory: string,
  { size, root, gap, entriesFrom }: AuditLogHead,
  files: Files,
): Promise<void> {
  const json = JSON.stringify({
    size: String(size),
    root: toHex(root),
    gap: gap && { size: String(gap.size), hashes: gap.hashes.map(toHex) },
    ...(entriesFrom > 0n && { entriesFrom: String(entriesFrom) }),
  })
  const bytes = Buffer.from(`${header} ${sha256Hex(Buffer.from(json))}\n${json}`)
  await replaceFile(join(directory, headName), bytes, files)
  await files.syncDirectory(directory)
}

/** Returns the head to keep if the leaves of `tree` are intact only up to `from`, which is the start of a bundle. */
async function headBefore(from: bigint, tree: Frontier, stored: StoredTiles): Promise<TreeHead> {
  const lastBundle = tree.size - (tree.size % BigInt(tileWidthMax))
  const size = from < lastBundle ? from : lastBundle
  return { size, root: computeRoot(await stored.read(size, (read) => readFrontier(size, read))) }
}

interface HeadJson {
  readonly size: string
  readonly root: string
  readonly gap: { readonly size: string; readonly hashes: readonly string[] } | null
  /** Omitted if it is 0. */
  readonly entriesFrom?: string
}

function decode(bytes: Buffer): AuditLogHead | null {
  const end = bytes.indexOf('\n')
  const json = bytes.subarray(end + 1)
  if (end < 0 || bytes.toString('latin1', 0, end) !== `${header} ${sha256Hex(json)}`) return null
  // The digest matches, so the JSON needs no further validation.
  const { size, root, gap, entriesFrom = '0' } = JSON.parse(json.toString()) as HeadJson
  const hash = (hex: string): Uint8Array => fromHex(hex) ?? new Uint8Array()
  const behind = gap && makeFrontier(BigInt(gap.size), gap.hashes.map(hash))
  return { size: BigInt(size), root: hash(root), gap: behind, entriesFrom: BigInt(entriesFrom) }
}

/**
 * Removes expired entry bundles one at a time, serialized with the other writes. Every process starts at the first
 * bundle, and so finishes a removal that a crash interrupted.
 */
export class BundleRemoval {
  readonly #directory: string
  readonly #files: Files
  readonly #writer: OneWriter
  readonly #keepLeaves: (bundle: number) => Promise<void>
  /** Bundles below this index have been removed or deliberately kept. */
  #next = 0

  constructor(
    directory: string,
    files: Files,
    writer: OneWriter,
    keepLeaves: (bundle: number) => Promise<void>,
  ) {
    this.#keepLeaves = keepLeaves
    this.#directory = directory
    this.#files = files
    this.#writer = writer
  }

  /** Removes the bundles that end at or below `leaf`, except those that overlap `kept`. */
  async upTo(leaf: number, kept: readonly StoredLeafRange[]): Promise<void> {
    for (; (this.#next + 1) * tileWidthMax <= leaf; this.#next += 1) {
      if (kept.some((range) => touches(range, this.#next))) continue
      const tile = { level: 0, index: BigInt(this.#next), width: tileWidthMax }
      const file = join(this.#directory, pathOf({ kind: 'entries', tile }))
      await this.#writer.write(async () => {
        await this.#keepLeaves(Number(tile.index))
        await this.#remove(file)
      })
    }
  }

  async #remove(file: string): Promise<void> {
    try {
      await this.#files.remove(file)
    } catch (thrown) {
      throw writeFailure(file, thrown)
    }
  }
}

function touches({ first, last }: StoredLeafRange, bundle: number): boolean {
  const start = bundle * tileWidthMax
  return first < start + tileWidthMax && last >= start
}
