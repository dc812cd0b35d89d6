/**
 * The disk of one node. Writes are atomic and complete in order, and a crash loses those not yet synced. After every
 * write it checks that no stored entry has a higher term than the stored current term.
 */
import {
  logIndex,
  term,
  type HardState,
  type PersistEffect,
  type SnapshotMeta,
} from '../../../../src/core/raft/index.js'
import { StoredLog } from './stored-log.js'

/** A snapshot of the scenario's state machine: the commands applied so far, as text. */
export interface StoredSnapshot {
  readonly meta: SnapshotMeta
  readonly commands: readonly string[]
}

export class Disk {
  hardState: HardState = { term: term(0), votedFor: null, commit: logIndex(0) }
  log = new StoredLog()
  held = false
  /** Writes that are not synced yet, oldest first. */
  queue: PersistEffect[] = []
  /** The latest snapshot, taken or installed. `snapshots` also keeps older ones, which a peer may still be fetching. */
  private latest: StoredSnapshot
  private readonly snapshots = new Map<number, StoredSnapshot>()
  /** A snapshot fetched from a peer but not installed yet. A crash loses it. */
  staged: StoredSnapshot | null = null

  constructor(firstSnapshot: SnapshotMeta) {
    this.latest = { meta: firstSnapshot, commands: [] }
  }

  get snapshot(): StoredSnapshot {
    return this.latest
  }

  snapshotAt(index: number): StoredSnapshot | null {
    return this.snapshots.get(index) ?? null
  }

  save(snapshot: StoredSnapshot): void {
    this.latest = snapshot
    this.snapshots.set(snapshot.meta.index, snapshot)
  }

  /** Syncs the oldest pending write and returns it, or null if there is none. */
  writeNext(): PersistEffect | null {
    const effect = this.queue.shift()
    if (effect === undefined) return null
    if (effect.install !== null) {
      const { staged } = this
      if (staged?.meta.index !== effect.install.index) {
        throw new Error(`snapshot ${effect.install.index} was never fetched`)
      }
      this.save(staged)
      this.staged = null
    }
    if (effect.purgeTo !== null && effect.purgeTo > this.snapshot.meta.index) {
      throw new Error('the log is cut beyond the latest synced snapshot')
    }
    this.log.follow(effect)
    this.hardState = effect.hardState ?? this.hardState
    if (this.log.lastTerm > this.hardState.term) {
      throw new Error(
        `an entry of term ${this.log.lastTerm} is on the disk, but its term is ${this.hardState.term}`,
      )
    }
    return effect
  }

  /** The first `synced` pending writes reach the disk, but their completion is never reported. */
  crash(synced: number): void {
    for (let written = 0; written < synced; written += 1) {
      if (this.writeNext() === null) throw new Error('so many writes were not under way')
    }
    this.queue = []
    this.staged = null
    this.held = false
  }
}
