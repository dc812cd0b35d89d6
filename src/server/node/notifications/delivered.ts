/**
 * The notifications that need not be sent again. Every node keeps them: the leader tells the others after each delivery, and a
 * node asks the others when it starts or begins to lead. A mark is made only after the receiver's answer, so a lost
 * frame or file costs a duplicate and never a notification.
 */
import { createHash } from 'node:crypto'
import type { Clock, DeliveredNotices, PeerNotices } from '../ports/index.js'
import { handOverMsMax, marksKeptMax, marksToldMax, notificationLifeMs } from './limits.js'

const askAgainMs = 4000
const keyLength = 22

/** `webhook` may hold a secret URL, which the digest hides. */
export function markOf(webhook: string, notificationId: string): string {
  const digest = createHash('sha256').update(`${webhook}\n${notificationId}`).digest('base64url')
  return digest.slice(0, keyLength)
}

export type Marks = DeliveredNotices['marks']

export class DeliveredMarks {
  readonly #peers: PeerNotices
  readonly #clock: Clock
  /** The time of each mark's event. The oldest mark comes first. */
  readonly #marks = new Map<string, number>()
  /** When each peer was asked that has not answered yet, in monotonic time. */
  readonly #asked = new Map<string, number>()
  readonly #answered = new Set<string>()
  #leading: { readonly term: number; readonly sinceMs: number } | null = null
  #isSaved = true

  /** `saved` is from before this node's restart. */
  constructor(peers: PeerNotices, clock: Clock, saved: Marks = []) {
    this.#peers = peers
    this.#clock = clock
    this.#learn(saved)
    this.#isSaved = true
  }

  /** `settled` resolves when this node's current requests to webhooks have ended. An answer is complete only then. */
  listen(settled: () => Promise<unknown>): void {
    this.#peers.listen((from, { marks, asks, answers }) => {
      // Once a peer has answered, it has no say in what this leader sends.
      if (this.#leading === null || !this.#answered.has(from)) this.#learn(marks)
      if (answers) {
        this.#asked.delete(from)
        this.#answered.add(from)
      }
      if (!asks) return
      this.#tell(from, { marks: this.#newest() })
      void settled().then(() => this.#tell(from, { answers: true }))
    })
  }

  has(key: string): boolean {
    return this.#marks.has(key)
  }

  delivered(key: string, atMs: number): void {
    this.#set(key, atMs)
    for (const peer of this.#peers.ids()) this.#tell(peer, { marks: [{ key, atMs }] })
  }

  /** Marks a notification that is not for this webhook. Any other leader finds that out by itself. */
  skipped(key: string, atMs: number): void {
    this.#set(key, atMs)
  }

  /** Returns the marks to save, or null if none was added since the last call. */
  takeUnsaved(): Marks | null {
    if (this.#isSaved) return null
    this.#isSaved = true
    return this.#newest()
  }

  /**
   * Drops old marks, and asks the peers that have not answered. `term` is null unless this node leads. Returns false
   * while a new leader should still wait for answers.
   */
  refresh(term: number | null): boolean {
    const nowMs = this.#clock.monotonicMs()
    const before = this.#clock.wallMs() - notificationLifeMs
    for (const [key, atMs] of this.#marks) if (atMs < before) this.#marks.delete(key)
    if (term === null) {
      this.#leading = null
    } else if (term !== this.#leading?.term) {
      this.#leading = { term, sinceMs: nowMs }
      this.#asked.clear()
      this.#answered.clear()
    }
    for (const peer of this.#peers.ids()) {
      const isDue = nowMs >= (this.#asked.get(peer) ?? -Infinity) + askAgainMs
      if (this.#answered.has(peer) || !isDue) continue
      if (this.#tell(peer, { asks: true })) this.#asked.set(peer, nowMs)
    }
    return this.#asked.size === 0 || nowMs >= (this.#leading?.sinceMs ?? 0) + handOverMsMax
  }

  #newest(): Marks {
    return [...this.#marks].slice(-marksToldMax).map(([key, atMs]) => ({ key, atMs }))
  }

  #set(key: string, atMs: number): void {
    this.#isSaved &&= this.#marks.has(key)
    this.#marks.set(key, atMs)
  }

  #learn(marks: Marks): void {
    const latestMs = this.#clock.wallMs() + notificationLifeMs
    for (const { key, atMs } of marks.slice(-marksToldMax)) {
      if (this.#marks.size >= marksKeptMax) return
      if (key.length === keyLength && atMs <= latestMs) this.#set(key, atMs)
    }
  }

  #tell(peer: string, told: Partial<DeliveredNotices>): boolean {
    return this.#peers.send(peer, { marks: [], asks: false, answers: false, ...told })
  }
}
