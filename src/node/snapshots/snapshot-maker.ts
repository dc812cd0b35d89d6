/**
 * Saves the applied state as a snapshot, so that the log behind it can be cut. The records come
 * from the state store's own consistent view, and are checked against the state digest while they
 * are written: what the log is cut for must be what was applied. One at a time, beside the loop.
 */
import { CountersignError } from '../../base/errors.js'
import type { Turns } from '../../base/turns.js'
import { MultisetDigest, recordHash } from '../../state-machine/index.js'
import { logIndex, term, type SnapshotMeta } from '../../raft/index.js'
import type {
  AppliedPoint,
  AuditLogStore,
  LogStore,
  SnapshotInfo,
  SnapshotStore,
  StateStore,
} from '../../storage/index.js'
import type { StoredBatch } from '../engine/state-writer.js'
import type { FaultPoint } from '../engine/rare-sites.js'

/** What a snapshot of this size costs is not worth a thought, and a short log is worth more. */
const cheapBytes = 16 * 1024 * 1024
/**
 * A larger one waits until so great a part of it was applied since. Each snapshot writes the whole
 * state, so at a fixed distance a command would cost more the more there were before it; at a
 * distance in proportion to the state its part of a snapshot stays the same.
 */
const appliedShare = 0.1
/** It waits for no more than this: a start reads and checks the log since the last one. */
const awaitedBytesMax = 64 * 1024 * 1024

export interface SnapshotThresholds {
  /** Applied entries since the last snapshot. */
  readonly snapshotEntries: number
  /** Payload bytes applied since the last snapshot. */
  readonly snapshotBytes: number
}

/** What was applied since the last snapshot. */
export interface AppliedSince {
  readonly entries: number
  /** Of their payloads. */
  readonly bytes: number
}

export interface SnapshotMakerPorts extends SnapshotThresholds {
  /** By earlier lives of this node: one that is restarted often still gets to its next snapshot. */
  readonly appliedBefore: AppliedSince
  readonly clusterId: string
  readonly stateStore: StateStore
  readonly logStore: LogStore
  readonly auditLog: AuditLogStore
  readonly snapshotStore: SnapshotStore
  readonly turns: Turns
  readonly rare?: FaultPoint
  readonly saved: (snapshot: SnapshotMeta) => void
  /** Only this snapshot is handed out from now on; the audit log had so many leaves then. */
  readonly olderRemoved: (leaves: number) => Promise<void>
  /** Indexes of the snapshots that peers are being fed, and that a later session resumes. */
  readonly fed: () => readonly number[]
  readonly failed: (thrown: unknown) => void
}

export class SnapshotMaker {
  readonly #ports: SnapshotMakerPorts
  #entries: number
  #bytes: number
  /** A peer's repair waits for a snapshot at or above this index. */
  #neededIndex = 0
  #run: Promise<void> | null = null
  #stopped = false
  #interrupted = false

  constructor(ports: SnapshotMakerPorts) {
    this.#ports = ports
    this.#entries = ports.appliedBefore.entries
    this.#bytes = ports.appliedBefore.bytes
  }

  get isRunning(): boolean {
    return this.#run !== null
  }

  /**
   * After a batch is applied and in the state store; nothing is written there until this
   * resolves, which is as soon as the consistent view is open.
   */
  async stored(batch: StoredBatch): Promise<void> {
    this.#entries += batch.entries
    this.#bytes += batch.bytes
    const { snapshotEntries, snapshotBytes, stateStore, rare } = this.#ports
    const isDue =
      ((this.#entries >= snapshotEntries || this.#bytes >= snapshotBytes) && this.#isWorthIt()) ||
      rare?.('snapshot-maker: a snapshot is due early') === true
    if (!(isDue || this.#isNeeded()) || this.#run !== null || this.#stopped) return
    const applied = await stateStore.readApplied()
    if (applied === null || (!isDue && applied.index < this.#neededIndex)) return
    const view = stateStore.readAll()[Symbol.asyncIterator]()
    // The first step opens the view; later writes do not show in it.
    const first = await view.next()
    this.#entries = 0
    this.#bytes = 0
    this.#run = this.#save({ applied, batch }, first, view)
  }

  /**
   * Peers cannot give a node the end of its log when only that node had it. Without a snapshot above that end its
   * repair would wait for the regular one, for weeks in a quiet cluster. True when none is that new yet.
   */
  need(minIndex: number): boolean {
    this.#neededIndex = minIndex
    return this.#isNeeded()
  }

  #isNeeded(): boolean {
    return this.#neededIndex > (this.#ports.snapshotStore.latest()?.index ?? 0)
  }

  #isWorthIt(): boolean {
    const size = this.#ports.snapshotStore.latest()?.size ?? 0
    return size <= cheapBytes || this.#bytes >= Math.min(appliedShare * size, awaitedBytesMax)
  }

  /** Another snapshot took the place of what was counted. */
  restored(): void {
    this.#entries = 0
    this.#bytes = 0
  }

  /** Gives up the snapshot under way; resolves when nothing reads the state store any more. */
  async interrupt(): Promise<void> {
    this.#interrupted = true
    await this.#run
    this.#interrupted = false
  }

  async stop(): Promise<void> {
    this.#stopped = true
    await this.interrupt()
  }

  async #save(
    at: { readonly applied: AppliedPoint; readonly batch: StoredBatch },
    first: IteratorResult<StateRecord>,
    view: AsyncIterator<StateRecord>,
  ): Promise<void> {
    const { clusterId, logStore, auditLog, snapshotStore, stateStore } = this.#ports
    const { rare, saved, olderRemoved, fed, failed } = this.#ports
    const { applied, batch } = at
    try {
      // A start that begins with this snapshot, and a log that is cut for it, make no older leaf again.
      await auditLog.durable(batch.leaves)
      const index = logIndex(applied.index)
      const chain = await logStore.chainAt(index)
      // Another snapshot was installed meanwhile: this one is of no use.
      if (chain === null) return
      const { configuration, index: configurationIndex } = batch.configuration
      const meta = { index, term: term(applied.term), configuration, configurationIndex }
      const head = { ...meta, clusterId, chain, stateDigest: applied.digest }
      const info = await snapshotStore.save(head, this.#checked(applied, first, view))
      if (rare?.('snapshot-maker: a snapshot is told late') === true) await this.#breathe()
      await stateStore.settle(info.index)
      saved(metaOf(info))
      const fedNow = fed()
      await snapshotStore.removeBelow(Math.min(info.index, ...fedNow))
      // A peer that installs an older one asks for the leaves of that.
      if (fedNow.length === 0) await olderRemoved(batch.leaves)
    } catch (thrown) {
      if (!(thrown instanceof Interrupted)) failed(thrown)
    } finally {
      await view.return?.()
      this.#run = null
    }
  }

  async *#checked(
    applied: AppliedPoint,
    first: IteratorResult<StateRecord>,
    view: AsyncIterator<StateRecord>,
  ): AsyncGenerator<StateRecord> {
    const digest = new MultisetDigest()
    for (let next = first; next.done !== true; next = await view.next()) {
      const [key, value] = next.value
      digest.add(recordHash(key, value))
      yield next.value
      if (this.#interrupted || this.#ports.turns.isSpent(value.length)) await this.#breathe()
    }
    if (digest.hex() === applied.digest) return
    const error = new CountersignError(
      'STORE_DAMAGED',
      `The state store does not match the state applied at index ${applied.index}. ` +
        'Start the node again: it rebuilds the state from snapshot and log.',
      { details: { index: applied.index } },
    )
    // The next start must not build on what it did not read: it finds this, and rebuilds.
    this.#ports.stateStore.distrust(error)
    throw error
  }

  async #breathe(): Promise<void> {
    await this.#ports.turns.next()
    if (this.#interrupted) throw new Interrupted()
  }
}

type StateRecord = readonly [key: string, value: Uint8Array]

/** The node stops, or its state is replaced: an unfinished snapshot is dropped. */
class Interrupted extends Error {}

export function metaOf({
  index,
  term: at,
  configuration,
  configurationIndex,
}: SnapshotInfo): SnapshotMeta {
  return { index, term: at, configuration, configurationIndex }
}
