/**
 * The log of one node from its anchor on, and what of it is durable. Old applied entries are released from memory,
 * and read from the disk when a peer needs them.
 *
 * The anchor is the position before the first entry that is kept (chapter 5): its index and term
 * are known, as an append that follows it must be checked; before it nothing is known. At and below
 * the anchor everything is committed, applied here, and covered by a snapshot.
 */
import { invariant } from '../base/invariant.js'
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
 * Share of an entry in a message limit. 32 bytes stand for index, term, kind and framing, so that
 * many tiny entries do not outgrow the limit of the transport.
 */
export function entryBytes(entry: Entry): number {
  return entry.payload.length + 32
}

/** Reading from the disk blocks the node, so a message carries no more released entries than this. */
const readAtOnce = 512

export class Log {
  readonly unstable: Unstable
  private position: LogAnchor
  /** Entries up to here are not in memory; never below the anchor. */
  private released: LogIndex
  /** The entries after `released`. */
  private entries: Entry[] = []
  /** The configuration entries after the anchor. They are never released. */
  private configurations: Entry[] = []
  /** Of each entry after the anchor: payload bytes from the beginning of the process up to and with it. */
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

  /** Of the first entry that is kept, or that will be. */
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

  /** Null beyond the end, and before the anchor, where it is not known any more. */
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

  /** The last configuration entry at or below `index`, if it lies after the anchor. */
  configurationUpTo(index: LogIndex): Entry | undefined {
    return this.configurations.findLast((entry) => entry.index <= index)
  }

  /** False before the anchor: what is not known proves nothing. */
  matches(position: LogPosition): boolean {
    return this.termAt(position.index) === position.term
  }

  /** Is a log with this end at least as up to date as this one? (3.6.1: term first, then length) */
  isUpToDate(end: { readonly lastIndex: LogIndex; readonly lastTerm: Term }): boolean {
    if (end.lastTerm !== this.lastTerm) return end.lastTerm > this.lastTerm
    return end.lastIndex >= this.lastIndex
  }

  /** Entries from `first` to `last`, both included; none of them is released. */
  range(first: LogIndex, last: LogIndex): Entry[] {
    this.checkKept(first)
    invariant(!this.isReleased(first), 'entries that are not applied are in memory', { first })
    return this.entries.slice(first - this.released - 1, last - this.released)
  }

  /** From `first` on as many as fit into `bytesMax`, but at least one when there is one. */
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

  /** Keeps between one and two times `bytesHeld` of the entries up to `applied` in memory. */
  release(applied: LogIndex, bytesHeld: number): void {
    if (this.readEntry === undefined) return
    if (this.payloadBytes(this.released, applied) <= 2 * bytesHeld) return
    let to = applied
    while (this.payloadBytes(logIndex(to - 1), applied) <= bytesHeld) to = logIndex(to - 1)
    this.releaseTo(to)
  }

  /** Payload bytes of the entries after `after` up to and with `last`; both are kept positions. */
  payloadBytes(after: LogIndex, last: LogIndex): number {
    return last <= after ? 0 : this.bytesTo(last) - this.bytesTo(after)
  }

  /**
   * The last position at or below `index` whose term is at most `maxTerm`: the back-tracking step
   * of both sides (3.5). It skips a whole term at once. Null when it lies before the anchor.
   */
  lastWithTermAtMost(index: LogIndex, maxTerm: Term): LogPosition | null {
    return this.runs.lastWithTermAtMost(logIndex(Math.min(index, this.lastIndex)), maxTerm)
  }

  append(entries: readonly Entry[]): void {
    for (const entry of entries) this.push(entry)
  }

  /** Removes everything after `index`. The caller has made sure that none of it is committed. */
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

  /**
   * Drops the entries up to and with `to`, which becomes the anchor. They are durable, so no write
   * that is still to come needs them.
   */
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
   * Drops everything; the log restarts after a snapshot. `commonIndex`: up to here the old log and
   * the snapshot's history are the same, so what the disk holds of it stays true.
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
  /** Last index that this write and all before it make durable. */
  lastIndex: LogIndex
}

/**
 * What the disk knows of the log. Three marks, each at or above the one before: durable (a completion has come),
 * handed (given to the writer), and the end of the log itself.
 *
 * A truncation lowers every mark and the end of every write in flight at once. So a late completion cannot vouch
 * for entries that were cut off after its write was issued, even when the same entries have come back at the same
 * indexes since.
 */
class Unstable {
  durableIndex: LogIndex
  private handedIndex: LogIndex
  /** Lowest truncation since the last write, null when none has touched what was handed out. */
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
   * The log was dropped and restarts after `anchorIndex`; only what old and new history share, up
   * to `commonIndex`, keeps its marks. So a write of the old log that completes late vouches for
   * nothing, and the anchor itself is durable when the write that drops the old log is.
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

  /** What the next write must hold: remove all after `truncateAfter`, then write from `first`. */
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

  /** The writer is one FIFO: a completion covers all writes before it; a late one says nothing. */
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

  /** When the oldest write without completion was issued; null when the disk owes nothing. */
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

/**
 * Where each term of a log begins: the log's outline, small however long the log is. The first run begins at the
 * log's anchor; what lies before is not known any more.
 */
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

  /** Does not change afterwards, and costs nothing while the terms stay the same. */
  list(): readonly TermRun[] {
    this.shown ??= [...this.runs]
    return this.shown
  }

  push(index: LogIndex, entryTerm: Term): void {
    if (this.runs.at(-1)?.term === entryTerm) return
    this.runs.push({ term: entryTerm, first: index })
    this.shown = null
  }

  /** `index` is not before the anchor. */
  truncateAfter(index: LogIndex): void {
    let last = this.runs.at(-1)
    while (last !== undefined && last.first > index) {
      this.runs.pop()
      this.shown = null
      last = this.runs.at(-1)
    }
  }

  /** The log begins after `anchor`, a position that is in it. */
  purge(anchor: LogAnchor): void {
    const later = this.runs.findIndex((run) => run.first > anchor.index)
    this.runs.splice(0, later < 0 ? this.runs.length : later, {
      term: anchor.term,
      first: anchor.index,
    })
    this.shown = null
  }

  /** Nothing but the anchor is left. */
  reset(anchor: LogAnchor): void {
    this.runs.splice(0, this.runs.length, { term: anchor.term, first: anchor.index })
    this.shown = null
  }

  /** Binary search; null when every such position lies before the anchor. */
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
