/**
 * Stores the pages (index nodes derived from the records) of a large state in append-only files beside LevelDB
 * (docs/decisions/075-history-lies-on-the-disk.md). Each write appends and syncs one frame: a u32 length, the SHA-256
 * of the content, and the content, which is the concatenated pages.
 *
 * The frame's listing (an f64 id and a u32 length for each page, where length 0 deletes) then goes into the write's
 * LevelDB batch, keyed by the frame's position. So pages and records change atomically, and a frame without a listing
 * is ignored. At startup the index is rebuilt from the listings.
 *
 * While more than half of the bytes are garbage, each write also copies the live pages out of the oldest file.
 */
import { join } from 'node:path'
import { sha256 } from '../../signing/index.js'
import type { BatchOperation, BinaryLevel } from '../disk.js'
import { damaged } from '../failure.js'
import type { Files, OpenFile } from '../files.js'
import { listingKey, listingKeyRange, positionOfListing } from '../keys.js'
import { PageIndex, type PageLocation } from './page-index.js'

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
}

interface PageFile {
  readonly number: number
  readonly file: OpenFile
  /** The positions of the file's listed frames. */
  readonly frames: number[]
  /** The total size of those frames. */
  size: number
}

/** A position is the file's number times this, plus the offset in the file. */
const fileSpan = 2 ** 32
const frameHeadBytes = 4 + 32
const listedBytes = 8 + 4
const fileName = /^\d+\.pages$/
/**
 * The last few retired files are kept, because the batch that retires a file is not synced. If a power cut lost that
 * batch and the file were gone, the next start would have to derive all pages again.
 */
const retiredKept = 3

export class PageFiles {
  readonly #folder: PageFolder
  #index = new PageIndex()
  /** Keyed by file number, oldest first. */
  readonly #inUse = new Map<number, PageFile>()
  readonly #retired: number[] = []
  #newest: PageFile | null = null
  #bytes = 0

  private constructor(folder: PageFolder) {
    this.#folder = folder
  }

  /** Loads the pages that `db` lists. All are dropped if they do not match the listings, or if `isKept` is false. */
  static async open(db: BinaryLevel, folder: PageFolder, isKept: boolean): Promise<PageFiles> {
    const names = (await folder.files.list(folder.directory)).filter((name) => fileName.test(name))
    let pages = new PageFiles(folder)
    try {
      if (!isKept || !(await pages.#load(db, names))) {
        await pages.close()
        pages = new PageFiles(folder)
        await removeListings(db)
      }
      for (const name of names) {
        if (pages.#inUse.has(Number.parseInt(name))) continue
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
    const { file } = this.#inUse.get(Math.floor(location.position / fileSpan)) as PageFile
    return file.readSmall(location.position % fileSpan, location.length)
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
    return {
      operations: [{ type: 'put', key, value: listing }, ...(retiring?.frames.map(removal) ?? [])],
      listed: async () => {
        this.#list(target, listing)
        if (retiring !== null) await this.#retire(retiring)
      },
    }
  }

  /** Checks every frame without blocking the writer, and awaits `rest` after each file. Rejects with STORE_DAMAGED. */
  async verify(rest: () => Promise<void>): Promise<void> {
    for (const { number, file, size } of [...this.#inUse.values()]) {
      if (!this.#inUse.has(number)) continue
      const bytes = await file.read(0, size).catch(() => null)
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
  }

  /** Returns false if a listing or a file is missing, or a file is too short. */
  async #load(db: BinaryLevel, names: readonly string[]): Promise<boolean> {
    const range = { ...listingKeyRange, fillCache: false, highWaterMarkBytes: 1024 * 1024 }
    const listings: (readonly [key: Buffer, listing: Buffer])[] = []
    for await (const record of db.iterator(range)) listings.push(record)
    // Up to half of what is listed is outdated, so a slot for each usually saves the index from growing.
    const listed = listings.reduce((sum, [, { length }]) => sum + length / listedBytes, 0)
    this.#index = new PageIndex(listed)
    for (const [key, listing] of listings) {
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
      this.#list(newest, listing)
    }
    for (const { file, size } of this.#inUse.values()) if ((await file.size()) < size) return false
    return true
  }

  /** Adds the frame at the end of this file to the index. */
  #list(target: PageFile, listing: Buffer): void {
    const start = target.number * fileSpan + target.size
    let position = start + frameHeadBytes
    // A start reads every listing, and a DataView is quicker than the methods of Buffer.
    const view = new DataView(listing.buffer, listing.byteOffset, listing.length)
    for (let at = 0; at < listing.length; at += listedBytes) {
      const length = view.getUint32(at + 8)
      this.#index.set(view.getFloat64(at), position, length)
      position += length
    }
    target.frames.push(start)
    target.size += position - start
    this.#bytes += position - start
  }

  async #fileWithRoom(): Promise<PageFile> {
    const { files, directory, fileBytes } = this.#folder
    if (this.#newest !== null && this.#newest.size < fileBytes) return this.#newest
    const made = await this.#openFile((this.#newest?.number ?? 0) + 1, 'create')
    await files.syncDirectory(directory)
    return made
  }

  async #openFile(number: number, mode: 'update' | 'create'): Promise<PageFile> {
    const file = await this.#folder.files.open(this.#pathOf(number), mode)
    this.#newest = { number, file, frames: [], size: 0 }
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
    return this.#index.within(start, start + fileSpan).map((id) => {
      const { position, length } = this.#index.get(id) as PageLocation
      return { id, value: bytes.subarray(position - start, position - start + length) }
    })
  }

  async #retire({ number, file, size }: PageFile): Promise<void> {
    this.#inUse.delete(number)
    this.#bytes -= size
    await file.close()
    if (this.#retired.push(number) <= retiredKept) return
    await this.#folder.files.remove(this.#pathOf(this.#retired.shift() as number))
  }

  #pathOf(number: number): string {
    return join(this.#folder.directory, nameOf(number))
  }
}

const nameOf = (number: number): string => `${String(number).padStart(6, '0')}.pages`

const removal = (position: number): BatchOperation => ({ type: 'del', key: listingKey(position) })

async function removeListings(db: BinaryLevel): Promise<void> {
  const removals: BatchOperation[] = []
  for await (const [key] of db.iterator(listingKeyRange)) removals.push({ type: 'del', key })
  if (removals.length > 0) await db.batch(removals, { sync: true })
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
  let [at, restedAt] = [0, 0]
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
