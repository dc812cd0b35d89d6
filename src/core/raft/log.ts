/**
 * One node's log, and how much of it is durable. Old applied entries are released from memory and read from disk when a
 * peer needs them.
 *
 * The anchor is the last compacted position (chapter 5). Its index and term are kept for the consistency check of the
 * next append. Everything up to the anchor is committed, applied and covered by a snapshot.
 */
import { invariant } from '../../base/invariant.js'
import { origin } from './membership/configuration.js'
import {
  logIndex,
  type Entry,
  type LogAnchor,
  type LogIndex,
  type ReadEntry,
  type Term,
} from './types.js'

/**
 * The size of an entry for message limits. The 32 bytes cover index, term, kind and framing, so that many tiny entries
 * cannot exceed the transport's limit.
 */
export function entryBytes(entry: Entry): number {
  return entry.payload.length + 32
}

/** Disk reads block the node, so one message carries at most this many released entries. */
const readAtOnce = 512

export class Log {
  readonly unstable: Unstable
  private position: LogAnchor
  /** Entries up to this index are not in memory. It is never below the anchor. */
  private released: LogIndex
  /** The entries after `released`. */
  private entries: Entry[] = []
  /** The configuration entries after the anchor. They are never released. */
  private configurations: Entry[] = []
  /** For each entry after the anchor, the cumulative payload bytes up to and including it. */
  private bytesUpTo: number[] = []
  private bytesAtAnchor = 0
  private readonly runs: TermRuns
  private readonly readEntry: ReadEntry | undefined

  /** Without `readEntry` all entries stay in memory. */
  constructor(entries: readonly Entry[], anchor: LogAnchor = origin, readEntry?: ReadEntry) {
    this.position = { index: anchor.index, term: anchor.term }
    this.released = anchor.index
    this.readEntry = readEntry
    this.runs = new TermRuns(anchor)
    for (const entry of entries) this.push(entry)
    this.unstable = new Unstable(this.lastIndex)
  }

  get anchor(): LogAnchor {
    return this.position
  }

  /** Index of the first entry after the anchor. In an empty log, that entry does not exist yet. */
  get firstIndex(): LogIndex {
    return logIndex(this.position.index + 1)
  }

  get lastIndex(): LogIndex {
    return logIndex(this.released + this.entries.length)
  }

  get lastTerm(): Term {
    return this.runs.lastTerm
  }

  get durableIndex(): LogIndex {
    return this.unstable.durableIndex
  }

  /** Returns null for an index before the anchor or after the last entry. */
  termAt(index: LogIndex): Term | null {
    if (!this.isReleased(index)) return this.entries[index - this.released - 1]?.term ?? null
    return this.runs.lastWithTermAtMost(index, this.lastTerm)?.term ?? null
  }

  isReleased(index: LogIndex): boolean {
    return index <= this.released
  }

  entryAt(index: LogIndex): Entry {
    const entry = this.isReleased(index)
      ? this.read(index)
      : this.entries[index - this.released - 1]
    invariant(entry, 'an entry that is asked for is in the log', {
      index,
      first: this.firstIndex,
      last: this.lastIndex,
    })
    return entry
  }

  /** Returns the last configuration entry after the anchor and at or below `index`. */
  configurationUpTo(index: LogIndex): Entry | undefined {
    return this.configurations.findLast((entry) => entry.index <= index)
  }

  /** Returns false for a position before the anchor, whose term is unknown. */
  matches(position: LogPosition): boolean {
    return this.termAt(position.index) === position.term
  }

  /** Reports whether a log with this end is at least as up-to-date as this log (3.6.1). */
  isUpToDate(end: { readonly lastIndex: LogIndex; readonly lastTerm: Term }): boolean {
    if (end.lastTerm !== this.lastTerm) return end.lastTerm > this.lastTerm
    return end.lastIndex >= this.lastIndex
  }

  /** Returns the entries from `first` to `last` inclusive. They must be in memory. */
  range(first: LogIndex, last: LogIndex): Entry[] {
    this.checkKept(first)
    invariant(!this.isReleased(first), 'entries that are not applied are in memory', { first })
    return this.entries.slice(first - this.released - 1, last - this.released)
  }

  /** Returns as many entries from `first` as fit into `bytesMax`, but at least one if there is any. */
  rangeWithin(first: LogIndex, bytesMax: number): Entry[] {
    this.checkKept(first)
    const entries: Entry[] = []
    let bytes = 0
    for (let index = first; index <= this.lastIndex; index = logIndex(index + 1)) {
      if (this.isReleased(index) && entries.length === readAtOnce) break
      const entry = this.entryAt(index)
      bytes += entryBytes(entry)
      if (bytes > bytesMax && entries.length > 0) break
      entries.push(entry)
    }
    return entries
  }

  /** Releases applied entries from memory, keeping between one and two times `bytesKept` of them. */
  release(applied: LogIndex, bytesKept: number): void {
    if (this.readEntry === undefined) return
    if (this.payloadBytes(this.released, applied) <= 2 * bytesKept) return
    let to = applied
    while (this.payloadBytes(logIndex(to - 1), applied) <= bytesKept) to = logIndex(to - 1)
    this.releaseTo(to)
  }

  /** Returns the payload bytes in (`after`, `last`]. Neither index may be before the anchor. */
  payloadBytes(after: LogIndex, last: LogIndex): number {
    return last <= after ? 0 : this.bytesTo(last) - this.bytesTo(after)
  }

  /**
   * Returns the last position at or below `index` whose term is at most `maxTerm`, or null if it is before the anchor.
   * Leader and follower both use this to backtrack a whole term at a time (3.5).
   */
  lastWithTermAtMost(index: LogIndex, maxTerm: Term): LogPosition | null {
    return this.runs.lastWithTermAtMost(logIndex(Math.min(index, this.lastIndex)), maxTerm)
  }

  append(entries: readonly Entry[]): void {
    for (const entry of entries) this.push(entry)
  }

  /** Removes all entries after `index`. The caller ensures that none of them is committed. */
  truncateAfter(index: LogIndex): void {
    invariant(
      index >= this.released && index <= this.lastIndex,
      'a truncation lies within the log',
      { index, released: this.released, last: this.lastIndex },
    )
    this.entries.length = index - this.released
    this.bytesUpTo.length = index - this.position.index
    this.configurations = this.configurations.filter((entry) => entry.index <= index)
    this.runs.truncateAfter(index)
    this.unstable.truncateAfter(index)
  }

  /** Drops the entries up to and including `to`, the new anchor. They must be durable, so no later write needs them. */
  purge(to: LogIndex): void {
    if (to <= this.position.index) return
    const toTerm = this.termAt(to)
    invariant(toTerm !== null && to <= this.durableIndex, 'only what is durable is purged', {
      to,
      durableIndex: this.durableIndex,
      last: this.lastIndex,
    })
    this.bytesAtAnchor = this.bytesTo(to)
    this.releaseTo(to)
    this.bytesUpTo = this.bytesUpTo.slice(to - this.position.index)
    this.configurations = this.configurations.filter((entry) => entry.index > to)
    this.position = { index: to, term: toTerm }
    this.runs.purge(this.position)
  }

  /**
   * Drops the whole log, which restarts after a snapshot. The old log and the snapshot's history agree up to
   * `commonIndex`, so that much still counts as durable.
   */
  reset(anchor: LogAnchor, commonIndex: LogIndex): void {
    this.position = { index: anchor.index, term: anchor.term }
    this.released = anchor.index
    this.entries = []
    this.configurations = []
    this.bytesUpTo = []
    this.runs.reset(this.position)
    this.unstable.restartAfter(anchor.index, commonIndex)
  }

  termRuns(): readonly TermRun[] {
    return this.runs.list()
  }

  private push(entry: Entry): void {
    invariant(entry.index === this.lastIndex + 1, 'the log has no gap', {
      index: entry.index,
      lastIndex: this.lastIndex,
    })
    invariant(entry.term >= this.lastTerm, 'terms in the log never decrease', {
      index: entry.index,
      term: entry.term,
      lastTerm: this.lastTerm,
    })
    const bytesBefore = this.bytesUpTo.at(-1) ?? this.bytesAtAnchor
    this.entries.push(entry)
    if (entry.kind === 'configuration') this.configurations.push(entry)
    this.bytesUpTo.push(bytesBefore + entry.payload.length)
    this.runs.push(entry.index, entry.term)
  }

  private releaseTo(index: LogIndex): void {
    if (this.isReleased(index)) return
    this.entries = this.entries.slice(index - this.released)
    this.released = index
  }

  private read(index: LogIndex): Entry | undefined {
    const term = index > this.position.index ? this.termAt(index) : null
    return term === null ? undefined : this.readEntry?.(index, term)
  }

  private bytesTo(index: LogIndex): number {
    if (index === this.position.index) return this.bytesAtAnchor
    const bytes = this.bytesUpTo[index - this.firstIndex]
    invariant(bytes !== undefined, 'bytes are asked for of what is kept', {
      index,
      first: this.firstIndex,
      last: this.lastIndex,
    })
    return bytes
  }

  private checkKept(first: LogIndex): void {
    invariant(first > this.position.index, 'entries that are asked for are kept', {
      first,
      anchor: this.position.index,
    })
  }
}

interface WriteInFlight {
  readonly token: number
  readonly issuedAtTicks: number
  /** The last index that is durable once this write completes. */
  lastIndex: LogIndex
}

/**
 * Tracks how much of the log is on disk: durableIndex (write completed) <= handedIndex (passed to the writer) <= last
 * index.
 *
 * A truncation lowers both marks and the end of every write in flight. A late completion therefore cannot mark entries
 * as durable that were truncated after the write was issued, even if the same entries were appended again since.
 */
class Unstable {
  durableIndex: LogIndex
  private handedIndex: LogIndex
  /** The lowest truncation since the last write. Null if none affected entries already passed to the writer. */
  private truncatedAfter: LogIndex | null = null
  private readonly inFlight: WriteInFlight[] = []

  constructor(lastIndex: LogIndex) {
    this.durableIndex = lastIndex
    this.handedIndex = lastIndex
  }

  truncateAfter(index: LogIndex): void {
    if (index < this.handedIndex) {
      this.handedIndex = index
      this.truncatedAfter = index
    }
    if (index < this.durableIndex) this.durableIndex = index
    for (const write of this.inFlight) {
      if (index < write.lastIndex) write.lastIndex = index
    }
  }

  /**
   * Handles a log that was dropped and restarts after `anchorIndex`. Only the shared history up to `commonIndex` stays
   * durable, so a late completion for the old log adds nothing. The anchor becomes durable with the write that drops
   * the old log.
   */
  restartAfter(anchorIndex: LogIndex, commonIndex: LogIndex): void {
    this.truncatedAfter = null
    this.handedIndex = anchorIndex
    if (commonIndex < this.durableIndex) this.durableIndex = commonIndex
    for (const write of this.inFlight) {
      if (commonIndex < write.lastIndex) write.lastIndex = commonIndex
    }
  }

  hasWork(lastIndex: LogIndex): boolean {
    return this.truncatedAfter !== null || this.handedIndex < lastIndex
  }

  /** Returns the work of the next write: remove all entries after `truncateAfter`, then write from `first`. */
  take(lastIndex: LogIndex): {
    readonly truncateAfter: LogIndex | null
    readonly first: LogIndex
  } {
    const work = { truncateAfter: this.truncatedAfter, first: logIndex(this.handedIndex + 1) }
    this.truncatedAfter = null
    this.handedIndex = lastIndex
    return work
  }

  issued(token: number, issuedAtTicks: number): void {
    this.inFlight.push({ token, issuedAtTicks, lastIndex: this.handedIndex })
  }

  /** Writes complete in FIFO order, so a completion covers all earlier writes and a late one changes nothing. */
  completed(token: number): void {
    let write = this.inFlight[0]
    while (write !== undefined && write.token <= token) {
      if (write.lastIndex > this.durableIndex) this.durableIndex = write.lastIndex
      this.inFlight.shift()
      write = this.inFlight[0]
    }
    invariant(this.durableIndex <= this.handedIndex, 'only what was written can be durable', {
      durableIndex: this.durableIndex,
      handedIndex: this.handedIndex,
    })
  }

  /** Returns when the oldest outstanding write was issued, or null if there is none. */
  oldestIssuedAtTicks(): number | null {
    return this.inFlight[0]?.issuedAtTicks ?? null
  }
}

interface LogPosition {
  readonly index: LogIndex
  readonly term: Term
}

interface TermRun {
  readonly term: Term
  readonly first: LogIndex
}

/** The first index of each term, starting at the anchor. This stays small however long the log is. */
class TermRuns {
  /** Ascending in term and in first index; never empty. */
  private readonly runs: TermRun[] = []
  private shown: readonly TermRun[] | null = null

  constructor(anchor: LogAnchor) {
    this.reset(anchor)
  }

  get lastTerm(): Term {
    return (this.runs.at(-1) as TermRun).term
  }

  /** Returns an immutable copy, which is cached until the runs change. */
  list(): readonly TermRun[] {
    this.shown ??= [...this.runs]
    return this.shown
  }

  push(index: LogIndex, entryTerm: Term): void {
    if (this.runs.at(-1)?.term === entryTerm) return
    this.runs.push({ term: entryTerm, first: index })
    this.shown = null
  }

  /** `index` must not be before the anchor. */
  truncateAfter(index: LogIndex): void {
    let last = this.runs.at(-1)
    while (last !== undefined && last.first > index) {
      this.runs.pop()
      this.shown = null
      last = this.runs.at(-1)
    }
  }

  /** Drops the runs before `anchor`, which must be a position in the log. */
  purge(anchor: LogAnchor): void {
    const later = this.runs.findIndex((run) => run.first > anchor.index)
    this.runs.splice(0, later < 0 ? this.runs.length : later, {
      term: anchor.term,
      first: anchor.index,
    })
    this.shown = null
  }

  reset(anchor: LogAnchor): void {
    this.runs.splice(0, this.runs.length, { term: anchor.term, first: anchor.index })
    this.shown = null
  }

  /** Uses binary search. Returns null if the position is before the anchor. */
  lastWithTermAtMost(index: LogIndex, maxTerm: Term): LogPosition | null {
    let low = 0
    let high = this.runs.length
    while (low < high) {
      const middle = (low + high) >>> 1
      const run = this.runs[middle]
      if (run !== undefined && run.term <= maxTerm && run.first <= index) low = middle + 1
      else high = middle
    }
    const found = this.runs[low - 1]
    if (found === undefined) return null
    const next = this.runs[low]
    const end = next === undefined ? index : Math.min(index, next.first - 1)
    return { index: logIndex(end), term: found.term }
  }
}
