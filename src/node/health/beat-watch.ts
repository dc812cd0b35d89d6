/** How irregularly a leader is heard on this node: its pauses, ours, and what lies between. */
import type { Message, NodeId, Term } from '../../raft/index.js'

const windowMs = 60_000
/** Less than this says nothing of what is usual. */
const knownAfterMs = 5_000
/** A leader that was replaced and came back had a fault. So many within the window are how the machines are. */
const comebacksUsual = 3

interface Heard {
  readonly leader: NodeId
  readonly term: Term
  readonly atMs: number
}

export class BeatWatch {
  readonly #nowMs: () => number
  readonly #graceMs: () => number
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
    const term = messages.find(({ kind }) => kind === 'append' || kind === 'heartbeat')?.term
    const latest = this.#latest
    if (term === undefined || (latest !== null && term < latest.term)) return
    if (latest?.leader !== from) this.#left = latest
    else if (latest.term === term) this.#followed(atMs, atMs - latest.atMs)
    this.#latest = { leader: from, term, atMs }
  }

  /** A peer that comes back over a new stream was really gone. */
  broke(peer: NodeId): void {
    if (this.#left?.leader === peer) this.#left = null
    if (this.#latest?.leader === peer) this.#latest = null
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
