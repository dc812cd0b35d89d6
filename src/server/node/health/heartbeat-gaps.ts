/** Measures gaps between the leader's messages, for adaptive timeouts. They include pauses and network delay. */
import type { Message, NodeId } from '../../../core/raft/index.js'

const windowMs = 60_000
/** Observation time needed before the gaps are reported. */
const knownAfterMs = 5_000
/** A replaced leader that reappears had a one-off fault. After this many in a window, such gaps count as usual. */
const comebacksUsual = 3

interface LeaderMessage {
  readonly leader: NodeId
  readonly atMs: number
}

export class HeartbeatGaps {
  readonly #nowMs: () => number
  readonly #graceMs: () => number
  /** The highest term seen. */
  #term = 0
  #latest: LeaderMessage | null = null
  /** The last message of a leader that was replaced while silent. If it reappears, the election was premature. */
  #replaced: LeaderMessage | null = null
  #observedMs = 0
  #ledForMs = 0
  readonly #all = new WindowMax()
  readonly #usual = new WindowMax()
  #comebacksAtMs: readonly number[] = []

  /** `graceMs` returns the extra delay that was allowed for the current message, as in an idle cluster. */
  constructor(nowMs: () => number, graceMs: () => number) {
    this.#nowMs = nowMs
    this.#graceMs = graceMs
  }

  /** The longest recent gap between two messages of one leader; null until a leader was observed for long enough. */
  get gapMs(): number | null {
    return this.#observedMs < knownAfterMs ? null : this.#all.ms
  }

  /** Like `gapMs`, without the gaps of replaced leaders unless those keep occurring. */
  get usualGapMs(): number | null {
    return this.#observedMs + this.#ledForMs < knownAfterMs ? null : this.#usual.ms
  }

  /**
   * Adds time spent leading to the observation time. A leader sees no gaps itself, but its followers measured them, and
   * it cannot be elected again without the vote of one of them.
   */
  led(ms: number): void {
    this.#ledForMs += ms
  }

  received(from: NodeId, messages: readonly Message[]): void {
    const atMs = this.#nowMs()
    if (this.#replaced?.leader === from) this.#cameBack(atMs, atMs - this.#replaced.atMs)
    for (const { kind, term } of messages) {
      // A pre-vote carries a term that has not started.
      if (kind === 'preVote' || kind === 'preVoteReply' || term < this.#term) continue
      const isLeader = kind === 'append' || kind === 'heartbeat'
      if (term > this.#term || (isLeader && this.#latest?.leader !== from)) this.#ended(from)
      this.#term = term
      if (!isLeader) continue
      if (this.#latest !== null) this.#followed(atMs, atMs - this.#latest.atMs)
      this.#latest = { leader: from, atMs }
      return
    }
  }

  /** Called when a peer's stream breaks. The peer was really gone, so the gap does not count. */
  broke(peer: NodeId): void {
    if (this.#replaced?.leader === peer) this.#replaced = null
    if (this.#latest?.leader === peer) this.#latest = null
  }

  /** Ends the current leadership, on a message of `from`. */
  #ended(from: NodeId): void {
    if (this.#latest !== null && this.#latest.leader !== from) this.#replaced = this.#latest
    this.#latest = null
  }

  #followed(atMs: number, wholeMs: number): void {
    this.#observedMs += wholeMs
    // The grace is looked up only for a gap that could be a new maximum.
    const gapMs = wholeMs > this.#usual.latestMs ? wholeMs - this.#graceMs() : wholeMs
    this.#all.add(atMs, gapMs)
    this.#usual.add(atMs, gapMs)
  }

  #cameBack(atMs: number, gapMs: number): void {
    this.#replaced = null
    this.#comebacksAtMs = [...this.#comebacksAtMs.filter((at) => at > atMs - windowMs), atMs]
    this.#all.add(atMs, gapMs)
    if (this.#comebacksAtMs.length >= comebacksUsual) this.#usual.add(atMs, gapMs)
  }
}

/** The maximum over the current and the previous window. */
class WindowMax {
  latestMs = 0
  #beforeMs = 0
  #sinceMs = 0

  get ms(): number {
    return Math.max(this.latestMs, this.#beforeMs)
  }

  add(atMs: number, ms: number): void {
    if (atMs - this.#sinceMs > windowMs) {
      this.#sinceMs = atMs
      this.#beforeMs = this.latestMs
      this.latestMs = 0
    }
    this.latestMs = Math.max(this.latestMs, ms)
  }
}
