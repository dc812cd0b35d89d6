/** The requests of a program over all its runs: from the metrics that it pushes, or else from those that it serves. */
import { steadyNow } from '../../base/steady-time.js'
import { RequestCounter } from '../../client/replica/index.js'
import type { RequestCounts } from '../../core/approval/index.js'
import type { HealthCheck } from '../health.js'
import type { LocalPort } from '../local-port/index.js'
import { namedFamily, usualFamilies } from './families.js'
import { fetchPage } from './fetch-page.js'
import type { MetricsSource } from './metrics-source.js'
import { Pushes } from './pushes.js'
import { Scraper } from './scraper.js'

/** Of most libraries, of Django and of mounted applications, of Spring Boot, and of Quarkus. */
const usualPaths = ['/metrics', '/metrics/', '/actuator/prometheus', '/q/metrics']

type Ask = () => Promise<string | null>

interface Options {
  readonly health: HealthCheck | undefined
  readonly metrics?: MetricsSource | undefined
  readonly port?: Pick<LocalPort, 'onExport'> | undefined
  readonly warn: (text: string) => void
}

const real = { fetchPage, steadyMs: steadyNow }

export class ProgramRequests {
  readonly #counter = new RequestCounter()
  readonly #scraper: Scraper
  readonly #pushes: Pushes

  constructor({ health, metrics = {}, port, warn }: Options, world = real) {
    const { url, metric } = metrics === 'off' ? {} : metrics
    const origin = health instanceof URL && metrics !== 'off' ? health : undefined
    const urls = url ? [url] : usualPaths.flatMap((path) => (origin ? new URL(path, origin) : []))
    const warned = new Set<string>()
    const parts = {
      ...world,
      counter: this.#counter,
      families: metric === undefined ? usualFamilies : [namedFamily(metric)],
      ownPaths: { check: origin?.pathname, scrapes: urls.map(({ pathname }) => pathname) },
      warn(text: string): void {
        if (!warned.has(text)) warn(`${text}. See docs/reference/requests.md`)
        warned.add(text)
      },
    }
    this.#scraper = new Scraper({ ...parts, urls, isAskedFor: (url ?? metric) !== undefined })
    this.#pushes = new Pushes(parts)
    if (metrics !== 'off') port?.onExport((body, format) => this.#pushes.take(body, format))
  }

  /** Undefined while nothing counts them. */
  get counts(): RequestCounts | undefined {
    return this.#pushes.isCounting || this.#scraper.isCounting ? this.#counter.counts : undefined
  }

  /** Resolves when the current scrape has ended. */
  get scraped(): Promise<void> | undefined {
    return this.#scraper.scraped
  }

  /** Call it at each start or reload of the program. Returns the health check that also scrapes, and never waits for that. */
  beside(ask: Ask): Ask {
    this.#scraper.beginRun()
    return async () => {
      const failure = await ask()
      // The status of a failed check would pass for an error of a request.
      if (failure === null) this.#pushes.noteCheck()
      else this.#pushes.skip()
      // A program may both push and serve the same counts.
      if (failure === null && !this.#pushes.isCounting) this.#scraper.noteCheck()
      else this.#scraper.skip()
      return failure
    }
  }
}
