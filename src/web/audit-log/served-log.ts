/**
 * The audit log as this node serves it under `/tlog/` (C2SP tlog-tiles). Only the format is checked here; callers
 * verify the content.
 */
import {
  decodeBundle,
  hashBytes,
  hashReaderOver,
  parseCheckpoint,
  pathOf,
  placeOf,
  tileWidthMax,
  type HashReader,
  type NamedTile,
  type ParsedCheckpoint,
  type Tile,
  type TileContent,
} from '../../core/audit/index.js'
import { nodesProofName } from '../../core/audit/receipt/in-browser.js'
import { isErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { parseNote, type Note } from '../../core/signing/index.js'
import { addressOf } from '../addresses.js'
import { ignoring } from '../../base/failures.js'

export interface ServedCheckpoint {
  readonly text: string
  readonly note: Note
  readonly checkpoint: ParsedCheckpoint
}

/** Placeholder for the dry run that finds out which hashes are needed. */
const noHash = new Uint8Array(hashBytes)

/** The most tiles to cache, at 8 KiB each. */
const tilesKeptMax = 256

export class ServedLog {
  readonly #tiles = new Map<string, Promise<Uint8Array>>()
  #cache: RequestCache = 'default'

  /**
   * Bypasses all caches from now on. Call it and check again before you report a mismatch: a cache may hold tiles of
   * the earlier log, and a rewritten history would then look like a damaged tile.
   */
  distrustCaches(): void {
    this.#cache = 'reload'
    this.#tiles.clear()
  }

  /** Fetches the latest checkpoint, uncached. Throws LOG_UNAVAILABLE, CHECKPOINT_MALFORMED, or the node's error. */
  async checkpoint(): Promise<ServedCheckpoint> {
    const bytes = await get('checkpoint', 'no-store')
    const note = parseNote(bytes)
    if (note.kind === 'refused') throw malformed(note.why)
    const checkpoint = parseCheckpoint(note.value.text)
    if (checkpoint.kind === 'refused') throw malformed(checkpoint.why)
    const text = new TextDecoder().decode(bytes)
    return { text, note: note.value, checkpoint: checkpoint.value }
  }

  /**
   * Runs `work` on the hashes of the tree of `size` leaves. It runs twice: first on dummy hashes to learn which tiles
   * it reads, then on the real ones. `own` replaces the node's version of one tile.
   */
  async withHashes<Result>(
    size: bigint,
    work: (read: HashReader) => Result,
    own?: TileContent,
  ): Promise<Result> {
    const wanted = new Map<string, Tile>()
    work((level, index) => {
      const { tile } = placeOf({ level, index }, size)
      wanted.set(nameOf(tile), tile)
      return noHash
    })
    const tiles = new Map<string, Uint8Array>()
    const ownName = own && nameOf(own.tile)
    await Promise.all(
      [...wanted].map(async ([name, tile]) => {
        tiles.set(name, own && name === ownName ? own.bytes : await this.tile(tile))
      }),
    )
    return work(hashReaderOver(size, (tile) => tiles.get(nameOf(tile)) ?? noHash))
  }

  tile(tile: Tile): Promise<Uint8Array> {
    const name = nameOf(tile)
    const known = this.#tiles.get(name)
    if (known !== undefined) return known
    const asked = widest('hashes', tile, this.#cache)
    const [oldest] = this.#tiles.keys()
    if (this.#tiles.size >= tilesKeptMax && oldest !== undefined) this.#tiles.delete(oldest)
    this.#tiles.set(name, asked)
    asked.catch(() => this.#tiles.delete(name))
    return asked
  }

  /** Fetches the proof of the cluster's nodes. Returns null if the node gives none to this reader. */
  nodes(token: string | null): Promise<Uint8Array | null> {
    return get(nodesProofName, 'no-store', token).catch(() => null)
  }

  /** Fetches a detached part, or returns null if the node does not have it. */
  async part(digest: string, token: string | null): Promise<Uint8Array | null> {
    return (
      (await get(`parts/${digest}`, this.#cache, token).catch(ignoring('UNKNOWN_TILE'))) ?? null
    )
  }

  /** Fetches the leaves of a bundle, as many as the tile is wide. Throws like `checkpoint`, and UNKNOWN_TILE. */
  async bundle(tile: Tile, token: string | null): Promise<readonly Uint8Array[]> {
    const bytes = await widest('entries', tile, this.#cache, token)
    const bundle = decodeBundle(bytes, tile.width)
    if (bundle.kind === 'ok') return bundle.value
    const whole = decodeBundle(bytes, tileWidthMax)
    if (whole.kind === 'ok') return whole.value.slice(0, tile.width)
    throw new CountersignError(
      'LOG_UNAVAILABLE',
      `This node sent an invalid part of the audit log: ${bundle.why}.`,
    )
  }
}

/** Fetches a tile. Falls back to the full tile, since a partial one may be deleted once that exists. */
async function widest(
  kind: NamedTile['kind'],
  tile: Tile,
  cache: RequestCache,
  token: string | null = null,
): Promise<Uint8Array> {
  try {
    return await get(pathOf({ kind, tile }), cache, token)
  } catch (thrown) {
    const isGone = thrown instanceof CountersignError && thrown.code === 'UNKNOWN_TILE'
    if (!isGone || tile.width === tileWidthMax) throw thrown
    return get(pathOf({ kind, tile: { ...tile, width: tileWidthMax } }), cache, token)
  }
}

async function get(
  path: string,
  cache: RequestCache,
  token: string | null = null,
): Promise<Uint8Array> {
  const headers = token === null ? {} : { 'countersign-token': token }
  const response = await fetch(addressOf(`/tlog/${path}`), { cache, headers }).catch(
    (cause: unknown) => {
      const message = 'This node does not answer. Try another node.'
      throw new CountersignError('LOG_UNAVAILABLE', message, { cause })
    },
  )
  if (response.ok) return new Uint8Array(await response.arrayBuffer())
  const { error } = (await response.json().catch(() => ({}))) as Partial<Refused>
  const code = error !== undefined && isErrorCode(error.code) ? error.code : 'LOG_UNAVAILABLE'
  const message = error?.message ?? `The node answered with HTTP ${response.status}.`
  throw new CountersignError(code, message, { details: error?.details ?? {} })
}

interface Refused {
  readonly error: {
    readonly code: string
    readonly message: string
    readonly details?: Readonly<Record<string, unknown>>
  }
}

function malformed(why: string): CountersignError {
  return new CountersignError(
    'CHECKPOINT_MALFORMED',
    `This node sent an invalid checkpoint: ${why}.`,
  )
}

const nameOf = ({ level, index, width }: Tile): string => `${level}/${index}/${width}`
