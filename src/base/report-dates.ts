/** Dates the reports of one sender so that servers take them, whatever its machine's clock does (docs/reference/processes.md#clocks). */
import { CountersignError } from './errors.js'

interface ReportDate {
  readonly source: string
  readonly at: number
}

interface OwnClocks {
  readonly steadyMs: () => number
  readonly wallMs: () => number
}

/** One refusal corrects the time, and a second one the source. */
const attemptsMax = 3
const sameTimeMs = 1000

const newSource = (): string => crypto.randomUUID().replaceAll('-', '')

export class ReportDates {
  readonly #clocks: OwnClocks
  #source: string
  #correctionMs = 0
  #lastAt = 0
  /** The latest time that this source has signed. */
  #highestAt = 0
  #isConfirmed = false

  constructor(clocks: OwnClocks, source: string = newSource()) {
    this.#clocks = clocks
    this.#source = source
  }

  /** True if a server has taken a report, and none has objected to the time since. */
  get isConfirmed(): boolean {
    return this.#isConfirmed
  }

  /** Returns the cluster's time at a reading of the steady clock, by default now. */
  timeAt(steadyMs: number = this.#clocks.steadyMs()): number {
    return Math.round(steadyMs + this.#correctionMs)
  }

  /**
   * Follows another machine's time, and returns false if that changes nothing. It never goes beyond both of its own
   * clocks, or a lying server could collect reports that become valid later.
   */
  follow(otherMs: number): boolean {
    const steadyMs = this.#clocks.steadyMs()
    const timeMs = Math.min(otherMs, Math.max(steadyMs, this.#clocks.wallMs()))
    if (timeMs <= 0 || Math.abs(timeMs - this.#lastAt) < sameTimeMs) return false
    this.#correctionMs = timeMs - steadyMs
    this.#lastAt = 0
    return true
  }

  /** Calls `send` again if another date or source can overcome its refusal. */
  async send(send: (date: ReportDate) => Promise<unknown>): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      const at = (this.#lastAt = Math.max(this.#lastAt + 1, this.timeAt()))
      this.#highestAt = Math.max(this.#highestAt, at)
      try {
        await send({ source: this.#source, at })
        this.#isConfirmed = true
        return
      } catch (thrown) {
        if (!this.#learn(CountersignError.from(thrown)) || attempt === attemptsMax) throw thrown
      }
    }
  }

  #learn({ code, details: { serverTimeMs } }: CountersignError): boolean {
    if (code === 'REPORT_UNTIMELY' && typeof serverTimeMs === 'number') {
      this.#isConfirmed = false
      return this.follow(serverTimeMs)
    }
    if (code !== 'REPORT_REPLAYED' || this.#lastAt === this.#highestAt) return false
    // The server's clock has gone back too. The old source stays closed there, so none of its reports counts again.
    this.#source = newSource()
    this.#highestAt = 0
    return true
  }
}
