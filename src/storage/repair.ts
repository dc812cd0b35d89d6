/**
 * Repair of a damaged data directory, without a leader and without trust. How a node uses it:
 *
 *   const examined = await examineStores({ directory, identity })
 *   if (examined.kind === 'damaged') {
 *     // Says examined.report.damages in its status, serves what is sound, neither votes nor leads.
 *     while ((await repairStores(examined.report, sources)).kind === 'waiting') wait()
 *     // The directory is sound now: open it as at any start.
 *   }
 *
 * An entry from a peer is taken only if the chain of digests closes with it, up to the next sound
 * entry or the end that the guard remembers. So nodes with different damage repair each other, and
 * a peer whose log is another one repairs nothing. What peers have compacted comes as a snapshot.
 * A lost tail may be dropped when all other voters, and so a majority, say that they never held it:
 * then it was never committed, and no leader can commit it with what this node acknowledged.
 *
 * Nothing is changed before everything is there: `waiting` leaves the directory as it was. Then a
 * new store is written beside the old one and renamed into its place.
 *
 * Why all other voters, and not just a majority: with five nodes, a leader that this node cannot reach may still
 * count what this node acknowledged, and commit the entry with a node that has just said "never held".
 *
 * A store with one bad table is fetched again as a whole, so two nodes with bad tables cannot repair each other.
 */
import { join } from 'node:path'
import type { Entry, LogIndex, Term } from '../raft/index.js'
import type { DamageReport, IndexRange, LogRemains, RepairSources } from './damage.js'
import { systemDisk, type Disk } from './disk.js'
import { writeFailure } from './failure.js'
import type { Files } from './files.js'
import { dataFiles, entryKey, raftKeys } from './keys.js'
import {
  chainAfter,
  chainStart,
  encodeAnchor,
  encodeEntry,
  encodeHardState,
  encodeIdentity,
  entryDigest,
  type Anchor,
  type ChainPoint,
} from './record.js'
import type { SnapshotInfo, SnapshotStore } from './snapshots/snapshot-store.js'

export type RepairOutcome =
  | {
      readonly kind: 'repaired'
      /** Entries fetched, and a lost tail that no other voter ever held. */
      readonly fetched: number
      readonly dropped: IndexRange | null
      readonly snapshot: SnapshotInfo | null
    }
  /** Nobody could help yet: the first entries still missing. */
  | { readonly kind: 'waiting'; readonly missing: IndexRange }

/** Throws what the sources throw, and STORE_FAILED or DISK_FULL when the new store fails. */
export async function repairStores(
  report: DamageReport,
  sources: RepairSources,
  disk: Disk = systemDisk,
): Promise<RepairOutcome> {
  const { remains, snapshots, identity } = report
  const closed = await closeLog({ remains, clusterId: identity.clusterId, snapshots, sources })
  if (closed.kind === 'waiting') return closed
  await rebuildStore({ report, log: closed.log, disk })
  const { fetched, dropped, snapshot } = closed
  return { kind: 'repaired', fetched, dropped, snapshot }
}

/** A log without a hole. */
export interface ClosedLog {
  readonly anchor: Anchor
  readonly entries: readonly Entry[]
  readonly end: ChainPoint
}

type ClosingOutcome =
  | {
      readonly kind: 'closed'
      readonly log: ClosedLog
      /** Count of entries that came from peers. */
      readonly fetched: number
      readonly dropped: IndexRange | null
      /** The snapshot from a peer that covered what no peer had as entries. */
      readonly snapshot: SnapshotInfo | null
    }
  | { readonly kind: 'waiting'; readonly missing: IndexRange }

/** Puts a damaged log together again from what is left of it and what peers give. */
export async function closeLog(options: {
  readonly remains: LogRemains
  readonly clusterId: string
  readonly snapshots: SnapshotStore
  readonly sources: RepairSources
}): Promise<ClosingOutcome> {
  const { remains, clusterId, snapshots, sources } = options
  let anchor = firstAnchor(remains, snapshots.latest(), clusterId)
  let snapshot: SnapshotInfo | null = null
  // Ends: the anchor rises with each turn.
  for (;;) {
    const walk = new Walk(remains, anchor, sources)
    const missing = await walk.run()
    if (missing === null) {
      return { kind: 'closed', log: walk.log(), fetched: walk.fetched, dropped: null, snapshot }
    }
    const own = covering(snapshots.latest(), missing.from)
    const covered =
      own ?? covering(await sources.snapshot(missing.from as LogIndex, snapshots), missing.from)
    if (covered !== null) {
      if (own === null) snapshot = covered
      anchor = anchorAt(covered)
      continue
    }
    if (await mayDrop(missing, remains, sources)) {
      return { kind: 'closed', log: walk.log(), fetched: walk.fetched, dropped: missing, snapshot }
    }
    return { kind: 'waiting', missing }
  }
}

/**
 * The lowest point to go on from: the log's own anchor as long as a sound snapshot stands behind
 * it, else what the newest snapshot covers, else the beginning of all.
 */
function firstAnchor(
  { anchor }: LogRemains,
  newest: SnapshotInfo | null,
  clusterId: string,
): Anchor {
  if (anchor !== null && anchor.index <= (newest?.index ?? 0)) return anchor
  if (newest !== null) return anchorAt(newest)
  return { index: 0, term: 0, chain: chainStart(clusterId), snapshot: null }
}

function anchorAt(info: SnapshotInfo): Anchor {
  const { index, term, digest } = info
  return { index, term, chain: Buffer.from(info.chain, 'hex'), snapshot: { index, digest } }
}

function covering(snapshot: SnapshotInfo | null, index: number): SnapshotInfo | null {
  return snapshot !== null && snapshot.index >= index ? snapshot : null
}

/** Only a tail of a log that is certain before it, and nothing that was known as committed here. */
async function mayDrop(
  missing: IndexRange,
  { end, commit, isTailOnly }: LogRemains,
  sources: RepairSources,
): Promise<boolean> {
  if (!isTailOnly || missing.to !== end.index || missing.from <= commit) return false
  // The term is known of the very last entry only.
  const term = missing.from === end.index ? (end.term as Term) : null
  return sources.neverHeld(missing.from as LogIndex, term)
}

/** From an anchor to the end, taking what is sound and filling what is not. */
class Walk {
  readonly #remains: LogRemains
  readonly #anchor: Anchor
  readonly #sources: RepairSources
  #entries: Entry[] = []
  /** The position after the anchor and after each entry. */
  #points: ChainPoint[]
  fetched = 0

  constructor(remains: LogRemains, anchor: Anchor, sources: RepairSources) {
    this.#remains = remains
    this.#anchor = anchor
    this.#sources = sources
    this.#points = [anchor]
  }

  log(): ClosedLog {
    const { index, term, chain } = this.#at
    return { anchor: this.#anchor, entries: this.#entries, end: { index, term, chain } }
  }

  /** Null when the log is closed; else what nobody could give. */
  async run(): Promise<IndexRange | null> {
    const { end } = this.#remains
    while (this.#at.index < end.index) {
      if (this.#takeOwn()) continue
      const hole = this.#hole()
      if (await this.#fill(hole)) continue
      // What lies before the hole may be of another log than the lost end: its batches, lost with
      // the end, could have replaced it. Only what is committed is certain.
      const certain = Math.max(this.#remains.commit, this.#anchor.index)
      const from = certain + 1
      if (from >= hole.from || !(await this.#fill({ from, to: end.index }))) return hole
    }
    return null
  }

  get #at(): ChainPoint {
    return this.#points.at(-1) ?? this.#anchor
  }

  #takeOwn(): boolean {
    const own = this.#remains.entries.get(this.#at.index + 1)
    if (own === undefined) return false
    const next = this.#after(this.#at, own.entry)
    if (next?.chain.equals(own.chain) !== true || !this.#fitsEnd(next)) return false
    this.#push(own.entry, next)
    return true
  }

  /** From the next position up to the next entry that is sound in itself, or to the end. */
  #hole(): IndexRange {
    const { end, entries } = this.#remains
    const from = this.#at.index + 1
    let to = from
    while (to < end.index && !entries.has(to + 1)) to += 1
    return { from, to }
  }

  async #fill({ from, to }: IndexRange): Promise<boolean> {
    if (await this.#fillOnto(from, to)) return true
    const { end } = this.#remains
    return to < end.index && (await this.#fillOnto(from, end.index))
  }

  async #fillOnto(from: number, to: number): Promise<boolean> {
    const before = this.#points[from - 1 - this.#anchor.index]
    if (before === undefined) return false
    const answers: (readonly Entry[])[] = []
    for await (const answer of this.#sources.entries(from as LogIndex, to as LogIndex)) {
      answers.push(answer)
      for (const entries of [answer, merged([answer, ...answers]), merged(answers)]) {
        const points = this.#pointsOf(before, entries)
        const last = points?.at(-1)
        if (points === null || last?.index !== to || !this.#closes(last)) continue
        const kept = from - 1 - this.#anchor.index
        this.#entries = [...this.#entries.slice(0, kept), ...entries]
        this.#points = [...this.#points.slice(0, kept + 1), ...points]
        this.fetched += entries.length
        return true
      }
    }
    return false
  }

  #pointsOf(before: ChainPoint, entries: readonly Entry[]): readonly ChainPoint[] | null {
    const points: ChainPoint[] = []
    let at = before
    for (const entry of entries) {
      const next = entry.index === at.index + 1 ? this.#after(at, entry) : null
      if (next === null) return null
      points.push(next)
      at = next
    }
    return points
  }

  /** Null when the term is impossible there. */
  #after(at: ChainPoint, entry: Entry): ChainPoint | null {
    if (entry.term < at.term || entry.term > this.#remains.term) return null
    const chain = chainAfter(at.chain, entryDigest(entry))
    return { index: entry.index, term: entry.term, chain }
  }

  /** The chain goes on from here with the entry after it, or ends here as it should. */
  #closes(point: ChainPoint): boolean {
    if (point.index === this.#remains.end.index) return this.#fitsEnd(point)
    const next = this.#remains.entries.get(point.index + 1)
    return next !== undefined && chainAfter(point.chain, next.digest).equals(next.chain)
  }

  #fitsEnd(point: ChainPoint): boolean {
    const { end } = this.#remains
    if (point.index !== end.index) return true
    return point.term === end.term && point.chain.equals(end.chain)
  }

  #push(entry: Entry, point: ChainPoint): void {
    this.#entries.push(entry)
    this.#points.push(point)
  }
}

/** Of each index the first that any answer has: peers may have different damage of their own. */
function merged(answers: readonly (readonly Entry[])[]): readonly Entry[] {
  const byIndex = new Map<number, Entry>()
  for (const entry of answers.flat()) {
    if (!byIndex.has(entry.index)) byIndex.set(entry.index, entry)
  }
  return [...byIndex.values()].sort((a, b) => a.index - b.index)
}

const names = {
  /** Being written. */
  building: `${dataFiles.raft}.building`,
  /** Whole and synced; from here on the repair is decided. */
  repaired: `${dataFiles.raft}.repaired`,
  /** The store as it was found, kept as evidence until the next repair. */
  damaged: `${dataFiles.raft}.damaged`,
} as const

/** Bytes of one write while the new store is filled. */
const batchBytes = 4 * 1024 * 1024

/**
 * Writes a repaired Raft store beside the damaged one and puts it in its place. Its generation is one above the
 * guard's, which reads as: a batch whose guard record is still to come. So the guard need not change, and an
 * interruption anywhere leaves the old store or the new.
 */
async function rebuildStore(options: {
  readonly report: DamageReport
  readonly log: ClosedLog
  readonly disk: Disk
}): Promise<void> {
  const { report, log, disk } = options
  const { files } = disk
  const building = join(report.directory, names.building)
  try {
    await removeDamagedSnapshots(report, files)
    await files.remove(building)
    await fill(building, report, log, disk)
    await files.rename(building, join(report.directory, names.repaired))
    await files.syncDirectory(report.directory)
    await finishRebuild(report.directory, files)
  } catch (thrown) {
    throw writeFailure(building, thrown)
  }
}

/** Goes on with a repair that was decided and interrupted; drops one that was not. */
export async function finishRebuild(directory: string, files: Files): Promise<void> {
  const found = await files.list(directory)
  if (found.includes(names.building)) await files.remove(join(directory, names.building))
  if (!found.includes(names.repaired)) return
  const store = join(directory, dataFiles.raft)
  if (found.includes(dataFiles.raft)) {
    await files.remove(join(directory, names.damaged))
    await files.rename(store, join(directory, names.damaged))
  }
  await files.rename(join(directory, names.repaired), store)
  await files.syncDirectory(directory)
}

/** Where a fetched one took the name, it stays. */
async function removeDamagedSnapshots(report: DamageReport, files: Files): Promise<void> {
  const directory = join(report.directory, dataFiles.snapshots)
  for (const { file } of report.damages) {
    const name = file.startsWith(directory) ? /(\d+)\.snapshot$/.exec(file) : null
    if (name !== null && report.snapshots.info(Number(name[1])) === null) await files.remove(file)
  }
}

async function fill(path: string, report: DamageReport, log: ClosedLog, disk: Disk): Promise<void> {
  const { remains, guard, identity } = report
  const { anchor, entries, end } = log
  // A snapshot of a later term is news of that term, and no vote was given in it.
  const isNews = end.term > remains.term
  const db = await disk.openLevel(path, { createIfMissing: true })
  try {
    let chain: Uint8Array = anchor.chain
    let batch: { type: 'put'; key: Buffer; value: Buffer }[] = []
    let bytes = 0
    for (const entry of entries) {
      const encoded = encodeEntry(entry, chain)
      chain = encoded.chain
      batch.push({ type: 'put', key: entryKey(entry.index), value: encoded.value })
      bytes += encoded.value.length
      if (bytes < batchBytes) continue
      await db.batch(batch, { sync: true })
      batch = []
      bytes = 0
    }
    const hardState = encodeHardState({
      generation: guard.generation + 1,
      term: isNews ? end.term : remains.term,
      votedFor: isNews ? null : remains.votedFor,
      commit: Math.min(end.index, Math.max(remains.commit, anchor.index)),
      firstIndex: anchor.index + 1,
      lastIndex: end.index,
      lastTerm: end.term,
      lastChain: end.chain,
    })
    await db.batch(
      [
        ...batch,
        { type: 'put', key: raftKeys.identity, value: encodeIdentity(identity) },
        { type: 'put', key: raftKeys.anchor, value: encodeAnchor(anchor) },
        { type: 'put', key: raftKeys.hardState, value: hardState },
      ],
      { sync: true },
    )
  } finally {
    await db.close()
  }
  // LevelDB syncs its own files, not the name of its folder.
  await disk.files.syncDirectory(path)
}
