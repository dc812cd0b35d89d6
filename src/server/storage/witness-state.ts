/**
 * Stores the last checkpoint that a witness has cosigned for each log. A witness that forgets could sign a second
 * history. So the whole state is one file that is replaced atomically: one log's record cannot be lost alone, and a
 * missing or damaged file is an error and not an empty state.
 *
 * The first line has the format and the SHA-256 of the rest, which is JSON that maps each origin to its cosigned note.
 * A restored older copy of the file cannot be detected.
 */
import { dirname, join } from 'node:path'
import { CountersignError } from '../../base/errors.js'
import { sha256Hex } from '../../core/signing/index.js'
import { systemDisk, type BinaryLevel, type Disk } from './disk.js'
import { guarded, openFailure, writeFailure } from './failure.js'
import { readWhole, replaceFile, type Files } from './files.js'

const stateName = 'state'
/**
 * An empty LevelDB store that is used only for its lock, which the kernel releases however the process ends. Node has
 * no file locks of its own. Without one, two processes could each sign based on their own view.
 */
const lockName = 'lock'

const header = 'countersign-witness-state/v1'

export class WitnessState {
  readonly #directory: string
  readonly #files: Files
  readonly #lock: BinaryLevel
  #notes: ReadonlyMap<string, string>
  /** The current or last write. This promise never rejects. */
  #writing: Promise<void> = Promise.resolve()
  /** True after a failed write or after `close`. */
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

  /** Creates the state of a new witness in an existing folder. Only the setup of a witness may call this. */
  static async create(directory: string, files: Files = systemDisk.files): Promise<void> {
    await writeWhole(directory, files, new Map())
  }

  /** Throws WITNESS_STATE_LOST if the state is missing or damaged, and STORE_LOCKED if another process has it open. */
  static async open(directory: string, disk: Disk = systemDisk): Promise<WitnessState> {
    const { files } = disk
    // Check before locking, because opening the lock would create a missing directory.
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

  /** Returns the last cosigned note of every log, by origin. */
  notes(): ReadonlyMap<string, string> {
    return this.#notes
  }

  /**
   * Durably replaces a log's note. Calls must not overlap. After a failure the state on disk is unknown, so all further
   * writes are refused.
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

  /** Releases the lock last, so that a running write cannot overwrite the state of the next process. */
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
