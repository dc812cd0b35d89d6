/**
 * Appends to the tiles and entry bundles of a log in a folder. The tree's size is recorded elsewhere, in a checkpoint
 * or a head record. {@link TileStore.commit} makes everything that a record covers durable before the record is
 * written.
 *
 * So after a crash the files may be ahead of the record, but never behind it. Files that are ahead are ignored, and
 * overwritten as the tree grows. A covered file is never rewritten, because a wider tile gets a new name.
 */
import { dirname, join, relative } from 'node:path'
import {
  appendLeaf,
  edgeTilesOf,
  encodeBundle,
  leafHash,
  pathOf,
  readFrontier,
  computeRoot,
  TileEdge,
  tilesToWrite,
  tileWidthMax,
  type Frontier,
  type NamedTile,
  type TileContent,
} from '../../../core/audit/index.js'
import { isSameBytes } from '../../../base/bytes.js'
import { guarded } from '../failure.js'
import { publicFiles, replaceFile, type Files } from '../files.js'
import { StoredTiles, tilesDamaged } from './stored-tiles.js'

export interface TreeHead {
  readonly size: bigint
  readonly root: Uint8Array
  /** Bundles that end at or below this index may have been removed. The default is 0. */
  readonly entriesFrom?: bigint
}

export class TileStore {
  readonly #directory: string
  readonly #files: Files
  /** The tree size that the record covers. */
  #covered: bigint
  #frontier: Frontier
  readonly #edge: TileEdge
  /** The entries of the partial bundle. Null if only the hashes of some of them are known. */
  #entries: Uint8Array[] | null
  /** Folders in which files were created since the last commit. */
  readonly #touched = new Set<string>()

  private constructor(
    directory: string,
    files: Files,
    frontier: Frontier,
    edge: TileEdge,
    entries: readonly Uint8Array[] | null,
  ) {
    this.#directory = directory
    this.#files = files
    this.#covered = frontier.size
    this.#frontier = frontier
    this.#edge = edge
    this.#entries = entries && [...entries]
  }

  /**
   * Opens the tree that a record covers. Throws TILES_DAMAGED if files are missing or do not give its root. The caller
   * must ensure that there is only one writer.
   */
  static async open(
    directory: string,
    { size, root, entriesFrom = 0n }: TreeHead,
    files: Files = publicFiles,
  ): Promise<TileStore> {
    const tiles = new StoredTiles(directory, size, files, { entriesFrom: () => entriesFrom })
    const frontier = await tiles.read(size, (read) => readFrontier(size, read))
    if (!isSameBytes(computeRoot(frontier), root)) {
      throw tilesDamaged(join(directory, 'tile'), 'does not match the root of the checkpoint')
    }
    const edgeTiles = new Map<number, Uint8Array>()
    for (const tile of edgeTilesOf(size)) {
      if (tile !== null) edgeTiles.set(tile.level, await tiles.tile(tile))
    }
    const edge = TileEdge.of(size, ({ level }) => edgeTiles.get(level) ?? new Uint8Array())
    return new TileStore(directory, files, frontier, edge, await lastEntries(tiles))
  }

  /** Includes uncommitted appends. */
  get head(): TreeHead {
    return { size: this.#frontier.size, root: computeRoot(this.#frontier) }
  }

  /** Includes uncommitted appends. */
  get frontier(): Frontier {
    return this.#frontier
  }

  /** The entries after the last full bundle, at most 255. */
  get lastEntries(): readonly Uint8Array[] {
    return this.#entries ?? []
  }

  /**
   * Appends entries of at most 65,535 bytes each. Full tiles are written, but nothing is covered before {@link commit}.
   * After a failure the store must be reopened. `hashes` are their leaf hashes, if known.
   */
  async append(entries: readonly Uint8Array[], hashes?: readonly Uint8Array[]): Promise<void> {
    for (const [at, entry] of entries.entries()) {
      this.#entries?.push(entry)
      await this.#append(hashes?.[at] ?? leafHash(entry))
    }
  }

  /** Appends leaves by their hashes alone. The bundles that contain them are not written. */
  async appendHashes(hashes: readonly Uint8Array[]): Promise<void> {
    for (const hash of hashes) {
      this.#entries = null
      await this.#append(hash)
    }
  }

  /**
   * Makes all appends durable, then calls `writeRecord`. Partial tiles and bundles are written for every recorded size,
   * because clients with that checkpoint request them. They are removed once the full ones are covered, which C2SP
   * tlog-tiles allows.
   */
  async commit(writeRecord: () => Promise<void>): Promise<void> {
    const { size } = this.#frontier
    const changed = tilesToWrite(this.#covered, size)
    const isChanged = new Set(changed.map(({ level }) => level))
    await this.#write(this.#edge.partial().filter(({ tile }) => isChanged.has(tile.level)))
    await this.#syncFolders()
    await writeRecord()
    const before = edgeTilesOf(this.#covered)
    this.#covered = size
    for (const { level, index, width } of changed) {
      if (width === tileWidthMax && before[level]?.index === index) {
        await this.#removePartial(level, index)
      }
    }
  }

  /**
   * Removes the uncommitted files, after the appended entries turned out to be wrong. The store is unusable afterwards.
   */
  async abandon(): Promise<void> {
    for (const tile of tilesToWrite(this.#covered, this.#frontier.size)) {
      if (tile.width < tileWidthMax) continue
      for (const kind of kindsAt(tile.level)) {
        await guarded(this.#directory, this.#files.remove(this.#pathOf({ kind, tile })))
      }
    }
  }

  async #append(hash: Uint8Array): Promise<void> {
    this.#frontier = appendLeaf(this.#frontier, hash)
    const filled = this.#edge.append(hash)
    if (filled.length === 0) return
    await this.#write(filled)
    this.#entries = []
  }

  /** Writes tiles, and the entry bundle for each tile of level 0. */
  async #write(tiles: readonly TileContent[]): Promise<void> {
    const contents = tiles.map(({ tile, bytes }) => ({
      path: this.#pathOf({ kind: 'hashes', tile }),
      bytes,
    }))
    for (const { tile } of tiles) {
      if (tile.level > 0) continue
      const path = this.#pathOf({ kind: 'entries', tile })
      if (this.#entries !== null) contents.push({ path, bytes: encodeBundle(this.#entries) })
      // Remove any bundle that an earlier process left here, because it may be damaged.
      else await guarded(this.#directory, this.#files.remove(path))
    }
    for (const { path } of contents) {
      await guarded(this.#directory, this.#files.makeDirectory(dirname(path)))
      this.#touched.add(dirname(path))
    }
    await guarded(
      this.#directory,
      Promise.all(contents.map(({ path, bytes }) => replaceFile(path, bytes, this.#files))),
    )
  }

  /** Syncs the folders with new files, and their ancestors, which may be new too. */
  async #syncFolders(): Promise<void> {
    const folders = new Set<string>()
    for (const touched of this.#touched) {
      for (let at = touched; relative(this.#directory, at) !== ''; at = dirname(at)) folders.add(at)
    }
    if (folders.size > 0) folders.add(this.#directory)
    const deepestFirst = [...folders].sort((a, b) => b.length - a.length)
    for (const folder of deepestFirst)
      await guarded(this.#directory, this.#files.syncDirectory(folder))
    this.#touched.clear()
  }

  /** The partial versions of a tile are in a `.p` folder beside the full one. */
  async #removePartial(level: number, index: bigint): Promise<void> {
    for (const kind of kindsAt(level)) {
      const full = this.#pathOf({ kind, tile: { level, index, width: tileWidthMax } })
      await guarded(this.#directory, this.#files.remove(`${full}.p`))
    }
  }

  #pathOf(named: NamedTile): string {
    return join(this.#directory, pathOf(named))
  }
}

function kindsAt(level: number): readonly NamedTile['kind'][] {
  return level === 0 ? ['hashes', 'entries'] : ['hashes']
}

/** Reads the entries of the partial bundle, which will be written again as part of a wider one. */
async function lastEntries(tiles: StoredTiles): Promise<readonly Uint8Array[] | null> {
  const last = edgeTilesOf(tiles.size)[0] ?? null
  return last === null ? [] : tiles.keptBundle(last.index)
}
