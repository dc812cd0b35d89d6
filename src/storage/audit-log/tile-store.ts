/**
 * Tiles and entry bundles of one log in a folder, appended to. The folder itself does not say how large
 * the tree is: a record elsewhere does (a checkpoint, a state), and {@link TileStore.commit} is the one
 * place that keeps the order: everything that the record covers is durable before the record is written.
 *
 * So after a crash the files may be ahead of the record, never behind it. What is ahead is ignored, and
 * written over when the tree grows. No file that a record covers is ever written again: a tile that
 * becomes wider gets another name.
 */
import { dirname, join, relative } from 'node:path'
import {
  appendLeaf,
  edgeTilesOf,
  encodeBundle,
  isSameHash,
  leafHash,
  pathOf,
  readFrontier,
  rootOf,
  TileEdge,
  tilesToWrite,
  tileWidthMax,
  type Frontier,
  type NamedTile,
  type TileContent,
} from '../../audit/index.js'
import { guarded } from '../failure.js'
import { publicFiles, replaceFile, type Files } from '../files.js'
import { StoredTiles, tilesDamaged } from './stored-tiles.js'

/** What the record says. */
export interface TreeHead {
  readonly size: bigint
  readonly root: Uint8Array
  /** Bundles that end there or below may have been removed; 0 when left out. */
  readonly entriesFrom?: bigint
}

export class TileStore {
  readonly #directory: string
  readonly #files: Files
  /** Size that the record covers. */
  #covered: bigint
  #frontier: Frontier
  readonly #edge: TileEdge
  /** Entries of the bundle that is not full; null when some of them are known by their hashes only. */
  #entries: Uint8Array[] | null
  /** Folders in which names were made since the last commit. */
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
   * Opens the tree that a record covers. Throws TILES_DAMAGED when the files are behind it or do not
   * give its root. Only one writer at a time: that is for the caller to see to.
   */
  static async open(
    directory: string,
    { size, root, entriesFrom = 0n }: TreeHead,
    files: Files = publicFiles,
  ): Promise<TileStore> {
    const tiles = new StoredTiles(directory, size, files, { entriesFrom: () => entriesFrom })
    const frontier = await tiles.read(size, (read) => readFrontier(size, read))
    if (!isSameHash(rootOf(frontier), root)) {
      throw tilesDamaged(join(directory, 'tile'), 'does not match the root of the checkpoint')
    }
    const edgeTiles = new Map<number, Uint8Array>()
    for (const tile of edgeTilesOf(size)) {
      if (tile !== null) edgeTiles.set(tile.level, await tiles.tile(tile))
    }
    const edge = TileEdge.of(size, ({ level }) => edgeTiles.get(level) ?? new Uint8Array())
    return new TileStore(directory, files, frontier, edge, await lastEntries(tiles))
  }

  /** With all that was appended. */
  get head(): TreeHead {
    return { size: this.#frontier.size, root: rootOf(this.#frontier) }
  }

  /** The same, as that to which leaves are appended. */
  get frontier(): Frontier {
    return this.#frontier
  }

  /** The entries behind the last full bundle, at most 255. */
  get lastEntries(): readonly Uint8Array[] {
    return this.#entries ?? []
  }

  /**
   * Puts entries of at most 65,535 bytes at the end. What becomes full is written; nothing is covered
   * before {@link commit}. After a failure the store is to be opened again.
   */
  async append(entries: readonly Uint8Array[]): Promise<void> {
    for (const entry of entries) {
      this.#entries?.push(entry)
      await this.#append(leafHash(entry))
    }
  }

  /** Entries that nobody keeps: the bundles with them are not written. */
  async appendHashes(hashes: readonly Uint8Array[]): Promise<void> {
    for (const hash of hashes) {
      this.#entries = null
      await this.#append(hash)
    }
  }

  /**
   * Makes all that was appended durable, then has the record written that covers it. A partial tile
   * or bundle is written for the size of each record, since a client with that checkpoint asks for it;
   * once the full one is covered the partial ones are removed (C2SP tlog-tiles allows both).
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
   * Removes the files that were written and that no record covers: those of entries that turned out to
   * be wrong. The store is of no use afterwards.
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

  /** Tiles, and with a tile of level 0 the bundle of its entries. */
  async #write(tiles: readonly TileContent[]): Promise<void> {
    const contents = tiles.map(({ tile, bytes }) => ({
      path: this.#pathOf({ kind: 'hashes', tile }),
      bytes,
    }))
    for (const { tile } of tiles) {
      if (tile.level > 0) continue
      const path = this.#pathOf({ kind: 'entries', tile })
      if (this.#entries !== null) contents.push({ path, bytes: encodeBundle(this.#entries) })
      // What an earlier life has left there may be damaged.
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

  /** The folders of new names, and those above them, which may be new as well. */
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

  /** They stand in a folder beside the full one. */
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

/** Of the bundle that is not full: they are written again, in a wider one. */
async function lastEntries(tiles: StoredTiles): Promise<readonly Uint8Array[] | null> {
  const last = edgeTilesOf(tiles.size)[0] ?? null
  return last === null ? [] : tiles.keptBundle(last.index)
}
