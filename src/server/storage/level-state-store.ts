/**
 * The replicated state in LevelDB: one record per key, with the applied point in the same batch. Writes are not synced,
 * so after a power cut the store can be out of date or have a hole. That is harmless, because it can be rebuilt from
 * the log. A store that cannot be opened or read is discarded, never repaired.
 *
 * Each write also records a step: the applied index before and after it. At startup, a break in the steps reveals a
 * hole without reading the records. The steps begin at the settled point, up to which the store has been compacted into
 * synced tables.
 *
 * Once the store is large, derived pages go to page files. LevelDB compacts a table after about a hundred reads that
 * miss it, so with pages that are read and rewritten at random it would never stop compacting.
 */
import { CountersignError } from '../../base/errors.js'
import { invariant } from '../../base/invariant.js'
import { encodeChangeList, readChanged } from './changed-records.js'
import {
  fewMappedTables,
  systemDisk,
  uncached,
  type BatchOperation,
  type BinaryLevel,
  type Disk,
} from './disk.js'
import { DoubtsFile } from './doubts-file.js'
import { damaged, openFailure, writeFailure } from './failure.js'
import {
  changeListKey,
  changeListsBetween,
  derivedKey,
  endOfStepsKey,
  headKey,
  pageIdOf,
  recordKey,
  recordKeyRange,
  recordKeyText,
  stateKeys,
  stepKey,
  stepsAfter,
  stepsBetween,
} from './keys.js'
import { damagedTables, tablesExceed } from './leveldb-tables.js'
import { OutgoingState } from './outgoing-state.js'
import { PageFiles, type PageWrite } from './pages/page-files.js'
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
  type StoreWrite,
  type VerifiableState,
} from './state-store.js'
import { isCorruption } from './system-errors.js'

/** A state store or snapshot up to this size is checked at startup, a larger one later in the background. */
export const checkedAtStartBytes = 4 * 1024 * 1024

export interface StateStoreSizes {
  /** If the tables are larger than this in total, checking them is left to the scrub. */
  readonly checkedBytesMax: number
  /** Page files are used after this many bytes of records, or at once if the store was too big to check. */
  readonly smallBytesMax: number
  readonly pageFileBytes: number
  /** The written pages whose locations stay in memory, and whose listings a start reads. */
  readonly checkpointPages: number
}

const defaultSizes: StateStoreSizes = {
  checkedBytesMax: checkedAtStartBytes,
  smallBytesMax: 8 * 1024 * 1024,
  pageFileBytes: 8 * 1024 * 1024,
  checkpointPages: 32_768,
}

interface StoreLocation {
  readonly file: string
  readonly disk: Disk
  readonly sizes: StateStoreSizes
}

interface Opened {
  readonly db: BinaryLevel
  readonly pages: PageFiles
  readonly doubts: DoubtsFile
}

export async function openLevelStateStore(
  file: string,
  disk = systemDisk,
  sizes: Partial<StateStoreSizes> = {},
): Promise<StateStore & VerifiableState> {
  const store = await openOrRecreate({ file, disk, sizes: { ...defaultSizes, ...sizes } })
  // Only now, with the store locked, is it certain that no other process reads these copies.
  await OutgoingState.removeLeftovers(disk, file)
  return store
}

async function openOrRecreate(location: StoreLocation): Promise<LevelStateStore> {
  const { file, disk, sizes } = location
  try {
    const { ofTables } = await DoubtsFile.read(file, disk.files)
    const isUnchecked = !ofTables && (await tablesExceed(file, disk.files, sizes.checkedBytesMax))
    if (!isUnchecked) await checkTables(file, disk)
    const opened = await open(location)
    if (isUnchecked) opened.doubts.tablesLeftUnchecked()
    else opened.doubts.tablesCleared()
    return new LevelStateStore(location, opened, {
      isUnchecked: isUnchecked || !opened.pages.isEmpty,
    })
  } catch (thrown) {
    const failure = openFailure(file, thrown)
    if (failure.code !== 'STORE_DAMAGED') throw failure
    const found = { isUnchecked: false, thrownAway: failure.message }
    return new LevelStateStore(location, await recreate(location), found)
  }
}

async function checkTables(file: string, disk: Disk, rest?: () => Promise<void>): Promise<void> {
  const [table] = await damagedTables(file, disk.files, rest)
  if (table !== undefined) throw damaged(table.file, 'the table', table.problem)
}

async function open({ file, disk, sizes }: StoreLocation): Promise<Opened> {
  const db = await disk.openLevel(file, { createIfMissing: true, ...fewMappedTables })
  let pages: PageFiles | undefined
  try {
    const { files } = disk
    const { ofRecords } = await DoubtsFile.read(file, files)
    // With page files, the head is stored there. A head in LevelDB was written later, by a build without page files.
    const head = (await db.get(derivedKey(headKey))) as Buffer | undefined
    const isKept = !ofRecords && head === undefined
    const { pageFileBytes: fileBytes, checkpointPages } = sizes
    const folder = { files, directory: file, fileBytes, checkpointPages }
    pages = await PageFiles.open(db, folder, isKept)
    return { db, pages, doubts: await DoubtsFile.open(file, files) }
  } catch (thrown) {
    await pages?.close()
    await db.close()
    throw thrown
  }
}

async function recreate(location: StoreLocation): Promise<Opened> {
  const { file, disk } = location
  try {
    await disk.files.remove(file)
    return await open(location)
  } catch (thrown) {
    throw openFailure(file, thrown)
  }
}

interface View {
  /** The copy that the reader uses after the store was cleared. */
  copy?: OutgoingState
}

const keyOf = (key: string): Buffer => (isDerivedKey(key) ? derivedKey(key) : recordKey(key))

class LevelStateStore implements StateStore, VerifiableState {
  readonly thrownAway?: string
  readonly isUnchecked: boolean
  readonly #file: string
  readonly #disk: Disk
  readonly #sizes: StateStoreSizes
  #db: BinaryLevel
  #pages: PageFiles
  /** The bytes of records that can still be written before the store counts as large. */
  #smallBytesLeft: number
  #doubts: DoubtsFile
  #failure: CountersignError | null = null
  /** Undefined until it has been read. Null if nothing was applied. */
  #appliedIndex: number | null | undefined
  readonly #views = new Set<View>()
  /** For each `readChanged` in progress, the keys that were written since it began. */
  readonly #rewritten = new Set<Set<string>>()
  readonly #copies: OutgoingState[] = []
  /** A sequence lock for `verify`: incremented at the start and at the end of each `clear`. */
  #clearings = 0
  /** True if damage was reported since the newest reader was created. */
  #isDistrusted = false
  #onDistrusted: (error: CountersignError) => void = () => undefined

  constructor(
    { file, disk, sizes }: StoreLocation,
    { db, pages, doubts }: Opened,
    found: { readonly isUnchecked: boolean; readonly thrownAway?: string },
  ) {
    if (found.thrownAway !== undefined) this.thrownAway = found.thrownAway
    this.isUnchecked = found.isUnchecked
    this.#file = file
    this.#sizes = sizes
    this.#db = db
    this.#pages = pages
    this.#smallBytesLeft = found.isUnchecked ? 0 : sizes.smallBytesMax
    this.#doubts = doubts
    this.#disk = disk
  }

  /** A damaged applied point is returned as null, so that the caller rebuilds the state. */
  async readApplied(): Promise<AppliedPoint | null> {
    try {
      // The declared type omits the undefined that a missing key gives.
      const bytes = (await this.#db.get(stateKeys.applied)) as Buffer | undefined
      return bytes === undefined ? null : decodeApplied(bytes)
    } catch (thrown) {
      throw this.#readFailure(thrown)
    }
  }

  async *readAll(): AsyncIterable<readonly [key: string, value: Uint8Array]> {
    const options = { ...recordKeyRange, fillCache: false, highWaterMarkBytes: 256 * 1024 }
    try {
      for await (const [key, value] of this.#db.iterator(options)) {
        yield [recordKeyText(key), value]
      }
    } catch (thrown) {
      throw this.#readFailure(thrown)
    }
  }

  async *readChanged(after: number): AsyncIterable<StoreWrite> {
    const rewritten = new Set<string>()
    this.#rewritten.add(rewritten)
    try {
      yield* readChanged(this.#db, after, rewritten)
    } catch (thrown) {
      throw this.#readFailure(thrown)
    } finally {
      this.#rewritten.delete(rewritten)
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
        const id = pageIdOf(key)
        try {
          const page = id === null ? undefined : (view.copy?.pages ?? this.#pages).get(id)
          return page ?? db.getSync(keyOf(key), uncached)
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
      const settled = await this.#readSettled()
      if (settled === null) return false
      const steps = []
      for await (const [, value] of this.#db.iterator(stepsAfter(settled))) {
        steps.push(decodeStep(value))
      }
      return leadsTo(settled, steps, applied.index)
    } catch (thrown) {
      throw this.#readFailure(thrown)
    }
  }

  async settle(index: number): Promise<void> {
    try {
      await this.#makeDurable()
      const removals: BatchOperation[] = []
      // An iterator from the beginning would read, and map, everything deleted that LevelDB has not yet compacted.
      const before = (await this.#readSettled()) ?? 0
      for (const range of [stepsBetween(before, index), changeListsBetween(before, index)]) {
        for await (const [key] of this.#db.iterator(range)) removals.push({ type: 'del', key })
      }
      await this.#db.batch([
        ...removals,
        { type: 'put', key: stateKeys.settled, value: encodeSettled(index) },
        { type: 'put', key: endOfStepsKey, value: Buffer.alloc(0) },
      ])
    } catch (thrown) {
      throw this.#writeFailure(thrown)
    }
    if (!this.#isDistrusted) this.#doubts.recordsCleared()
  }

  async #readSettled(): Promise<number | null> {
    const bytes = (await this.#db.get(stateKeys.settled)) as Buffer | undefined
    return bytes === undefined ? null : decodeSettled(bytes)
  }

  /**
   * A synced write would not suffice, because LevelDB does not sync a journal file that it has just rotated out.
   * Compaction moves the data into tables, which are synced.
   */
  #makeDurable(): Promise<void> {
    return this.#db.compactRange(stateKeys.settled, stateKeys.settled)
  }

  distrust(error: CountersignError): void {
    this.#isDistrusted = true
    this.#doubts.recordsDamaged()
    this.#onDistrusted(error)
  }

  /** Damage is noted for the next start, which would otherwise leave large tables unchecked and fail in the same way. */
  #noted(failure: CountersignError): CountersignError {
    if (failure.code === 'STORE_DAMAGED' && this.#db.status === 'open') this.distrust(failure)
    return failure
  }

  #readFailure(thrown: unknown): CountersignError {
    return this.#noted(openFailure(this.#file, thrown))
  }

  /** After a compaction has met a damaged table, LevelDB refuses every write with that error. */
  #writeFailure(thrown: unknown): CountersignError {
    const failure = (isCorruption(thrown) ? openFailure : writeFailure)(this.#file, thrown)
    // After damage, unlike after a failed write, the store can still be cleared and filled again.
    if (failure.code !== 'STORE_DAMAGED') this.#failure = failure
    return this.#noted(failure)
  }

  onDistrusted(listener: (error: CountersignError) => void): void {
    this.#onDistrusted = listener
  }

  async verify(rest: () => Promise<void>): Promise<void> {
    const clearings = this.#clearings
    try {
      await checkTables(this.#file, this.#disk, rest)
      await this.#pages.verify(rest)
    } catch (thrown) {
      // The store was cleared during the check, so the files came from two different stores.
      if (clearings % 2 === 1 || clearings !== this.#clearings) return
      const failure = openFailure(this.#file, thrown)
      if (failure.code === 'STORE_DAMAGED') this.#doubts.recordsDamaged()
      throw failure
    }
    this.#doubts.tablesCleared()
  }

  async write(writes: readonly StoreWrite[], applied: AppliedPoint): Promise<void> {
    if (this.#failure !== null) throw this.#failure
    for (const keys of this.#rewritten) for (const { key } of writes) keys.add(key)
    this.#appliedIndex ??= (await this.readApplied())?.index ?? null
    const from = this.#appliedIndex
    this.#appliedIndex = applied.index
    // The writes that fill an empty store record no step.
    const isStep = from !== null && applied.index > from
    const step: BatchOperation[] = isStep
      ? [
          {
            type: 'put',
            key: stepKey(applied.index),
            value: encodeStep({ from, to: applied.index }),
          },
          { type: 'put', key: changeListKey(applied.index), value: encodeChangeList(writes) },
        ]
      : []
    try {
      const { operations, pages } = this.#split(writes)
      const frame = pages.length === 0 ? null : await this.#pages.append(pages)
      await this.#db.batch([
        ...step,
        ...operations,
        ...(frame?.operations ?? []),
        { type: 'put', key: stateKeys.applied, value: encodeApplied(applied) },
      ])
      await frame?.listed()
    } catch (thrown) {
      throw this.#writeFailure(thrown)
    }
  }

  /** Splits writes between LevelDB and the page files. A page in the files shadows an older one in LevelDB. */
  #split(writes: readonly StoreWrite[]): {
    readonly operations: readonly BatchOperation[]
    readonly pages: readonly PageWrite[]
  } {
    const isLarge = this.#smallBytesLeft <= 0
    const operations: BatchOperation[] = []
    const pages: PageWrite[] = []
    for (const write of writes) {
      const { key, value } = write
      if (!isDerivedKey(key)) this.#smallBytesLeft -= value?.length ?? 0
      const id = isLarge ? pageIdOf(key) : null
      if (id === null) operations.push(operationOf(write))
      else {
        pages.push({ id, value })
        if (value === null || key === headKey) operations.push(operationOf({ key, value: null }))
      }
    }
    return { operations, pages }
  }

  async clear(): Promise<void> {
    invariant(this.#failure === null, 'A store that failed is not written again.')
    this.#clearings += 1
    try {
      await this.#moveReadersToCopy()
      await this.#closeCurrent()
      const location = { file: this.#file, disk: this.#disk, sizes: this.#sizes }
      ;({ db: this.#db, pages: this.#pages, doubts: this.#doubts } = await recreate(location))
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
    copy.pages = this.#pages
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
    if (this.#copies.at(-1)?.pages !== this.#pages) await this.#pages.close()
    // LevelDB reports some damage, such as a truncated table, as an I/O error.
    if (this.#failure?.code === 'STORE_FAILED') this.#doubts.tablesSuspected()
    else this.#doubts.tablesCleared()
    await this.#doubts.close()
  }
}

function operationOf({ key, value }: StoreWrite): BatchOperation {
  if (value === null) return { type: 'del', key: keyOf(key) }
  const { buffer, byteOffset, byteLength } = value
  return { type: 'put', key: keyOf(key), value: Buffer.from(buffer, byteOffset, byteLength) }
}
