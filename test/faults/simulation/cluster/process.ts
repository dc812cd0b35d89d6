/**
 * One life of a simulated process: its event loop, by the clocks of its machine. Everything that the node hears
 * comes in through {@link SimProcess.enter}, so a dead process hears nothing and a stalled one hears
 * it late, in the order in which it came.
 */
import type { Clock } from '../../../../src/node/ports/index.js'
import type { Schedule } from '../schedule.js'
import type { MachineClock } from './machine-clock.js'

/** One turn of the event loop. */
const turnMs = 0.02

export class SimProcess implements Clock {
  isAlive = true
  /** The event loop is blocked until then, by the schedule's time. */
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

  /** Calls back after `ms` of the schedule's time if the process still lives then. */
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

  /** As SIGKILL: nothing of it runs any more. */
  die(): void {
    if (!this.isAlive) return
    this.isAlive = false
    for (const callback of this.deaths) callback()
  }
}
