/**
 * Writes applied state to the state store in the background. The store is not synced and replay rebuilds it, so nothing
 * waits for it. Many batches are merged into one write, and a record that every entry changes is written once.
 */
import type { TimeSlices } from '../../../base/time-slices.js'
import type { ConfigurationInForce } from '../../../core/raft/index.js'
import type { Machine } from '../../../domain/queries/index.js'
import type { AppliedPoint, StateStore, StoreWrite } from '../../storage/index.js'
import type { Clock } from '../ports/index.js'
import type { FaultPoint } from './rare-sites.js'

/** Limits on one write. It is encoded without yielding, and after a crash its entries must be applied again. */
export const gatherMs = 250
const gatheredEntriesMax = 256
const gatheredBytesMax = 1024 * 1024
/** Approximate size of one record's write, including its pages. */
const bytesOfWrite = 1024

export interface StoredBatch {
  readonly entries: number
  /** Total size of the entries' payloads. */
  readonly bytes: number
  /** Size of the audit log after the batch. */
  readonly leaves: number
  /** The committed configuration at the batch's last entry. */
  readonly configuration: ConfigurationInForce
}

interface AppliedBatch extends Omit<StoredBatch, 'leaves'> {
  readonly point: AppliedPoint
  /**
   * Resolves with the size of the audit log once the batch's leaves are written. The state must not be stored earlier,
   * or a restart would not produce the missing leaves again.
   */
  readonly leaves: Promise<number>
  /** The record changes, oldest first. */
  readonly writes: readonly StoreWrite[]
}

export interface StateWriterPorts {
  readonly machine: Pick<Machine, 'unsaved'>
  readonly stateStore: Pick<StateStore, 'write'>
  /** Called when a batch is in the state store. The next write waits for the result. */
  readonly batchStored: (batch: StoredBatch) => Promise<void>
  /** Snapshots start only after a write, so a write must not span more than one snapshot interval. */
  readonly snapshots: { readonly snapshotEntries: number; readonly snapshotBytes: number }
  readonly clock: Pick<Clock, 'after'>
  readonly timeSlices: TimeSlices
  readonly rare?: FaultPoint
  readonly failed: (thrown: unknown) => void
}

export class StateWriter {
  readonly #ports: StateWriterPorts
  /** The latest write of each record, with the hash of the stored record that it replaces. */
  #writes = new Map<string, StoreWrite>()
  #entries = 0
  #bytes = 0
  #latest: AppliedBatch | null = null
  #lastStored: StoredBatch | null = null
  #cancelWait: (() => void) | null = null
  /** The last queued operation on the store. Never rejects. */
  #queue: Promise<void> = Promise.resolve()
  #hasFailed = false

  constructor(ports: StateWriterPorts) {
    this.#ports = ports
  }

  /**
   * Must be called in the time slice in which the batch was applied. Resolves when there is room for the next batch, so a
   * slow store applies backpressure.
   */
  async add(batch: AppliedBatch): Promise<void> {
    const { clock, rare, snapshots } = this.#ports
    for (const write of batch.writes) {
      const earlier = this.#writes.get(write.key)
      const joined = earlier === undefined ? write : { ...write, replaced: earlier.replaced }
      this.#writes.set(write.key, joined)
    }
    this.#entries += batch.entries
    this.#bytes += batch.bytes
    this.#latest = batch
    const isFull =
      this.#entries >= Math.min(gatheredEntriesMax, snapshots.snapshotEntries) ||
      this.#bytes >= Math.min(gatheredBytesMax, snapshots.snapshotBytes)
    if (!isFull && rare?.('state-writer: a portion is stored at once') !== true) {
      this.#cancelWait ??= clock.after(gatherMs, () => void this.flush())
      return
    }
    const underWay = this.#queue
    void this.flush()
    await underWay
  }

  /** Resolves when everything added is stored, or `failed` was called. */
  flush(): Promise<void> {
    this.#cancelWait?.()
    this.#cancelWait = null
    return this.#enqueue(() => this.#storeGathered())
  }

  /** Calls `batchStored` soon, with an empty batch if nothing is waiting to be written. */
  repeatStored(): void {
    if (this.#latest !== null) {
      void this.flush()
      return
    }
    void this.#enqueue(async () => {
      if (this.#lastStored === null) return
      await this.#ports.batchStored({ ...this.#lastStored, entries: 0, bytes: 0 })
    })
  }

  /** Resolves when the store's content may be replaced. The writer does not touch it until the next `add`. */
  async release(): Promise<void> {
    await this.flush()
    this.#lastStored = null
    await this.#queue
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    this.#queue = this.#queue.then(async () => {
      try {
        if (!this.#hasFailed) await work()
      } catch (thrown) {
        this.#hasFailed = true
        this.#ports.failed(thrown)
      }
    })
    return this.#queue
  }

  /** Until the first `await`, the state machine is exactly at the index being written. */
  async #storeGathered(): Promise<void> {
    if (this.#latest === null) return
    const { point, leaves: leavesWritten, configuration } = this.#latest
    const { machine, timeSlices } = this.#ports
    const derived = machine.unsaved()
    const writes = [...this.#writes.values(), ...derived.writes]
    const entries = this.#entries
    const bytes = this.#bytes
    this.#writes = new Map()
    this.#entries = 0
    this.#bytes = 0
    this.#latest = null
    const leaves = await leavesWritten
    if (timeSlices.isSpent(writes.length * bytesOfWrite)) await timeSlices.next()
    await this.#ports.stateStore.write(writes, point)
    derived.saved()
    this.#lastStored = { entries, bytes, leaves, configuration }
    await this.#ports.batchStored(this.#lastStored)
  }
}
