/**
 * Maps each page to the location of its newest version. Only the pages that were written since the last checkpoint are
 * in memory. The others are looked up in the index file, into which each checkpoint merges the recent ones.
 */
import type { Files } from '../files.js'
import {
  IndexFile,
  IndexWriter,
  visitEntries,
  type IndexCheckpoint,
  type PageLocation,
} from './index-file.js'

/** A checkpoint rewrites at most this many entries for each page that was written, however large the index is. */
const rewrittenMax = 32

export class PageIndex {
  readonly #path: string
  readonly #files: Files
  #file: IndexFile | null
  /** Length 0 marks a deleted page. */
  readonly #recent = new Map<number, PageLocation>()
  /** Counts a page each time it is written, because a start reads each of its listings. */
  #recentWrites = 0
  #recentBytes = 0

  /** Without `file`, the index is empty. */
  constructor(path: string, files: Files, file: IndexFile | null) {
    this.#path = path
    this.#files = files
    this.#file = file
  }

  /** At least the total size of all live pages. Until the next checkpoint, a rewritten page counts twice. */
  get bytes(): number {
    return (this.#file?.summary.pageBytes ?? 0) + this.#recentBytes
  }

  get(id: number): PageLocation | undefined {
    const location = this.#recent.get(id) ?? this.#file?.get(id)
    return location?.length === 0 ? undefined : location
  }

  /** A length of 0 deletes the page. */
  set(id: number, position: number, length: number): void {
    this.#recentWrites += 1
    this.#recentBytes += length - (this.#recent.get(id)?.length ?? 0)
    this.#recent.set(id, { position, length })
  }

  /** Returns the live pages whose position is at least `from` and below `to`. */
  async within(from: number, to: number): Promise<ReadonlyMap<number, PageLocation>> {
    const found = new Map<number, PageLocation>()
    const isWithin = (position: number): boolean => position >= from && position < to
    for await (const portion of this.#file?.portions({ isVerified: false }) ?? []) {
      visitEntries(portion, (id, position, length) => {
        if (isWithin(position) && !this.#recent.has(id)) found.set(id, { position, length })
      })
    }
    for (const [id, location] of this.#recent) {
      if (isWithin(location.position) && location.length > 0) found.set(id, location)
    }
    return found
  }

  isCheckpointDue(writesMin: number): boolean {
    const entries = this.#file?.summary.entries ?? 0
    return this.#recentWrites >= Math.max(writesMin, entries / rewrittenMax)
  }

  /** Replaces the index file. Pages may be read meanwhile, but not set. Rejects with STORE_DAMAGED. */
  async save(checkpoint: IndexCheckpoint): Promise<void> {
    const next = `${this.#path}.next`
    // A killed process may have left this file.
    await this.#files.remove(next)
    const file = await this.#files.open(next, 'create')
    await this.#mergeInto(new IndexWriter(file, checkpoint)).finally(() => file.close())
    // The folder needs no sync: the earlier file and the listings after it give the same index.
    await this.#files.rename(next, this.#path)
    const saved = await IndexFile.open(this.#path, this.#files)
    if (saved === null) throw new Error('the index of pages does not read as it was written')
    const earlier = this.#file
    this.#file = saved
    this.#recent.clear()
    this.#recentWrites = 0
    this.#recentBytes = 0
    await earlier?.close()
  }

  /** Awaits `rest` after each portion of the index file. Rejects with STORE_DAMAGED. */
  async verify(rest: () => Promise<void>): Promise<void> {
    const file = this.#file
    for await (const _portion of file?.portions({ isVerified: true }) ?? []) {
      await rest()
      // The checkpoint that replaced the file has verified it.
      if (this.#file !== file) return
    }
  }

  async close(): Promise<void> {
    await this.#file?.close()
  }

  async #mergeInto(writer: IndexWriter): Promise<void> {
    const recentIds = Float64Array.from(this.#recent.keys()).sort()
    let next = 0
    const addRecentBelow = (limit: number): void => {
      for (; next < recentIds.length && (recentIds[next] as number) < limit; next += 1) {
        const id = recentIds[next] as number
        const { position, length } = this.#recent.get(id) as PageLocation
        if (length > 0) writer.add(id, position, length)
      }
    }
    for await (const portion of this.#file?.portions({ isVerified: true }) ?? []) {
      visitEntries(portion, (id, position, length) => {
        addRecentBelow(id)
        if (recentIds[next] !== id) writer.add(id, position, length)
      })
      await writer.flush()
    }
    addRecentBelow(Infinity)
    await writer.finish()
  }
}
