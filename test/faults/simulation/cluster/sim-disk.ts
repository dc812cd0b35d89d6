/**
 * One node's disk in virtual time, built on the memory stores. A log batch becomes durable first and is confirmed
 * later, after the guard record is written. A crash can occur before, between or after those points.
 *
 * State batches are not synced. They survive a process crash in the page cache, but a power cut may lose any subset of
 * them, not only the latest. The same holds for unsynced parts of the audit log.
 */
import { CountersignError } from '../../../../src/base/errors.js'
import {
  origin,
  type Entry,
  type HardState,
  type LogIndex,
  type Term,
} from '../../../../src/core/raft/index.js'
import type {
  AppliedPoint,
  AuditLogStore,
  LogBatch,
  LogStore,
  RecoveredLog,
  SignedTreeStore,
  SnapshotStore,
  StateStore,
  StoreWrite,
} from '../../../../src/server/storage/index.js'
import {
  MemoryAuditLogDisk,
  MemoryLogDisk,
  MemorySignedTreeDisk,
  MemorySnapshotDisk,
  MemoryStateDisk,
} from '../../../support/memory-stores.js'
import type { ReassembledLog } from '../../../../src/server/storage/repair.js'
import { LogView } from '../log-view.js'
import type { SeededRandom } from '../../../support/random.js'
import type { SimProcess } from './process.js'

export interface DiskOptions {
  readonly diskMeanMs: number
  /** The chance that a write in progress during a crash still reaches the disk. */
  readonly unsyncedSurvivesChance: number
}

/** A disk that 'confirms early' reports each batch as durable one batch too soon. */
export type Honesty = 'honest' | 'confirms early'

/** The most unsynced batches that the operating system holds before it writes out the oldest. */
const unsyncedBatchesMax = 40

interface StateBatch {
  readonly writes: readonly StoreWrite[]
  readonly applied: AppliedPoint
  /** True if the batch advanced the applied index. */
  readonly isStep: boolean
}

/** An injected disk failure. Any other store failure is a bug. */
export class DiskFailure extends CountersignError {}

export class SimDisk {
  /** While true, writes fail and the node cannot start. */
  isFull = false
  /** Makes the next sync fail, once. The write may or may not have reached the disk. */
  failsNextSync = false
  isSlow = false
  log: MemoryLogDisk
  readonly snapshots: MemorySnapshotDisk
  readonly state = new MemoryStateDisk()
  readonly audit = new MemoryAuditLogDisk()
  readonly signedTrees = new MemorySignedTreeDisk()
  private openTrees: SignedTreeStore | null = null
  private readonly options: DiskOptions
  private readonly honesty: Honesty
  private readonly clusterId: string
  private readonly random: SeededRandom
  private syncedRecords = new Map<string, Uint8Array>()
  private syncedApplied: AppliedPoint | null = null
  private unsynced: StateBatch[] = []
  private underWay: LogBatch | null = null
  /** The durable log, for the oracles. */
  private durable = new LogView(origin, [])

  constructor(
    options: DiskOptions,
    random: SeededRandom,
    clusterId: string,
    honesty: Honesty = 'honest',
  ) {
    this.honesty = honesty
    this.clusterId = clusterId
    this.options = options
    this.random = random
    this.snapshots = new MemorySnapshotDisk(clusterId)
    this.log = new MemoryLogDisk(clusterId, this.snapshots)
  }

  /** Returns true if the entry is durable, in the log or covered by a snapshot. */
  holds(entry: Entry): boolean {
    if (entry.index <= this.durable.anchorIndex) return true
    return this.durable.at(entry.index)?.term === entry.term
  }

  openLog(process: SimProcess): { readonly logStore: LogStore; readonly recovered: RecoveredLog } {
    const { logStore, recovered } = this.log.open()
    return {
      recovered,
      logStore: {
        write: (batch) => this.writeLog(process, logStore, batch),
        chainAt: (index) => logStore.chainAt(index),
        entryAt: (index, term) => logStore.entryAt(index, term),
        close: () => logStore.close(),
      },
    }
  }

  openAuditLog(process: SimProcess): AuditLogStore {
    return this.audit.open((ms, callback) => process.after(ms, callback))
  }

  /**
   * The single peer that this node took its state from. The node signs nothing until a second peer confirms that state.
   */
  get reliesOn(): string | null {
    return this.openTrees?.reliance?.on ?? null
  }

  async openSignedTrees(process: SimProcess): Promise<SignedTreeStore> {
    const inner = await this.signedTrees.open()
    this.openTrees = inner
    return {
      last: (origin) => inner.last(origin),
      replace: async (origin, tree) => {
        await this.pause(process, this.options.diskMeanMs)
        this.refuseWhenFull()
        await inner.replace(origin, tree)
      },
      get reliance() {
        return inner.reliance
      },
      rely: async (on) => {
        await this.pause(process, this.options.diskMeanMs)
        this.refuseWhenFull()
        await inner.rely(on)
      },
      close: () => inner.close(),
    }
  }

  openState(process: SimProcess): StateStore {
    const inner = this.state.open()
    return {
      readApplied: () => inner.readApplied(),
      readAll: () => inner.readAll(),
      readChanged: (after) => inner.readChanged(after),
      reader: () => inner.reader(),
      isWhole: () => inner.isWhole(),
      settle: async (index) => {
        await this.pause(process, this.options.diskMeanMs)
        this.refuseWhenFull()
        while (this.unsynced.length > 0) this.syncOldest()
        await inner.settle(index)
      },
      distrust: (error) => inner.distrust(error),
      write: async (writes, applied) => {
        await this.pause(process, this.options.diskMeanMs / 20)
        this.refuseWhenFull()
        const isStep = applied.index > (this.state.applied?.index ?? Infinity)
        await inner.write(writes, applied)
        this.unsynced.push({ writes, applied, isStep })
        while (this.unsynced.length > unsyncedBatchesMax) this.syncOldest()
      },
      clear: async () => {
        await inner.clear()
        this.unsynced = []
        this.syncedRecords.clear()
        this.syncedApplied = null
      },
      close: () => inner.close(),
    }
  }

  /** Saving takes time, so a crash may leave a partial file. */
  async openSnapshots(process: SimProcess): Promise<SnapshotStore> {
    const inner = await this.snapshots.open()
    const pause = (): Promise<void> => this.pause(process, this.options.diskMeanMs)
    return {
      latest: () => inner.latest(),
      info: (index) => inner.info(index),
      read: (index, offset, length) => inner.read(index, offset, length),
      records: (index) => inner.records(index),
      save: async (head, records) => {
        this.refuseWhenFull()
        return inner.save(head, slowly(records, pause))
      },
      takesIncrement: (index) => inner.takesIncrement(index),
      whole: (request) => inner.whole(request),
      saveIncrement: async (head, changes, options) => {
        this.refuseWhenFull()
        return inner.saveIncrement(head, slowly(changes, pause), options)
      },
      receive: async (info) => {
        const receiver = await inner.receive(info)
        return {
          get storedBytes() {
            return receiver.storedBytes
          },
          write: async (part) => {
            await pause()
            this.refuseWhenFull()
            await receiver.write(part)
          },
          finish: async (isState) => {
            await pause()
            return receiver.finish(isState)
          },
          abort: () => receiver.abort(),
        }
      },
      removeBelow: (index) => inner.removeBelow(index),
      close: () => inner.close(),
    }
  }

  /** Installs the repaired log. No process may write during the call. */
  replaceLog({ anchor, entries }: ReassembledLog, hardState: HardState): void {
    const newest = this.snapshots.latest()
    const at = { index: anchor.index as LogIndex, term: anchor.term as Term }
    const cut =
      anchor.index === 0 || newest === null
        ? null
        : { ...newest, ...at, chain: anchor.chain.toString('hex') }
    this.log = new MemoryLogDisk(this.clusterId, {
      latest: (atMost) => this.snapshots.latest(atMost),
      info: (index) => (index === cut?.index ? cut : this.snapshots.info(index)),
    })
    this.log.apply({ install: cut, purgeTo: null, hardState, truncateAfter: null, entries })
    this.durable = new LogView(at, entries)
  }

  /** A process crash. The machine and its page cache survive. */
  crash(): void {
    const { underWay } = this
    this.underWay = null
    if (underWay === null || !this.random.chance(this.options.unsyncedSurvivesChance)) return
    this.log.apply(underWay)
    this.durable.follow(underWay, () => undefined)
  }

  /** A power cut, which may lose anything that was not synced. */
  cutPower(): void {
    this.crash()
    const lostChance = this.random.pick([0, 0.3, 1])
    const inOrder = this.random.chance(0.5)
    const survivors = inOrder
      ? this.unsynced.slice(0, this.random.int(0, this.unsynced.length))
      : this.unsynced.filter(() => !this.random.chance(lostChance))
    for (const batch of survivors) this.sync(batch)
    const lost = this.unsynced.filter((batch) => batch.isStep && !survivors.includes(batch))
    this.unsynced = []
    const { state } = this
    state.records.clear()
    state.derived.clear()
    for (const [key, value] of this.syncedRecords) state.placeOf(key).set(key, value)
    state.steps = state.steps.filter(({ to }) => !lost.some(({ applied }) => applied.index === to))
    this.state.applied = this.syncedApplied
    // These finish before the next event, because in-memory files never wait.
    const survives = () => (this.random.chance(lostChance) ? 0 : this.random.pick([0.5, 1]))
    void this.audit.cut(survives)
    void this.signedTrees.cut(survives)
  }

  private async writeLog(process: SimProcess, inner: LogStore, batch: LogBatch): Promise<void> {
    if (this.honesty === 'confirms early') {
      const before = this.underWay
      this.underWay = batch
      if (before !== null) await this.apply(inner, before)
      return
    }
    this.underWay = batch
    await this.pause(process, this.options.diskMeanMs)
    this.refuseWhenFull()
    if (this.failsNextSync) {
      this.failsNextSync = false
      // After a failed sync, the batch may or may not be on the disk.
      throw new DiskFailure('STORE_FAILED', 'simulated: fsync gave EIO')
    }
    await this.apply(inner, batch)
    this.underWay = null
    // The batch is durable, but is confirmed only after the guard record is written.
    await this.pause(process, this.options.diskMeanMs / 3)
  }

  private async apply(inner: LogStore, batch: LogBatch): Promise<void> {
    await inner.write(batch)
    this.durable.follow(batch, () => undefined)
  }

  private refuseWhenFull(): void {
    if (this.isFull) throw new DiskFailure('DISK_FULL', 'simulated: no space left on device')
  }

  private pause(process: SimProcess, meanMs: number): Promise<void> {
    const ms = -Math.log(1 - this.random.next()) * (this.isSlow ? 800 : meanMs)
    return new Promise((resolve) => {
      process.later(ms, resolve)
    })
  }

  private syncOldest(): void {
    const oldest = this.unsynced.shift()
    if (oldest !== undefined) this.sync(oldest)
  }

  private sync(batch: StateBatch): void {
    for (const { key, value } of batch.writes) {
      if (value === null) this.syncedRecords.delete(key)
      else this.syncedRecords.set(key, value)
    }
    this.syncedApplied = batch.applied
  }
}

/** A save pauses after this many records. */
const recordsAtOnce = 32

async function* slowly<T>(items: AsyncIterable<T>, pause: () => Promise<void>): AsyncIterable<T> {
  let count = 0
  for await (const item of items) {
    if (count % recordsAtOnce === 0) await pause()
    count += 1
    yield item
  }
}
