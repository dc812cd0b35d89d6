/**
 * The persistent store of an edge cache: records by key in LevelDB. Related records are written in one synced batch.
 * Each has a checksum over key and content, or corrupt data would be served as verified.
 */
import { mkdir } from 'node:fs/promises'
import { dirname } from 'node:path'
import { CountersignError } from '../../base/errors.js'
import { crc32c } from './crc32c.js'
import { systemDisk, type BinaryLevel, type Disk } from './disk.js'
import { openFailure, writeFailure } from './failure.js'
import { hideFolder } from './hide-folder.js'

const formatKey = 'format'
const format = 'countersign-edge/v1'
/** Deferred records are written once they have this size, which is that of some forty receipts. */
export const deferredBytesMax = 1024 * 1024

export interface EdgeRecord {
  readonly key: string
  /** Null deletes the record. */
  readonly content: Uint8Array | null
}

export class EdgeStore {
  readonly #directory: string
  readonly #db: BinaryLevel
  #deferred: { readonly records: EdgeRecord[]; bytes: number } = { records: [], bytes: 0 }
  /** The last write with deferred records. If it failed, so does every later one, which would leave a gap. */
  #deferredWritten: Promise<void> = Promise.resolve()

  private constructor(directory: string, db: BinaryLevel) {
    this.#directory = directory
    this.#db = db
  }

  /**
   * Opens the store, and creates it if needed. Throws STORE_LOCKED if another process has it open, IDENTITY_MISMATCH if
   * it belongs to another cluster, VERSION_UNKNOWN or STORE_DAMAGED.
   */
  static async open(
    directory: string,
    clusterId: string,
    disk: Disk = systemDisk,
  ): Promise<EdgeStore> {
    let db: BinaryLevel | undefined
    try {
      await disk.files.makeDirectory(dirname(directory))
      // LevelDB's files are world-readable, and keep every value, also one that is restricted or redacted later.
      await mkdir(directory, { recursive: true, mode: 0o700 })
      await hideFolder(directory)
      db = await disk.openLevel(directory, { createIfMissing: true })
      const store = new EdgeStore(directory, db)
      await store.#claim(clusterId)
      return store
    } catch (thrown) {
      await db?.close()
      throw openFailure(directory, thrown, 'Delete the folder. The edge will fetch the data again.')
    }
  }

  async get(key: string): Promise<Uint8Array | null> {
    await this.#flush()
    const stored = (await this.#db.get(Buffer.from(key))) as Buffer | undefined
    return stored === undefined ? null : this.#contentOf(key, stored)
  }

  /** Yields the records with this prefix, sorted by key. */
  async *below(prefix: string): AsyncGenerator<readonly [key: string, content: Uint8Array]> {
    await this.#flush()
    const range = { gte: Buffer.from(prefix), lt: Buffer.from(`${prefix}\uffff`) }
    for await (const [name, stored] of this.#db.iterator(range)) {
      const key = name.toString()
      yield [key, this.#contentOf(key, stored)]
    }
  }

  /** Writes atomically and durably, after all deferred records. Throws STORE_FAILED or DISK_FULL. */
  write(records: readonly EdgeRecord[]): Promise<void> {
    const { records: deferred } = this.#deferred
    this.#deferred = { records: [], bytes: 0 }
    const written = this.#deferredWritten.then(() => this.#writeBatch([...deferred, ...records]))
    if (deferred.length > 0) this.#deferredWritten = written
    return written
  }

  /**
   * Like {@link write}, but a crash may lose the records, and then all later ones too. LevelDB's own writes without a
   * sync do not promise that: it does not sync a full log file before it begins the next.
   */
  async defer(records: readonly EdgeRecord[]): Promise<void> {
    for (const record of records) {
      this.#deferred.records.push(record)
      this.#deferred.bytes += record.content?.length ?? 0
    }
    if (this.#deferred.bytes >= deferredBytesMax) await this.#flush()
  }

  async close(): Promise<void> {
    // Deferred records may be lost, so a full disk must not keep the store open.
    await this.#flush().catch(() => undefined)
    await this.#db.close()
  }

  #flush(): Promise<void> {
    return this.#deferred.records.length > 0 ? this.write([]) : this.#deferredWritten
  }

  async #writeBatch(records: readonly EdgeRecord[]): Promise<void> {
    const operations = records.map(({ key: name, content }) => {
      const key = Buffer.from(name)
      return content === null
        ? { type: 'del' as const, key }
        : { type: 'put' as const, key, value: sealed(name, content) }
    })
    try {
      await this.#db.batch(operations, { sync: true })
    } catch (thrown) {
      throw writeFailure(this.#directory, thrown)
    }
  }

  async #claim(clusterId: string): Promise<void> {
    const mark = `${format} ${clusterId}`
    const found = await this.get(formatKey)
    if (found === null) {
      await this.write([{ key: formatKey, content: new TextEncoder().encode(mark) }])
      return
    }
    const text = new TextDecoder().decode(found)
    if (text === mark) return
    if (!text.startsWith(`${format} `)) {
      const message = `${this.#directory} was written by another version of Countersign.`
      throw new CountersignError('VERSION_UNKNOWN', message)
    }
    const message = `${this.#directory} holds the configuration of another cluster.`
    throw new CountersignError('IDENTITY_MISMATCH', message, { details: { found: text } })
  }

  #contentOf(key: string, stored: Buffer): Uint8Array {
    const content = stored.subarray(checksumBytes)
    if (stored.length >= checksumBytes && stored.readUInt32BE(0) === checksum(key, content)) {
      return content
    }
    const message = `${this.#directory}: the record ${key} is damaged. Delete the folder. The edge will fetch the data again.`
    throw new CountersignError('STORE_DAMAGED', message, {
      details: { file: this.#directory, key },
    })
  }
}

const checksumBytes = 4

function sealed(key: string, content: Uint8Array): Buffer {
  const value = Buffer.alloc(checksumBytes + content.length)
  value.writeUInt32BE(checksum(key, content))
  value.set(content, checksumBytes)
  return value
}

function checksum(key: string, content: Uint8Array): number {
  return crc32c(Buffer.concat([Buffer.from(`${key}\n`), content]))
}
