/**
 * Measures the stages of a command on this node, for metrics and tracing, in monotonic milliseconds:
 * - `persist`: a log write, until it is durable
 * - `commit`: from the leader's append until a majority has the entry
 * - `apply`: from the commit until the state machine has applied the entry
 */
import type { Entry } from '../../../core/raft/index.js'
import type { Command } from '../../../core/state-machine/index.js'
import { decodeCommand, requestIdOf } from '../../../wire/index.js'
import type { Clock, LatencyListener, LatencyStage, Subscription, Tracing } from '../ports/index.js'

export class Latencies {
  readonly #clock: Clock
  /** Null when tracing is off. */
  readonly #tracing: Tracing | null
  readonly #listeners = new Set<LatencyListener>()
  /** When this leader appended each entry, by index. */
  readonly #appended = new Map<number, number>()
  /** When each entry was passed to the apply loop, by index. */
  readonly #committed = new Map<number, number>()
  /** The request id of each payload; null if it holds no signed message. */
  readonly #requestIds = new WeakMap<Uint8Array, string | null>()

  constructor(clock: Clock, tracing: Tracing | null) {
    this.#clock = clock
    this.#tracing = tracing
  }

  listen(listener: LatencyListener): Subscription {
    this.#listeners.add(listener)
    return { close: () => this.#listeners.delete(listener) }
  }

  /** Traces the time from a command's arrival (`fromMs`) until it is proposed. */
  admitted(command: Command, fromMs: number): void {
    if (this.#tracing === null || command.kind !== 'submit') return
    const requestId = requestIdOf(command.envelope)
    this.#tracing.passed({ requestId, name: 'admit', fromMs, toMs: this.#clock.monotonicMs() })
  }

  appended(index: number): void {
    if (this.#isEnabled) this.#appended.set(index, this.#clock.monotonicMs())
  }

  persisted(entries: readonly Entry[], ms: number): void {
    this.#report('persist', ms)
    if (this.#tracing === null) return
    const toMs = this.#clock.monotonicMs()
    for (const entry of entries) this.#trace(entry, 'persist', toMs - ms, toMs)
  }

  committed(entries: readonly Entry[]): void {
    if (!this.#isEnabled) return
    const toMs = this.#clock.monotonicMs()
    for (const entry of entries) {
      const fromMs = this.#appended.get(entry.index)
      if (fromMs !== undefined) {
        this.#report('commit', toMs - fromMs)
        this.#trace(entry, 'replicate', fromMs, toMs)
      }
      this.#committed.set(entry.index, toMs)
    }
  }

  applied(entry: Entry): void {
    const { index } = entry
    const committedMs = this.#committed.get(index)
    const appendedMs = this.#appended.get(index)
    if (committedMs === undefined && appendedMs === undefined) return
    this.#committed.delete(index)
    this.#appended.delete(index)
    const toMs = this.#clock.monotonicMs()
    if (committedMs !== undefined) {
      this.#report('apply', toMs - committedMs)
      this.#trace(entry, 'apply', committedMs, toMs)
    }
    if (appendedMs !== undefined) this.#trace(entry, 'commit', appendedMs, toMs)
  }

  /** Forgets the appended entries, which the next leader may overwrite. */
  leadershipLost(): void {
    this.#appended.clear()
  }

  get #isEnabled(): boolean {
    return this.#listeners.size > 0 || this.#tracing !== null
  }

  #report(stage: LatencyStage, ms: number): void {
    for (const listener of this.#listeners) listener(stage, ms)
  }

  #trace(
    { index, kind, payload }: Entry,
    name: 'persist' | 'replicate' | 'apply' | 'commit',
    fromMs: number,
    toMs: number,
  ): void {
    if (this.#tracing === null || kind !== 'command') return
    const requestId = this.#requestIdIn(payload)
    if (requestId !== null) this.#tracing.passed({ requestId, name, fromMs, toMs, index })
  }

  #requestIdIn(payload: Uint8Array): string | null {
    const known = this.#requestIds.get(payload)
    if (known !== undefined) return known
    const command = decodeCommand(payload)
    const id = command.kind === 'submit' ? requestIdOf(command.envelope) : null
    this.#requestIds.set(payload, id)
    return id
  }
}
