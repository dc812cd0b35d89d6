/**
 * The replicated state in LevelDB: one record per key, and the applied point in the same batch. The writes are not
 * synced, so after a power cut this store can be out of date or have a hole. That is harmless: everything in it can
 * be rebuilt from the log, so a store that cannot be opened or read is discarded, never repaired.
 *
 * Each write also records from which applied point it went on. A start finds a hole by these steps, without reading the
 * records. They begin at the settled point: up to there this store has been compacted into synced tables.
 */
import { CountersignError } from '../base/errors.js'
import { invariant } from '../base/invariant.js'
import {
  maxOpenFiles,
  systemDisk,
  type BatchOperation,
  type BinaryLevel,
  type Disk,
} from './disk.js'
import { DoubtsFile } from './doubts-file.js'
import { damaged, openFailure, writeFailure } from './failure.js'
import {
  derivedKey,
  recordKey,
  recordKeyRange,
  recordKeyText,
  stateKeys,
  stepKey,
  stepsAfter,
  stepsUpTo,
} from './keys.js'
import { damagedTables, tablesExceed } from './leveldb-tables.js'
import { OutgoingState } from './outgoing-state.js'
import {
  decodeApplied,
  decodeSettled,
  decodeStep,
  encodeApplied,
  encodeSettled,
  encodeStep,
} from './record.js'
import {
  isDerivedKey,
  leadsTo,
  type AppliedPoint,
  type StateReader,
  type StateStore,
  type StateWrite,
  type VerifiableState,
} from './state-store.js'

/** What a start checks itself of a store or a snapshot that grows with history; more is left to the scrub. */
export const checkedAtStartBytes = 4 * 1024 * 1024

interface Opened {
  readonly db: BinaryLevel
  readonly doubts: DoubtsFile
}

export async function openLevelStateStore(
  file: string,
  disk = systemDisk,
  checkedBytesMax = checkedAtStartBytes,
): Promise<StateStore & VerifiableState> {
  const store = await openOrRecreate(file, disk, checkedBytesMax)
  // Only now is it certain that no other process reads them.
  await OutgoingState.removeLeftovers(disk, file)
  return store
}

async function openOrRecreate(
  file: string,
  disk: Disk,
  checkedBytesMax: number,
): Promise<LevelStateStore> {
  try {
    const { ofTables } = await DoubtsFile.read(file, disk.files)
    const isUnchecked = !ofTables && (await tablesExceed(file, disk.files, checkedBytesMax))
    if (!isUnchecked) await checkTables(file, disk)
    const opened = await open(file, disk)
    if (isUnchecked) opened.doubts.tablesLeftUnchecked()
    else opened.doubts.tablesCleared()
    return new LevelStateStore(file, opened, disk, { isUnchecked })
  } catch (thrown) {
    const failure = openFailure(file, thrown)
    if (failure.code !== 'STORE_DAMAGED') throw failure
    const found = { isUnchecked: false, thrownAway: failure.message }
    return new LevelStateStore(file, await recreate(file, disk), disk, found)
  }
}

async function checkTables(file: string, disk: Disk, rest?: () => Promise<void>): Promise<void> {
  const [table] = await damagedTables(file, disk.files, rest)
  if (table !== undefined) throw damaged(table.file, 'the table', table.problem)
}

async function open(file: string, disk: Disk): Promise<Opened> {
  const db = await disk.openLevel(file, { createIfMissing: true, maxOpenFiles })
  try {
    return { db, doubts: await DoubtsFile.open(file, disk.files) }
  } catch (thrown) {
    await db.close()
    throw thrown
  }
}

async function recreate(file: string, disk: Disk): Promise<Opened> {
  try {
    await disk.files.remove(file)
    return await open(file, disk)
  } catch (thrown) {
    throw openFailure(file, thrown)
  }
}

/** Of an open reader. */
interface View {
  /** What it reads once the store was cleared. */
  copy?: OutgoingState
}

/** The state machine has its own cache. */
const uncached: object = { fillCache: false }

const keyOf = (key: string): Buffer => (isDerivedKey(key) ? derivedKey(key) : recordKey(key))

class LevelStateStore implements StateStore, VerifiableState {
  readonly thrownAway?: string
  readonly isUnchecked: boolean
  readonly #file: string
  readonly #disk: Disk
  #db: BinaryLevel
  #doubts: DoubtsFile
  #failure: Error | null = null
  /** Undefined until it was read, null for none. */
  #appliedIndex: number | null | undefined
  readonly #views = new Set<View>()
  readonly #copies: OutgoingState[] = []
  /** Counts when a clearing begins, and when it ends. */
  #clearings = 0
  /** Since the newest reader was made. */
  #isDistrusted = false
  #onDistrusted: (error: CountersignError) => void = () => undefined

  constructor(
    file: string,
    { db, doubts }: Opened,
    disk: Disk,
    found: { readonly isUnchecked: boolean; readonly thrownAway?: string },
  ) {
    if (found.thrownAway !== undefined) this.thrownAway = found.thrownAway
    this.isUnchecked = found.isUnchecked
    this.#file = file
    this.#db = db
    this.#doubts = doubts
    this.#disk = disk
  }

  /** A damaged applied point counts as none: the caller rebuilds. */
  async readApplied(): Promise<AppliedPoint | null> {
    try {
      // The declared type leaves out what a missing key gives.
      const bytes = (await this.#db.get(stateKeys.applied)) as Buffer | undefined
      return bytes === undefined ? null : decodeApplied(bytes)
    } catch (thrown) {
      throw openFailure(this.#file, thrown)
    }
  }

  async *readAll(): AsyncIterable<readonly [key: string, value: Uint8Array]> {
    const options = { ...recordKeyRange, fillCache: false, highWaterMarkBytes: 256 * 1024 }
    try {
      for await (const [key, value] of this.#db.iterator(options)) {
        yield [recordKeyText(key), value]
      }
    } catch (thrown) {
      throw openFailure(this.#file, thrown)
    }
  }

  reader(): StateReader {
    const view: View = {}
    this.#views.add(view)
    this.#isDistrusted = false
    return {
      get: (key) => {
        const db = view.copy?.db ?? this.#db
        if (db.status !== 'open' || !this.#views.has(view)) {
          throw new CountersignError('NODE_STOPPING', 'The state store is closed.')
        }
        try {
          return db.getSync(keyOf(key), uncached)
        } catch (thrown) {
          throw openFailure(this.#file, thrown)
        }
      },
      close: () => {
        this.#views.delete(view)
        const { copy } = view
        const isRead = [...this.#views].some((other) => other.copy === copy)
        if (copy !== undefined && !isRead) void copy.remove()
      },
    }
  }

  async isWhole(): Promise<boolean> {
    const applied = await this.readApplied()
    if (applied === null || this.#doubts.doubts.ofRecords) return false
    try {
      const bytes = (await this.#db.get(stateKeys.settled)) as Buffer | undefined
      const settled = bytes === undefined ? null : decodeSettled(bytes)
      if (settled === null) return false
      const steps = []
      for await (const [, value] of this.#db.iterator(stepsAfter(settled))) {
        steps.push(decodeStep(value))
      }
      return leadsTo(settled, steps, applied.index)
    } catch (thrown) {
      throw openFailure(this.#file, thrown)
    }
  }

  async settle(index: number): Promise<void> {
    try {
      await this.#makeDurable()
      const removals: BatchOperation[] = []
      for await (const [key] of this.#db.iterator(stepsUpTo(index))) {
        removals.push({ type: 'del', key })
      }
      const value = encodeSettled(index)
      await this.#db.batch([...removals, { type: 'put', key: stateKeys.settled, value }])
    } catch (thrown) {
      throw writeFailure(this.#file, thrown)
    }
    if (!this.#isDistrusted) this.#doubts.recordsCleared()
  }

  /**
   * A synced write would not do: LevelDB does not sync a log file that it has just left. What it
   * compacts is in a table, and tables are synced.
   */
  #makeDurable(): Promise<void> {
    return this.#db.compactRange(stateKeys.settled, stateKeys.settled)
  }

  distrust(error: CountersignError): void {
    this.#isDistrusted = true
    this.#doubts.recordsDamaged()
    this.#onDistrusted(error)
  }

  onDistrusted(listener: (error: CountersignError) => void): void {
    this.#onDistrusted = listener
  }

  async verify(rest: () => Promise<void>): Promise<void> {
    const clearings = this.#clearings
    try {
      await checkTables(this.#file, this.#disk, rest)
    } catch (thrown) {
      // The files were those of two stores.
      if (clearings % 2 === 1 || clearings !== this.#clearings) return
      const failure = openFailure(this.#file, thrown)
      if (failure.code === 'STORE_DAMAGED') this.#doubts.recordsDamaged()
      throw failure
    }
    this.#doubts.tablesCleared()
  }

  async write(writes: readonly StateWrite[], applied: AppliedPoint): Promise<void> {
    if (this.#failure !== null) throw this.#failure
    this.#appliedIndex ??= (await this.readApplied())?.index ?? null
    const from = this.#appliedIndex
    this.#appliedIndex = applied.index
    // A store that is being filled makes no step.
    const isStep = from !== null && applied.index > from
    const step = isStep ? encodeStep({ from, to: applied.index }) : null
    try {
      await this.#db.batch([
        ...(step === null
          ? []
          : [{ type: 'put', key: stepKey(applied.index), value: step } as const]),
        ...writes.map(operationOf),
        { type: 'put', key: stateKeys.applied, value: encodeApplied(applied) },
      ])
    } catch (thrown) {
      this.#failure = writeFailure(this.#file, thrown)
      throw this.#failure
    }
  }

  async clear(): Promise<void> {
    invariant(this.#failure === null, 'A store that failed is not written again.')
    this.#clearings += 1
    try {
      await this.#moveReadersToCopy()
      await this.#closeCurrent()
      ;({ db: this.#db, doubts: this.#doubts } = await recreate(this.#file, this.#disk))
    } catch (thrown) {
      this.#failure = writeFailure(this.#file, thrown)
      throw this.#failure
    } finally {
      this.#clearings += 1
    }
    this.#appliedIndex = null
  }

  async #moveReadersToCopy(): Promise<void> {
    const staying = (): View[] => [...this.#views].filter((view) => view.copy === undefined)
    if (staying().length === 0) return
    const copy = await OutgoingState.copyOf(this.#db, this.#disk, this.#file, this.#copies.length)
    this.#copies.push(copy)
    const readers = staying()
    for (const view of readers) view.copy = copy
    if (readers.length === 0) await copy.remove()
  }

  async close(): Promise<void> {
    await Promise.all(this.#copies.map((copy) => copy.remove()))
    await this.#closeCurrent()
  }

  async #closeCurrent(): Promise<void> {
    if (this.#db.status !== 'open') return
    await this.#db.close()
    this.#doubts.tablesCleared()
    await this.#doubts.close()
  }
}

function operationOf({ key, value }: StateWrite): BatchOperation {
  if (value === null) return { type: 'del', key: keyOf(key) }
  const { buffer, byteOffset, byteLength } = value
  return { type: 'put', key: keyOf(key), value: Buffer.from(buffer, byteOffset, byteLength) }
}
