/**
 * What V8 has compiled of the bundle, in a folder beside it (docs/decisions/074-one-package.md).
 *
 * V8 runs such data without a check, so it is code: only the owner of the bundle writes it, and none is taken that
 * somebody could have written who cannot write the bundle. Every failure means "no cache".
 */
import {
  closeSync,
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
  /** Its functions are those that these jobs have called. */
  readonly jobs: readonly string[]
  readonly data: Buffer
}

/** A file is: checksum of the source and all that follows, the jobs as a line of JSON, the data. */
const checksumBytes = 4
const writableByOthers = 0o022

export class CodeCache {
  readonly #folder: string
  readonly #bundle: Stats

  constructor(bundleFolder: string) {
    this.#folder = path.join(bundleFolder, '..', 'code-cache')
    this.#bundle = statSync(bundleFolder)
  }

  /** Null: there is none, or it is damaged, of another source or not to be trusted. */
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

  /** `compile` is called only where its result can be kept. */
  write(name: string, sourceChecksum: number, compile: () => Compiled): void {
    // What root leaves in somebody's installation, they could neither use nor remove.
    if ((process.geteuid?.() ?? this.#bundle.uid) !== this.#bundle.uid) return
    const file = path.join(this.#folder, name)
    const draft = `${file}.${process.pid}`
    try {
      mkdirSync(this.#folder, { recursive: true, mode: 0o755 })
      if (!this.#isTrusted(lstatSync(this.#folder))) return
      const descriptor = openSync(draft, 'wx', 0o644)
      try {
        writeFileSync(descriptor, encode(compile(), sourceChecksum))
        renameSync(draft, file)
      } finally {
        closeSync(descriptor)
        rmSync(draft, { force: true })
      }
    } catch {
      // A read-only installation, or a full disk.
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
  const header = Buffer.from(`${JSON.stringify(jobs)}\n`)
  const bytes = Buffer.concat([Buffer.alloc(checksumBytes), header, data])
  bytes.writeUInt32LE(crc32(bytes.subarray(checksumBytes), sourceChecksum))
  return bytes
}
