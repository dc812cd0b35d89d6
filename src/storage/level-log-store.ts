/**
 * The Raft log in LevelDB. One write is one synced batch {hard state, anchor, removed entries, new
 * entries}, then the guard record, then the promise resolves. A batch that moves only the commit
 * index is remembered and written with the next one (`isCommitOnly` says why that is safe).
 *
 * The first failure kills the store: what a failed fsync left on the disk is unknown, so every
 * later write rejects with the same error and the node ends.
 *
 * LevelDB alone is not a safe Raft log: it can silently drop the damaged tail of its journal and open in an older
 * state. So every record has a checksum, the entries form a hash chain, and a synced guard file next to the database
 * holds term, vote and log end. The guard is written before any reply, so a store that is older than it has lost
 * acknowledged data. A store that is one batch newer crashed between the two writes, and keeps that batch.
 *
 * Writing every commit index would double the syncs. The price of not doing so: after all nodes have died at once,
 * reads wait until the new leader has committed its no-op.
 */
import { CountersignError } from '../base/errors.js'
import { invariant } from '../base/invariant.js'
import type { Entry, LogIndex, Term } from '../raft/index.js'
import { nextTurn, operationsAtOnce, type BatchOperation, type BinaryLevel } from './disk.js'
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
  chainAfter,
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
  type Identity,
} from './record.js'
import type { SnapshotStore } from './snapshots/snapshot-store.js'

/** A follower that catches up gets several times as much for one write. */
const encodedAtOnceBytes = 1024 * 1024

export class LevelLogStore implements LogStore, VerifiableLog {
  readonly #db: BinaryLevel
  readonly #file: string
  readonly #guard: GuardFile
  readonly #identity: Identity
  readonly #snapshots: SnapshotStore
  #head: HardStateRecord
  #anchor: Anchor
  /** The commit index that the disk knows; #head may be ahead of it. */
  #writtenCommit: number
  #failure: Error | null = null
  #writing = false
  #closed = false
  /** Grows before and after each write that takes entries away; odd while one is under way. Closing counts. */
  #cuts = 0

  constructor(options: {
    readonly db: BinaryLevel
    readonly file: string
    readonly guard: GuardFile
    readonly identity: Identity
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
    const [head, anchor, cuts] = [this.#head, this.#anchor, this.#cuts]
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
    // What does not fit may be of before or after the cut.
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
    let bytesInTurn = 0
    for (const entry of batch.entries) {
      if (bytesInTurn > encodedAtOnceBytes) {
        await nextTurn()
        bytesInTurn = 0
      }
      bytesInTurn += entry.payload.length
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
    // Named one by one: V8 makes a spread with more behind it a slow object.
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

  /** Where the rest of the batch goes on from: here, or after the snapshot that it installs. */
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

  /** Keys on the disk below the new first entry or behind the new end; the rest is overwritten. */
  async #removals(anchor: Anchor, lastIndex: number): Promise<BatchOperation[]> {
    const { firstIndex, lastIndex: lastOnDisk } = this.#head
    const operations: BatchOperation[] = []
    for (const [from, to] of [
      [firstIndex, Math.min(anchor.index, lastOnDisk)],
      [Math.max(firstIndex, lastIndex + 1, anchor.index + 1), lastOnDisk],
    ] as const) {
      for (let index = from; index <= to; index += 1) {
        operations.push({ type: 'del', key: entryKey(index) })
        if (operations.length % operationsAtOnce === 0) await nextTurn()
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

  /** The durable position at an index of the log. */
  async #pointAt(index: number): Promise<ChainPoint> {
    const { lastIndex, lastTerm, lastChain } = this.#head
    if (index === this.#anchor.index) return this.#anchor
    if (index === lastIndex) return { index, term: lastTerm, chain: lastChain }
    // The declared type leaves out what a missing key gives.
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
 * A small synced file beside LevelDB that remembers term, vote and log end. LevelDB forgets the
 * end of its write-ahead log without an error when one bit of it rots: log and vote then fall back
 * together to a consistent older store, which no check inside that store can see.
 *
 * Two slots are written in turn, so a torn write leaves the slot before it. The guard is written
 * after the batch that it describes and before any reply: a log longer than the guard says was
 * never acknowledged, a store older than the guard is damaged. Written before the batch, every
 * power cut would look like damage.
 */
export class GuardFile {
  readonly #file: OpenFile

  private constructor(file: OpenFile) {
    this.#file = file
  }

  /** Opens an existing guard; the newer of its valid slots. Throws GUARD_LOST without one. */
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

  /** Makes the file with both slots allocated, so that a later write changes no metadata. */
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
    if (thrown instanceof Error && 'code' in thrown && thrown.code === 'ENOENT') {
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

/**
 * Looks for rot in a log that is in use: digests and chain of a range, as the disk has them now. The first damage of the entries from `from` to `to`, as STORE_DAMAGED;
 * null when there is none.
 */
async function findDamage(range: {
  readonly db: BinaryLevel
  readonly file: string
  /** The position before `from`. */
  readonly before: () => Promise<ChainPoint>
  readonly from: number
  readonly to: number
}): Promise<Error | null> {
  const { db, file, before, from, to } = range
  try {
    let { chain } = await before()
    for (let index = from; index <= to; index += 1) {
      // The declared type leaves out what a missing key gives.
      const value: Buffer | undefined = await db.get(entryKey(index), { fillCache: false })
      const decoded = value === undefined ? null : decodeEntry(index, value)
      const key = `entry ${index}`
      if (decoded?.kind !== 'ok') return damaged(file, key, decoded?.why ?? 'is missing')
      if (!chainAfter(chain, decoded.digest).equals(decoded.chain)) {
        return damaged(file, key, 'does not continue the chain')
      }
      chain = decoded.chain
    }
    return null
  } catch (thrown) {
    return openFailure(file, thrown)
  }
}
