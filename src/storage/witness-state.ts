/**
 * What a witness has cosigned last of each log, on disk. A witness is worth what it remembers: one that
 * forgets signs a second history. So the whole state is one file that is replaced at once: a log's
 * record cannot be lost alone, and a file that is missing or damaged is no empty state but a refusal.
 *
 * The file: a line with the format and the SHA-256 of the rest, then JSON from origin to the note that
 * was cosigned. Restoring an older copy is what nothing here can see.
 */
import { dirname, join } from 'node:path'
import { CountersignError } from '../base/errors.js'
import { sha256Hex } from '../signing/index.js'
import { systemDisk, type BinaryLevel, type Disk } from './disk.js'
import { guarded, openFailure, writeFailure } from './failure.js'
import { readWhole, replaceFile, type Files } from './files.js'

const stateName = 'state'
/**
 * An empty LevelDB store, for its lock alone: the kernel frees it with the process, however that ends,
 * and Node has no lock of its own. Two processes on one state would each sign from what they know.
 */
const lockName = 'lock'

const header = 'countersign-witness-state/v1'

export class WitnessState {
  readonly #directory: string
  readonly #files: Files
  readonly #lock: BinaryLevel
  #notes: ReadonlyMap<string, string>
  /** The write that runs, or the last one; it never rejects. */
  #writing: Promise<void> = Promise.resolve()
  /** A write has failed, or the state is closed. */
  #isOver = false

  private constructor(
    directory: string,
    files: Files,
    lock: BinaryLevel,
    notes: ReadonlyMap<string, string>,
  ) {
    this.#directory = directory
    this.#files = files
    this.#lock = lock
    this.#notes = notes
  }

  /** Makes the state of a new witness in a folder that exists. Only a founding does that. */
  static async create(directory: string, files: Files = systemDisk.files): Promise<void> {
    await writeWhole(directory, files, new Map())
  }

  /** Throws WITNESS_STATE_LOST without a sound state, STORE_LOCKED while another process has it. */
  static async open(directory: string, disk: Disk = systemDisk): Promise<WitnessState> {
    const { files } = disk
    // Before the lock: it makes its folder, and a folder that is not there is not to be made.
    const names = await guarded(directory, files.list(directory))
    if (!names.includes(stateName)) throw lost(directory, 'is missing')
    const folder = join(directory, lockName)
    const lock = await disk
      .openLevel(folder, { createIfMissing: true })
      .catch((thrown: unknown) => {
        throw openFailure(folder, thrown, `Delete ${folder}, and nothing else. It holds no data.`)
      })
    try {
      const bytes = await readWhole(join(directory, stateName), Infinity, files)
      return new WitnessState(directory, files, lock, decode(directory, bytes))
    } catch (thrown) {
      await lock.close()
      throw writeFailure(directory, thrown)
    }
  }

  /** Origin and cosigned note of every log that was ever cosigned. */
  notes(): ReadonlyMap<string, string> {
    return this.#notes
  }

  /**
   * Durable when it resolves; the caller lets nobody else in before. After a failure nobody knows which
   * of the two states the disk has, so nothing is taken any more.
   */
  async replace(origin: string, note: string): Promise<void> {
    if (this.#isOver) throw writeFailure(this.#directory, new Error('no more writes are accepted'))
    const notes = new Map(this.#notes).set(origin, note)
    const write = writeWhole(this.#directory, this.#files, notes)
    this.#writing = write.catch(() => undefined)
    try {
      await write
    } catch (thrown) {
      this.#isOver = true
      throw writeFailure(this.#directory, thrown)
    }
    this.#notes = notes
  }

  /** The lock is given up last: a write that still runs must not fall into the state of another. */
  async close(): Promise<void> {
    this.#isOver = true
    await this.#writing
    await this.#lock.close()
  }
}

async function writeWhole(
  directory: string,
  files: Files,
  notes: ReadonlyMap<string, string>,
): Promise<void> {
  const state = join(directory, stateName)
  await replaceFile(state, encode(notes), files)
  await files.syncDirectory(dirname(state))
}

function encode(notes: ReadonlyMap<string, string>): Buffer {
  const json = Buffer.from(JSON.stringify(Object.fromEntries(notes)))
  return Buffer.concat([Buffer.from(`${header} ${sha256Hex(json)}\n`), json])
}

function decode(directory: string, bytes: Buffer | null): ReadonlyMap<string, string> {
  if (bytes === null) throw lost(directory, 'is missing')
  const end = bytes.indexOf('\n')
  const json = bytes.subarray(end + 1)
  if (end < 0 || bytes.toString('latin1', 0, end) !== `${header} ${sha256Hex(json)}`) {
    throw lost(directory, 'is damaged, or was written by a newer version')
  }
  return new Map(Object.entries(JSON.parse(json.toString()) as Record<string, string>))
}

function lost(directory: string, problem: string): CountersignError {
  return new CountersignError(
    'WITNESS_STATE_LOST',
    `${join(directory, stateName)} ${problem}, so the witness does not know what it has cosigned.`,
    { details: { directory } },
  )
}
