/**
 * `state/DOUBTS`: one byte that tells a start how far to check the state store. It counts the starts that have left
 * the check of the tables to a scrub which never came to its end. Some damage ends the process inside LevelDB, which
 * looks like a kill: after a few of these a start checks everything itself, and so breaks the loop.
 */
import { join } from 'node:path'
import { readWhole, type Files, type OpenFile } from './files.js'

const name = 'DOUBTS'
const uncheckedStartsMax = 3
const damageFound = 255

export interface Doubts {
  /** The tables have to be checked before LevelDB reads them. */
  readonly ofTables: boolean
  /** Damage was read: every record has to be checked. */
  readonly ofRecords: boolean
}

export class DoubtsFile {
  readonly #file: OpenFile
  #count: number
  #synced: Promise<void> = Promise.resolve()

  private constructor(file: OpenFile, count: number) {
    this.#file = file
    this.#count = count
  }

  static async read(directory: string, files: Files): Promise<Doubts> {
    return doubtsOf((await readWhole(join(directory, name), Infinity, files))?.[0] ?? 0)
  }

  /** Once the store is open, and so locked. */
  static async open(directory: string, files: Files): Promise<DoubtsFile> {
    const path = join(directory, name)
    const bytes = await readWhole(path, Infinity, files)
    const file = await files.open(path, bytes === null ? 'create' : 'update')
    return new DoubtsFile(file, bytes?.[0] ?? 0)
  }

  get doubts(): Doubts {
    return doubtsOf(this.#count)
  }

  tablesLeftUnchecked(): void {
    if (this.#count < uncheckedStartsMax) this.#set(this.#count + 1)
  }

  /** They were checked, or the process ends in order. */
  tablesCleared(): void {
    if (this.#count !== damageFound) this.#set(0)
  }

  recordsDamaged(): void {
    this.#set(damageFound)
  }

  recordsCleared(): void {
    if (this.#count === damageFound) this.#set(0)
  }

  async close(): Promise<void> {
    await this.#synced
    await this.#file.close()
  }

  /** A byte that is lost costs one more start: the damage is found again. So no failure here counts. */
  #set(count: number): void {
    if (count === this.#count) return
    this.#count = count
    try {
      this.#file.writeSmall(Uint8Array.of(count), 0)
    } catch {
      return
    }
    this.#synced = this.#synced.then(() => this.#file.sync()).catch(() => undefined)
  }
}

function doubtsOf(count: number): Doubts {
  return { ofTables: count >= uncheckedStartsMax, ofRecords: count === damageFound }
}
