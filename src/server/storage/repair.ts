/**
 * Repairs a damaged data directory without a leader, and without trusting any peer. If `examineStores` reports damage,
 * the node shows it in its status, serves its intact entries to peers, and neither votes nor leads. It calls
 * `repairStores` until the result is no longer `waiting`, and then opens the directory as usual.
 *
 * A peer's entries are accepted only if their hash chain connects to the next intact entry, or to the end recorded in
 * the guard. So nodes with different damage can repair each other, and a peer with a different log repairs nothing.
 * Entries that peers have compacted come as a snapshot. A lost tail may be dropped if all other voters confirm that
 * they never held it. It was then never committed, and no leader can commit it with this node's acknowledgement.
 *
 * A majority would not be enough for that. With five nodes, a leader that this node cannot reach may still count this
 * node's acknowledgement, and commit the entry with a node that has just said "never held".
 *
 * Nothing is changed until all data is available, so `waiting` leaves the directory as it was. A new store is then
 * written beside the old one and renamed into place.
 *
 * A store with one bad table is fetched again as a whole, so two nodes with bad tables cannot repair each other.
 */
import { join } from 'node:path'
import type { Entry, LogIndex, Term } from '../../core/raft/index.js'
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
      /** The number of entries fetched. `dropped` is a lost tail that no other voter ever held. */
      readonly fetched: number
      readonly dropped: IndexRange | null
      readonly snapshot: SnapshotInfo | null
    }
  /** No peer could help yet. `missing` is the first range that is still missing. */
  | { readonly kind: 'waiting'; readonly missing: IndexRange }

/** Passes on errors from the sources, and throws STORE_FAILED or DISK_FULL if the new store cannot be written. */
export async function repairStores(
  report: DamageReport,
  sources: RepairSources,
  disk: Disk = systemDisk,
): Promise<RepairOutcome> {
  const { remains, snapshots, identity } = report
  const closed = await reassembleLog({ remains, clusterId: identity.clusterId, snapshots, sources })
  if (closed.kind === 'waiting') return closed
  await rebuildStore({ report, log: closed.log, disk })
  const { fetched, dropped, snapshot } = closed
  return { kind: 'repaired', fetched, dropped, snapshot }
}

export interface ReassembledLog {
  readonly anchor: Anchor
  readonly entries: readonly Entry[]
  readonly end: ChainPoint
}

type ReassemblyOutcome =
  | {
      readonly kind: 'closed'
      readonly log: ReassembledLog
      /** The number of entries that came from peers. */
      readonly fetched: number
      readonly dropped: IndexRange | null
      /** A peer's snapshot that covers entries which no peer had. */
      readonly snapshot: SnapshotInfo | null
    }
  | { readonly kind: 'waiting'; readonly missing: IndexRange }

/** Reassembles a damaged log from its intact parts and from peers. */
export async function reassembleLog(options: {
  readonly remains: LogRemains
  readonly clusterId: string
  readonly snapshots: SnapshotStore
  readonly sources: RepairSources
}): Promise<ReassemblyOutcome> {
  const { remains, clusterId, snapshots, sources } = options
  let anchor = firstAnchor(remains, snapshots.latest(), clusterId)
  let snapshot: SnapshotInfo | null = null
  // The loop terminates because the anchor rises with each iteration.
  for (;;) {
    const walk = new LogWalk(remains, anchor, sources)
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
 * Returns the lowest usable starting point: the log's own anchor if an intact snapshot covers it, otherwise the newest
 * snapshot, otherwise the start of the log.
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

/** Only an uncommitted tail may be dropped, and only if the rest of the log is intact. */
async function mayDrop(
  missing: IndexRange,
  { end, commit, isTailOnly }: LogRemains,
  sources: RepairSources,
): Promise<boolean> {
  if (!isTailOnly || missing.to !== end.index || missing.from <= commit) return false
  // Only the term of the very last entry is known.
  const term = missing.from === end.index ? (end.term as Term) : null
  return sources.neverHeld(missing.from as LogIndex, term)
}

/** Walks from an anchor to the log's end, keeping the intact entries and fetching the others. */
class LogWalk {
  readonly #remains: LogRemains
  readonly #anchor: Anchor
  readonly #sources: RepairSources
  #entries: Entry[] = []
  /** The chain points of the anchor and of each entry. */
  #points: ChainPoint[]
  fetched = 0

  constructor(remains: LogRemains, anchor: Anchor, sources: RepairSources) {
    this.#remains = remains
    this.#anchor = anchor
    this.#sources = sources
    this.#points = [anchor]
  }

  log(): ReassembledLog {
    const { index, term, chain } = this.#at
    return { anchor: this.#anchor, entries: this.#entries, end: { index, term, chain } }
  }

  /** Returns null if the log is complete, and otherwise the range that no peer could supply. */
  async run(): Promise<IndexRange | null> {
    const { end } = this.#remains
    while (this.#at.index < end.index) {
      if (this.#takeOwn()) continue
      const hole = this.#hole()
      if (await this.#fill(hole)) continue
      // The entries before the hole may be stale, because the lost batches could have overwritten them. Only committed
      // entries are certain, so fetch everything after those.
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

  /** Returns the range from the next index up to the next intact entry, or to the end. */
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

  /** Returns the chain point after this entry, or null if its term is impossible at this position. */
  #after(at: ChainPoint, entry: Entry): ChainPoint | null {
    if (entry.term < at.term || entry.term > this.#remains.term) return null
    const chain = chainAfter(at.chain, entryDigest(entry))
    return { index: entry.index, term: entry.term, chain }
  }

  /** Returns true if the chain continues from this point with the next intact entry, or ends here as recorded. */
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

/** Takes each index from the first response that has it, because peers may be damaged in different places. */
function merged(answers: readonly (readonly Entry[])[]): readonly Entry[] {
  const byIndex = new Map<number, Entry>()
  for (const entry of answers.flat()) {
    if (!byIndex.has(entry.index)) byIndex.set(entry.index, entry)
  }
  return [...byIndex.values()].sort((a, b) => a.index - b.index)
}

const names = {
  /** The new store while it is being written. */
  building: `${dataFiles.raft}.building`,
  /** The new store once it is complete and synced. This rename commits the repair. */
  repaired: `${dataFiles.raft}.repaired`,
  /** The damaged store, kept as evidence until the next repair. */
  damaged: `${dataFiles.raft}.damaged`,
} as const

/** The size of one batch while the new store is written. */
const batchBytes = 4 * 1024 * 1024

/**
 * Writes a repaired Raft store beside the damaged one, and renames it into place. Its generation is one above the
 * guard's, like a batch whose guard record is not written yet. So the guard need not change, and an interruption at any
 * point leaves either the old store or the new one.
 */
async function rebuildStore(options: {
  readonly report: DamageReport
  readonly log: ReassembledLog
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

/** Completes an interrupted repair that was committed, and discards one that was not. */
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

/** Removes the damaged snapshot files, except any that a fetched snapshot has since replaced. */
async function removeDamagedSnapshots(report: DamageReport, files: Files): Promise<void> {
  const directory = join(report.directory, dataFiles.snapshots)
  for (const { file } of report.damages) {
    const name = file.startsWith(directory) ? /(\d+)\.snapshot$/.exec(file) : null
    const isStillDamaged = name !== null && report.snapshots.info(Number(name[1])) === null
    if (isStillDamaged || file.endsWith('.increment')) await files.remove(file)
  }
}

async function fill(
  path: string,
  report: DamageReport,
  log: ReassembledLog,
  disk: Disk,
): Promise<void> {
  const { remains, guard, identity } = report
  const { anchor, entries, end } = log
  // A snapshot from a later term moves this node to that term, in which it has not voted.
  const isLaterTerm = end.term > remains.term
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
      term: isLaterTerm ? end.term : remains.term,
      votedFor: isLaterTerm ? null : remains.votedFor,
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
  // LevelDB syncs its files, but not their folder.
  await disk.files.syncDirectory(path)
}
