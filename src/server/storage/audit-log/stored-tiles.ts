/**
 * Reads the tiles and entry bundles of a log from a folder. The layout is that of C2SP tlog-tiles (`tile/<L>/<N>`,
 * `tile/entries/<N>`), so a static file server can serve the folder as it is.
 *
 * A reader has a fixed tree size, and ignores all data beyond it.
 */
import { join } from 'node:path'
import {
  bundleBytesMax,
  decodeBundle,
  hashBytes,
  hashIn,
  leafHash,
  locateEntries,
  pathOf,
  placeOf,
  readFrontier,
  computeRoot,
  subtreeRoot,
  tileAt,
  tileHeight,
  tileOfEntry,
  tileWidthMax,
  type EntryRange,
  type HashReader,
  type NamedTile,
  type Subtree,
  type Tile,
} from '../../../core/audit/index.js'
import { isSameBytes } from '../../../base/bytes.js'
import { caches } from '../../../base/caches.js'
import { CountersignError } from '../../../base/errors.js'
import { writeFailure } from '../failure.js'
import { readWhole, type Files } from '../files.js'

/** A placeholder for the dry run in `read`, which only collects the hashes that are needed. */
const noHash = new Uint8Array(hashBytes)

interface StoredTilesOptions {
  /** Bundles that end at or below this index may have been removed. The index may rise during a read. */
  readonly entriesFrom?: () => bigint
  /** A cache shared with other readers of the same log. */
  readonly known?: TileCache
}

export class StoredTiles {
  readonly directory: string
  /** The number of leaves that the folder is known to have. */
  readonly size: bigint
  readonly #files: Files
  readonly #entriesFrom: () => bigint
  readonly #known: TileCache

  constructor(directory: string, size: bigint, files: Files, options: StoredTilesOptions = {}) {
    this.directory = directory
    this.size = size
    this.#files = files
    this.#entriesFrom = options.entriesFrom ?? (() => 0n)
    this.#known = options.known ?? new TileCache()
  }

  /**
   * Returns the tile at the width that it has in the whole tree, or the full tile if the partial one was removed. So
   * the result may be longer than requested. Throws TILES_DAMAGED if the file is missing or has the wrong length, or
   * if a full tile does not match the hash above it. So no proof is made from a damaged one, and none is served.
   */
  async tile({ level, index }: Tile): Promise<Uint8Array> {
    const found = await this.#widest('hashes', level, index)
    if (found === null) throw this.#missing('hashes', level, index)
    const { bytes, width, file, tile } = found
    if (bytes.length !== width * hashBytes)
      throw tilesDamaged(file, `has ${bytes.length} bytes, not ${width * hashBytes}`)
    // A partial tile is at the right edge, which only the root can verify.
    if (tile.width < tileWidthMax) return bytes
    const [above] = await this.#hashesOf([{ level: tileHeight * (level + 1), index }], this.size)
    if (isSameBytes(subtreeRoot(bytes, 0, tileWidthMax), above)) return bytes
    throw tilesDamaged(file, 'does not match the hash above it')
  }

  /** Returns 1 to 256 entries. Throws TILES_DAMAGED for a missing or malformed bundle, or a wrong leaf hash. */
  async bundle(index: bigint): Promise<readonly Uint8Array[]> {
    const entries = await this.keptBundle(index)
    if (entries === null) throw this.#missing('entries', 0, index)
    return entries
  }

  /** Like `bundle`, but returns null if the bundle has expired and was removed. */
  async keptBundle(index: bigint): Promise<readonly Uint8Array[] | null> {
    const found = await this.#keptFile(index)
    if (found === null) return null
    const { bytes, width, file, tile } = found
    const decoded = decodeBundle(bytes, width)
    if (decoded.kind === 'refused')
      throw tilesDamaged(file, `is not a valid bundle: ${decoded.why}`)
    const entries = decoded.value.slice(0, tile.width)
    const hashes = await this.tile(tile)
    const wrong = entries.findIndex(
      (entry, at) => !isSameBytes(leafHash(entry), hashIn(hashes, at)),
    )
    if (wrong < 0) return entries
    const at = index * BigInt(tileWidthMax) + BigInt(wrong)
    throw tilesDamaged(file, `has an entry ${at} that does not match its leaf hash`, at)
  }

  /** Throws RangeError for an index outside the tree. */
  async entry(index: bigint): Promise<Uint8Array> {
    const entry = await this.keptEntry(index)
    if (entry === null) throw this.#missing('entries', 0, index / BigInt(tileWidthMax))
    return entry
  }

  /** Like `entry`, but returns null if its bundle has expired and was removed. */
  async keptEntry(index: bigint): Promise<Uint8Array | null> {
    const place = tileOfEntry(index, this.size)
    if (place === null) throw new RangeError('no entry of this tree')
    const [entry, hash] = await Promise.all([
      this.#uncheckedEntry(place.tile, place.at),
      this.read(this.size, (read) => read(0, index)),
    ])
    if (entry !== null && isSameBytes(leafHash(entry), hash)) return entry
    this.#known.bundle(place.tile.index).ranges = []
    // The entry is removed or damaged. Reading the whole bundle tells which.
    return (await this.keptBundle(place.tile.index))?.[place.at] ?? null
  }

  /**
   * Runs `work` on the hashes of the tree of `size` leaves, which may be smaller than the stored tree. `work` runs
   * twice: a dry run finds out which hashes it reads, and the second run gets them.
   */
  async read<Result>(size: bigint, work: (read: HashReader) => Result): Promise<Result> {
    if (size > this.size) throw new RangeError('the stored tree is smaller')
    const wanted: Subtree[] = []
    work((level, index) => {
      wanted.push({ level, index })
      return noHash
    })
    const hashes = await this.#hashesOf(wanted, size)
    let at = 0
    return work(() => hashes[at++] as Uint8Array)
  }

  /** Returns the hashes of these subtrees in order. Throws RangeError for one that a tree of `size` leaves lacks. */
  #hashesOf(subtrees: readonly Subtree[], size: bigint): Promise<readonly Uint8Array[]> {
    const tiles = new Map<string, Promise<Uint8Array>>()
    return Promise.all(
      subtrees.map(async (subtree) => {
        const { tile, at, count } = placeOf(subtree, size)
        const known = this.#known.get(subtree)
        if (known !== undefined) return known
        const key = `${tile.level}/${tile.index}`
        const reading = tiles.get(key) ?? this.#recentTile(tile)
        tiles.set(key, reading)
        const hash = subtreeRoot(await reading, at, count)
        this.#known.add(subtree, hash)
        return hash
      }),
    )
  }

  /** Checking a full tile takes 255 hashes, and the receipts for an edge that catches up go through one leaf by leaf. */
  async #recentTile(tile: Tile): Promise<Uint8Array> {
    if (tile.width < tileWidthMax) return this.tile(tile)
    const bytes = this.#known.fullTiles.get(keyOf(tile)) ?? (await this.tile(tile))
    this.#known.fullTiles.set(keyOf(tile), bytes)
    return bytes
  }

  /** A bundle has up to 16 MiB, so it is read whole only to learn where its entries lie. */
  async #uncheckedEntry(tile: Tile, at: number): Promise<Uint8Array | null> {
    const known = this.#known.bundle(tile.index)
    const knownRange = known.ranges[at]
    if (knownRange !== undefined) {
      const file = join(this.directory, pathOf({ kind: 'entries', tile }))
      // After a failure the caller reads the whole bundle, which reports the cause.
      return readRange(file, knownRange, this.#files).catch(() => null)
    }
    const found = await this.#keptFile(tile.index)
    if (found === null) return null
    known.ranges = locateEntries(found.bytes)
    const range = known.ranges[at]
    return range ? new Uint8Array(found.bytes.subarray(range.start, range.end)) : null
  }

  /** Returns null if the bundle has expired and was removed. */
  async #keptFile(index: bigint) {
    const found = await this.#widest('entries', 0, index)
    if (found !== null || (index + 1n) * BigInt(tileWidthMax) <= this.#entriesFrom()) return found
    throw this.#missing('entries', 0, index)
  }

  async #widest(kind: NamedTile['kind'], level: number, index: bigint) {
    const tile = tileAt(level, index, this.size)
    if (tile === null) throw new RangeError('no tile of this tree')
    for (const width of new Set([tile.width, tileWidthMax])) {
      const file = join(this.directory, pathOf({ kind, tile: { level, index, width } }))
      const bytes = await readFileOf(file, this.#files)
      if (bytes !== null) return { bytes, width, file, tile }
    }
    return null
  }

  #missing(kind: NamedTile['kind'], level: number, index: bigint): CountersignError {
    const tile = tileAt(level, index, this.size)
    if (tile === null) throw new RangeError('no tile of this tree')
    return tilesDamaged(join(this.directory, pathOf({ kind, tile })), 'is missing')
  }
}

/** Reads the full bundle with this index, even beyond the known tree. Returns null if there is no valid one. */
export async function strayBundle(
  directory: string,
  index: bigint,
  files: Files,
): Promise<readonly Uint8Array[] | null> {
  const tile = { level: 0, index, width: tileWidthMax }
  const bytes = await readFileOf(join(directory, pathOf({ kind: 'entries', tile })), files)
  const entries = bytes === null ? null : decodeBundle(bytes, tileWidthMax)
  return entries?.kind === 'ok' ? entries.value : null
}

export function tilesDamaged(file: string, problem: string, index?: bigint): CountersignError {
  const entry = index === undefined ? {} : { index: String(index) }
  return new CountersignError('TILES_DAMAGED', `${file} ${problem}.`, {
    details: { file, problem, ...entry },
  })
}

async function readFileOf(file: string, files: Files): Promise<Buffer | null> {
  try {
    return await readWhole(file, bundleBytesMax, files)
  } catch (thrown) {
    if (thrown instanceof RangeError) throw tilesDamaged(file, thrown.message)
    throw writeFailure(file, thrown)
  }
}

async function readRange(
  path: string,
  { start, end }: EntryRange,
  files: Files,
): Promise<Uint8Array> {
  const file = await files.open(path, 'read')
  try {
    return new Uint8Array(await file.read(start, end - start))
  } finally {
    await file.close()
  }
}

/** The ranges of this many bundles take about 1.5 MB. */
const bundlesMax = 128
/** About 2 MB. In a tree of a million leaves, that is every hash above the tiles of leaf hashes. */
const hashesMax = 8192
/** Each has 8 KiB. */
const fullTilesMax = 16

/**
 * An LRU cache of what never changes: the hashes of perfect subtrees, checked full tiles, and where entries lie in their
 * bundle. Most proofs need the same hashes near the root.
 */
export class TileCache {
  readonly fullTiles = caches.recent<string, Uint8Array>(fullTilesMax)
  readonly #hashes = new Map<string, Uint8Array>()
  readonly #bundles = caches.recent<bigint, { ranges: readonly EntryRange[] }>(bundlesMax)

  bundle(index: bigint): { ranges: readonly EntryRange[] } {
    return this.#bundles.of(index, () => ({ ranges: [] }))
  }

  get(subtree: Subtree): Uint8Array | undefined {
    const key = keyOf(subtree)
    const hash = this.#hashes.get(key)
    if (hash === undefined) return undefined
    this.#hashes.delete(key)
    this.#hashes.set(key, hash)
    return hash
  }

  add(subtree: Subtree, hash: Uint8Array): void {
    this.#hashes.set(keyOf(subtree), hash)
    if (this.#hashes.size <= hashesMax) return
    for (const oldest of this.#hashes.keys()) {
      this.#hashes.delete(oldest)
      return
    }
  }
}

function keyOf({ level, index }: Subtree): string {
  return `${level}/${index}`
}

/**
 * Verifies a folder of tiles completely: each entry against its leaf hash, each full tile against its parent hash, and
 * the tiles at the right edge against the root. It works from the top down, so the first mismatch identifies the
 * damaged file. An expired bundle that was removed is not damage.
 *
 * Throws TILES_DAMAGED for the leftmost problem. `onChecked` is called and awaited after each bundle, with the number
 * of entries checked so far.
 */
export async function checkTiles(
  tiles: StoredTiles,
  root: Uint8Array,
  onChecked: (entries: bigint) => void | Promise<void>,
): Promise<void> {
  const { size } = tiles
  const frontier = await tiles.read(size, (read) => readFrontier(size, read))
  if (!isSameBytes(computeRoot(frontier), root)) {
    throw tilesDamaged(
      join(tiles.directory, 'tile'),
      'does not match the root of the checkpoint at its right edge',
    )
  }
  const width = BigInt(tileWidthMax)
  for (let index = 0n; index * width < size; index++) {
    // Reading a bundle verifies its tile too.
    if ((await tiles.keptBundle(index)) === null)
      await tiles.tile({ level: 0, index, width: tileWidthMax })
    const end = (index + 1n) * width
    await onChecked(end < size ? end : size)
  }
}

/** Returns the first damage and the index below which all leaves are intact, or null if nothing is damaged. */
export async function findDamage(
  tiles: StoredTiles,
  root: Uint8Array,
  rest: () => Promise<void>,
): Promise<{ readonly damage: CountersignError; readonly from: bigint } | null> {
  let from = 0n
  try {
    await checkTiles(tiles, root, (entries) => {
      from = entries
      return rest()
    })
    return null
  } catch (thrown) {
    const damage = CountersignError.from(thrown)
    if (damage.code !== 'TILES_DAMAGED') throw damage
    return { damage, from }
  }
}
