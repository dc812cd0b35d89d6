/**
 * Stores the last tree that this node's cosigner key signed. It is written before the signature is sent, so the node
 * never signs a smaller tree, or two roots of one size. Two slots are written alternately, so a torn write leaves the
 * previous record intact.
 *
 * The record also says whether the state rests on a single peer's claim, because that too must survive a restart.
 *
 * The file is absent if the node has signed nothing or was created by an earlier build, and a damaged file counts as
 * absent. The certified tree in the replicated state then still applies, and the node signs only trees made from
 * committed entries, which do not change.
 */
import { basename, dirname, join } from 'node:path'
import { invariant } from '../../../base/invariant.js'
import { sha256 } from '../../../core/signing/index.js'
import { openFailure, writeFailure } from '../failure.js'
import { FieldReader, FieldWriter, seal, unseal } from '../fields.js'
import { OneWriter, readWhole, type Files, type OpenFile } from '../files.js'
import { dataFiles } from '../keys.js'

export interface SignedTree {
  /** The number of leaves. */
  readonly size: number
  readonly root: Uint8Array
}

/** Records that the node installed a state which only one peer, `on`, has confirmed. */
export interface Reliance {
  readonly on: string
  /** The size of that state's audit tree. */
  readonly size: number
}

export interface SignedTreeStore {
  /** Returns null if no signed tree of this log is recorded. */
  last(origin: string): SignedTree | null
  /** Durably records a tree, which must be larger than the last one. Calls must not overlap. */
  replace(origin: string, tree: SignedTree): Promise<void>
  /** While this is set, the state may be forged and the node must not sign. */
  readonly reliance: Reliance | null
  /** Durably sets or clears `reliance`. */
  rely(on: Reliance | null): Promise<void>
  close(): Promise<void>
}

const slotBytes = 512
const contentBytes = slotBytes - 32
const format = 1
const label = 'signed tree'

interface SlotRecord extends SignedTree {
  readonly generation: number
  /** SHA-256 of the origin. */
  readonly log: Buffer
  readonly reliance: Reliance | null
}

/** The initial record. Its `log` matches no origin. */
const nothingSigned = { generation: 0, log: Buffer.alloc(32), size: 0, root: Buffer.alloc(32) }

export class SignedTreeFile implements SignedTreeStore {
  readonly #path: string
  readonly #files: Files
  /** Null until this process first writes. */
  #file: OpenFile | null = null
  #newest: SlotRecord | null
  readonly #writer = new OneWriter()

  private constructor(path: string, files: Files, newest: SlotRecord | null) {
    this.#path = path
    this.#files = files
    this.#newest = newest
  }

  /** Reads the file without creating it. Throws STORE_FAILED. */
  static async open(path: string, files: Files): Promise<SignedTreeFile> {
    try {
      const bytes = await readWhole(path, 2 * slotBytes, files)
      return new SignedTreeFile(path, files, bytes && newestOf(bytes))
    } catch (thrown) {
      if (thrown instanceof RangeError) return new SignedTreeFile(path, files, null)
      throw openFailure(path, thrown)
    }
  }

  last(origin: string): SignedTree | null {
    const newest = this.#newest
    if (newest === null || !newest.log.equals(logOf(origin))) return null
    return { size: newest.size, root: newest.root }
  }

  async replace(origin: string, { size, root }: SignedTree): Promise<void> {
    const before = this.last(origin)
    invariant(before === null || before.size < size, 'A signed tree is followed by a larger one.')
    await this.#write({ log: logOf(origin), size, root })
  }

  get reliance(): Reliance | null {
    return this.#newest?.reliance ?? null
  }

  async rely(reliance: Reliance | null): Promise<void> {
    await this.#write({ reliance })
  }

  async close(): Promise<void> {
    await this.#file?.close()
  }

  async #write(change: Partial<SlotRecord>): Promise<void> {
    await this.#writer.enqueue(async () => {
      const before = this.#newest ?? { ...nothingSigned, reliance: null }
      const generation = before.generation + 1
      const record = { ...before, ...change, generation }
      try {
        this.#file ??= await this.#openToWrite()
        this.#file.writeSmall(encode(record), (generation % 2) * slotBytes)
        await this.#file.sync()
      } catch (thrown) {
        throw writeFailure(this.#path, thrown)
      }
      this.#newest = record
    })
  }

  /** A new file has both slots allocated, so that a later write changes no metadata. */
  async #openToWrite(): Promise<OpenFile> {
    const folder = dirname(this.#path)
    if ((await this.#files.list(folder)).includes(basename(this.#path))) {
      return this.#files.open(this.#path, 'update')
    }
    const file = await this.#files.open(this.#path, 'create')
    await file.write(Buffer.alloc(2 * slotBytes), 0)
    await file.sync()
    await this.#files.syncDirectory(folder)
    return file
  }
}

function newestOf(bytes: Buffer): SlotRecord | null {
  const slots = [0, 1]
    .map((slot) => decode(bytes.subarray(slot * slotBytes, (slot + 1) * slotBytes)))
    .filter((slot) => slot !== null)
    .sort((a, b) => b.generation - a.generation)
  return slots[0] ?? null
}

function encode({ generation, log, size, root, reliance }: SlotRecord): Buffer {
  const content = new FieldWriter().u8(format).u64(generation).bytes(log).u64(size).bytes(root)
  // Earlier builds wrote zeros here, which decode as no reliance.
  const filled = content
    .text(reliance?.on ?? '')
    .u64(reliance?.size ?? 0)
    .take()
  return seal(label, Buffer.concat([filled, Buffer.alloc(contentBytes - filled.length)]))
}

function decode(bytes: Uint8Array): SlotRecord | null {
  const content = unseal(label, bytes)
  if (content === null) return null
  const reader = new FieldReader(content)
  if (reader.u8() !== format) return null
  const signed = {
    generation: reader.u64(),
    log: reader.bytes(32),
    size: reader.u64(),
    root: reader.bytes(32),
  }
  const reliance = { on: reader.text(), size: reader.u64() }
  return { ...signed, reliance: reliance.on === '' ? null : reliance }
}

function logOf(origin: string): Buffer {
  return Buffer.from(sha256(new TextEncoder().encode(origin)))
}

/** Opens the file in a node's data directory, even if the other stores are damaged. Throws STORE_FAILED. */
export function openSignedTrees(directory: string, files: Files): Promise<SignedTreeStore> {
  return SignedTreeFile.open(join(directory, dataFiles.cosigned), files)
}
