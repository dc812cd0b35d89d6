/**
 * Saves the applied state as a snapshot, so that the log can be compacted. Records come from a consistent view of the
 * state store, and are checked against the state digest as they are written: the snapshot that replaces the log must be
 * exactly what was applied. One snapshot is made at a time, in the background.
 *
 * A large state is saved as an increment. Its changes must lead from the digest of the last snapshot to the current one.
 * If they do not, the whole state is saved instead.
 */
import { CountersignError } from '../../../base/errors.js'
import { minOf } from '../../../base/lists.js'
import type { TimeSlices } from '../../../base/time-slices.js'
import { MultisetDigest, recordHash } from '../../../core/state-machine/index.js'
import { logIndex, term, type SnapshotMeta } from '../../../core/raft/index.js'
import type {
  AppliedPoint,
  AuditLogStore,
  LogStore,
  RecordChange,
  SnapshotInfo,
  SnapshotStore,
  StateStore,
  SnapshotRecord,
  StoreWrite,
} from '../../storage/index.js'
import type { StoredBatch } from '../engine/state-writer.js'
import type { FaultPoint } from '../engine/rare-sites.js'

/** A state up to this size is always saved whole. */
const smallBytes = 4 * 1024 * 1024

export interface SnapshotThresholds {
  /** Applied entries since the last snapshot. */
  readonly snapshotEntries: number
  /** Payload bytes applied since the last snapshot. */
  readonly snapshotBytes: number
}

export interface AppliedSince {
  readonly entries: number
  /** Total size of the entries' payloads. */
  readonly bytes: number
}

export interface SnapshotMakerPorts extends SnapshotThresholds {
  /** The amount applied before this start, so that a node that restarts often still makes snapshots. */
  readonly appliedBefore: AppliedSince
  readonly clusterId: string
  readonly stateStore: StateStore
  readonly logStore: LogStore
  readonly auditLog: AuditLogStore
  readonly snapshotStore: SnapshotStore
  readonly timeSlices: TimeSlices
  readonly rare?: FaultPoint
  /** Schedules another call of `stored`, even if no entry arrives. */
  readonly repeatStored: () => void
  readonly saved: (snapshot: SnapshotMeta) => void
  /** Called when older snapshots have been removed. `leaves` is the size of the audit log at this one. */
  readonly olderRemoved: (leaves: number) => Promise<void>
  /** Indexes of the snapshots that peers are fetching or may resume. */
  readonly fed: () => readonly number[]
  readonly failed: (thrown: unknown) => void
}

export class SnapshotMaker {
  readonly #ports: SnapshotMakerPorts
  #entries: number
  #bytes: number
  /** A peer's repair waits for a snapshot at or above this index. */
  #neededIndex = 0
  /** True from a failed increment until the whole state is saved in its place. */
  #isWholeDue = false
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
   * Called when a batch is in the state store. The store is not written until this resolves, which it does as soon as
   * the consistent view is open.
   */
  async stored(batch: StoredBatch): Promise<void> {
    this.#entries += batch.entries
    this.#bytes += batch.bytes
    const { stateStore, rare } = this.#ports
    const isDue = this.#isDue() || rare?.('snapshot-maker: a snapshot is due early') === true
    if (!(isDue || this.#isNeeded()) || this.#run !== null || this.#stopped) return
    const applied = await stateStore.readApplied()
    if (applied === null || (!isDue && applied.index < this.#neededIndex)) return
    const base = this.#baseFor(applied)
    const content: Content =
      base === null
        ? { base, view: await openView(stateStore.readAll()) }
        : { base, view: await openView(stateStore.readChanged(base.index)) }
    this.#entries = 0
    this.#bytes = 0
    this.#isWholeDue = false
    this.#run = this.#save({ applied, batch }, content)
  }

  #isDue(): boolean {
    const { snapshotEntries, snapshotBytes } = this.#ports
    const isOverThreshold = this.#entries >= snapshotEntries || this.#bytes >= snapshotBytes
    return this.#isWholeDue || isOverThreshold
  }

  /** Returns the snapshot on which the next one builds, or null if that has to be whole. */
  #baseFor(applied: AppliedPoint): SnapshotInfo | null {
    const { snapshotStore, rare } = this.#ports
    const latest = snapshotStore.latest()
    if (latest === null || latest.index >= applied.index || this.#isWholeDue) return null
    if (!snapshotStore.takesIncrement(latest.index)) return null
    const isLarge =
      latest.size > smallBytes ||
      rare?.('snapshot-maker: a small state is saved as an increment') === true
    return isLarge ? latest : null
  }

  /**
   * Requests a snapshot at or above `minIndex` for a repairing peer, and returns true if there is none yet. No node can
   * supply log entries that only the damaged one had. Its repair would otherwise wait for the next regular snapshot,
   * which takes weeks in a quiet cluster.
   */
  need(minIndex: number): boolean {
    this.#neededIndex = minIndex
    return this.#isNeeded()
  }

  #isNeeded(): boolean {
    return this.#neededIndex > (this.#ports.snapshotStore.latest()?.index ?? 0)
  }

  /** Resets the counters after a peer's snapshot was installed. */
  restored(): void {
    this.#entries = 0
    this.#bytes = 0
  }

  /** Abandons the snapshot in progress. Resolves when it has stopped reading the state store. */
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
    { base, view }: Content,
  ): Promise<void> {
    const { clusterId, logStore, auditLog, snapshotStore, stateStore } = this.#ports
    const { rare, saved, olderRemoved, fed, failed } = this.#ports
    const { applied, batch } = at
    try {
      // Leaves before the snapshot must be durable, because they cannot be rebuilt once the log is compacted.
      await auditLog.durable(batch.leaves)
      const index = logIndex(applied.index)
      const chain = await logStore.chainAt(index)
      // A peer's snapshot was installed meanwhile, so this one is obsolete.
      if (chain === null) return
      const { configuration, index: configurationIndex } = batch.configuration
      const meta = { index, term: term(applied.term), configuration, configurationIndex }
      const head = { ...meta, clusterId, chain, stateDigest: applied.digest }
      const info =
        base === null
          ? await snapshotStore.save(head, this.#checked(applied, view))
          : await snapshotStore.saveIncrement(head, this.#checkedChanges(base, applied, view), {
              after: base.index,
              pause: () => this.#yield(),
            })
      if (rare?.('snapshot-maker: a snapshot is told late') === true) await this.#yield()
      await stateStore.settle(info.index)
      saved(metaOf(info))
      const fedNow = fed()
      await snapshotStore.removeBelow(minOf([info.index, ...fedNow]))
      // A peer that installs an older snapshot still needs that one's leaves.
      if (fedNow.length === 0) await olderRemoved(batch.leaves)
    } catch (thrown) {
      if (thrown instanceof Interrupted) return
      // A whole snapshot needs neither the earlier files nor the list of changes, and finds damage in the records.
      if (base === null || CountersignError.from(thrown).code !== 'STORE_DAMAGED') {
        failed(thrown)
        return
      }
      this.#isWholeDue = true
    } finally {
      await view.rest.return?.()
      this.#run = null
    }
    // A node that catches up can pass the threshold again during one save, and no further entry may follow.
    if (this.#isDue() && !this.#interrupted) this.#ports.repeatStored()
  }

  async *#checkedChanges(
    base: SnapshotInfo,
    applied: AppliedPoint,
    { first, rest }: View<StoreWrite>,
  ): AsyncGenerator<RecordChange> {
    const digest = new MultisetDigest()
    digest.startFrom(base.stateDigest)
    for (let next = await first; next.done !== true; next = await rest.next()) {
      const { key, value, replaced } = next.value
      if (replaced !== undefined) digest.remove(BigInt(`0x${replaced}`))
      if (value !== null) digest.add(recordHash(key, value))
      yield [key, value]
      if (this.#interrupted || this.#ports.timeSlices.isSpent(value?.length)) await this.#yield()
    }
    if (digest.hex() === applied.digest) return
    throw new CountersignError(
      'STORE_DAMAGED',
      'The known changes do not lead to the applied state.',
    )
  }

  async *#checked(
    applied: AppliedPoint,
    { first, rest }: View<SnapshotRecord>,
  ): AsyncGenerator<SnapshotRecord> {
    const digest = new MultisetDigest()
    for (let next = await first; next.done !== true; next = await rest.next()) {
      const [key, value] = next.value
      digest.add(recordHash(key, value))
      yield next.value
      if (this.#interrupted || this.#ports.timeSlices.isSpent(value.length)) await this.#yield()
    }
    if (digest.hex() === applied.digest) return
    const error = new CountersignError(
      'STORE_DAMAGED',
      `The state store does not match the state applied at index ${applied.index}. ` +
        'Start the node again: it rebuilds the state from snapshot and log.',
      { details: { index: applied.index } },
    )
    // Mark the store, so that the next start rebuilds it instead of opening it unchecked.
    this.#ports.stateStore.distrust(error)
    throw error
  }

  async #yield(): Promise<void> {
    await this.#ports.timeSlices.next()
    if (this.#interrupted) throw new Interrupted()
  }
}

interface View<Item> {
  readonly first: Promise<IteratorResult<Item>>
  readonly rest: AsyncIterator<Item>
}

type Content =
  | { readonly base: null; readonly view: View<SnapshotRecord> }
  | { readonly base: SnapshotInfo; readonly view: View<StoreWrite> }

/** The first read opens the view, which does not see later writes. Its failure is left to the reader. */
async function openView<Item>(items: AsyncIterable<Item>): Promise<View<Item>> {
  const rest = items[Symbol.asyncIterator]()
  const first = rest.next()
  await Promise.allSettled([first])
  return { first, rest }
}

/** Aborts an unfinished snapshot when the node stops or its state is replaced. */
class Interrupted extends Error {}

export function metaOf({
  index,
  term: at,
  configuration,
  configurationIndex,
}: SnapshotInfo): SnapshotMeta {
  return { index, term: at, configuration, configurationIndex }
}
