/** Says which revision the agent's service runs with. New files count only once it is healthy with them. */
import type { DatedProblem } from '../../client/unit/index.js'
import { Health } from '../health.js'

interface Options {
  /** Without a health check, the service has taken its files when the reload has ended. */
  readonly ask: (() => Promise<string | null>) | undefined
  readonly startMs: number | undefined
  readonly runsWith: (revision: number, failure: DatedProblem | undefined) => void
  readonly warn: (text: string) => void
}

export class ServiceWatch {
  readonly #options: Options
  readonly #health: Health
  #watching: AbortController | undefined
  #revision = 0
  #isStarting = false
  /** It outlasts a reload, until the service is healthy. */
  #problem: DatedProblem | undefined

  constructor(options: Options) {
    this.#options = options
    this.#health = new Health(options.startMs)
  }

  /** Ends the checks, because a service may be down while its files are replaced and it reloads. */
  interrupt(): void {
    this.#watching?.abort()
    this.#watching = undefined
    this.#health.interrupt()
  }

  /** The files in place are those of this revision. It does not wait for the checks, so a rollback can come meanwhile. */
  follow(revision: number): void {
    const { ask, runsWith } = this.#options
    this.#revision = revision
    if (ask !== undefined && this.#watching === undefined) void this.#watch()
    else if (!this.#isStarting) runsWith(revision, this.#problem)
  }

  async #watch(): Promise<void> {
    const { ask, runsWith, warn } = this.#options
    const { signal } = (this.#watching = new AbortController())
    const revision = (): number => this.#revision
    this.#isStarting = true
    for await (const problem of this.#health.watch({ ask, revision, signal })) {
      if (problem !== undefined) warn(`The service is unhealthy: ${problem.why ?? ''}.`)
      else if (this.#problem !== undefined) warn('The service is healthy again.')
      this.#isStarting = false
      this.#problem = problem
      runsWith(this.#revision, problem)
    }
  }
}
