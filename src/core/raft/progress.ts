/**
 * The leader's view of one peer's log. A peer is in one of three states:
 *
 * - probe: the leader searches for the point where the logs match, with one append in flight at a time.
 * - replicate: the logs match, and appends are pipelined within a window.
 * - snapshot: the entries that the peer needs are compacted. Appends pause until it reports a match (chapter 5).
 *
 * Invariant: matchIndex < nextIndex. The entries between them are in flight.
 */
import { invariant } from '../../base/invariant.js'
import { logIndex, type LogIndex, type SnapshotMeta } from './types.js'

type ProgressState =
  /** `awaiting`: a probe was sent. The next one waits for its reply or for a heartbeat reply. */
  | { readonly kind: 'probe'; readonly awaiting: boolean }
  /** `nudge`: an append may have been lost, so the next one is sent even if it is empty. */
  | { readonly kind: 'replicate'; readonly nudge: boolean }
  | SnapshotState

interface SnapshotState {
  readonly kind: 'snapshot'
  /**
   * The snapshot being transferred, which pins the log after it. The same snapshot is offered again, also in later
   * sessions, so that newer snapshots do not restart a long transfer. If null, the next offer picks the latest.
   */
  readonly pending: {
    readonly snapshot: SnapshotMeta
    /** The tick of the first offer, or of the transfer's last progress. */
    readonly sinceTicks: number
    readonly servedBytes: number
  } | null
  readonly offeredAtTicks: number
  readonly offerDue: boolean
}

/**
 * A peer checks a snapshot after its last byte, which takes minutes for a large one. That counts as progress, down to
 * this speed. Otherwise a busy leader would offer a newer snapshot during every check.
 */
const checkedBytesPerTick = 32 * 1024

export class Progress {
  matchIndex: LogIndex = logIndex(0)
  nextIndex: LogIndex
  /** Replies from an older session are ignored, because the peer may have restarted with another disk. */
  session: number
  /** Tick of the last reply in this session. */
  lastReplyAtTicks: number
  /** The highest commit index sent in an append. It avoids sending an empty append for every commit. */
  sentCommit: LogIndex = logIndex(0)
  readonly inflights: Inflights
  private state: ProgressState = { kind: 'probe', awaiting: false }

  constructor(
    start: { readonly nextIndex: LogIndex; readonly session: number; readonly nowTicks: number },
    window: Window,
  ) {
    this.nextIndex = start.nextIndex
    this.session = start.session
    this.lastReplyAtTicks = start.nowTicks
    this.inflights = new Inflights(window)
  }

  get kind(): 'probe' | 'replicate' | 'snapshot' {
    return this.state.kind
  }

  get offerDue(): boolean {
    return this.state.kind === 'snapshot' && this.state.offerDue
  }

  /** The index after which the log is kept for this peer's snapshot transfer, or null if there is no transfer. */
  get pin(): { readonly index: LogIndex; readonly sinceTicks: number } | null {
    if (this.state.kind !== 'snapshot' || this.state.pending === null) return null
    const { snapshot, sinceTicks, servedBytes } = this.state.pending
    const checkTicks = Math.floor(servedBytes / checkedBytesPerTick)
    return { index: snapshot.index, sinceTicks: sinceTicks + checkTicks }
  }

  wantsAppend(lastIndex: LogIndex, commit: LogIndex): boolean {
    if (this.state.kind === 'probe') return !this.state.awaiting
    if (this.state.kind === 'snapshot') return false
    if (this.state.nudge) return true
    if (this.nextIndex <= lastIndex && !this.inflights.isFull()) return true
    return this.sentCommit < commit && this.sentCommit < this.nextIndex - 1
  }

  /** Reports whether the next append may carry entries. An empty append is allowed even with a full window. */
  hasRoom(): boolean {
    return this.state.kind === 'probe' || !this.inflights.isFull()
  }

  sent(append: {
    readonly lastIndex: LogIndex
    readonly bytes: number
    readonly commit: LogIndex
  }): void {
    invariant(this.state.kind !== 'snapshot', 'no append goes to a peer that needs a snapshot')
    // The follower commits no further than the last entry of the append.
    this.sentCommit = logIndex(Math.max(this.sentCommit, Math.min(append.commit, append.lastIndex)))
    if (this.state.kind === 'probe') {
      this.state = { kind: 'probe', awaiting: true }
      return
    }
    this.state = { kind: 'replicate', nudge: false }
    if (append.lastIndex >= this.nextIndex) {
      this.inflights.add(append.lastIndex, append.bytes)
      this.nextIndex = logIndex(append.lastIndex + 1)
    }
  }

  /**
   * Records that the logs match up to `index`. A match at or after the leader's `anchorIndex` ends the snapshot state,
   * whichever snapshot the peer installed.
   */
  matched(index: LogIndex, anchorIndex: LogIndex): void {
    const grown = index > this.matchIndex
    if (grown) this.matchIndex = index
    if (this.nextIndex <= this.matchIndex) this.nextIndex = logIndex(this.matchIndex + 1)
    if (this.state.kind === 'replicate') {
      this.inflights.freeTo(index)
    } else if (this.state.kind === 'probe' || this.matchIndex >= anchorIndex) {
      this.nextIndex = logIndex(this.matchIndex + 1)
      this.inflights.clear()
      this.state = { kind: 'replicate', nudge: false }
    } else if (grown && this.state.pending === null) {
      // The peer installed a snapshot, but the entries after it are already compacted. Offer the latest one.
      this.state = { ...this.state, offerDue: true }
    }
    this.check()
  }

  /**
   * Handles the rejection of the append after `rejectedIndex`. `fitIndex` is where the logs may match. Returns false
   * for a late or duplicate reply, which changes nothing.
   */
  rejected(rejectedIndex: LogIndex, fitIndex: LogIndex): boolean {
    if (rejectedIndex <= this.matchIndex || this.state.kind === 'snapshot') return false
    if (this.state.kind === 'probe') {
      if (rejectedIndex !== this.nextIndex - 1) return false
      this.nextIndex = logIndex(
        Math.max(Math.min(rejectedIndex, fitIndex + 1), this.matchIndex + 1),
      )
    } else {
      this.nextIndex = logIndex(this.matchIndex + 1)
      this.inflights.clear()
    }
    this.state = { kind: 'probe', awaiting: false }
    this.sentCommit = logIndex(0)
    this.check()
    return true
  }

  /**
   * Uses a heartbeat reply to retry what may be lost: a probe, the last appends (found by an empty append), or a
   * snapshot offer older than `offerAgainTicks`, whose transfer may also have failed.
   */
  heartbeatAnswered(nowTicks: number, offerAgainTicks: number): void {
    switch (this.state.kind) {
      case 'probe':
        this.state = { kind: 'probe', awaiting: false }
        return
      case 'replicate':
        if (this.matchIndex < this.nextIndex - 1) this.state = { kind: 'replicate', nudge: true }
        return
      case 'snapshot':
        if (nowTicks - this.state.offeredAtTicks > offerAgainTicks) {
          this.state = { ...this.state, offerDue: true }
        }
    }
  }

  /** Enters the snapshot state, because the entry before `nextIndex` is compacted. */
  needSnapshot(nowTicks: number): void {
    this.inflights.clear()
    this.sentCommit = logIndex(0)
    this.state = { kind: 'snapshot', pending: null, offeredAtTicks: nowTicks, offerDue: true }
  }

  /** Records an offer and returns its snapshot: the one already being transferred, or else `latest`. */
  offer(latest: SnapshotMeta, nowTicks: number): SnapshotMeta {
    invariant(this.state.kind === 'snapshot', 'a snapshot is offered to a peer that needs one')
    const pending = this.state.pending ?? { snapshot: latest, sinceTicks: nowTicks, servedBytes: 0 }
    this.state = { kind: 'snapshot', pending, offeredAtTicks: nowTicks, offerDue: false }
    return pending.snapshot
  }

  /** Records the progress of a snapshot transfer. Bytes that the peer fetches again do not count. */
  fed({ index, bytes }: { readonly index: LogIndex; readonly bytes: number }, now: number): void {
    if (this.state.kind !== 'snapshot' || this.state.pending === null) return
    const { pending } = this.state
    if (pending.snapshot.index !== index || bytes <= pending.servedBytes) return
    this.state = { ...this.state, pending: { ...pending, sinceTicks: now, servedBytes: bytes } }
  }

  /** Stops keeping the log for the transfer. The next offer uses the latest snapshot. */
  unpin(): void {
    if (this.state.kind === 'snapshot') this.state = { ...this.state, pending: null }
  }

  /**
   * Starts a session for a new stream. The peer may have lost its disk, so earlier replies no longer count.
   *
   * Probing resumes at the last match, or continues where it was, since a peer that has not replied yet may still have
   * everything. If that is too far, the rejection's hint leads back.
   *
   * A peer in the snapshot state is offered the same snapshot at once and keeps its pin. Otherwise a flapping link
   * would restart the transfer each time. A peer that no longer needs the snapshot replies with a match.
   */
  startSession(session: number): void {
    this.session = session
    if (this.state.kind === 'replicate') this.nextIndex = logIndex(this.matchIndex + 1)
    this.matchIndex = logIndex(0)
    this.sentCommit = logIndex(0)
    this.inflights.clear()
    this.state =
      this.state.kind === 'snapshot'
        ? { ...this.state, offerDue: true }
        : { kind: 'probe', awaiting: false }
  }

  private check(): void {
    invariant(this.matchIndex < this.nextIndex, 'matchIndex stays below nextIndex', {
      matchIndex: this.matchIndex,
      nextIndex: this.nextIndex,
    })
  }
}

interface Inflight {
  readonly lastIndex: LogIndex
  readonly bytes: number
}

interface Window {
  readonly inflightMessagesMax: number
  readonly inflightBytesMax: number
}

/** The window of unacknowledged appends to one peer, limited in messages and in bytes. */
export class Inflights {
  private readonly window: Window
  /** Ordered by lastIndex. Acknowledged appends are removed from the front. */
  private sent: Inflight[] = []
  bytes = 0

  constructor(window: Window) {
    this.window = window
  }

  get messages(): number {
    return this.sent.length
  }

  /** A message larger than the whole byte window can still be sent alone. */
  isFull(): boolean {
    return (
      this.sent.length >= this.window.inflightMessagesMax ||
      this.bytes >= this.window.inflightBytesMax
    )
  }

  add(lastIndex: LogIndex, bytes: number): void {
    this.sent.push({ lastIndex, bytes })
    this.bytes += bytes
  }

  freeTo(index: LogIndex): void {
    let freed = 0
    for (const message of this.sent) {
      if (message.lastIndex > index) break
      this.bytes -= message.bytes
      freed += 1
    }
    if (freed > 0) this.sent.splice(0, freed)
  }

  clear(): void {
    this.sent = []
    this.bytes = 0
  }
}
