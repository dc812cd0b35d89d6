/**
 * The layout of C2SP tlog-tiles. Tile (level, index) holds up to 256 roots of perfect subtrees with 256^level leaves
 * each, so level 0 holds leaf hashes. Entries are stored in bundles that match the tiles of level 0. Only full tiles
 * are hashed into the next level.
 */
import { malformed, parsed, type Parsed } from '../signing/parsed.js'
import { entryBytesMax } from './limits.js'
import {
  concatenated,
  hashBytes,
  isHash,
  isUint64,
  nodeHash,
  uint64Max,
  type HashReader,
  type Subtree,
} from './merkle/hash.js'

export interface Tile {
  /** 0 to 63. A tree below 2^64 leaves uses only 0 to 7. */
  readonly level: number
  readonly index: bigint
  /** The number of hashes or entries: 1 to 255 in a partial tile, 256 in a full one. */
  readonly width: number
}

const tileLevelMax = 63
export const tileWidthMax = 256
/** Tree levels per tile level: 2^8 = 256. */
export const tileHeight = 8

/** Levels of tiles in a tree of 2^64-1 leaves. */
const levelsOfUint64 = 64 / tileHeight

/** Returns the tile with its width in a tree of `size` leaves, or null if that tree lacks it. */
export function tileAt(level: number, index: bigint, size: bigint): Tile | null {
  const before = index * BigInt(tileWidthMax)
  const rest = hashesAt(level, size) - before
  if (index < 0n || rest <= 0n) return null
  return { level, index, width: rest < BigInt(tileWidthMax) ? Number(rest) : tileWidthMax }
}

/** Returns the level-0 tile (or bundle) with entry `index`, and the entry's position in it. */
export function tileOfEntry(index: bigint, size: bigint): { tile: Tile; at: number } | null {
  if (index < 0n || index >= size) return null
  const tile = tileAt(0, index / BigInt(tileWidthMax), size)
  return tile === null ? null : { tile, at: Number(index % BigInt(tileWidthMax)) }
}

/**
 * Returns the tiles that are new or wider after a tree has grown, lower levels first. The bundles to write match those
 * of level 0. Throws RangeError if the tree shrinks.
 */
export function tilesToWrite(before: bigint, after: bigint): readonly Tile[] {
  if (before < 0n || before > after || !isUint64(after)) throw new RangeError('a log only grows')
  const tiles: Tile[] = []
  for (let level = 0; level < levelsOfUint64; level++) {
    const from = hashesAt(level, before)
    const to = hashesAt(level, after)
    if (from === to) break
    for (let index = from / BigInt(tileWidthMax); ; index++) {
      const tile = tileAt(level, index, after)
      if (tile === null) break
      tiles.push(tile)
    }
  }
  return tiles
}

function hashesAt(level: number, size: bigint): bigint {
  return size >> BigInt(tileHeight * level)
}

/** A tile of hashes, or a bundle of entries. A bundle has `level` 0. */
export interface NamedTile {
  readonly kind: 'hashes' | 'entries'
  readonly tile: Tile
}

/**
 * Returns the C2SP path under a log's prefix: `tile/<L>/<N>[.p/<W>]` or `tile/entries/<N>[.p/<W>]`. N is split into
 * groups of three digits. All but the last start with "x", so that file and folder names never collide.
 */
export function pathOf({ kind, tile }: NamedTile): string {
  const folder = kind === 'entries' ? 'entries' : String(tile.level)
  const suffix = tile.width === tileWidthMax ? '' : `.p/${tile.width}`
  return `tile/${folder}/${groupsOf(tile.index)}${suffix}`
}

/** Returns null unless the path is exactly what {@link pathOf} produces. */
export function parsePath(path: string): NamedTile | null {
  const [, folder = '', groups = '', widthText] =
    /^tile\/(entries|0|[1-9][0-9]?)\/((?:x[0-9]{3}\/)*[0-9]{3})(?:\.p\/([1-9][0-9]{0,2}))?$/.exec(
      path,
    ) ?? []
  if (groups === '') return null
  const kind = folder === 'entries' ? 'entries' : 'hashes'
  const level = kind === 'entries' ? 0 : Number(folder)
  const width = widthText === undefined ? tileWidthMax : Number(widthText)
  if (level > tileLevelMax || (widthText !== undefined && width >= tileWidthMax)) return null
  const index = BigInt(groups.replaceAll(/[x/]/g, ''))
  // Leading groups of zeros would give one tile several names.
  if (!isUint64(index) || groupsOf(index) !== groups) return null
  return { kind, tile: { level, index, width } }
}

function groupsOf(index: bigint): string {
  const digits = String(index)
  const padded = digits.padStart(Math.ceil(digits.length / 3) * 3, '0')
  const groups = padded.match(/[0-9]{3}/g) ?? []
  return groups.map((group, at) => (at < groups.length - 1 ? `x${group}` : group)).join('/')
}

const lengthBytes = 2

/** Each entry follows its two-byte length. Throws RangeError unless there are 1 to 256, of at most 65,535 bytes. */
export function encodeBundle(entries: readonly Uint8Array[]): Uint8Array {
  if (entries.length < 1 || entries.length > tileWidthMax) {
    throw new RangeError('a bundle has 1 to 256 entries')
  }
  if (entries.some((entry) => entry.length > entryBytesMax)) {
    throw new RangeError('an entry has at most 65,535 bytes')
  }
  const bytes = new Uint8Array(entries.reduce((sum, { length }) => sum + lengthBytes + length, 0))
  const view = new DataView(bytes.buffer)
  let at = 0
  for (const entry of entries) {
    view.setUint16(at, entry.length)
    bytes.set(entry, at + lengthBytes)
    at += lengthBytes + entry.length
  }
  return bytes
}

export interface EntryRange {
  readonly start: number
  readonly end: number
}

/** Returns where each complete entry lies in a bundle, without checking the rest of it. */
export function locateEntries(bundle: Uint8Array): readonly EntryRange[] {
  const view = new DataView(bundle.buffer, bundle.byteOffset, bundle.length)
  const ranges: EntryRange[] = []
  for (let start = lengthBytes; start <= bundle.length && ranges.length < tileWidthMax;) {
    const end = start + view.getUint16(start - lengthBytes)
    if (end <= bundle.length) ranges.push({ start, end })
    start = end + lengthBytes
  }
  return ranges
}

/** The bundle must have exactly `width` entries (1 to 256) and no trailing bytes. */
export function decodeBundle(bytes: Uint8Array, width: number): Parsed<readonly Uint8Array[]> {
  const entries: Uint8Array[] = []
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  let at = 0
  while (at < bytes.length) {
    if (entries.length === width) return malformed(`the bundle has more than ${width} entries`)
    if (at + lengthBytes > bytes.length) return malformed('the bundle ends inside a length')
    const end = at + lengthBytes + view.getUint16(at)
    if (end > bytes.length) return malformed('the bundle ends inside an entry')
    // This always copies. `slice` would return a view if `bytes` is a Buffer.
    entries.push(new Uint8Array(bytes.subarray(at + lengthBytes, end)))
    at = end
  }
  if (entries.length < width) return malformed(`the bundle has fewer than ${width} entries`)
  return parsed(entries)
}

/** Returns a tile's bytes, 32 per hash. It may return a wider version of the tile. */
export type TileReader = (tile: Tile) => Uint8Array

/** The hashes in a tile that make up a subtree: `count` of them, starting at `at`. */
export interface SubtreeLocation {
  readonly tile: Tile
  readonly at: number
  readonly count: number
}

/**
 * Tree level h is in tile level floor(h / 8), and a node there is computed from 2^(h mod 8) hashes of the tile. Throws
 * RangeError if a tree of `size` leaves lacks the subtree.
 */
export function placeOf({ level, index }: Subtree, size: bigint): SubtreeLocation {
  const tileLevel = Math.floor(level / tileHeight)
  const count = 1 << (level % tileHeight)
  const first = index * BigInt(count)
  const tile = tileAt(tileLevel, first / BigInt(tileWidthMax), size)
  const at = Number(first % BigInt(tileWidthMax))
  if (tile === null || at + count > tile.width) throw new RangeError('no subtree of this tree')
  return { tile, at, count }
}

/** The reader throws RangeError outside the tree of `size` leaves. */
export function hashReaderOver(size: bigint, readTile: TileReader): HashReader {
  return (level, index) => {
    const { tile, at, count } = placeOf({ level, index }, size)
    const bytes = readTile(tile)
    if (bytes.length < tile.width * hashBytes) throw new RangeError('the tile is too short')
    return subtreeRoot(bytes, at, count)
  }
}

/** Returns the root over `count` hashes of the tile, starting at `at`. `count` must be a power of two. */
export function subtreeRoot(bytes: Uint8Array, at: number, count: number): Uint8Array {
  if (count === 1) return hashIn(bytes, at)
  const half = count / 2
  return nodeHash(subtreeRoot(bytes, at, half), subtreeRoot(bytes, at + half, half))
}

function hashesOf(bytes: Uint8Array, count: number): Uint8Array[] {
  return Array.from({ length: count }, (_, at) => hashIn(bytes, at))
}

/** Returns a copy. */
export function hashIn(bytes: Uint8Array, at: number): Uint8Array {
  return new Uint8Array(bytes.subarray(at * hashBytes, (at + 1) * hashBytes))
}

export interface TileContent {
  readonly tile: Tile
  readonly bytes: Uint8Array
}

/**
 * The right edge of a growing tree: the one partial tile of each level, at most 255 hashes each. It produces tiles as
 * leaves arrive, without reading a full tile again.
 */
export class TileEdge {
  #size: bigint
  /** For each level, the hashes after the last full tile. */
  readonly #levels: Uint8Array[][]

  private constructor(size: bigint, levels: Uint8Array[][]) {
    this.#size = size
    this.#levels = levels
  }

  /** Loads the edge of a tree of `size` leaves, reading at most one tile per level. */
  static of(size: bigint, readTile: TileReader): TileEdge {
    return new TileEdge(
      size,
      edgeTilesOf(size).map((tile) => (tile === null ? [] : hashesOf(readTile(tile), tile.width))),
    )
  }

  /** Returns the tiles that this leaf hash has filled, lower levels first. */
  append(leaf: Uint8Array): readonly TileContent[] {
    if (!isHash(leaf)) throw new RangeError('a leaf hash has 32 bytes')
    if (this.#size === uint64Max) throw new RangeError('a tree has at most 2^64-1 leaves')
    this.#size += 1n
    const filled: TileContent[] = []
    let hash = leaf
    for (let level = 0; ; level++) {
      const hashes = (this.#levels[level] ??= [])
      hashes.push(hash)
      if (hashes.length < tileWidthMax) return filled
      const bytes = concatenated(hashes)
      const index = (this.#size >> BigInt(tileHeight * (level + 1))) - 1n
      filled.push({ tile: { level, index, width: tileWidthMax }, bytes })
      this.#levels[level] = []
      hash = subtreeRoot(bytes, 0, tileWidthMax)
    }
  }

  /** The tiles that are not full, lower levels first. */
  partial(): readonly TileContent[] {
    return edgeTilesOf(this.#size).flatMap((tile) =>
      tile === null ? [] : [{ tile, bytes: concatenated(this.#levels[tile.level] ?? []) }],
    )
  }
}

/** Returns each level's partial tile, or null if the level's last tile is full. */
export function edgeTilesOf(size: bigint): readonly (Tile | null)[] {
  const tiles: (Tile | null)[] = []
  for (let level = 0; size >> BigInt(tileHeight * level) > 0n; level++) {
    tiles.push(tileAt(level, size >> BigInt(tileHeight * (level + 1)), size))
  }
  return tiles
}
