/**
 * The interface to the file system, and its real implementation. All I/O of the stores except LevelDB's goes through
 * it, so that tests can simulate a crash or power cut between any two operations.
 *
 * A write is durable after `sync` of its file. A created, renamed or removed name is durable after `syncDirectory` of
 * its folder. Errors are those of node:fs, with their `code`.
 */
import { readSync, writeSync } from 'node:fs'
import { mkdir, open, readdir, rename, rm, unlink, type FileHandle } from 'node:fs/promises'
import { CountersignError, systemCodeOf } from '../../base/errors.js'

export interface OpenFile {
  write(bytes: Uint8Array, position: number): Promise<void>
  /** Writes a few kilobytes synchronously. They only go to the page cache, so the thread pool is not worth using. */
  writeSmall(bytes: Uint8Array, position: number): void
  /**
   * Returns fewer bytes than requested at the end of the file. It may use `into` instead of a new buffer. Long scans
   * should pass one: V8 lets 64 MiB of unused buffers pile up, and the allocator keeps that memory.
   */
  read(position: number, length: number, into?: Buffer): Promise<Buffer>
  /** Reads a few kilobytes synchronously. */
  readSmall(position: number, length: number, into?: Buffer): Buffer
  size(): Promise<number>
  sync(): Promise<void>
  close(): Promise<void>
}

export interface Files {
  /** The mode `create` fails if the file exists. */
  open(path: string, mode: 'read' | 'update' | 'create'): Promise<OpenFile>
  rename(from: string, to: string): Promise<void>
  /** Removes a file or a whole folder. A missing one is not an error. */
  remove(path: string): Promise<void>
  makeDirectory(path: string): Promise<void>
  /** Returns the sorted names in a folder, or none if the folder is missing. */
  list(path: string): Promise<readonly string[]>
  syncDirectory(path: string): Promise<void>
}

const flags = { read: 'r', update: 'r+', create: 'wx+' } as const

/** Creates files that only their owner can read. */
export const systemFiles: Files = {
  open: async (path, mode) => new SystemFile(await open(path, flags[mode], 0o600)),
  rename,
  remove: async (path) => {
    // Try unlink first. The path is nearly always a file, and rm would stat it twice before unlinking it.
    await unlink(path).catch(async (thrown: unknown) => {
      if (!isMissing(thrown)) await rm(path, { recursive: true, force: true })
    })
  },
  makeDirectory: async (path) => {
    await mkdir(path, { recursive: true })
  },
  list: async (path) => {
    try {
      return (await readdir(path)).sort()
    } catch (thrown) {
      if (isMissing(thrown)) return []
      throw thrown
    }
  },
  syncDirectory: async (path) => {
    const handle = await open(path, 'r')
    try {
      await handle.sync()
    } finally {
      await handle.close()
    }
  },
}

const isMissing = (thrown: unknown): boolean => systemCodeOf(thrown) === 'ENOENT'

/** Creates world-readable files, for a static file server that runs as another user. */
export const publicFiles: Files = {
  ...systemFiles,
  open: async (path, mode) => new SystemFile(await open(path, flags[mode], 0o644)),
}

class SystemFile implements OpenFile {
  readonly #handle: FileHandle

  constructor(handle: FileHandle) {
    this.#handle = handle
  }

  async write(bytes: Uint8Array, position: number): Promise<void> {
    let written = 0
    while (written < bytes.length) {
      const rest = bytes.length - written
      const { bytesWritten } = await this.#handle.write(bytes, written, rest, position + written)
      written += bytesWritten
    }
  }

  writeSmall(bytes: Uint8Array, position: number): void {
    for (let at = 0; at < bytes.length;) {
      at += writeSync(this.#handle.fd, bytes, at, bytes.length - at, position + at)
    }
  }

  async read(position: number, length: number, into?: Buffer): Promise<Buffer> {
    const bytes =
      into !== undefined && into.length >= length ? into : Buffer.allocUnsafeSlow(length)
    let filled = 0
    while (filled < length) {
      const { bytesRead } = await this.#handle.read(
        bytes,
        filled,
        length - filled,
        position + filled,
      )
      if (bytesRead === 0) break
      filled += bytesRead
    }
    return bytes.subarray(0, filled)
  }

  readSmall(position: number, length: number, into?: Buffer): Buffer {
    const bytes = into !== undefined && into.length >= length ? into : Buffer.allocUnsafe(length)
    return bytes.subarray(0, readSync(this.#handle.fd, bytes, 0, length, position))
  }

  async size(): Promise<number> {
    return (await this.#handle.stat()).size
  }

  /** fdatasync also syncs a changed size. It skips only metadata that reading does not need. */
  async sync(): Promise<void> {
    await this.#handle.datasync()
  }

  async close(): Promise<void> {
    await this.#handle.close()
  }
}

/**
 * Atomically replaces a small file: writes `<path>.next`, syncs it and renames it. The caller must then sync the
 * folder, which lets one sync cover many files.
 */
export async function replaceFile(path: string, bytes: Uint8Array, files: Files): Promise<void> {
  const next = `${path}.next`
  // A killed process may have left this file.
  await files.remove(next)
  const file = await files.open(next, 'create')
  try {
    await file.write(bytes, 0)
    await file.sync()
  } finally {
    await file.close()
  }
  await files.rename(next, path)
}

/**
 * Returns null if the file does not exist. Throws RangeError if it exceeds `bytesMax`, and passes on errors of node:fs.
 */
export async function readWhole(
  path: string,
  bytesMax: number,
  files: Files,
): Promise<Buffer | null> {
  const file = await files.open(path, 'read').catch((thrown: unknown) => {
    if (isNoSuchPath(thrown)) return null
    throw thrown
  })
  if (file === null) return null
  try {
    const size = await file.size()
    if (size > bytesMax) throw new RangeError(`has more than ${bytesMax} bytes`)
    return await file.read(0, size)
  } finally {
    await file.close()
  }
}

/** ENOTDIR means that a component of the path is a file. */
function isNoSuchPath(thrown: unknown): boolean {
  return (
    thrown instanceof Error &&
    'code' in thrown &&
    (thrown.code === 'ENOENT' || thrown.code === 'ENOTDIR')
  )
}

/** Serializes the work on a store. A failed write leaves the disk in an unknown state, so later writes are refused. */
export class OneWriter {
  /** The end of the queue. This promise never rejects. */
  #last: Promise<void> = Promise.resolve()
  #failure: Error | null = null
  #reportFailure: (thrown: unknown) => void = () => undefined

  get hasFailed(): boolean {
    return this.#failure !== null
  }

  /** Sets the only listener. */
  onFailed(listener: (thrown: unknown) => void): void {
    this.#reportFailure = listener
  }

  refuseWhenFailed(): void {
    if (this.#failure !== null) throw this.#failure
  }

  enqueue<Result>(work: () => Promise<Result>): Promise<Result> {
    const queued = this.#last.then(work)
    this.#last = queued.then(
      () => undefined,
      () => undefined,
    )
    return queued
  }

  async write(work: () => Promise<void>): Promise<void> {
    await this.enqueue(async () => {
      this.refuseWhenFailed()
      try {
        await work()
      } catch (thrown) {
        this.#failure = CountersignError.from(thrown)
        this.#reportFailure(this.#failure)
        throw this.#failure
      }
    })
  }

  /** Resolves once the work queued so far is done. */
  settled(): Promise<void> {
    return this.#last
  }
}
