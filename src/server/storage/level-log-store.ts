/**
 * The Raft log in LevelDB. A write is one synced batch (hard state, anchor, removed and new entries) followed by the
 * guard record. A batch that only moves the commit index is deferred to the next write (see `isCommitOnly`).
 *
 * The first failure is final. The state of the disk after a failed fsync is unknown, so every later write rejects with
 * the same error and the node exits.
 *
 * LevelDB alone is not a safe Raft log: it can silently drop the damaged tail of its journal and open in an older
 * state. So every record has a checksum, the entries form a hash chain, and a synced guard file next to the database
 * holds term, vote and log end. The guard is written before any reply, so a store that is older than its guard has lost
 * acknowledged data. A store that is one batch newer crashed between the two writes, and keeps that batch.
 *
 * Writing every commit index would double the syncs. The cost of deferring it is that after all nodes crash at once,
 * reads wait until the new leader has committed its no-op.
 */
import { CountersignError, systemCodeOf } from '../../base/errors.js'
import { invariant } from '../../base/invariant.js'
import type { Entry, LogIndex, Term } from '../../core/raft/index.js'
import { nextIteration, operationsAtOnce, type BatchOperation, type BinaryLevel } from './disk.js'
import { damaged, guardLost, openFailure, writeFailure } from './failure.js'
import type { Files, OpenFile } from './files.js'
import { entryKey, raftKeys } from './keys.js'
import {
  checkPurge,
  endAfterInstall,
  isCommitOnly,
  nextLogEnd,
  type LogBatch,
  type LogStore,
  type VerifiableLog,
  type WrittenLog,
} from './log-store.js'
import {
  decodeEntry,
  decodeGuardSlot,
  encodeAnchor,
  encodeEntry,
  encodeGuardSlot,
  encodeHardState,
  guardSlotBytes,
  type Anchor,
  type ChainPoint,
  type GuardRecord,
  type HardStateRecord,
  type StoreIdentity,
} from './record.js'
import type { SnapshotStore } from './snapshots/snapshot-store.js'

/** The bytes to encode in one iteration of the event loop. One write of a follower that catches up is several times this. */
const encodedAtOnceBytes = 1024 * 1024

export class LevelLogStore implements LogStore, VerifiableLog {
  readonly #db: BinaryLevel
  readonly #file: string
  readonly #guard: GuardFile
  readonly #identity: StoreIdentity
  readonly #snapshots: SnapshotStore
  #head: HardStateRecord
  #anchor: Anchor
  /** The commit index on disk. `#head` may be ahead of it. */
  #writtenCommit: number
  #failure: Error | null = null
  #writing = false
  #closed = false
  /** A sequence lock for `verify`: incremented before and after each write that removes entries, and on close. */
  #cuts = 0

  constructor(options: {
    readonly db: BinaryLevel
    readonly file: string
    readonly guard: GuardFile
    readonly identity: StoreIdentity
    readonly snapshots: SnapshotStore
    readonly head: HardStateRecord
    readonly anchor: Anchor
  }) {
    this.#db = options.db
    this.#file = options.file
    this.#guard = options.guard
    this.#identity = options.identity
    this.#snapshots = options.snapshots
    this.#head = options.head
    this.#anchor = options.anchor
    this.#writtenCommit = options.head.commit
  }

  async write(batch: LogBatch): Promise<void> {
    if (this.#failure !== null) throw this.#failure
    invariant(!this.#closed, 'Nothing is written to a closed store.')
    invariant(!this.#writing, 'Batches are awaited one by one by a single writer.')
    this.#writing = true
    const isCut = batch.truncateAfter !== null || batch.purgeTo !== null || batch.install !== null
    if (isCut) this.#cuts += 1
    try {
      await this.#writeBatch(batch)
    } catch (thrown) {
      this.#failure = thrown instanceof Error ? thrown : writeFailure(this.#file, thrown)
      throw this.#failure
    } finally {
      this.#writing = false
      if (isCut) this.#cuts += 1
    }
  }

  async chainAt(index: LogIndex): Promise<string | null> {
    const isKept = index >= this.#anchor.index && index <= this.#head.lastIndex
    return isKept ? (await this.#pointAt(index)).chain.toString('hex') : null
  }

  entryAt(index: LogIndex, term: Term): Entry {
    if (this.#closed) throw new CountersignError('NODE_STOPPING', 'The log store is closed.')
    let value: Buffer | undefined
    try {
      value = this.#db.getSync(entryKey(index))
    } catch (thrown) {
      throw openFailure(this.#file, thrown)
    }
    const decoded = value === undefined ? null : decodeEntry(index, value)
    const key = `entry ${index}`
    if (decoded?.kind !== 'ok') throw damaged(this.#file, key, decoded?.why ?? 'is missing')
    // Damage in LevelDB can uncover an entry that was truncated and overwritten.
    if (decoded.entry.term !== term) throw damaged(this.#file, key, 'is of another term')
    return decoded.entry
  }

  written(): WrittenLog {
    const { generation: writes, lastTerm, lastIndex } = this.#head
    return { writes, lastTerm, lastIndex }
  }

  async verify(first: LogIndex, entriesMax: number): Promise<LogIndex | null> {
    const head = this.#head
    const anchor = this.#anchor
    const cuts = this.#cuts
    const from = Math.max(first, anchor.index + 1)
    const to = Math.min(from + entriesMax - 1, head.lastIndex)
    if (to < from || this.#closed) return null
    const damage = await findDamage({
      db: this.#db,
      file: this.#file,
      before: () => (from === anchor.index + 1 ? Promise.resolve(anchor) : this.#pointAt(from - 1)),
      from,
      to,
    })
    const wasCut = this.#cuts !== cuts || cuts % 2 === 1
    // The read overlapped with a removal, so the mismatch may be spurious. Have the caller retry.
    if (damage !== null && wasCut) return from as LogIndex
    if (damage !== null) throw damage
    return to === head.lastIndex ? null : ((to + 1) as LogIndex)
  }

  async close(): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    this.#cuts += 1
    try {
      if (this.#failure === null && this.#head.commit > this.#writtenCommit) {
        const head = { ...this.#head, generation: this.#head.generation + 1 }
        await this.#commitToDisk(head, this.#anchor, [])
      }
    } finally {
      await this.#db.close()
      await this.#guard.close()
    }
  }

  async #writeBatch(batch: LogBatch): Promise<void> {
    const start = this.#startOf(batch)
    const kept =
      batch.truncateAfter === null || batch.truncateAfter === start.head.lastIndex
        ? { term: start.head.lastTerm, chain: start.head.lastChain }
        : await this.#truncationPoint(batch.truncateAfter, start)
    const end = nextLogEnd(start.head, batch, kept.term)
    if (isCommitOnly(this.#head, batch)) {
      this.#head = { ...this.#head, commit: end.commit }
      return
    }
    const points: ChainPoint[] = []
    const puts: BatchOperation[] = []
    let chain = kept.chain
    let bytesInSlice = 0
    for (const entry of batch.entries) {
      if (bytesInSlice > encodedAtOnceBytes) {
        await nextIteration()
        bytesInSlice = 0
      }
      bytesInSlice += entry.payload.length
      const encoded = encodeEntry(entry, chain)
      puts.push({ type: 'put', key: entryKey(entry.index), value: encoded.value })
      chain = encoded.chain
      points.push({ index: entry.index, term: entry.term, chain })
    }
    const anchor =
      batch.purgeTo === null
        ? start.anchor
        : await this.#anchorAfterPurge(batch.purgeTo, start, end, points)
    const purged = points.filter(({ index }) => index <= anchor.index).length
    // The fields are listed explicitly, because V8 creates a slow object for a spread followed by more fields.
    const head: HardStateRecord = {
      term: end.term,
      votedFor: end.votedFor,
      commit: end.commit,
      lastIndex: end.lastIndex,
      lastTerm: end.lastTerm,
      generation: this.#head.generation + 1,
      firstIndex: anchor.index + 1,
      lastChain: chain,
    }
    const removals = await this.#removals(anchor, end.lastIndex)
    await this.#commitToDisk(head, anchor, [...removals, ...puts.slice(purged)])
  }

  /** Returns the point from which the batch continues: the current end, or the snapshot that the batch installs. */
  #startOf({ install }: LogBatch): LogStart {
    if (install === null) return { head: this.#head, anchor: this.#anchor }
    const found = this.#snapshots.info(install.index)
    const { snapshot, ...end } = endAfterInstall(this.#head, install, found)
    const chain = Buffer.from(snapshot.chain, 'hex')
    const { index, term, digest } = snapshot
    return {
      head: { ...this.#head, ...end, lastChain: chain },
      anchor: { index, term, chain, snapshot: { index, digest } },
    }
  }

  async #truncationPoint(index: number, { head, anchor }: LogStart): Promise<ChainPoint> {
    invariant(
      index < head.lastIndex && index >= anchor.index,
      'The log is truncated below its end and not below its anchor.',
      { truncateAfter: index, lastIndex: head.lastIndex, anchor: anchor.index },
    )
    return index === anchor.index ? anchor : this.#pointAt(index)
  }

  async #anchorAfterPurge(
    purgeTo: number,
    { anchor }: LogStart,
    end: Parameters<typeof checkPurge>[2],
    appended: readonly ChainPoint[],
  ): Promise<Anchor> {
    const snapshot = this.#snapshots.latest(end.lastIndex)
    checkPurge(purgeTo, anchor.index, end, snapshot)
    const point = appended.find(({ index }) => index === purgeTo) ?? (await this.#pointAt(purgeTo))
    const { index, term, chain } = point
    return { index, term, chain, snapshot: { index: snapshot.index, digest: snapshot.digest } }
  }

  /**
   * Returns deletions for the stored entries before the new first entry and after the new end. Others are overwritten.
   */
  async #removals(anchor: Anchor, lastIndex: number): Promise<BatchOperation[]> {
    const { firstIndex, lastIndex: lastOnDisk } = this.#head
    const operations: BatchOperation[] = []
    for (const [from, to] of [
      [firstIndex, Math.min(anchor.index, lastOnDisk)],
      [Math.max(firstIndex, lastIndex + 1, anchor.index + 1), lastOnDisk],
    ] as const) {
      for (let index = from; index <= to; index += 1) {
        operations.push({ type: 'del', key: entryKey(index) })
        if (operations.length % operationsAtOnce === 0) await nextIteration()
      }
    }
    return operations
  }

  async #commitToDisk(
    head: HardStateRecord,
    anchor: Anchor,
    operations: readonly BatchOperation[],
  ): Promise<void> {
    const { clusterId, incarnation } = this.#identity
    const records: BatchOperation[] = [
      { type: 'put', key: raftKeys.hardState, value: encodeHardState(head) },
    ]
    if (anchor !== this.#anchor) {
      records.push({ type: 'put', key: raftKeys.anchor, value: encodeAnchor(anchor) })
    }
    try {
      await this.#db.batch([...operations, ...records], { sync: true })
      await this.#guard.write({ clusterId, incarnation, ...head })
    } catch (thrown) {
      throw writeFailure(this.#file, thrown)
    }
    this.#head = head
    this.#anchor = anchor
    this.#writtenCommit = head.commit
  }

  /** Returns the term and chain value of a durable entry. */
  async #pointAt(index: number): Promise<ChainPoint> {
    const { lastIndex, lastTerm, lastChain } = this.#head
    if (index === this.#anchor.index) return this.#anchor
    if (index === lastIndex) return { index, term: lastTerm, chain: lastChain }
    // The declared type omits the undefined that a missing key gives.
    const value = (await this.#db.get(entryKey(index))) as Buffer | undefined
    const decoded = value === undefined ? null : decodeEntry(index, value)
    if (decoded?.kind === 'ok') {
      return { index, term: decoded.entry.term, chain: decoded.chain }
    }
    throw damaged(this.#file, `entry ${index}`, decoded?.why ?? 'is missing')
  }
}

interface LogStart {
  readonly head: HardStateRecord
  readonly anchor: Anchor
}

/**
 * A small synced file beside LevelDB that holds term, vote and log end. If one bit of its journal is corrupt, LevelDB
 * silently drops the rest. Log and vote then fall back together to a consistent older state, which no check inside the
 * store can detect.
 *
 * Two slots are written alternately, so a torn write leaves the previous record intact. The guard is written after its
 * batch and before any reply. So entries beyond the guard were never acknowledged, and a store older than the guard is
 * damaged. If the guard were written first, every power cut would look like damage.
 */
export class GuardFile {
  readonly #file: OpenFile

  private constructor(file: OpenFile) {
    this.#file = file
  }

  /** Opens an existing guard and reads its newer valid slot. Throws GUARD_LOST if there is none. */
  static async open(
    path: string,
    files: Files,
  ): Promise<{ guard: GuardFile; newest: GuardRecord }> {
    const file = await openExisting(path, files)
    try {
      return { guard: new GuardFile(file), newest: await readNewest(path, file) }
    } catch (thrown) {
      await file.close()
      throw openFailure(path, thrown)
    }
  }

  /** Creates the file with both slots allocated, so that later writes change no metadata. */
  static async create(path: string, first: GuardRecord, files: Files): Promise<void> {
    const file = await files.open(path, 'create')
    try {
      await file.write(Buffer.alloc(2 * guardSlotBytes), 0)
      await file.write(encodeGuardSlot(first), slotOffset(first.generation))
      await file.sync()
    } finally {
      await file.close()
    }
  }

  /** Durable when it resolves. */
  async write(record: GuardRecord): Promise<void> {
    this.#file.writeSmall(encodeGuardSlot(record), slotOffset(record.generation))
    await this.#file.sync()
  }

  async close(): Promise<void> {
    await this.#file.close()
  }
}

function slotOffset(generation: number): number {
  return (generation % 2) * guardSlotBytes
}

async function openExisting(path: string, files: Files): Promise<OpenFile> {
  try {
    return await files.open(path, 'update')
  } catch (thrown) {
    if (systemCodeOf(thrown) === 'ENOENT') {
      throw guardLost(path, 'is missing')
    }
    throw openFailure(path, thrown)
  }
}

async function readNewest(path: string, file: OpenFile): Promise<GuardRecord> {
  const bytes = await file.read(0, 2 * guardSlotBytes)
  const size = await file.size()
  if (bytes.length !== 2 * guardSlotBytes || size !== bytes.length) {
    throw guardLost(path, `is ${size} bytes long, not ${2 * guardSlotBytes}`)
  }
  const slots = [0, 1]
    .map((slot) =>
      decodeGuardSlot(bytes.subarray(slot * guardSlotBytes, (slot + 1) * guardSlotBytes)),
    )
    .filter((slot) => slot !== null)
    .sort((a, b) => b.generation - a.generation)
  const newest = slots[0]
  if (newest === undefined) throw guardLost(path, 'has no valid slot')
  return newest
}

/** Verifies the digests and the chain of a range of a log that is in use. Returns the first error, or null. */
async function findDamage(range: {
  readonly db: BinaryLevel
  readonly file: string
  /** Returns the chain point before `from`. */
  readonly before: () => Promise<ChainPoint>
  readonly from: number
  readonly to: number
}): Promise<Error | null> {
  const { db, file, before, from, to } = range
  try {
    let { chain } = await before()
    for (let index = from; index <= to; index += 1) {
      // The declared type omits the undefined that a missing key gives.
      const value: Buffer | undefined = await db.get(entryKey(index), { fillCache: false })
      const decoded = value === undefined ? null : decodeEntry(index, value)
      const key = `entry ${index}`
      if (decoded?.kind !== 'ok') return damaged(file, key, decoded?.why ?? 'is missing')
      if (!decoded.continues(chain)) {
        return damaged(file, key, 'does not continue the chain')
      }
      chain = decoded.chain
    }
    return null
  } catch (thrown) {
    return openFailure(file, thrown)
  }
}
