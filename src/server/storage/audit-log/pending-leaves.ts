/**
 * A write-ahead log for audit leaves that are not in tiles yet. Appends are not synced, so they survive a killed
 * process but not necessarily a power cut. Recovery uses the records up to the first bad checksum.
 *
 * Each file starts with the frontier of the tree before its first leaf, and is named after that tree's size. A file is
 * removed once its leaves are in tiles, by which time appends go to the next one. Files may overlap if leaves were
 * recreated after a restart, and the overlapping leaves are identical.
 */
import { join } from 'node:path'
import {
  appendLeaf,
  makeFrontier,
  hashBytes,
  leafHash,
  type Frontier,
} from '../../../core/audit/index.js'
import { isSameBytes } from '../../../base/bytes.js'
import { crc32c } from '../crc32c.js'
import { guarded, writeFailure } from '../failure.js'
import type { Files, OpenFile } from '../files.js'
import type { AuditLeaf } from './audit-log-store.js'

/** A record starts with the length and the CRC-32C of its payload. */
const recordHeadBytes = 8
const nameDigits = 16
/** Up to this size, a synchronous write to the page cache is faster than a handoff to the thread pool. */
const smallBytesMax = 64 * 1024

/** A leaf with its hash, and the tree that ends with it. */
export interface PendingLeaf extends AuditLeaf {
  readonly hash: Uint8Array
  readonly after: Frontier
}

/** Consecutive leaves, and the tree before them. */
export interface PendingRun {
  readonly before: Frontier
  readonly leaves: readonly PendingLeaf[]
}

export function covers({ before, leaves }: PendingRun, size: bigint): boolean {
  return before.size <= size && size <= before.size + BigInt(leaves.length)
}

export const partsOf = (leaves: readonly AuditLeaf[]): readonly Uint8Array[] =>
  leaves.flatMap(({ parts }) => parts)

interface LeafFile {
  readonly start: number
  end: number
  /** Null once the file is closed for appending. */
  file: OpenFile | null
  position: number
  synced: boolean
  writing: Promise<void>
}

export class PendingLeaves {
  readonly #directory: string
  readonly #files: Files
  #all: LeafFile[] = []
  #nameSynced = true

  constructor(directory: string, files: Files) {
    this.#directory = directory
    this.#files = files
  }

  /** Reads the intact records that earlier processes left, in order. */
  async read(): Promise<readonly PendingRun[]> {
    await this.close()
    this.#all = []
    const runs: PendingRun[] = []
    for (const name of await this.#files.list(this.#directory)) {
      if (!isName(name)) continue
      const run = await this.#readFile(name)
      const start = Number(name)
      const count = run?.leaves.length ?? 0
      const at = { start, end: start + count, file: null, position: 0, synced: false }
      this.#all.push({ ...at, writing: Promise.resolve() })
      if (run === null) continue
      const last = runs.at(-1)
      const joined = last === undefined ? null : joinedRun(last, run)
      if (joined === null) runs.push(run)
      else runs.splice(-1, 1, joined)
    }
    return runs
  }

  /** `before` is the tree before these leaves. It is written if they start a new file. */
  async append(leaves: readonly AuditLeaf[], before: Frontier): Promise<void> {
    const last = this.#all.at(-1)
    const current = last?.file == null ? await this.#begin(before) : last
    const bytes = recordsOf(leaves)
    const { file, position } = current
    current.position += bytes.length
    current.end += leaves.length
    current.synced = false
    if (file === null) return
    if (bytes.length > smallBytesMax) {
      current.writing = file.write(bytes, position)
      await guarded(this.#directory, current.writing)
      return
    }
    try {
      file.writeSmall(bytes, position)
    } catch (thrown) {
      throw writeFailure(this.#directory, thrown)
    }
  }

  /** Makes the next append start a new file. */
  async rotate(): Promise<void> {
    const last = this.#all.at(-1)
    if (last?.file != null && last.end > last.start) await this.#seal(last)
  }

  /** Removes the closed files whose leaves are all below `size`. */
  async removeBelow(size: number): Promise<void> {
    await this.#remove(({ file, end }) => file === null && end <= size)
  }

  /** Closes all files, and removes those that start at or above `size`. */
  async removeFrom(size: number): Promise<void> {
    for (const each of this.#all) await this.#seal(each)
    await this.#remove(({ start }) => start >= size)
  }

  async sync(): Promise<void> {
    if (!this.#nameSynced) {
      this.#nameSynced = true
      await guarded(this.#directory, this.#files.syncDirectory(this.#directory))
    }
    for (const each of this.#all) {
      if (each.synced) continue
      each.synced = true
      if (each.file !== null) await guarded(this.#directory, each.file.sync())
      else await guarded(this.#directory, this.#syncClosed(each))
    }
  }

  async close(): Promise<void> {
    for (const each of this.#all) await this.#seal(each)
  }

  async #begin(before: Frontier): Promise<LeafFile> {
    const start = Number(before.size)
    const path = this.#pathOf(start)
    await guarded(this.#directory, this.#files.makeDirectory(this.#directory))
    await guarded(this.#directory, this.#files.remove(path))
    const file = await guarded(path, this.#files.open(path, 'create'))
    const head = record(encodeFrontier(before))
    await guarded(this.#directory, file.write(head, 0))
    const begun = { start, end: start, file, position: head.length, synced: false }
    const current: LeafFile = { ...begun, writing: Promise.resolve() }
    this.#all = [...this.#all.filter((each) => each.start !== start), current]
    this.#nameSynced = false
    return current
  }

  async #readFile(name: string): Promise<PendingRun | null> {
    const file = await this.#files.open(join(this.#directory, name), 'read')
    try {
      return decodeFile(await file.read(0, await file.size()))
    } finally {
      await file.close()
    }
  }

  async #syncClosed({ start }: LeafFile): Promise<void> {
    const file = await this.#files.open(this.#pathOf(start), 'update')
    try {
      await file.sync()
    } finally {
      await file.close()
    }
  }

  async #seal(each: LeafFile): Promise<void> {
    const { file, writing } = each
    if (file === null) return
    each.file = null
    // A failed write is reported to the caller of `append`.
    await writing.catch(() => undefined)
    await guarded(this.#directory, file.close())
  }

  async #remove(isDue: (each: LeafFile) => boolean): Promise<void> {
    const due = this.#all.filter(isDue)
    this.#all = this.#all.filter((each) => !due.includes(each))
    for (const { start } of due)
      await guarded(this.#directory, this.#files.remove(this.#pathOf(start)))
  }

  #pathOf(start: number): string {
    return join(this.#directory, String(start).padStart(nameDigits, '0'))
  }
}

const isName = (name: string): boolean => /^[0-9]{16}$/.test(name)

/** Returns null unless the second run starts inside the first or directly after it, on the same tree. */
function joinedRun(first: PendingRun, second: PendingRun): PendingRun | null {
  const shared = Number(second.before.size - first.before.size)
  if (shared > first.leaves.length) return null
  const at = shared === 0 ? first.before : first.leaves[shared - 1]?.after
  if (at === undefined || !isSameFrontier(at, second.before)) return null
  if (shared + second.leaves.length <= first.leaves.length) return first
  return { before: first.before, leaves: [...first.leaves.slice(0, shared), ...second.leaves] }
}

function record(payload: Uint8Array): Buffer {
  const head = Buffer.alloc(recordHeadBytes)
  head.writeUInt32BE(payload.length, 0)
  head.writeUInt32BE(crc32c(payload), 4)
  return Buffer.concat([head, payload])
}

/** Yields the payloads up to the first damaged or incomplete record. */
function* recordsIn(bytes: Buffer): Generator<Buffer> {
  let at = 0
  while (at + recordHeadBytes <= bytes.length) {
    const end = at + recordHeadBytes + bytes.readUInt32BE(at)
    const payload = bytes.subarray(at + recordHeadBytes, end)
    if (end > bytes.length || crc32c(payload) !== bytes.readUInt32BE(at + 4)) return
    // A run of zeros has a valid checksum, but is not a record.
    if (payload.length === 0) return
    yield payload
    at = end
  }
}

function decodeFile(bytes: Buffer): PendingRun | null {
  let before: Frontier | null = null
  let after: Frontier | null = null
  const leaves: PendingLeaf[] = []
  for (const payload of recordsIn(bytes)) {
    if (before === null || after === null) {
      after = decodeFrontier(payload)
      before = after
      if (before === null) return null
      continue
    }
    const leaf = pendingLeaf(decodeLeaf(payload), after)
    leaves.push(leaf)
    after = leaf.after
  }
  return before === null ? null : { before, leaves }
}

export function pendingLeaf({ bytes, parts }: AuditLeaf, before: Frontier): PendingLeaf {
  const hash = leafHash(bytes)
  return { bytes, parts, hash, after: appendLeaf(before, hash) }
}

/** Encodes the size in eight bytes, followed by the hashes. */
function encodeFrontier({ size, hashes }: Frontier): Buffer {
  const head = Buffer.alloc(8)
  head.writeBigUInt64BE(size)
  return Buffer.concat([head, ...hashes])
}

function decodeFrontier(payload: Buffer): Frontier | null {
  if (payload.length < 8 || (payload.length - 8) % hashBytes !== 0) return null
  const hashes: Uint8Array[] = []
  for (let at = 8; at < payload.length; at += hashBytes) {
    hashes.push(new Uint8Array(payload.subarray(at, at + hashBytes)))
  }
  return makeFrontier(payload.readBigUInt64BE(), hashes)
}

/** Encodes one record per leaf. Its payload is the leaf and then its parts, each with a four-byte length prefix. */
function recordsOf(leaves: readonly AuditLeaf[]): Buffer {
  let length = 0
  for (const { bytes, parts } of leaves) {
    length += recordHeadBytes + 4 + bytes.length
    for (const part of parts) length += 4 + part.length
  }
  const records = Buffer.allocUnsafe(length)
  let end = 0
  for (const { bytes, parts } of leaves) {
    const start = end + recordHeadBytes
    end = start
    for (const piece of [bytes, ...parts]) {
      records.set(piece, records.writeUInt32BE(piece.length, end))
      end += 4 + piece.length
    }
    records.writeUInt32BE(end - start, start - recordHeadBytes)
    records.writeUInt32BE(crc32c(records.subarray(start, end)), start - 4)
  }
  return records
}

function decodeLeaf(payload: Buffer): AuditLeaf {
  const pieces: Uint8Array[] = []
  for (let at = 0; at < payload.length;) {
    const end = at + 4 + payload.readUInt32BE(at)
    pieces.push(new Uint8Array(payload.subarray(at + 4, end)))
    at = end
  }
  const [bytes = new Uint8Array(), ...parts] = pieces
  return { bytes, parts }
}

export function isSameFrontier(a: Frontier, b: Frontier): boolean {
  return (
    a.size === b.size && a.hashes.every((hash, at) => isSameBytes(hash, b.hashes[at] ?? emptyHash))
  )
}

const emptyHash = new Uint8Array()
