/**
 * A mirror of a log in a folder: tiles and bundles (tile-store.ts), and the signed `checkpoint` that covers them. The
 * checkpoint defines the size, and is replaced only after everything that it covers is durable. So a static file server
 * can serve the folder at any moment.
 *
 * `pending` is a checkpoint that was accepted but is not mirrored yet. Storing it holds the log to what it has signed,
 * even if the entries could not be fetched or the process crashed.
 */
import { join } from 'node:path'
import {
  emptyRoot,
  parseCheckpoint,
  type Checkpoint,
  type ParsedCheckpoint,
} from '../../../core/audit/index.js'
import { nodesProofBytesMax, nodesProofName } from '../../../core/audit/receipt/index.js'
import { noteBytesMax, parseNote, renderNote, type Note } from '../../../core/signing/index.js'
import { systemDisk, type BinaryLevel, type Disk } from '../disk.js'
import { openFailure, writeFailure } from '../failure.js'
import { publicFiles, readWhole, replaceFile, type Files } from '../files.js'
import { StoredTiles, strayBundle, tilesDamaged } from './stored-tiles.js'
import { TileStore } from './tile-store.js'

const recordName = 'checkpoint'
const pendingName = 'pending'
const evidenceFolder = 'alarms'
/** The folder of detached parts, each named by its digest, in the layout in which a cluster serves them. */
const partsFolder = 'parts'
/** The limit on all parts of a command together, and therefore on each part. */
const partBytesMax = 1024 * 1024
/** An empty LevelDB store that is used only for its lock, as in witness-state.ts. */
const lockName = 'lock'

/** A checkpoint with its signatures, which were verified when it was accepted. */
export interface MirroredCheckpoint {
  readonly note: Note
  /** The parsed text of `note`. */
  readonly checkpoint: ParsedCheckpoint
}

export class LogMirror {
  readonly directory: string
  /** The first leaf whose content is mirrored, at the start of a tile. Earlier leaves have only their hashes. */
  readonly entriesFrom: bigint
  readonly #files: Files
  readonly #lock: BinaryLevel
  #stored: MirroredCheckpoint | null
  #pending: MirroredCheckpoint | null

  private constructor(
    directory: string,
    files: Files,
    lock: BinaryLevel,
    stored: MirroredCheckpoint | null,
    pending: MirroredCheckpoint | null,
    entriesFrom: bigint,
  ) {
    this.entriesFrom = entriesFrom
    this.directory = directory
    this.#files = files
    this.#lock = lock
    this.#stored = stored
    this.#pending = pending
  }

  /**
   * Opens a mirror, and creates an empty one if needed. Throws TILES_DAMAGED for an invalid checkpoint, and
   * STORE_LOCKED if another process has the mirror open.
   */
  static async open(
    directory: string,
    disk: Disk = { ...systemDisk, files: publicFiles },
    entriesFrom = 0n,
  ): Promise<LogMirror> {
    const { files } = disk
    const lock = await lockFolder(directory, disk)
    try {
      const stored = await readNote(join(directory, recordName), files)
      const pending = await readNote(join(directory, pendingName), files)
      return new LogMirror(directory, files, lock, stored, pending, entriesFrom)
    } catch (thrown) {
      await lock.close()
      throw thrown
    }
  }

  /** The checkpoint that is mirrored. Null while the mirror is empty. */
  get held(): MirroredCheckpoint | null {
    return this.#stored
  }

  /** The accepted checkpoint, if it is larger than the mirrored one. */
  get pending(): MirroredCheckpoint | null {
    const size = this.#pending?.checkpoint.size ?? 0n
    return size > (this.#stored?.checkpoint.size ?? 0n) ? this.#pending : null
  }

  get tiles(): StoredTiles {
    return new StoredTiles(this.directory, this.#stored?.checkpoint.size ?? 0n, this.#files, {
      entriesFrom: () => this.entriesFrom,
    })
  }

  /** Opens the tiles for appending. Throws TILES_DAMAGED if they do not match the checkpoint. */
  async openStore(): Promise<TileStore> {
    return TileStore.open(this.directory, this.#stored?.checkpoint ?? emptyTree, this.#files)
  }

  /** Returns an unverified full bundle that an interrupted run left beyond the mirrored tree, or null. */
  async strayBundle(index: bigint): Promise<readonly Uint8Array[] | null> {
    return strayBundle(this.directory, index, this.#files)
  }

  /** Durably records a checkpoint as pending. */
  async expect(signed: MirroredCheckpoint): Promise<void> {
    await this.#replace(pendingName, signed)
    this.#pending = signed
  }

  /** Makes the entries in `store` durable, and then the checkpoint that covers them. */
  async commit(store: TileStore, signed: MirroredCheckpoint): Promise<void> {
    await store.commit(() => this.#replace(recordName, signed))
    this.#stored = signed
  }

  /** Durably stores detached parts by their digests. */
  async keepParts(parts: ReadonlyMap<string, Uint8Array>): Promise<void> {
    if (parts.size === 0) return
    const folder = join(this.directory, partsFolder)
    try {
      await this.#files.makeDirectory(folder)
      await Promise.all(
        [...parts].map(([digest, bytes]) => replaceFile(join(folder, digest), bytes, this.#files)),
      )
      await this.#files.syncDirectory(folder)
      await this.#files.syncDirectory(this.directory)
    } catch (thrown) {
      throw writeFailure(folder, thrown)
    }
  }

  /** Durably replaces the proof of the cluster's nodes. */
  async keepNodes(proof: Uint8Array): Promise<void> {
    await this.#write(nodesProofName, proof)
  }

  /** Writes a file to the folder of alarms, replacing any of the same name, and returns its path. */
  async keepEvidence(name: string, text: string): Promise<string> {
    const folder = join(this.directory, evidenceFolder)
    const path = join(folder, name)
    try {
      await this.#files.makeDirectory(folder)
      await replaceFile(path, new TextEncoder().encode(text), this.#files)
      await this.#files.syncDirectory(folder)
      await this.#files.syncDirectory(this.directory)
    } catch (thrown) {
      throw writeFailure(path, thrown)
    }
    return path
  }

  async close(): Promise<void> {
    await this.#lock.close()
  }

  async #replace(name: string, { note }: MirroredCheckpoint): Promise<void> {
    await this.#write(name, new TextEncoder().encode(renderNote(note)))
  }

  async #write(name: string, bytes: Uint8Array): Promise<void> {
    try {
      await replaceFile(join(this.directory, name), bytes, this.#files)
      await this.#files.syncDirectory(this.directory)
    } catch (thrown) {
      throw writeFailure(this.directory, thrown)
    }
  }
}

const emptyTree: Pick<Checkpoint, 'size' | 'root'> = { size: 0n, root: emptyRoot() }

/** Opens a mirror for reading, which needs no lock. Returns null if the folder has no checkpoint. */
export async function readMirror(
  directory: string,
  files: Files = publicFiles,
  entriesFrom = 0n,
): Promise<(MirroredCheckpoint & { readonly tiles: StoredTiles }) | null> {
  const stored = await readNote(join(directory, recordName), files)
  if (stored === null) return null
  return {
    ...stored,
    tiles: new StoredTiles(directory, stored.checkpoint.size, files, {
      entriesFrom: () => entriesFrom,
    }),
  }
}

/** Reads a detached part from a mirror. Returns null if it is missing. */
export function readMirroredPart(
  directory: string,
  digest: string,
  files: Files = publicFiles,
): Promise<Uint8Array | null> {
  return readBounded(join(directory, partsFolder, digest), partBytesMax, files)
}

/** Reads the proof of the cluster's nodes from a mirror. Returns null if they have never changed. */
export function readMirroredNodes(directory: string): Promise<Uint8Array | null> {
  return readBounded(join(directory, nodesProofName), nodesProofBytesMax, publicFiles)
}

async function readBounded(
  path: string,
  bytesMax: number,
  files: Files,
): Promise<Uint8Array | null> {
  try {
    return await readWhole(path, bytesMax, files)
  } catch (thrown) {
    if (thrown instanceof RangeError) throw tilesDamaged(path, thrown.message)
    throw writeFailure(path, thrown)
  }
}

/** The lock ends with the process, however that ends. Throws STORE_LOCKED. */
export async function lockFolder(directory: string, disk: Disk): Promise<BinaryLevel> {
  const folder = join(directory, lockName)
  try {
    await disk.files.makeDirectory(directory)
    return await disk.openLevel(folder, { createIfMissing: true })
  } catch (thrown) {
    throw openFailure(folder, thrown, `Delete ${folder}, and nothing else. It holds no data.`)
  }
}

async function readNote(path: string, files: Files): Promise<MirroredCheckpoint | null> {
  const bytes = await readBounded(path, noteBytesMax, files)
  if (bytes === null) return null
  const note = parseNote(bytes)
  if (note.kind === 'refused') throw tilesDamaged(path, `is not a signed note: ${note.why}`)
  const checkpoint = parseCheckpoint(note.value.text)
  if (checkpoint.kind === 'refused')
    throw tilesDamaged(path, `is not a checkpoint: ${checkpoint.why}`)
  return { note: note.value, checkpoint: checkpoint.value }
}
