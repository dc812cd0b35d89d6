/** In-memory stores for tests and simulation. To simulate a crash, drop a store and open its disk again. */
import { invariant } from '../../src/base/invariant.js'
import type { Entry, HardState, LogAnchor, LogIndex, Term } from '../../src/core/raft/index.js'
import { detachedDigest } from '../../src/core/signing/index.js'
import type { AuditLogStore } from '../../src/server/storage/audit-log/audit-log-store.js'
import type { PartStore } from '../../src/server/storage/audit-log/detached-parts.js'
import {
  SignedTreeFile,
  type SignedTreeStore,
} from '../../src/server/storage/audit-log/signed-tree-file.js'
import { StoredAuditLog } from '../../src/server/storage/audit-log/stored-audit-log.js'
import { damaged } from '../../src/server/storage/failure.js'
import {
  checkPurge,
  endAfterInstall,
  nextLogEnd,
  type LogBatch,
  type LogEnd,
  type LogStore,
  type RecoveredLog,
  type WrittenLog,
} from '../../src/server/storage/log-store.js'
import { MemoryFiles } from './memory-files.js'
import { PowerCutFiles } from '../../cluster/testing/harness/power-cut-disk.js'
import { chainAfter, chainStart, entryDigest } from '../../src/server/storage/record.js'
import { openSnapshotStore } from '../../src/server/storage/snapshots/file-snapshot-store.js'
import type {
  SnapshotInfo,
  SnapshotStore,
} from '../../src/server/storage/snapshots/snapshot-store.js'
import {
  isDerivedKey,
  leadsTo,
  type AppliedPoint,
  type StateReader,
  type StateStore,
  type StoreWrite,
  type StoreStep,
} from '../../src/server/storage/state-store.js'

interface KeptEntry {
  readonly entry: Entry
  readonly chain: Buffer
}

/** The data of an in-memory log store that survives a crash. */
export class MemoryLogDisk {
  readonly #snapshots: Pick<SnapshotStore, 'latest' | 'info'>
  #hardState: HardState = { term: 0 as Term, votedFor: null, commit: 0 as LogIndex }
  #anchor: LogAnchor & { readonly chain: Buffer }
  #entries: readonly KeptEntry[] = []
  #writes = 0

  /** `snapshots` is consulted when a batch installs a snapshot or compacts the log. */
  constructor(
    clusterId = '00'.repeat(32),
    snapshots: Pick<SnapshotStore, 'latest' | 'info'> = { latest: () => null, info: () => null },
  ) {
    this.#snapshots = snapshots
    this.#anchor = { index: 0 as LogIndex, term: 0 as Term, chain: chainStart(clusterId) }
  }

  open(): { logStore: LogStore; recovered: RecoveredLog } {
    const { index, term } = this.#anchor
    const entries = this.#entries.map(({ entry }) => entry)
    const recovered = { hardState: this.#hardState, anchor: { index, term }, entries }
    return { logStore: new MemoryLogStore(this), recovered }
  }

  written(): WrittenLog {
    const last = this.#entries.at(-1)?.entry ?? this.#anchor
    return { writes: this.#writes, lastTerm: last.term, lastIndex: last.index }
  }

  /** Returns a copy of the disk as it is now. */
  copy(): MemoryLogDisk {
    const copy = new MemoryLogDisk('', this.#snapshots)
    copy.#hardState = this.#hardState
    copy.#anchor = this.#anchor
    copy.#entries = this.#entries
    copy.#writes = this.#writes
    return copy
  }

  chainAt(index: LogIndex): string | null {
    if (index === this.#anchor.index) return this.#anchor.chain.toString('hex')
    return this.#entries[index - this.#anchor.index - 1]?.chain.toString('hex') ?? null
  }

  entryAt(index: LogIndex, term: Term): Entry {
    const entry = this.#entries[index - this.#anchor.index - 1]?.entry
    if (entry?.term === term) return entry
    throw damaged('raft', `entry ${index}`, entry ? 'is of another term' : 'is missing')
  }

  apply(batch: LogBatch): void {
    const { install, purgeTo, truncateAfter } = batch
    const last = this.#entries.at(-1)?.entry ?? this.#anchor
    let start: LogEnd = { ...this.#hardState, lastIndex: last.index, lastTerm: last.term }
    let anchor = this.#anchor
    let kept = this.#entries
    if (install !== null) {
      const { snapshot, ...end } = endAfterInstall(
        start,
        install,
        this.#snapshots.info(install.index),
      )
      start = end
      const { index, term } = snapshot
      anchor = { index, term, chain: Buffer.from(snapshot.chain, 'hex') }
      kept = []
    }
    if (truncateAfter !== null) kept = kept.slice(0, Math.max(0, truncateAfter - anchor.index))
    const end = nextLogEnd(start, batch, (kept.at(-1)?.entry ?? anchor).term)
    let chain = kept.at(-1)?.chain ?? anchor.chain
    const appended = batch.entries.map((entry) => {
      chain = chainAfter(chain, entryDigest(entry))
      return { entry, chain }
    })
    let entries = [...kept, ...appended]
    if (purgeTo !== null) {
      checkPurge(purgeTo, anchor.index, end, this.#snapshots.latest(end.lastIndex))
      const cut = entries[purgeTo - anchor.index - 1]
      invariant(cut, 'What is purged is in the log.', { purgeTo })
      entries = entries.slice(purgeTo - anchor.index)
      anchor = { index: cut.entry.index, term: cut.entry.term, chain: cut.chain }
    }
    this.#writes += 1
    this.#anchor = anchor
    this.#entries = entries
    this.#hardState = {
      term: end.term as Term,
      votedFor: end.votedFor,
      commit: end.commit as LogIndex,
    }
  }
}

class MemoryLogStore implements LogStore {
  readonly #disk: MemoryLogDisk
  #failure: Error | null = null
  #writing = false
  #closed = false

  constructor(disk: MemoryLogDisk) {
    this.#disk = disk
  }

  async write(batch: LogBatch): Promise<void> {
    if (this.#failure !== null) throw this.#failure
    invariant(!this.#closed, 'Nothing is written to a closed store.')
    invariant(!this.#writing, 'Batches are awaited one by one by a single writer.')
    this.#writing = true
    await Promise.resolve()
    this.#writing = false
    try {
      this.#disk.apply(batch)
    } catch (thrown) {
      this.#failure = thrown instanceof Error ? thrown : new Error(String(thrown))
      throw this.#failure
    }
  }

  chainAt(index: LogIndex): Promise<string | null> {
    return Promise.resolve(this.#disk.chainAt(index))
  }

  entryAt(index: LogIndex, term: Term): Entry {
    return this.#disk.entryAt(index, term)
  }

  written(): WrittenLog {
    return this.#disk.written()
  }

  close(): Promise<void> {
    this.#closed = true
    return Promise.resolve()
  }
}

/** The data of an in-memory state store that survives a crash. Tests may modify `records`. */
export class MemoryStateDisk {
  readonly records = new Map<string, Uint8Array>()
  readonly derived = new Map<string, Uint8Array>()
  applied: AppliedPoint | null = null
  steps: StoreStep[] = []
  /** The writes of each step, by its applied index. */
  readonly changes = new Map<number, readonly StoreWrite[]>()
  settled: number | null = null
  isDistrusted = false

  /** Returns the map in which this key is stored. */
  placeOf(key: string): Map<string, Uint8Array> {
    return isDerivedKey(key) ? this.derived : this.records
  }

  open(): StateStore {
    return new MemoryStateStore(this)
  }
}

class MemoryStateStore implements StateStore {
  readonly #disk: MemoryStateDisk
  /** One view per open reader. It gets a copy of the data when the store is cleared. */
  readonly #views = new Set<{ copy?: ReadonlyMap<string, Uint8Array> }>()
  /** True if damage was reported since the newest reader was created. */
  #isDistrusted = false

  constructor(disk: MemoryStateDisk) {
    this.#disk = disk
  }

  readApplied(): Promise<AppliedPoint | null> {
    return Promise.resolve(this.#disk.applied)
  }

  async *readAll(): AsyncIterable<readonly [key: string, value: Uint8Array]> {
    const records = [...this.#disk.records].sort(([a], [b]) => (a < b ? -1 : 1))
    for (const record of records) yield await Promise.resolve(record)
  }

  async *readChanged(after: number): AsyncIterable<StoreWrite> {
    const { steps, changes, records } = this.#disk
    const writes = steps.flatMap(({ to }) => (to > after ? (changes.get(to) ?? []) : []))
    const oldest = new Map(writes.toReversed().map(({ key, replaced }) => [key, replaced]))
    const changed = [...oldest]
      .filter(([key, replaced]) => records.has(key) || replaced !== undefined)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, replaced]) => ({ key, value: records.get(key) ?? null, replaced }))
    for (const write of changed) yield await Promise.resolve(write)
  }

  reader(): StateReader {
    const view: { copy?: ReadonlyMap<string, Uint8Array> } = {}
    this.#views.add(view)
    this.#isDistrusted = false
    return {
      get: (key) => (view.copy ?? this.#disk.placeOf(key)).get(key),
      close: () => {
        this.#views.delete(view)
      },
    }
  }

  isWhole(): Promise<boolean> {
    const { applied, settled, steps, isDistrusted } = this.#disk
    if (applied === null || settled === null || isDistrusted) return Promise.resolve(false)
    return Promise.resolve(leadsTo(settled, steps, applied.index))
  }

  settle(index: number): Promise<void> {
    this.#disk.steps = this.#disk.steps.filter(({ to }) => to > index)
    for (const at of this.#disk.changes.keys()) if (at <= index) this.#disk.changes.delete(at)
    this.#disk.settled = index
    this.#disk.isDistrusted = this.#isDistrusted
    return Promise.resolve()
  }

  distrust(): void {
    this.#isDistrusted = true
    this.#disk.isDistrusted = true
  }

  write(writes: readonly StoreWrite[], applied: AppliedPoint): Promise<void> {
    const disk = this.#disk
    if (disk.applied !== null && applied.index > disk.applied.index) {
      disk.steps.push({ from: disk.applied.index, to: applied.index })
      disk.changes.set(
        applied.index,
        writes.filter(({ key }) => !isDerivedKey(key)),
      )
    }
    for (const { key, value } of writes) {
      if (value === null) disk.placeOf(key).delete(key)
      else disk.placeOf(key).set(key, value)
    }
    disk.applied = applied
    return Promise.resolve()
  }

  clear(): Promise<void> {
    const disk = this.#disk
    for (const view of this.#views) view.copy ??= new Map([...disk.records, ...disk.derived])
    disk.records.clear()
    disk.derived.clear()
    disk.applied = null
    disk.steps = []
    disk.settled = null
    return Promise.resolve()
  }

  close(): Promise<void> {
    return Promise.resolve()
  }
}

/** The data of an in-memory snapshot store that survives a crash. Tests may modify `files`. */
export class MemorySnapshotDisk {
  readonly files = new MemoryFiles()
  readonly #clusterId: string
  readonly #nowMs: () => number
  #opened: SnapshotStore | null = null

  constructor(clusterId: string, nowMs: () => number = () => 0) {
    this.#clusterId = clusterId
    this.#nowMs = nowMs
  }

  async open(): Promise<SnapshotStore> {
    const { snapshots } = await openSnapshotStore({
      files: this.files,
      directory: 'snapshots',
      clusterId: this.#clusterId,
      nowMs: this.#nowMs,
    })
    this.#opened = snapshots
    return snapshots
  }

  /** Delegates to the store that was opened last, for use by a log store on the same disk. */
  latest(atMost?: number): SnapshotInfo | null {
    return this.#opened?.latest(atMost) ?? null
  }

  info(index: number): SnapshotInfo | null {
    return this.#opened?.info(index) ?? null
  }
}

/** An audit log on in-memory files. Unsynced data survives a crash of the process, but not a power cut. */
export class MemoryAuditLogDisk {
  /** The synced data only. Tests may modify it. */
  readonly synced = new MemoryFiles()
  readonly #files = new PowerCutFiles(this.synced)
  readonly #parts = new Map<string, Uint8Array>()

  /** Without `after` there is no idle flush, so leaves are flushed only at the threshold or on request. */
  open(after: (ms: number, callback: () => void) => () => void = never): AuditLogStore {
    const parts = new MemoryParts(this.#parts)
    return new StoredAuditLog({ directory: '/log/tlog', files: this.#files, parts, after })
  }

  /** Simulates a power cut. See {@link PowerCutFiles.cut} for `survives`. */
  cut(survives: () => number): Promise<void> {
    return this.#files.cut(survives)
  }
}

const never = () => () => undefined

class MemoryParts implements PartStore {
  readonly #parts: Map<string, Uint8Array>

  constructor(parts: Map<string, Uint8Array>) {
    this.#parts = parts
  }

  open(): Promise<void> {
    return Promise.resolve()
  }

  put(parts: readonly Uint8Array[], digestOf = detachedDigest): Promise<void> {
    for (const part of parts) this.#parts.set(digestOf(part), part)
    return Promise.resolve()
  }

  get(digest: string): Promise<Uint8Array | null> {
    return Promise.resolve(this.#parts.get(digest) ?? null)
  }

  close(): Promise<void> {
    return Promise.resolve()
  }
}

/** The file of a node's last cosigned tree, on in-memory files. */
export class MemorySignedTreeDisk {
  readonly #files = new PowerCutFiles(new MemoryFiles())

  open(): Promise<SignedTreeStore> {
    return SignedTreeFile.open('/data/cosigned', this.#files)
  }

  /** Simulates a power cut. See {@link PowerCutFiles.cut} for `survives`. */
  cut(survives: () => number): Promise<void> {
    return this.#files.cut(survives)
  }
}
