/**
 * The clocks of one simulated machine. They keep running across process restarts. A power cut resets the uptime and
 * invalidates the stored clock anchor.
 */
import { smallJumpMs } from '../../../../src/server/node/engine/jump-guarded-clock.js'
import type { ClockAnchor } from '../../../../src/server/storage/index.js'
import type { Schedule } from '../schedule.js'
import { epochMs } from './people.js'

export class MachineClock {
  /** The anchor that a process stores for the next one. */
  private remembered: ClockAnchor | null = null
  private readonly schedule: Schedule
  /** The clock's speed relative to true time. */
  private readonly rate: number
  private readonly patienceMs: number
  /** The skew of the clock before any fault. */
  private readonly honestSkewMs: number
  /** The current skew of the wall clock, which only stamps and log lines use. */
  private skewMs: number
  /** The total time that the clock was ahead before `setAtMs`. */
  private aheadBeforeMs = 0
  private setAtMs = 0
  private bootedAtMs = 0
  /** The largest skew that a process had to accept because it had no anchor after a boot. */
  private acceptedSkewMs = 0

  constructor(schedule: Schedule, rate: number, skewMs: number, patienceMs: number) {
    this.schedule = schedule
    this.rate = rate
    this.patienceMs = patienceMs
    this.skewMs = skewMs
    // At least 0, because healing resets the skew to 0.
    this.honestSkewMs = Math.max(0, skewMs)
  }

  monotonicMs(): number {
    return this.schedule.nowMs * this.rate
  }

  uptimeMs(): number {
    return this.monotonicMs() - this.bootedAtMs
  }

  wallMs(): number {
    return Math.floor(epochMs + this.monotonicMs() + this.skewMs)
  }

  /** Sets the wall clock, as an operator or NTP would, so that it is off by `skewMs`. */
  set(skewMs: number): void {
    this.aheadBeforeMs = this.aheadMs()
    this.setAtMs = this.monotonicMs()
    this.skewMs = skewMs
  }

  /** Restarts the machine after a power cut, without a clock anchor. */
  boot(): void {
    this.remembered = null
    this.bootedAtMs = this.monotonicMs()
  }

  /**
   * Returns the anchor that a starting process finds. The first process after a boot finds none, and accepts the wall
   * clock as it is now, which may be long after the boot.
   */
  recall(): ClockAnchor | null {
    if (this.remembered === null) this.acceptedSkewMs = Math.max(this.acceptedSkewMs, this.skewMs)
    return this.remembered
  }

  remember(moment: ClockAnchor): void {
    this.remembered = moment
  }

  /**
   * Returns the latest time that a node on this machine may accept: the skew it had to accept after a boot, plus a
   * small jump, plus the time for which the clock has been ahead.
   */
  latestAcceptableMs(): number {
    const aheadMs = this.aheadMs()
    if (aheadMs >= this.patienceMs) return Number.MAX_SAFE_INTEGER
    const skewMs = Math.max(this.honestSkewMs, this.acceptedSkewMs)
    return epochMs + this.monotonicMs() + skewMs + smallJumpMs + aheadMs
  }

  /** Converts a duration on this machine's clock to simulation time. */
  scheduleMs(ms: number): number {
    return ms / this.rate
  }

  private get isAhead(): boolean {
    return this.skewMs > this.honestSkewMs
  }

  /** Returns the total time for which the wall clock has been ahead. */
  private aheadMs(): number {
    return this.aheadBeforeMs + (this.isAhead ? this.monotonicMs() - this.setAtMs : 0)
  }
}
