/**
 * Writes what was applied to the state store, behind the apply loop. The store is not synced and replay makes it
 * again, so nothing waits for it: many batches become one write, and a record that each entry changes is written once.
 */
import type { Turns } from '../../base/turns.js'
import type { ConfigurationInForce } from '../../raft/index.js'
import type { Machine } from '../../state-machine/index.js'
import type { AppliedPoint, StateStore, StateWrite } from '../../storage/index.js'
import type { Clock } from '../ports/index.js'
import type { FaultPoint } from './rare-sites.js'

/** So long, and so much, is gathered at most: one turn encodes its pages, and a start after a kill applies it again. */
export const gatherMs = 250
const gatheredEntriesMax = 256
const gatheredBytesMax = 1024 * 1024
/** About, with the pages. */
const bytesOfWrite = 1024

export interface StoredBatch {
  readonly entries: number
  /** Of their payloads. */
  readonly bytes: number
  /** Leaves of the audit log after them. */
  readonly leaves: number
  /** The committed configuration as of the last of them. */
  readonly configuration: ConfigurationInForce
}

interface AppliedBatch extends Omit<StoredBatch, 'leaves'> {
  readonly point: AppliedPoint
  /** Resolves when its leaves are written, with the number of all: a state without them would not make them again. */
  readonly leaves: Promise<number>
  /** In the order in which they were made. */
  readonly writes: readonly StateWrite[]
}

export interface StateWriterPorts {
  readonly machine: Pick<Machine, 'unsaved'>
  readonly stateStore: Pick<StateStore, 'write'>
  /** It is in the state store, which is not written again before this resolves. */
  readonly batchStored: (batch: StoredBatch) => Promise<void>
  /** A snapshot is begun behind a write, so no more is gathered than lies between two. */
  readonly snapshots: { readonly snapshotEntries: number; readonly snapshotBytes: number }
  readonly clock: Pick<Clock, 'after'>
  readonly turns: Turns
  readonly rare?: FaultPoint
  readonly failed: (thrown: unknown) => void
}

export class StateWriter {
  readonly #ports: StateWriterPorts
  /** Each record as it ends up. */
  #writes = new Map<string, StateWrite>()
  #entries = 0
  #bytes = 0
  #latest: AppliedBatch | null = null
  #lastStored: StoredBatch | null = null
  #cancelWait: (() => void) | null = null
  /** The last piece of work on the store. It never rejects. */
  #turn: Promise<void> = Promise.resolve()
  #hasFailed = false

  constructor(ports: StateWriterPorts) {
    this.#ports = ports
  }

  /**
   * In the same turn in which the machine has applied it. Resolves when there is room for the next: a store that is
   * slower than the machine holds the machine up.
   */
  async add(batch: AppliedBatch): Promise<void> {
    const { clock, rare, snapshots } = this.#ports
    for (const write of batch.writes) this.#writes.set(write.key, write)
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
    const underWay = this.#turn
    void this.flush()
    await underWay
  }

  /** Resolves when all that was added is stored, or `failed` was called. */
  flush(): Promise<void> {
    this.#cancelWait?.()
    this.#cancelWait = null
    return this.#inTurn(() => this.#storeGathered())
  }

  /** Calls `batchStored` soon: for what is gathered, else for an empty batch. */
  repeatStored(): void {
    if (this.#latest !== null) {
      void this.flush()
      return
    }
    void this.#inTurn(async () => {
      if (this.#lastStored === null) return
      await this.#ports.batchStored({ ...this.#lastStored, entries: 0, bytes: 0 })
    })
  }

  /** Resolves when the store may be given other content: it is left alone until the next `add`. */
  async release(): Promise<void> {
    await this.flush()
    this.#lastStored = null
    await this.#turn
  }

  #inTurn(work: () => Promise<void>): Promise<void> {
    this.#turn = this.#turn.then(async () => {
      try {
        if (!this.#hasFailed) await work()
      } catch (thrown) {
        this.#hasFailed = true
        this.#ports.failed(thrown)
      }
    })
    return this.#turn
  }

  /** Until the first `await` the machine stands exactly at the point that is written. */
  async #storeGathered(): Promise<void> {
    if (this.#latest === null) return
    const { point, leaves: leavesWritten, configuration } = this.#latest
    const { machine, turns } = this.#ports
    const derived = machine.unsaved()
    const writes = [...this.#writes.values(), ...derived.writes]
    const [entries, bytes] = [this.#entries, this.#bytes]
    this.#writes = new Map()
    this.#entries = 0
    this.#bytes = 0
    this.#latest = null
    const leaves = await leavesWritten
    if (turns.isSpent(writes.length * bytesOfWrite)) await turns.next()
    await this.#ports.stateStore.write(writes, point)
    derived.saved()
    this.#lastStored = { entries, bytes, leaves, configuration }
    await this.#ports.batchStored(this.#lastStored)
  }
}
