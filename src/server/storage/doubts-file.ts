/**
 * `state/DOUBTS` is one byte that tells a starting node how thoroughly to check the state store. It counts the starts
 * that left the LevelDB tables to a background check (the scrub) which never finished. Some damage crashes the process
 * inside LevelDB, which looks like a kill. After a few such starts, the node checks the tables first and so ends the
 * crash loop.
 */
import { join } from 'node:path'
import { readWhole, type Files, type OpenFile } from './files.js'

const name = 'DOUBTS'
const uncheckedStartsMax = 3
const damageFound = 255

export interface Doubts {
  /** True if the tables must be checked before LevelDB reads them. */
  readonly ofTables: boolean
  /** True if damage was found, so that every record must be checked. */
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

  /** Call this only once the store is open, and therefore locked. */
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

  /** Makes the next start check the tables. */
  tablesSuspected(): void {
    if (this.#count < uncheckedStartsMax) this.#set(uncheckedStartsMax)
  }

  /** Resets the count, after the tables were checked or at a clean shutdown. */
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

  /** Write errors are ignored. A lost byte costs only one more start, at which the damage is found again. */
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
