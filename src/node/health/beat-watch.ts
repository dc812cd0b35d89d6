/** How irregularly a leader is heard on this node: its pauses, ours, and what lies between. */
import type { Message, NodeId } from '../../raft/index.js'

const windowMs = 60_000
/** Less than this says nothing of what is usual. */
const knownAfterMs = 5_000
/** A leader that was replaced and came back had a fault. So many within the window are how the machines are. */
const comebacksUsual = 3

interface Heard {
  readonly leader: NodeId
  readonly atMs: number
}

export class BeatWatch {
  readonly #nowMs: () => number
  readonly #graceMs: () => number
  /** The highest that was heard. */
  #term = 0
  #latest: Heard | null = null
  /** Another one was elected while this one was quiet: was that too soon? */
  #left: Heard | null = null
  #heardForMs = 0
  #ledForMs = 0
  readonly #all = new Greatest()
  readonly #usual = new Greatest()
  #comebacksAtMs: readonly number[] = []

  /** `graceMs`: so much later than usual this node has allowed the message at hand to come. */
  constructor(nowMs: () => number, graceMs: () => number) {
    this.#nowMs = nowMs
    this.#graceMs = graceMs
  }

  /** The greatest gap between two messages of one leader lately; null: none was followed for long. */
  get gapMs(): number | null {
    return this.#heardForMs < knownAfterMs ? null : this.#all.ms
  }

  /** The same without the gaps of leaders that were replaced, unless that keeps happening. */
  get usualGapMs(): number | null {
    return this.#heardForMs + this.#ledForMs < knownAfterMs ? null : this.#usual.ms
  }

  /** A leader hears no heartbeats. Its followers did, and it elects nobody without one of them. */
  led(ms: number): void {
    this.#ledForMs += ms
  }

  heard(from: NodeId, messages: readonly Message[]): void {
    const atMs = this.#nowMs()
    if (this.#left?.leader === from) this.#cameBack(atMs, atMs - this.#left.atMs)
    for (const { kind, term } of messages) {
      // The term of a pre-vote has not begun.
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

  /** A peer that comes back over a new stream was really gone. */
  broke(peer: NodeId): void {
    if (this.#left?.leader === peer) this.#left = null
    if (this.#latest?.leader === peer) this.#latest = null
  }

  /** A word of `from` shows that the leadership is over. */
  #ended(from: NodeId): void {
    if (this.#latest !== null && this.#latest.leader !== from) this.#left = this.#latest
    this.#latest = null
  }

  #followed(atMs: number, wholeMs: number): void {
    this.#heardForMs += wholeMs
    // Most gaps are no record, with or without a rest.
    const gapMs = wholeMs > this.#usual.latestMs ? wholeMs - this.#graceMs() : wholeMs
    this.#all.took(atMs, gapMs)
    this.#usual.took(atMs, gapMs)
  }

  #cameBack(atMs: number, gapMs: number): void {
    this.#left = null
    this.#comebacksAtMs = [...this.#comebacksAtMs.filter((at) => at > atMs - windowMs), atMs]
    this.#all.took(atMs, gapMs)
    if (this.#comebacksAtMs.length >= comebacksUsual) this.#usual.took(atMs, gapMs)
  }
}

/** Of this window and of the one before. */
class Greatest {
  latestMs = 0
  #beforeMs = 0
  #sinceMs = 0

  get ms(): number {
    return Math.max(this.latestMs, this.#beforeMs)
  }

  took(atMs: number, ms: number): void {
    if (atMs - this.#sinceMs > windowMs) {
      this.#sinceMs = atMs
      this.#beforeMs = this.latestMs
      this.latestMs = 0
    }
    this.latestMs = Math.max(this.latestMs, ms)
  }
}
