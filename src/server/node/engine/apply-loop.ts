/**
 * Applies committed entries in log order, in batches that leave room for heartbeats between them. The results of the
 * leader's pre-check of a command are reused.
 *
 * Callers and watchers are notified as soon as the state machine has applied an entry. Its leaves then go to the audit
 * log, and state-writer.ts stores its records in the background.
 *
 * Snapshots go through the same queue, so entries committed before a snapshot are applied before it and later entries
 * are applied to its state.
 */
import { CountersignError } from '../../../base/errors.js'
import { invariant } from '../../../base/invariant.js'
import { pushAll } from '../../../base/lists.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import {
  decodeConfiguration,
  type ConfigurationInForce,
  type Entry,
  type SnapshotMeta,
} from '../../../core/raft/index.js'
import type { Verify } from '../../../core/signing/index.js'
import type { Machine } from '../../../domain/queries/index.js'
import type { Applied, Command } from '../../../core/state-machine/index.js'
import type {
  AppliedPoint,
  AuditLeaf,
  AuditLogStore,
  SnapshotStore,
  StateStore,
  StoreWrite,
  TreePoint,
} from '../../storage/index.js'
import type { Clock, Defer } from '../ports/index.js'
import { replaceStore, sourceIn } from '../recovery/fill-store.js'
import { StateWriter, type StateWriterPorts } from './state-writer.js'

/** Entries per batch: enough to share a write, few enough not to delay heartbeats. */
const batchEntriesMax = 64
/**
 * A batch also ends at this size or after `batchMs`. It does not share the time budget of `timeSlices`, because readers and
 * this loop would starve each other.
 */
const batchBytesMax = 512 * 1024
const batchMs = 10

type ApplyingMachine = Pick<Machine, 'apply' | 'skip' | 'replaceState' | 'audit' | 'unsaved'>

interface ApplyPorts extends StateWriterPorts {
  readonly machine: ApplyingMachine
  readonly stateStore: StateStore
  readonly auditLog: AuditLogStore
  readonly snapshotStore: SnapshotStore
  readonly verify: Verify
  readonly commandIn: (payload: Uint8Array) => Command
  /** The committed configuration at the applied index, at startup. */
  readonly configuration: ConfigurationInForce
  /** `command` is null for Raft's own entries. */
  readonly entryApplied: (entry: Entry, applied: Applied, command: Command | null) => void
  readonly batchApplied: (index: number) => void
  readonly leavesWritten: () => void
  /** Called before the state store is emptied. Resolves when the store has no readers. */
  readonly restoring: () => Promise<void>
  readonly restored: (snapshot: SnapshotMeta) => Promise<void>
  readonly clock: Pick<Clock, 'after' | 'monotonicMs'>
  readonly defer: Defer
}

type Item =
  | { readonly kind: 'entry'; readonly entry: Entry }
  | { readonly kind: 'restore'; readonly snapshot: SnapshotMeta }

export class ApplyLoop {
  readonly #ports: ApplyPorts
  readonly #writer: StateWriter
  #queue: Item[] = []
  /** Set while the first entry of the queue is too slow for one iteration of the event loop and needs another. */
  #unfinished: { readonly command: Command; readonly attempts: Steps<Applied> } | null = null
  #isRunning = false
  #run: Promise<void> = Promise.resolve()
  #stopped = false
  #configuration: ConfigurationInForce

  constructor(ports: ApplyPorts) {
    this.#ports = ports
    this.#writer = new StateWriter({ ...ports, failed: this.#fail })
    this.#configuration = ports.configuration
  }

  add(entries: readonly Entry[]): void {
    if (this.#stopped) return
    // A spread could exceed the limit on arguments.
    for (const entry of entries) this.#queue.push({ kind: 'entry', entry })
    this.#start()
  }

  /** Queues the restore of a snapshot that is already in the snapshot store. */
  restore(snapshot: SnapshotMeta): void {
    if (this.#stopped) return
    this.#queue.push({ kind: 'restore', snapshot })
    this.#start()
  }

  /** Schedules another call of `batchStored`, even if no entry arrives. */
  repeatStored(): void {
    if (!this.#stopped) this.#writer.repeatStored()
  }

  /** Drops the queue. Resolves when everything applied is stored. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#queue = []
    await this.#run
    await this.#writer.flush()
  }

  readonly #fail = (thrown: unknown): void => {
    this.#stopped = true
    this.#queue = []
    this.#ports.failed(thrown)
  }

  #start(): void {
    if (this.#isRunning || this.#queue.length === 0) return
    this.#isRunning = true
    this.#run = this.#applyAll()
  }

  async #applyAll(): Promise<void> {
    try {
      while (this.#queue.length > 0) {
        // Yield, so that Raft's messages reach the sockets and heartbeats pass between batches.
        await this.#nextIteration()
        const [next] = this.#queue
        if (next?.kind === 'restore') {
          this.#queue.shift()
          await this.#writer.release()
          if (!this.#stopped) await this.#restore(next.snapshot)
        } else {
          await this.#applyBatch(this.#nextBatch())
        }
      }
    } catch (thrown) {
      this.#fail(thrown)
    } finally {
      this.#isRunning = false
    }
  }

  #nextIteration(): Promise<void> {
    return new Promise((resolve) => {
      this.#ports.defer(resolve)
    })
  }

  /** Yields entries lazily, so that the time spent applying them can end the batch. */
  *#nextBatch(): Generator<Entry, void, undefined> {
    const { clock, rare } = this.#ports
    const entriesMax = rare?.('apply-loop: a portion is one entry') === true ? 1 : batchEntriesMax
    const untilMs = clock.monotonicMs() + batchMs
    const queue = this.#queue
    let taken = 0
    let bytes = 0
    for (const item of queue) {
      if (item.kind !== 'entry') break
      yield item.entry
      if (this.#unfinished !== null) break
      taken += 1
      bytes += item.entry.payload.byteLength
      if (taken === entriesMax || bytes >= batchBytesMax || clock.monotonicMs() >= untilMs) break
    }
    queue.splice(0, taken)
  }

  async #applyBatch(batch: Iterable<Entry>): Promise<void> {
    const { entryApplied, batchApplied } = this.#ports
    const writes: StoreWrite[] = []
    const leaves: AuditLeaf[] = []
    let last: AppliedPoint | null = null
    let entries = 0
    let bytes = 0
    for (const entry of batch) {
      const { index, term, payload } = entry
      const outcome = this.#apply(entry)
      if (outcome === null) continue
      const { applied, command } = outcome
      for (const write of applied.writes) writes.push(write)
      pushAll(leaves, applied.leaves)
      last = { index, term, digest: applied.digest }
      entries += 1
      bytes += payload.byteLength
      entryApplied(entry, applied, command)
    }
    if (last === null) return
    batchApplied(last.index)
    const written = this.#writeLeaves(leaves, bytes >= batchBytesMax)
    const hasRoom = this.#writer.add({
      point: last,
      writes,
      entries,
      bytes,
      leaves: written,
      configuration: this.#configuration,
    })
    await written
    await hasRoom
  }

  /** Returns null if the entry needs more reads than fit into one time slice. It then starts the next batch. */
  #apply(entry: Entry): { readonly applied: Applied; readonly command: Command | null } | null {
    if (entry.kind !== 'command') return { applied: this.#skip(entry), command: null }
    const { machine, verify, commandIn } = this.#ports
    const { index, term, payload } = entry
    const command = this.#unfinished?.command ?? commandIn(payload)
    const attempts =
      this.#unfinished?.attempts ?? paced(() => machine.apply({ index, term, command }, verify))
    const attempt = attempts.next()
    this.#unfinished = attempt.done === true ? null : { command, attempts }
    return attempt.done === true ? { applied: attempt.value, command } : null
  }

  /** Resolves with the size of the audit log. Large parts are hashed and copied in a time slice of their own. */
  async #writeLeaves(leaves: readonly AuditLeaf[], isLarge: boolean): Promise<number> {
    const { auditLog, leavesWritten, rare } = this.#ports
    if (rare?.('apply-loop: a portion is stored late') === true || isLarge)
      await this.#nextIteration()
    await auditLog.append(leaves)
    leavesWritten()
    return auditLog.size
  }

  /** Handles one of Raft's own entries, which only advances the state machine's index. */
  #skip({ index, term, kind, payload }: Entry): Applied {
    if (kind === 'configuration') {
      const configuration = decodeConfiguration(payload)
      invariant(configuration !== null, 'A committed configuration can be decoded.', { index })
      this.#configuration = { configuration, index }
    }
    return this.#ports.machine.skip(index, term)
  }

  async #restore(snapshot: SnapshotMeta): Promise<void> {
    const { machine, stateStore, auditLog, snapshotStore, timeSlices, restoring, restored } =
      this.#ports
    const { index, term } = snapshot
    await restoring()
    const info = snapshotStore.info(index)
    if (info === null) {
      throw new CountersignError(
        'STORE_DAMAGED',
        `The installed snapshot at index ${index} is missing from the snapshot store.`,
        { details: { index } },
      )
    }
    const digest = info.stateDigest
    // Until the replacement is done, the state machine answers from the store's previous content.
    await replaceStore(
      stateStore,
      snapshotStore.records(index),
      { index, term, digest },
      timeSlices,
    )
    machine.replaceState(sourceIn(stateStore), { index, digest })
    await auditLog.startAt(treeOf(machine))
    this.#configuration = {
      configuration: snapshot.configuration,
      index: snapshot.configurationIndex,
    }
    await restored(snapshot)
  }
}

/** Returns the state's audit tree. It is empty below the feature level that adds the audit log. */
export function treeOf(machine: Pick<Machine, 'audit'>): TreePoint {
  const facts = machine.audit()
  return facts === null ? { size: 0, frontier: [] } : { size: facts.size, frontier: facts.frontier }
}
