/**
 * A simulated process: an event loop that runs on its machine's clocks. Every event passes through {@link
 * SimProcess.enter}, so a dead process gets none, and a stalled one gets them late but in order.
 */
import type { Clock } from '../../../../src/server/node/ports/index.js'
import type { Schedule } from '../schedule.js'
import type { MachineClock } from './machine-clock.js'

/** The duration of one iteration of the event loop. */
const turnMs = 0.02

export class SimProcess implements Clock {
  isAlive = true
  /** The event loop is blocked until this simulation time. */
  stalledUntilMs = 0
  private readonly schedule: Schedule
  private readonly clock: MachineClock
  private readonly deaths: (() => void)[] = []

  constructor(schedule: Schedule, clock: MachineClock) {
    this.schedule = schedule
    this.clock = clock
  }

  monotonicMs(): number {
    return this.clock.monotonicMs()
  }

  wallMs(): number {
    return this.clock.wallMs()
  }

  after(ms: number, callback: () => void): () => void {
    let isCancelled = false
    this.later(this.clock.scheduleMs(Math.max(ms, 0)), () => {
      if (!isCancelled) callback()
    })
    return () => {
      isCancelled = true
    }
  }

  /** The node's `Defer`. */
  readonly defer = (callback: () => void): void => {
    this.later(turnMs, callback)
  }

  /** Calls back after `ms` of simulation time, if the process is still alive. */
  later(ms: number, callback: () => void): void {
    this.schedule.after(ms, () => {
      this.enter(callback)
    })
  }

  enter(callback: () => void): void {
    if (!this.isAlive) return
    const blockedMs = this.stalledUntilMs - this.schedule.nowMs
    if (blockedMs > 0) this.later(blockedMs, callback)
    else callback()
  }

  onDeath(callback: () => void): void {
    if (this.isAlive) this.deaths.push(callback)
    else callback()
  }

  /** Ends the process like SIGKILL: none of its pending work runs. */
  die(): void {
    if (!this.isAlive) return
    this.isAlive = false
    for (const callback of this.deaths) callback()
  }
}
