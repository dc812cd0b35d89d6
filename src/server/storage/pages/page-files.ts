/**
 * Stores the pages (index nodes derived from the records) of a large state in append-only files beside LevelDB
 * (docs/decisions/075-history-lies-on-the-disk.md). Each write appends and syncs one frame: a u32 length, the SHA-256
 * of the content, and the content, which is the concatenated pages.
 *
 * The frame's listing (an f64 id and a u32 length for each page, where length 0 deletes) then goes into the write's
 * LevelDB batch, keyed by the frame's position. So pages and records change atomically, and a frame without a listing
 * is ignored. A start reads only the listings after the last checkpoint of the index (page-index.ts). If the index file
 * is missing or does not fit them, it is made again from all listings.
 *
 * While more than half of the bytes are garbage, each write also copies the live pages out of the oldest file.
 */
import { join } from 'node:path'
import { maxOf } from '../../../base/lists.js'
import { sha256, sha256Hex } from '../../../core/signing/index.js'
import type { BatchOperation, BinaryLevel } from '../disk.js'
import { damaged } from '../failure.js'
import type { Files, OpenFile } from '../files.js'
import { listingKey, listingKeyRange, positionOfListing } from '../keys.js'
import { IndexFile, viewOf, type IndexCheckpoint } from './index-file.js'
import { PageIndex } from './page-index.js'

/** Hashing a whole file would hold up the node for tens of milliseconds. */
const hashedAtOnceBytes = 1024 * 1024

export interface PageWrite {
  readonly id: number
  /** Must not be empty. Null deletes the page. */
  readonly value: Uint8Array | null
}

export interface AppendedFrame {
  /** The operations to add to the LevelDB batch. */
  readonly operations: readonly BatchOperation[]
  /** Makes the frame's pages visible to readers. Call it after that batch is written, and before the next frame. */
  readonly listed: () => Promise<void>
}

export interface PageFolder {
  readonly files: Files
  readonly directory: string
  /** A file gets no more frames once it has this size. */
  readonly fileBytes: number
  /** The index gets a checkpoint after this many written pages, or more if it is very large. */
  readonly checkpointPages: number
}

interface PageFile {
  readonly number: number
  readonly file: OpenFile
  /** The total size of the file's listed frames. */
  size: number
}

/** A position is the file's number times this, plus the offset in the file. */
const fileSpan = 2 ** 32
const frameHeadBytes = 4 + 32
const listedBytes = 8 + 4
const fileName = /^\d+\.pages$/
const indexName = 'pages.index'
/**
 * The last few retired files are kept, because the batch that retires a file is not synced. If a power cut lost that
 * batch and the file were gone, the next start would have to derive all pages again.
 */
const retiredKept = 3

export class PageFiles {
  readonly #db: BinaryLevel
  readonly #folder: PageFolder
  #index: PageIndex
  /** Keyed by file number, oldest first. */
  readonly #inUse = new Map<number, PageFile>()
  readonly #retired: number[] = []
  #newest: PageFile | null = null
  #bytes = 0

  private constructor(db: BinaryLevel, folder: PageFolder) {
    this.#db = db
    this.#folder = folder
    this.#index = new PageIndex(this.#indexPath, folder.files, null)
  }

  /** Loads the pages that `db` lists. All are dropped if they do not match the listings, or if `isKept` is false. */
  static async open(db: BinaryLevel, folder: PageFolder, isKept: boolean): Promise<PageFiles> {
    const names = await folder.files.list(folder.directory)
    let pages = new PageFiles(db, folder)
    try {
      if (!isKept || !(await pages.#load(names))) {
        await pages.close()
        pages = new PageFiles(db, folder)
        await folder.files.remove(pages.#indexPath)
        const removals = (await keysIn(db, listingKeyRange)).map(removal)
        if (removals.length > 0) await db.batch(removals, { sync: true })
      }
      for (const name of names) {
        if (!fileName.test(name) || pages.#inUse.has(Number.parseInt(name))) continue
        await folder.files.remove(join(folder.directory, name))
      }
      return pages
    } catch (thrown) {
      await pages.close()
      throw thrown
    }
  }

  get isEmpty(): boolean {
    return this.#newest === null
  }

  /** Does not verify the page. The caller has its checksum. */
  get(id: number): Uint8Array | undefined {
    const location = this.#index.get(id)
    if (location === undefined) return undefined
    const found = this.#inUse.get(Math.floor(location.position / fileSpan))
    const offset = location.position % fileSpan
    if (found === undefined || offset + location.length > found.size) {
      throw damaged(this.#indexPath, 'the index of pages', 'points outside of the page files')
    }
    return found.file.readSmall(offset, location.length)
  }

  /** The frame is durable when this resolves. */
  async append(changed: readonly PageWrite[]): Promise<AppendedFrame> {
    const retiring = this.#oldestIfWasteful()
    const pages = retiring === null ? changed : [...(await this.#currentIn(retiring)), ...changed]
    const { frame, listing } = encode(pages)
    const target = await this.#fileWithRoom()
    await target.file.write(frame, target.size)
    await target.file.sync()
    const key = listingKey(target.number * fileSpan + target.size)
    const retired = retiring === null ? [] : await keysIn(this.#db, listingsOf(retiring))
    return {
      operations: [{ type: 'put', key, value: listing }, ...retired.map(removal)],
      listed: async () => {
        const position = this.#list(target, listing)
        if (retiring !== null) await this.#retire(retiring)
        await this.#saveIndexIfDue(position, listing)
      },
    }
  }

  /** Checks the index and every frame without blocking the writer, and awaits `rest` after each file. Rejects with STORE_DAMAGED. */
  async verify(rest: () => Promise<void>): Promise<void> {
    await this.#index.verify(rest)
    const inUse = [...this.#inUse.values()]
    const buffer = Buffer.allocUnsafeSlow(maxOf([0, ...inUse.map(({ size }) => size)]))
    for (const { number, file, size } of inUse) {
      if (!this.#inUse.has(number)) continue
      const bytes = await file.read(0, size, buffer).catch(() => null)
      const isSound = bytes?.length === size && (await areSoundFrames(bytes, rest))
      if (this.#inUse.has(number) && !isSound) {
        throw damaged(this.#pathOf(number), 'the pages', 'do not match their checksum')
      }
      await rest()
    }
  }

  async close(): Promise<void> {
    const open = [...this.#inUse.values()]
    this.#inUse.clear()
    for (const { file } of open) await file.close()
    await this.#index.close()
  }

  /** Returns false if a listing or a file is missing, or a file is too short. */
  async #load(names: readonly string[]): Promise<boolean> {
    const resumed = names.includes(indexName) ? await this.#resumeIndex() : null
    for (const { number, size } of resumed?.files ?? []) {
      if (!names.includes(nameOf(number))) return false
      await this.#openFile(number, 'update', size)
    }
    const gte = listingKey(resumed === null ? 0 : resumed.position + 1)
    const range = { ...listingKeyRange, gte, fillCache: false, highWaterMarkBytes: 1024 * 1024 }
    for await (const [key, listing] of this.#db.iterator(range)) {
      const position = positionOfListing(key)
      if (position === null || listing.length % listedBytes !== 0) return false
      const number = Math.floor(position / fileSpan)
      if (number !== this.#newest?.number) {
        const follows = this.#newest === null || number === this.#newest.number + 1
        if (!follows || !names.includes(nameOf(number))) return false
        await this.#openFile(number, 'update')
      }
      const newest = this.#newest as PageFile
      if (position % fileSpan !== newest.size) return false
      await this.#saveIndexIfDue(this.#list(newest, listing), listing)
    }
    for (const { file, size } of this.#inUse.values()) if ((await file.size()) < size) return false
    return true
  }

  /**
   * Returns the checkpoint of the index file, without the page files that were retired since. Removes the file and
   * returns null if it does not fit the listings: a power cut has lost some, or an older build has replaced them.
   */
  async #resumeIndex(): Promise<IndexCheckpoint | null> {
    const { files } = this.#folder
    const file = await IndexFile.open(this.#indexPath, files)
    this.#index = new PageIndex(this.#indexPath, files, file)
    const resumed = file && (await fitToListings(this.#db, file.summary.checkpoint))
    if (resumed !== null) return resumed
    await this.#index.close()
    this.#index = new PageIndex(this.#indexPath, files, null)
    await files.remove(this.#indexPath)
    return null
  }

  /** Adds the frame at the end of this file to the index, and returns its position. */
  #list(target: PageFile, listing: Buffer): number {
    const start = target.number * fileSpan + target.size
    let position = start + frameHeadBytes
    const view = viewOf(listing)
    for (let at = 0; at < listing.length; at += listedBytes) {
      const length = view.getUint32(at + 8)
      this.#index.set(view.getFloat64(at), position, length)
      position += length
    }
    target.size += position - start
    this.#bytes += position - start
    return start
  }

  /** Takes the position and the listing of the newest frame. */
  async #saveIndexIfDue(position: number, listing: Buffer): Promise<void> {
    if (!this.#index.isCheckpointDue(this.#folder.checkpointPages)) return
    const files = [...this.#inUse.values()].map(({ number, size }) => ({ number, size }))
    await this.#index.save({ position, listing: sha256Hex(listing), files })
  }

  async #fileWithRoom(): Promise<PageFile> {
    const { files, directory, fileBytes } = this.#folder
    if (this.#newest !== null && this.#newest.size < fileBytes) return this.#newest
    const made = await this.#openFile((this.#newest?.number ?? 0) + 1, 'create')
    await files.syncDirectory(directory)
    return made
  }

  async #openFile(number: number, mode: 'update' | 'create', size = 0): Promise<PageFile> {
    const file = await this.#folder.files.open(this.#pathOf(number), mode)
    this.#newest = { number, file, size }
    this.#bytes += size
    this.#inUse.set(number, this.#newest)
    return this.#newest
  }

  #oldestIfWasteful(): PageFile | null {
    const [oldest] = this.#inUse.values()
    const isWasteful = this.#bytes > 2 * (this.#index.bytes + this.#folder.fileBytes)
    return isWasteful && oldest !== undefined && oldest !== this.#newest ? oldest : null
  }

  async #currentIn({ number, file, size }: PageFile): Promise<readonly PageWrite[]> {
    const bytes = await file.read(0, size)
    const start = number * fileSpan
    const live = await this.#index.within(start, start + fileSpan)
    return [...live].map(([id, { position, length }]) => ({
      id,
      value: bytes.subarray(position - start, position - start + length),
    }))
  }

  async #retire({ number, file, size }: PageFile): Promise<void> {
    this.#inUse.delete(number)
    this.#bytes -= size
    await file.close()
    if (this.#retired.push(number) <= retiredKept) return
    await this.#folder.files.remove(this.#pathOf(this.#retired.shift() as number))
  }

  get #indexPath(): string {
    return join(this.#folder.directory, indexName)
  }

  #pathOf(number: number): string {
    return join(this.#folder.directory, nameOf(number))
  }
}

const nameOf = (number: number): string => `${String(number).padStart(6, '0')}.pages`

interface KeyRange {
  readonly gte: Buffer
  readonly lt: Buffer
}

const listingsOf = ({ number }: PageFile): KeyRange => ({
  gte: listingKey(number * fileSpan),
  lt: listingKey((number + 1) * fileSpan),
})

async function keysIn(db: BinaryLevel, range: KeyRange, limit = Infinity): Promise<Buffer[]> {
  const keys: Buffer[] = []
  const options = { ...range, limit, values: false, fillCache: false }
  for await (const [key] of db.iterator(options)) keys.push(key)
  return keys
}

const removal = (key: Buffer): BatchOperation => ({ type: 'del', key })

/** The listings must include the checkpoint's frame, and begin with one of its files. Earlier files are left out. */
async function fitToListings(
  db: BinaryLevel,
  checkpoint: IndexCheckpoint,
): Promise<IndexCheckpoint | null> {
  const listing = (await db.get(listingKey(checkpoint.position))) as Buffer | undefined
  if (listing === undefined || sha256Hex(listing) !== checkpoint.listing) return null
  // An iterator from the beginning would read the deleted listings that LevelDB has not yet compacted.
  const gte = listingKey((checkpoint.files[0]?.number ?? 0) * fileSpan)
  const [first] = await keysIn(db, { ...listingKeyRange, gte }, 1)
  const start = first && positionOfListing(first)
  const oldest = checkpoint.files.findIndex(({ number }) => number * fileSpan === start)
  return oldest < 0 ? null : { ...checkpoint, files: checkpoint.files.slice(oldest) }
}

function encode(pages: readonly PageWrite[]): { readonly frame: Buffer; readonly listing: Buffer } {
  const contentBytes = pages.reduce((sum, { value }) => sum + (value?.length ?? 0), 0)
  const frame = Buffer.allocUnsafeSlow(frameHeadBytes + contentBytes)
  const listing = Buffer.alloc(pages.length * listedBytes)
  let end = frameHeadBytes
  pages.forEach(({ id, value }, at) => {
    listing.writeUInt32BE(value?.length ?? 0, listing.writeDoubleBE(id, at * listedBytes))
    if (value === null) return
    frame.set(value, end)
    end += value.length
  })
  frame.set(sha256(frame.subarray(frameHeadBytes)), frame.writeUInt32BE(contentBytes))
  return { frame, listing }
}

async function areSoundFrames(bytes: Buffer, rest: () => Promise<void>): Promise<boolean> {
  let at = 0
  let restedAt = 0
  while (at + frameHeadBytes <= bytes.length) {
    const start = at + frameHeadBytes
    const digest = bytes.subarray(at + 4, start)
    at = start + bytes.readUInt32BE(at)
    if (!digest.equals(sha256(bytes.subarray(start, at)))) return false
    if (at - restedAt < hashedAtOnceBytes) continue
    restedAt = at
    await rest()
  }
  return at === bytes.length
}
