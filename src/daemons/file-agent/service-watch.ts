/** Says which revision the agent's service runs with. New files count only once it is healthy with them. */
import type { DatedProblem, ProgramHealth as UnitHealth } from '../../client/replica/index.js'
import { DaemonHealth } from '../health.js'
import type { ProgramRequests } from '../scrape/index.js'

interface Options {
  /** Without a health check, the service has taken its files when the reload has ended. */
  readonly ask: (() => Promise<string | null>) | undefined
  readonly requests?: ProgramRequests
  /** The revision of the files that the agent has found at its start, or 0. */
  readonly revision: number
  readonly startMs: number | undefined
  readonly runsWith: (revision: number, failure: DatedProblem | undefined) => void
  readonly setUnready: (failure: string | null) => void
  readonly warn: (text: string) => void
}

export class ServiceWatch {
  readonly #options: Options
  readonly #health: DaemonHealth
  #watching: AbortController | undefined
  #revision = 0
  #isStarting = false
  /** The revision that the service last had a verdict with. */
  #reported: number
  /** True if its last check had passed when the checks were interrupted. */
  #wasHealthy = false
  #isUnloaded = false
  /** It outlasts a reload, until the service is healthy. */
  #problem: DatedProblem | undefined

  constructor(options: Options) {
    this.#options = options
    this.#reported = options.revision
    this.#health = new DaemonHealth(options.startMs)
  }

  /** True unless the last check has passed. Without checks, nothing is known and it is false. */
  get isDown(): boolean {
    return this.#options.ask !== undefined && this.#health.downSince !== undefined
  }

  get health(): UnitHealth {
    if (this.#isUnloaded) return 'failing'
    if (!this.#isStarting) return this.#problem === undefined ? 'healthy' : 'failing'
    // A service usually stays up during a reload, so one failed check is reason enough not to keep a fix waiting.
    const isUp = this.#reported > 0 && !this.#health.hasFailed && this.#problem === undefined
    return isUp ? 'starting' : 'unready'
  }

  /** True if the service was healthy, and yet its reload fails. */
  get isRejecting(): boolean {
    return this.#isUnloaded && this.#wasHealthy
  }

  /** Ends the checks, because a service may be down while its files are replaced and it reloads. */
  interrupt(): void {
    if (this.#watching !== undefined) this.#wasHealthy = !this.isDown
    this.#watching?.abort()
    this.#watching = undefined
    this.#health.interrupt()
  }

  /** The files in place are those of this revision. It does not wait for the checks, so a rollback can come meanwhile. */
  follow(revision: number): void {
    this.#revision = revision
    this.#isUnloaded = false
    if (this.#options.ask === undefined) {
      this.#health.clear()
      this.#report(undefined)
    } else if (this.#watching === undefined) void this.#watch()
    else if (!this.#isStarting) this.#report(this.#problem)
  }

  /** The files of this revision are in place, and the reload has failed. They are not to blame if the service was down. */
  markUnloaded(revision: number, why: string): void {
    this.interrupt()
    this.#isUnloaded = true
    const blamed = this.#problem?.revision ?? (this.#reported > 0 ? this.#reported : revision)
    this.#problem = this.#wasHealthy
      ? { kind: 'refused', revision, why }
      : { kind: 'failing', revision: blamed, why, since: this.#health.downSince }
    this.#options.runsWith(this.#reported, this.#problem)
  }

  #report(problem: DatedProblem | undefined): void {
    this.#problem = problem
    this.#reported = this.#revision
    this.#options.runsWith(this.#revision, problem)
  }

  async #watch(): Promise<void> {
    const { ask: check, requests, warn, setUnready } = this.#options
    const ask = check && (requests?.beside(check) ?? check)
    const { signal } = (this.#watching = new AbortController())
    const revision = (): number => this.#revision
    this.#isStarting = true
    for await (const problem of this.#health.watch({ ask, revision, signal, setUnready })) {
      if (problem !== undefined) warn(`The service is unhealthy: ${problem.why ?? ''}.`)
      else if (this.#problem !== undefined) warn('The service is healthy again.')
      this.#isStarting = false
      this.#report(problem)
    }
  }
}
