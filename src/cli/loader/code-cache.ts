/**
 * Caches V8's compiled code for the bundle in a folder beside it (docs/decisions/074-one-package.md).
 *
 * V8 runs this data unchecked, so it must be protected like code. Only the bundle's owner writes it, and it is ignored
 * if its permissions are wider than the bundle's. Every failure means "no cache".
 */
import {
  accessSync,
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
  type Stats,
} from 'node:fs'
import path from 'node:path'
import { crc32 } from 'node:zlib'

export interface Compiled {
  /** The jobs (kinds of run, such as one command) whose compiled functions `data` contains. */
  readonly jobs: readonly string[]
  readonly data: Buffer
}

/** File layout: a checksum of the source and the rest of the file, the jobs as one line of JSON, then the data. */
const checksumBytes = 4
const writableByOthers = 0o022

export class CodeCache {
  readonly #folder: string
  readonly #bundle: Stats

  constructor(bundleFolder: string) {
    this.#folder = path.join(bundleFolder, '..', 'code-cache')
    this.#bundle = statSync(bundleFolder)
  }

  /** Returns null if the entry is missing, damaged, untrusted or made from another source. */
  read(name: string, sourceChecksum: number): Compiled | null {
    try {
      const bytes = this.#readTrusted(name)
      if (bytes === null) return null
      const body = bytes.subarray(checksumBytes)
      if (bytes.readUInt32LE() !== crc32(body, sourceChecksum)) return null
      const end = body.indexOf('\n')
      const jobs = JSON.parse(body.toString('utf8', 0, end)) as readonly string[]
      return { jobs, data: body.subarray(end + 1) }
    } catch {
      return null
    }
  }

  /** Creates the folder if it can. */
  isWritable(): boolean {
    // Only the owner writes. Users could neither use nor remove files that root left in their installation.
    if ((process.geteuid?.() ?? this.#bundle.uid) !== this.#bundle.uid) return false
    try {
      mkdirSync(this.#folder, { recursive: true, mode: 0o755 })
      accessSync(this.#folder, constants.W_OK)
      return this.#isTrusted(lstatSync(this.#folder))
    } catch {
      return false
    }
  }

  /** `compile` is called only if its result can be stored. */
  write(name: string, sourceChecksum: number, compile: () => Compiled): void {
    if (!this.isWritable()) return
    const file = path.join(this.#folder, name)
    const draft = `${file}.${process.pid}`
    try {
      const descriptor = openSync(draft, 'wx', 0o644)
      try {
        writeFileSync(descriptor, encode(compile(), sourceChecksum))
        renameSync(draft, file)
      } finally {
        closeSync(descriptor)
        rmSync(draft, { force: true })
      }
    } catch {
      // A full disk.
    }
  }

  #readTrusted(name: string): Buffer | null {
    const folder = lstatSync(this.#folder, { throwIfNoEntry: false })
    if (folder === undefined || !this.#isTrusted(folder)) return null
    const descriptor = openSync(path.join(this.#folder, name), 'r')
    try {
      return this.#isTrusted(fstatSync(descriptor)) ? readFileSync(descriptor) : null
    } finally {
      closeSync(descriptor)
    }
  }

  #isTrusted(entry: Stats): boolean {
    const { uid, mode } = this.#bundle
    const isOpener = (entry.mode & ~mode & writableByOthers) !== 0
    return entry.uid === uid && !isOpener && !entry.isSymbolicLink()
  }
}

function encode({ jobs, data }: Compiled, sourceChecksum: number): Buffer {
  const line = JSON.stringify(jobs)
  // V8 copies data that does not begin at a multiple of eight bytes.
  const padding = ' '.repeat(7 - ((checksumBytes + line.length) % 8))
  const header = Buffer.from(`${line}${padding}\n`)
  const bytes = Buffer.concat([Buffer.alloc(checksumBytes), header, data])
  bytes.writeUInt32LE(crc32(bytes.subarray(checksumBytes), sourceChecksum))
  return bytes
}
