/**
 * The locations of all pages as of one frame, in a file. Its entries (an f64 id, an f64 position and a u32 length) are
 * sorted by id. They are followed by a sealed summary in JSON, and the u32 length of that. A start reads only the
 * summary, and a lookup one block of entries. The file is replaced whole, never changed.
 */
import { partitionPoint } from '../../../base/binary-search.js'
import { sha256Hex } from '../../../core/signing/index.js'
import { damaged } from '../failure.js'
import { seal, unseal } from '../fields.js'
import type { Files, OpenFile } from '../files.js'

export interface PageLocation {
  /** The file number and offset, combined as in page-files.ts. */
  readonly position: number
  readonly length: number
}

/** The last frame that an index file includes. */
export interface IndexCheckpoint {
  readonly position: number
  /** The SHA-256 of that frame's listing. */
  readonly listing: string
  /** The page files that were then in use, oldest first. */
  readonly files: readonly { readonly number: number; readonly size: number }[]
}

interface Summary {
  readonly checkpoint: IndexCheckpoint
  /** The total size of the pages. */
  pageBytes: number
  entries: number
  /** The first id of each block. */
  readonly firstIds: number[]
  /** The SHA-256 of each portion. */
  readonly digests: string[]
}

export type Visit = (id: number, position: number, length: number) => void

const label = 'countersign page index 1'
const entryBytes = 8 + 8 + 4
const blockEntries = 128
/** The file is read, hashed and written in such portions. Each takes about a millisecond. */
const portionBytes = 16_384 * entryBytes

export class IndexFile {
  readonly summary: Readonly<Summary>
  readonly #path: string
  readonly #file: OpenFile
  readonly #block = Buffer.alloc(blockEntries * entryBytes)

  private constructor(path: string, file: OpenFile, summary: Summary) {
    this.summary = summary
    this.#path = path
    this.#file = file
  }

  /** Returns null if the summary is damaged, or of another format. */
  static async open(path: string, files: Files): Promise<IndexFile | null> {
    const file = await files.open(path, 'read')
    let summary: Summary | null = null
    try {
      summary = await readSummary(file)
      return summary && new IndexFile(path, file, summary)
    } finally {
      if (summary === null) await file.close()
    }
  }

  /** Does not verify the block. A wrong location gives a page that fails its own checksum. */
  get(id: number): PageLocation | undefined {
    const { firstIds, entries } = this.summary
    const first = (partitionPoint(firstIds, (firstId) => firstId <= id) - 1) * blockEntries
    if (first < 0) return undefined
    const length = Math.min(blockEntries, entries - first) * entryBytes
    const block = viewOf(this.#file.readSmall(first * entryBytes, length, this.#block))
    for (let at = 0; at < block.byteLength; at += entryBytes) {
      if (block.getFloat64(at) !== id) continue
      return { position: block.getFloat64(at + 8), length: block.getUint32(at + 16) }
    }
    return undefined
  }

  /** Yields the entries in portions, each valid until the next. With `isVerified`, it throws STORE_DAMAGED. */
  async *portions({ isVerified }: { readonly isVerified: boolean }): AsyncIterable<Buffer> {
    const { digests, entries } = this.summary
    const buffer = Buffer.allocUnsafeSlow(portionBytes)
    for (const [number, digest] of digests.entries()) {
      const start = number * portionBytes
      const length = Math.min(portionBytes, entries * entryBytes - start)
      const portion = await this.#file.read(start, length, buffer)
      if (isVerified && sha256Hex(portion) !== digest) {
        throw damaged(this.#path, 'the index of pages', 'does not match its checksum')
      }
      yield portion
    }
  }

  close(): Promise<void> {
    return this.#file.close()
  }
}

export function visitEntries(portion: Buffer, visit: Visit): void {
  const view = viewOf(portion)
  for (let at = 0; at < portion.length; at += entryBytes) {
    visit(view.getFloat64(at), view.getFloat64(at + 8), view.getUint32(at + 16))
  }
}

/** Writes an index file. Entries are added in the order of their ids. */
export class IndexWriter {
  readonly #file: OpenFile
  readonly #summary: Summary
  #waiting = Buffer.allocUnsafeSlow(2 * portionBytes)
  #view = viewOf(this.#waiting)
  #waitingBytes = 0

  constructor(file: OpenFile, checkpoint: IndexCheckpoint) {
    this.#file = file
    this.#summary = { checkpoint, pageBytes: 0, entries: 0, firstIds: [], digests: [] }
  }

  add(id: number, position: number, length: number): void {
    const at = this.#waitingBytes
    if (at === this.#waiting.length) {
      this.#waiting = Buffer.concat([this.#waiting], 2 * at)
      this.#view = viewOf(this.#waiting)
    }
    this.#view.setFloat64(at, id)
    this.#view.setFloat64(at + 8, position)
    this.#view.setUint32(at + 16, length)
    this.#waitingBytes += entryBytes
    if (this.#summary.entries % blockEntries === 0) this.#summary.firstIds.push(id)
    this.#summary.entries += 1
    this.#summary.pageBytes += length
  }

  /** Writes the entries that were added, until no more than `bytesLeft` are waiting. */
  async flush(bytesLeft = portionBytes): Promise<void> {
    while (this.#waitingBytes > bytesLeft) {
      const portion = this.#waiting.subarray(0, Math.min(portionBytes, this.#waitingBytes))
      await this.#file.write(portion, this.#summary.digests.length * portionBytes)
      this.#summary.digests.push(sha256Hex(portion))
      this.#waitingBytes = this.#waiting.copy(this.#waiting, 0, portion.length, this.#waitingBytes)
    }
  }

  /** The file is durable when this resolves. */
  async finish(): Promise<void> {
    await this.flush(0)
    const sealed = seal(label, Buffer.from(JSON.stringify(this.#summary)))
    const end = Buffer.concat([sealed], sealed.length + 4)
    end.writeUInt32BE(sealed.length, sealed.length)
    await this.#file.write(end, this.#summary.entries * entryBytes)
    await this.#file.sync()
  }
}

async function readSummary(file: OpenFile): Promise<Summary | null> {
  const end = (await file.size()) - 4
  const start = end < 0 ? -1 : end - (await file.read(end, 4)).readUInt32BE()
  const json = start < 0 ? null : unseal(label, await file.read(start, end - start))
  const summary = json && (JSON.parse(json.toString()) as Summary)
  return summary !== null && summary.entries * entryBytes === start ? summary : null
}

/** A DataView is quicker than the methods of Buffer. */
export const viewOf = (bytes: Buffer): DataView =>
  new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
