/** Adds up the requests of a program for its reports, however they were observed. */
import { durationBoundsMs, type RequestCounts } from '../../core/approval/index.js'

const probePaths =
  /^\/(?:(?:actuator|q|-)\/|(?:api\/)?(?:_{0,2}health(?:z|[-_]?check)?|livez|readyz|metrics)(?:[/?]|$)|(?:live|liveness|ready|readiness|ping|up)\/?(?:\?|$))/

/** The `User-Agent` of our own health checks and scrapes. */
export const probeAgent = 'countersign-probe'

/** True for the usual paths of health checks and of metrics. */
export const isProbePath = (path: string): boolean => probePaths.test(path)

export class RequestCounter {
  #total = 0
  #errors = 0
  readonly #durations = Array.from({ length: durationBoundsMs.length + 1 }, () => 0)

  get counts(): RequestCounts {
    const durations = [...this.#durations]
    return {
      total: this.#total,
      errors: this.#errors,
      ...(durations.some(Boolean) && { durations }),
    }
  }

  /** `ms` is the time that each has taken, if that is known. */
  add(count: number, isError: boolean, ms: number | undefined): void {
    this.#total += count
    if (isError) this.#errors += count
    if (ms === undefined) return
    const within = durationBoundsMs.findIndex((bound) => ms <= bound)
    const bucket = within < 0 ? durationBoundsMs.length : within
    this.#durations[bucket] = (this.#durations[bucket] ?? 0) + count
  }
}
