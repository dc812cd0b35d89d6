/**
 * The clocks of one simulated machine. They run on while its processes come and go; with its power
 * they end, and what was remembered of them means nothing any more.
 */
import { smallJumpMs, type ClockAnchor } from '../../../../src/node/engine/jump-guarded-clock.js'
import type { Schedule } from '../schedule.js'
import { epochMs } from './people.js'

export class MachineClock {
  /** What a process leaves behind for the next one. */
  private remembered: ClockAnchor | null = null
  private readonly schedule: Schedule
  /** Its seconds are a little longer or shorter. */
  private readonly rate: number
  private readonly patienceMs: number
  /** Of a clock that nobody has touched. */
  private readonly honestSkewMs: number
  /** Of the wall clock: only stamps and log lines see it. */
  private skewMs: number
  /** For how long it was ahead before `setAtMs`. */
  private aheadBeforeMs = 0
  private setAtMs = 0
  private bootedAtMs = 0
  /** The greatest skew that a process had to accept, since it knew nothing of its boot. */
  private acceptedSkewMs = 0

  constructor(schedule: Schedule, rate: number, skewMs: number, patienceMs: number) {
    this.schedule = schedule
    this.rate = rate
    this.patienceMs = patienceMs
    this.skewMs = skewMs
    // Healed clocks have none.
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

  /** The wall clock is set, by somebody or by NTP: from now on it is wrong by so much. */
  set(skewMs: number): void {
    this.aheadBeforeMs = this.aheadMs()
    this.setAtMs = this.monotonicMs()
    this.skewMs = skewMs
  }

  /** The power is back, and nothing is known of the time. */
  boot(): void {
    this.remembered = null
    this.bootedAtMs = this.monotonicMs()
  }

  /**
   * What a process finds when it first reads its clock. The first process of a boot finds nothing,
   * and accepts what the wall clock shows at this moment, which may be long after the boot.
   */
  recall(): ClockAnchor | null {
    if (this.remembered === null) this.acceptedSkewMs = Math.max(this.acceptedSkewMs, this.skewMs)
    return this.remembered
  }

  remember(moment: ClockAnchor): void {
    this.remembered = moment
  }

  /**
   * The latest time that a node here may believe: what it had to accept after a boot, plus a small
   * jump, plus the time for which the clock has been ahead.
   */
  greatestBelievableMs(): number {
    const aheadMs = this.aheadMs()
    if (aheadMs >= this.patienceMs) return Number.MAX_SAFE_INTEGER
    const skewMs = Math.max(this.honestSkewMs, this.acceptedSkewMs)
    return epochMs + this.monotonicMs() + skewMs + smallJumpMs + aheadMs
  }

  /** How long `ms` of this machine's own seconds take. */
  scheduleMs(ms: number): number {
    return ms / this.rate
  }

  private get isAhead(): boolean {
    return this.skewMs > this.honestSkewMs
  }

  /** For how long the wall clock has been ahead, all in all. */
  private aheadMs(): number {
    return this.aheadBeforeMs + (this.isAhead ? this.monotonicMs() - this.setAtMs : 0)
  }
}
