/**
 * Measures how long log writes take, and how much of that is due to the disk.
 *
 * A node learns that the disk has answered only in a later iteration of its event loop. If that wait counted, readers could
 * make a node's disk look slow, and drive the leadership from node to node. Only a few iterations are discounted, so a slow
 * disk shows even on a node that is never idle.
 */
import { upperMedianOf } from '../../../base/numbers.js'
import type { Clock } from '../ports/index.js'

/** The typical write time is the median of this many writes, ignoring those older than `writeCountsForMs`. */
const writesKept = 7
const writeCountsForMs = 120_000
/** A write syncs the log and then the guard record. Each answer can just miss an iteration, and wait for the next. */
const iterationsOfWrite = 4

interface Write {
  readonly atMs: number
  readonly ms: number
  /** How long the event loop may have delayed it. */
  readonly lagMs: number
}

export class DiskLatency {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  /** Duration of the write in progress; 0 if there is none. */
  readonly #writingForMs: () => number
  readonly #iterationsMs: number[] = []
  #writes: readonly Write[] = []

  constructor(clock: Pick<Clock, 'monotonicMs'>, writingForMs: () => number) {
    this.#clock = clock
    this.#writingForMs = writingForMs
  }

  readonly iterationEnded = (busyMs: number): void => {
    if (this.#iterationsMs.push(busyMs) > iterationsOfWrite) this.#iterationsMs.shift()
  }

  wrote(ms: number): void {
    this.#writes = [...this.#writes.slice(1 - writesKept), this.#writeOf(ms)]
  }

  /** The typical time until the node knows that a write is durable. Election timeouts must allow for all of it. */
  writeMs(): number | null {
    return this.#typical(({ ms }) => ms)
  }

  /** The part of {@link writeMs} that the event loop does not explain. */
  diskMs(): number | null {
    return this.#typical(({ ms, lagMs }) => Math.max(0, ms - lagMs))
  }

  /** Returns null if there were no recent writes. A write in progress counts if it has taken longer than the median. */
  #typical(msOf: (write: Write) => number): number | null {
    const current = this.#writeOf(this.#writingForMs())
    const recent = this.#writes.filter(({ atMs }) => atMs > current.atMs - writeCountsForMs)
    if (recent.length === 0 && current.ms === 0) return null
    return Math.max(upperMedianOf(recent.map(msOf)) ?? 0, msOf(current))
  }

  #writeOf(ms: number): Write {
    const lagMs = this.#iterationsMs.reduce((sum, ms) => sum + ms, 0)
    return { atMs: this.#clock.monotonicMs(), ms, lagMs }
  }
}
