/**
 * A mirror of one log in a folder: tiles and bundles (tile-store.ts), and `checkpoint`, the signed note
 * that covers them. That note is the record of the size: it is replaced after everything that it covers
 * is durable. So the folder is at every moment a log that a server of static files can serve.
 *
 * `pending` is a checkpoint that was accepted and is not mirrored yet. What a log has signed is held
 * against it also when its entries could not be fetched then, and after a crash.
 */
import { join } from 'node:path'
import {
  emptyRoot,
  parseCheckpoint,
  type Checkpoint,
  type ParsedCheckpoint,
} from '../../audit/index.js'
import { noteBytesMax, parseNote, renderNote, type Note } from '../../signing/index.js'
import { systemDisk, type BinaryLevel, type Disk } from '../disk.js'
import { openFailure, writeFailure } from '../failure.js'
import { publicFiles, readWhole, replaceFile, type Files } from '../files.js'
import { StoredTiles, strayBundle, tilesDamaged } from './stored-tiles.js'
import { TileStore } from './tile-store.js'

const recordName = 'checkpoint'
const pendingName = 'pending'
const evidenceFolder = 'alarms'
/** Detached parts of a cluster's commands, each named by its digest: where the cluster serves them. */
const partsFolder = 'parts'
/** Those of a command together. */
const partBytesMax = 1024 * 1024
/** An empty LevelDB store, for its lock alone, as witness-state.ts has it. */
const lockName = 'lock'

/** A checkpoint with its signatures; they were judged when it was taken. */
export interface SignedCheckpoint {
  readonly note: Note
  /** The text of `note`. */
  readonly checkpoint: ParsedCheckpoint
}

/** The one writer of a mirror. */
export class LogMirror {
  readonly directory: string
  /** The first leaf that the mirror holds, at the start of a tile. Of earlier ones it has the hashes. */
  readonly entriesFrom: bigint
  readonly #files: Files
  readonly #lock: BinaryLevel
  #held: SignedCheckpoint | null
  #pending: SignedCheckpoint | null

  private constructor(
    directory: string,
    files: Files,
    lock: BinaryLevel,
    held: SignedCheckpoint | null,
    pending: SignedCheckpoint | null,
    entriesFrom: bigint,
  ) {
    this.entriesFrom = entriesFrom
    this.directory = directory
    this.#files = files
    this.#lock = lock
    this.#held = held
    this.#pending = pending
  }

  /**
   * Makes the folder if need be: without a checkpoint it is the mirror of nothing yet. Throws
   * TILES_DAMAGED for a note that is none, STORE_LOCKED while another process has the mirror.
   */
  static async open(
    directory: string,
    disk: Disk = { ...systemDisk, files: publicFiles },
    entriesFrom = 0n,
  ): Promise<LogMirror> {
    const { files } = disk
    const lock = await locked(directory, disk)
    try {
      const held = await readNote(join(directory, recordName), files)
      const pending = await readNote(join(directory, pendingName), files)
      return new LogMirror(directory, files, lock, held, pending, entriesFrom)
    } catch (thrown) {
      await lock.close()
      throw thrown
    }
  }

  /** What the folder is a mirror of; null before the first. */
  get held(): SignedCheckpoint | null {
    return this.#held
  }

  /** Accepted, and larger than what is held; null when there is none. */
  get pending(): SignedCheckpoint | null {
    const size = this.#pending?.checkpoint.size ?? 0n
    return size > (this.#held?.checkpoint.size ?? 0n) ? this.#pending : null
  }

  /** The tree that is held. */
  get tiles(): StoredTiles {
    return new StoredTiles(this.directory, this.#held?.checkpoint.size ?? 0n, this.#files, {
      entriesFrom: () => this.entriesFrom,
    })
  }

  /** To append to what is held. Throws TILES_DAMAGED when the tiles do not fit the checkpoint. */
  async openStore(): Promise<TileStore> {
    return TileStore.open(this.directory, this.#held?.checkpoint ?? emptyTree, this.#files)
  }

  /**
   * A full bundle beyond what is held, left by a run that was interrupted; nobody has checked it. Null
   * when there is none.
   */
  async strayBundle(index: bigint): Promise<readonly Uint8Array[] | null> {
    return strayBundle(this.directory, index, this.#files)
  }

  /** Durable when it resolves. */
  async expect(signed: SignedCheckpoint): Promise<void> {
    await this.#replace(pendingName, signed)
    this.#pending = signed
  }

  /** The entries in `store` and the checkpoint that covers them, in the order that a crash allows. */
  async commit(store: TileStore, signed: SignedCheckpoint): Promise<void> {
    await store.commit(() => this.#replace(recordName, signed))
    this.#held = signed
  }

  /** Keeps detached parts by their digests; durable when it resolves. */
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

  /** Keeps a file in the folder of alarms, and returns its path. The same name is written over. */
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

  async #replace(name: string, { note }: SignedCheckpoint): Promise<void> {
    const bytes = new TextEncoder().encode(renderNote(note))
    try {
      await replaceFile(join(this.directory, name), bytes, this.#files)
      await this.#files.syncDirectory(this.directory)
    } catch (thrown) {
      throw writeFailure(this.directory, thrown)
    }
  }
}

const emptyTree: Pick<Checkpoint, 'size' | 'root'> = { size: 0n, root: emptyRoot() }

/** For readers, which need no lock: null when the folder holds no checkpoint. */
export async function readMirror(
  directory: string,
  files: Files = publicFiles,
  entriesFrom = 0n,
): Promise<(SignedCheckpoint & { readonly tiles: StoredTiles }) | null> {
  const held = await readNote(join(directory, recordName), files)
  if (held === null) return null
  return {
    ...held,
    tiles: new StoredTiles(directory, held.checkpoint.size, files, {
      entriesFrom: () => entriesFrom,
    }),
  }
}

/** A detached part out of a mirror; null when it is not there. */
export async function readMirroredPart(
  directory: string,
  digest: string,
  files: Files = publicFiles,
): Promise<Uint8Array | null> {
  const path = join(directory, partsFolder, digest)
  try {
    return await readWhole(path, partBytesMax, files)
  } catch (thrown) {
    if (thrown instanceof RangeError) throw tilesDamaged(path, thrown.message)
    throw writeFailure(path, thrown)
  }
}

async function locked(directory: string, disk: Disk): Promise<BinaryLevel> {
  const folder = join(directory, lockName)
  try {
    await disk.files.makeDirectory(directory)
    return await disk.openLevel(folder, { createIfMissing: true })
  } catch (thrown) {
    throw openFailure(folder, thrown, `Delete ${folder}, and nothing else. It holds no data.`)
  }
}

async function readNote(path: string, files: Files): Promise<SignedCheckpoint | null> {
  const bytes = await readWhole(path, noteBytesMax, files).catch((thrown: unknown) => {
    if (thrown instanceof RangeError) throw tilesDamaged(path, thrown.message)
    throw writeFailure(path, thrown)
  })
  if (bytes === null) return null
  const note = parseNote(bytes)
  if (note.kind === 'refused') throw tilesDamaged(path, `is not a signed note: ${note.why}`)
  const checkpoint = parseCheckpoint(note.value.text)
  if (checkpoint.kind === 'refused')
    throw tilesDamaged(path, `is not a checkpoint: ${checkpoint.why}`)
  return { note: note.value, checkpoint: checkpoint.value }
}
