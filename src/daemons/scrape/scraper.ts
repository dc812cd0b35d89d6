/** Decides when and where a program's metrics are read. It acts only after a health check has passed, and has no timer. */
import { steadyNow } from '../../base/steady-time.js'
import { RequestCounter } from '../../client/replica/index.js'
import type { RequestCounts } from '../../core/approval/index.js'
import type { HealthCheck } from '../health.js'
import { namedFamily, usualFamilies } from './families.js'
import { fetchPage } from './fetch-page.js'
import type { MetricsSource } from './metrics-source.js'
import type { Page, PageReader } from './page-reader.js'
import { firstPages, Tally } from './tally.js'

/** Of most libraries, of Django and of mounted applications, of Spring Boot, and of Quarkus. */
const usualPaths = ['/metrics', '/metrics/', '/actuator/prometheus', '/q/metrics']
/** So it scrapes after every second health check. */
const everyMs = 1_500
/** A larger page is read less often, because it also costs the program more. */
const bytesPerMs = 100
/** The pauses after each vain search in a row. The last one is repeated. */
const searchPausesMs = [10_000, 60_000, 600_000]
/** The longest pause while a page is there, or was, and counts no requests. Many count nothing before the first one. */
const emptyPauseMs = 10_000

type Ask = () => Promise<string | null>

interface Options {
  readonly health: HealthCheck | undefined
  readonly metrics?: MetricsSource | undefined
  readonly warn: (text: string) => void
}

/** What is known about one run of the program. */
interface Run {
  readonly tally: Tally
  readonly probes: { scrapes: number; checks: number }
  dueMs: number
  /** Scrapes in a row that found no requests. */
  vain: number
  scraping?: Promise<void> | undefined
}

const real = { fetchPage, steadyMs: steadyNow }

/** Returns undefined if there is nowhere to look. */
export function scraperOf({ health, metrics = {}, warn }: Options, world = real): Scraper | undefined {
  if (metrics === 'off' || health === undefined) return undefined
  const usual = health instanceof URL ? usualPaths.map((path) => new URL(path, health)) : []
  const urls = metrics.url === undefined ? usual : [metrics.url]
  if (urls.length === 0) return undefined
  const ownPaths = [health, ...urls].flatMap((url) => (url instanceof URL ? url.pathname : []))
  const isAskedFor = (metrics.url ?? metrics.metric) !== undefined
  return new Scraper({ ...world, urls, ownPaths, metric: metrics.metric, isAskedFor, warn })
}

interface Parts extends Readonly<typeof real>, Pick<Options, 'warn'> {
  readonly urls: readonly URL[]
  readonly ownPaths: readonly string[]
  readonly metric: string | undefined
  readonly isAskedFor: boolean
}

export class Scraper {
  readonly #parts: Parts
  readonly #counter = new RequestCounter()
  #reader: PageReader | undefined
  /** Where the program last had metrics. */
  #found: URL | undefined
  #run: Run | undefined
  readonly #warned = new Set<string>()

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** They go on over all runs of the program. */
  get counts(): RequestCounts | undefined {
    const run = this.#run
    return run?.tally.isCounting === true && run.vain < 2 ? this.#counter.counts : undefined
  }

  /** Resolves when the current scrape has ended. */
  get scraped(): Promise<void> | undefined {
    return this.#run?.scraping
  }

  /** Call it at each start or reload of the program. Returns the health check that also scrapes, and never waits for that. */
  beside(ask: Ask): Ask {
    const tally = new Tally(this.#counter)
    const probes = { scrapes: 0, checks: 0 }
    const run: Run = (this.#run = { tally, probes, dueMs: -Infinity, vain: 0 })
    return async () => {
      const failure = await ask()
      probes.checks += 1
      // Its status would pass for an error of a request.
      if (failure !== null) tally.skip()
      else if (this.#parts.steadyMs() >= run.dueMs) run.scraping ??= this.#scrape(run)
      return failure
    }
  }

  async #scrape(run: Run): Promise<void> {
    const { tally } = run
    // The first pages come at once, so that no requests between them hide that different workers answer.
    for (let pages = 1; await this.#takePage(run); pages++)
      if (tally.isCounting || tally.misfits > 0 || pages === firstPages) break
    run.scraping = undefined
    if (tally.misfits > 1) {
      this.#warn(
        "Requests are not counted, because the counts in the program's metrics rise and fall. Let its workers share their metrics",
      )
    }
    if (run.vain > 2 && this.#parts.isAskedFor)
      this.#warn('Requests are not counted, because the given metrics do not answer or have none')
  }

  /** Returns false if it has found no requests. */
  async #takePage(run: Run): Promise<boolean> {
    const { tally, probes } = run
    const since = { ...probes }
    Object.assign(probes, { scrapes: 1, checks: 0 })
    const { page, bytes } = await this.#find()
    if (run !== this.#run) return false
    if (page === undefined) tally.skip()
    else tally.take(page, since)
    run.vain = page === undefined ? run.vain + 1 : 0
    run.dueMs = this.#parts.steadyMs() + Math.max(this.#pauseMs(run), bytes / bytesPerMs)
    return page !== undefined
  }

  #pauseMs({ vain }: Run): number {
    if (this.#found !== undefined || this.#parts.isAskedFor)
      return vain < 2 ? everyMs : emptyPauseMs
    return searchPausesMs[Math.min(vain, searchPausesMs.length) - 1] ?? everyMs
  }

  async #find(): Promise<{ readonly page?: Page | undefined; readonly bytes: number }> {
    const { urls, fetchPage } = this.#parts
    for (const url of this.#found === undefined ? urls : [this.#found]) {
      const text = await fetchPage(url)
      if (text === undefined || !/^(# TYPE |\w+\{)/m.test(text)) continue
      this.#found = url
      this.#reader ??= await this.#newReader()
      return { page: this.#reader.read(text), bytes: text.length }
    }
    return { bytes: 0 }
  }

  /** A program without metrics does not pay for the parser. */
  async #newReader(): Promise<PageReader> {
    const { metric, ownPaths } = this.#parts
    const { PageReader } = await import('./page-reader.js')
    return new PageReader(metric === undefined ? usualFamilies : [namedFamily(metric)], ownPaths)
  }

  #warn(text: string): void {
    if (!this.#warned.has(text)) this.#parts.warn(`${text}. See docs/reference/requests.md`)
    this.#warned.add(text)
  }
}
