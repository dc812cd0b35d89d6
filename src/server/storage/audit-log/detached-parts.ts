/**
 * Stores detached parts: the contents of commands to which an audit leaf refers only by digest. They have their own
 * LevelDB store, created with the first part, so that their lifetime is independent of the leaf's. The store also
 * holds the leaves that are kept when their bundle file is pruned, keyed by leaf hash.
 */
import { detachedDigest, fromHex } from '../../../core/signing/index.js'
import type { BinaryLevel, Disk } from '../disk.js'
import { openFailure, writeFailure } from '../failure.js'
import { tilesDamaged } from './stored-tiles.js'

/** Returns a digest in hex. */
export type DigestOf = (bytes: Uint8Array) => string

export interface PartStore {
  /** Opens the store if it exists. Throws TILES_DAMAGED or STORE_FAILED. */
  open(): Promise<void>
  /** Durably stores the parts. */
  put(parts: readonly Uint8Array[], digestOf?: DigestOf): Promise<void>
  /** Returns null if the part is not stored. Throws TILES_DAMAGED if it does not match its digest. */
  get(digest: string, digestOf?: DigestOf): Promise<Uint8Array | null>
  close(): Promise<void>
}

export class DetachedParts implements PartStore {
  readonly #file: string
  readonly #disk: Disk
  #db: Promise<BinaryLevel> | null = null

  constructor(file: string, disk: Disk) {
    this.#file = file
    this.#disk = disk
  }

  async open(): Promise<void> {
    if ((await this.#disk.files.list(this.#file)).length === 0) return
    try {
      await this.#opened()
    } catch (thrown) {
      this.#db = null
      const failure = openFailure(this.#file, thrown)
      if (failure.code !== 'STORE_DAMAGED') throw failure
      throw tilesDamaged(this.#file, 'cannot be opened')
    }
  }

  async put(parts: readonly Uint8Array[], digestOf: DigestOf = detachedDigest): Promise<void> {
    if (parts.length === 0) return
    try {
      const db = await this.#opened()
      for (const portion of inPortions(parts)) {
        const batch = portion.map((part) => ({
          type: 'put' as const,
          key: keyOf(digestOf(part)),
          value: Buffer.from(part),
        }))
        await db.batch(batch, { sync: true })
      }
    } catch (thrown) {
      throw writeFailure(this.#file, thrown)
    }
  }

  async get(digest: string, digestOf: DigestOf = detachedDigest): Promise<Uint8Array | null> {
    if (this.#db === null) return null
    const db = await this.#db
    // The declared type omits the undefined that a missing key gives.
    const bytes = (await db.get(keyOf(digest))) as Buffer | undefined
    if (bytes === undefined) return null
    if (digestOf(bytes) !== digest) {
      throw tilesDamaged(this.#file, `has a part ${digest} that does not match its digest`)
    }
    return new Uint8Array(bytes)
  }

  async close(): Promise<void> {
    const db = await this.#db
    this.#db = null
    await db?.close()
  }

  #opened(): Promise<BinaryLevel> {
    this.#db ??= this.#disk.openLevel(this.#file, { createIfMissing: true })
    return this.#db
  }
}

/** Bounds one write, which hashes and copies its parts in a single iteration of the event loop. */
const portionBytes = 2 * 1024 * 1024

function* inPortions(parts: readonly Uint8Array[]): Generator<readonly Uint8Array[]> {
  let first = 0
  let bytes = 0
  for (const [at, part] of parts.entries()) {
    bytes += part.length
    if (bytes < portionBytes && at < parts.length - 1) continue
    yield parts.slice(first, at + 1)
    first = at + 1
    bytes = 0
  }
}

function keyOf(digest: string): Buffer {
  return Buffer.from(fromHex(digest) ?? [])
}
