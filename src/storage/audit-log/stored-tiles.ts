/**
 * Tiles and entry bundles of one log in a folder, read. They lie where C2SP tlog-tiles puts them below the
 * prefix of a log (`tile/<L>/<N>`, `tile/entries/<N>`), so a server of static files serves the folder as
 * it is.
 *
 * A reader has a size, and asks only for what a tree of that size must have: what lies beyond it is
 * never looked at.
 */
import { join } from 'node:path'
import {
  bundleBytesMax,
  decodeBundle,
  edgeTilesOf,
  entryIn,
  hashBytes,
  hashIn,
  isSameHash,
  leafHash,
  pathOf,
  placeOf,
  readFrontier,
  rootOf,
  subtreeRoot,
  tileAt,
  tileHeight,
  tileOfEntry,
  tileWidthMax,
  type HashReader,
  type NamedTile,
  type Subtree,
  type Tile,
} from '../../audit/index.js'
import { CountersignError } from '../../base/errors.js'
import { invariant } from '../../base/invariant.js'
import { writeFailure } from '../failure.js'
import { readWhole, type Files } from '../files.js'

/** In place of a hash, for work that is only asked which ones it needs. */
const noHash = new Uint8Array(hashBytes)

interface StoredTilesOptions {
  /** Bundles that end there or below may have been removed, also while others are read. */
  readonly entriesFrom?: () => bigint
  /** Hashes that earlier readers of the same log have found: their tiles are not read again. */
  readonly known?: KnownHashes
}

export class StoredTiles {
  readonly directory: string
  /** Leaves of the tree that the folder is known to have. */
  readonly size: bigint
  readonly #files: Files
  readonly #entriesFrom: () => bigint
  readonly #known: KnownHashes

  constructor(directory: string, size: bigint, files: Files, options: StoredTilesOptions = {}) {
    this.directory = directory
    this.size = size
    this.#files = files
    this.#entriesFrom = options.entriesFrom ?? (() => 0n)
    this.#known = options.known ?? new KnownHashes()
  }

  /**
   * At least the bytes of the tile: it is read as the whole tree has it, and from the full one when
   * the partial one was removed. Throws TILES_DAMAGED when it is missing or has another length.
   */
  async tile({ level, index }: Tile): Promise<Uint8Array> {
    const found = await this.#widest('hashes', level, index)
    if (found === null) throw this.#missing('hashes', level, index)
    const { bytes, width, file } = found
    if (bytes.length === width * hashBytes) return bytes
    throw tilesDamaged(file, `has ${bytes.length} bytes, not ${width * hashBytes}`)
  }

  /**
   * The entries of a bundle, 1 to 256. Throws TILES_DAMAGED when it is missing or no bundle, or when an
   * entry does not give the leaf hash in the tile.
   */
  async bundle(index: bigint): Promise<readonly Uint8Array[]> {
    const entries = await this.keptBundle(index)
    if (entries === null) throw this.#missing('entries', 0, index)
    return entries
  }

  /** The same, or null when it was removed because nobody has to keep it any more. */
  async keptBundle(index: bigint): Promise<readonly Uint8Array[] | null> {
    const found = await this.#keptFile(index)
    if (found === null) return null
    const { bytes, width, file, tile } = found
    const decoded = decodeBundle(bytes, width)
    if (decoded.kind === 'refused')
      throw tilesDamaged(file, `is not a valid bundle: ${decoded.why}`)
    const entries = decoded.value.slice(0, tile.width)
    const hashes = await this.tile(tile)
    const wrong = entries.findIndex((entry, at) => !isSameHash(leafHash(entry), hashIn(hashes, at)))
    if (wrong < 0) return entries
    const at = index * BigInt(tileWidthMax) + BigInt(wrong)
    throw tilesDamaged(file, `has an entry ${at} that does not match its leaf hash`, at)
  }

  /** Throws RangeError outside the tree. */
  async entry(index: bigint): Promise<Uint8Array> {
    const entry = await this.keptEntry(index)
    if (entry === null) throw this.#missing('entries', 0, index / BigInt(tileWidthMax))
    return entry
  }

  /** The same, or null when its bundle was removed because nobody has to keep it any more. */
  async keptEntry(index: bigint): Promise<Uint8Array | null> {
    const place = tileOfEntry(index, this.size)
    if (place === null) throw new RangeError('no entry of this tree')
    const [found, hash] = await Promise.all([
      this.#keptFile(place.tile.index),
      this.read(this.size, (read) => read(0, index)),
    ])
    const entry = found && entryIn(found.bytes, place.at)
    if (entry !== null && isSameHash(leafHash(entry), hash)) return entry
    // Removed, or damaged: the whole bundle says how.
    return (await this.keptBundle(place.tile.index))?.[place.at] ?? null
  }

  /**
   * What `work` makes out of hashes of the tree of `size` leaves, which may be smaller. It is run
   * twice: first to see which hashes it reads, whatever they are, then with them.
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

  /** In the same order. Throws RangeError for a subtree that a tree of `size` leaves does not have. */
  #hashesOf(subtrees: readonly Subtree[], size: bigint): Promise<readonly Uint8Array[]> {
    const tiles = new Map<string, Promise<Uint8Array>>()
    return Promise.all(
      subtrees.map(async (subtree) => {
        const { tile, at, count } = placeOf(subtree, size)
        const known = this.#known.get(subtree)
        if (known !== undefined) return known
        const key = `${tile.level}/${tile.index}`
        const reading = tiles.get(key) ?? this.tile(tile)
        tiles.set(key, reading)
        const hash = subtreeRoot(await reading, at, count)
        this.#known.add(subtree, hash)
        return hash
      }),
    )
  }

  /** Null when it was removed because nobody has to keep it any more. */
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

/** The full bundle of that index, whether the tree is known to have it or not; null if there is none. */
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

/** Says which file is wrong and how; with `index` also which entry. */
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

/** 2 MB. In a tree of a million leaves, all that stand above its tiles of leaf hashes. */
const hashesMax = 8192

/**
 * Hashes of perfect subtrees of a log that were read out of its tiles: a log only grows, so they never
 * change. Nearly every proof needs those at the top again; what was not asked for longest goes first.
 */
export class KnownHashes {
  readonly #hashes = new Map<string, Uint8Array>()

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
 * Checks a folder of tiles and bundles completely: each entry against its leaf hash, each full tile
 * against the hash above it, and the tiles at the right edge against the root. By that the root is
 * computed from all leaves, and what is wrong has a name: a tile is checked only below tiles that are
 * sound, and a bundle only below a sound tile. A bundle that was removed by decision is no damage.
 *
 * Throws TILES_DAMAGED for the first thing that is wrong, from the left. `onChecked`: entries so far, after
 * each bundle; what it returns is awaited.
 */
export async function checkTiles(
  tiles: StoredTiles,
  root: Uint8Array,
  onChecked: (entries: bigint) => void | Promise<void>,
): Promise<void> {
  const { size } = tiles
  const frontier = await tiles.read(size, (read) => readFrontier(size, read))
  if (!isSameHash(rootOf(frontier), root)) {
    throw tilesDamaged(
      join(tiles.directory, 'tile'),
      'does not match the root of the checkpoint at its right edge',
    )
  }
  const path = new SoundTiles(tiles)
  const width = BigInt(tileWidthMax)
  for (let index = 0n; index * width < size; index++) {
    await path.descendTo(index)
    await tiles.keptBundle(index)
    const end = (index + 1n) * width
    await onChecked(end < size ? end : size)
  }
}

/** The first damage, and the leaf before which everything is sound; null when there is none. */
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

/** The tiles from the top down to one of level 0, each checked below the one before it. */
class SoundTiles {
  readonly #tiles: StoredTiles
  readonly #levels: number
  readonly #path = new Map<number, { readonly tile: Tile; readonly bytes: Uint8Array }>()

  constructor(tiles: StoredTiles) {
    this.#tiles = tiles
    this.#levels = edgeTilesOf(tiles.size).length
  }

  async descendTo(index: bigint): Promise<void> {
    for (let level = this.#levels - 1; level >= 0; level--) {
      const tile = tileAt(level, index >> BigInt(tileHeight * level), this.#tiles.size)
      // Above the end of a full tile there is nothing yet: the root has verified what is below.
      if (tile === null || this.#path.get(level)?.tile.index === tile.index) continue
      const bytes = await this.#tiles.tile(tile)
      this.#checkBelow(tile, bytes)
      this.#path.set(level, { tile, bytes })
    }
  }

  /** A partial tile stands at the right edge, where the root has been compared. */
  #checkBelow(tile: Tile, bytes: Uint8Array): void {
    if (tile.width < tileWidthMax) return
    const above = this.#path.get(tile.level + 1)
    invariant(above !== undefined, 'a full tile has a hash above it')
    const hash = hashIn(above.bytes, Number(tile.index % BigInt(tileWidthMax)))
    if (isSameHash(subtreeRoot(bytes, 0, tileWidthMax), hash)) return
    const file = join(this.#tiles.directory, pathOf({ kind: 'hashes', tile }))
    throw tilesDamaged(file, 'does not match the hash above it')
  }
}
