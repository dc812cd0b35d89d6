/** Decides when and where a program's metrics are read. It acts only after a health check has passed, and has no timer. */
import type { RequestCounter } from '../../client/replica/index.js'
import type { Family, OwnPaths } from './families.js'
import type { Page, MetricsPageReader } from './page-reader.js'
import { firstPages, RequestTally } from './tally.js'

/** So it scrapes after every second health check. */
const everyMs = 1_500
/** A larger page is read less often, because it also costs the program more. */
const bytesPerMs = 100
/** But it is read in each interval of the nodes, which take an interval without requests for one without traffic. */
const sizePauseMsMax = 8_500
/** The pauses after each vain search in a row. The last one is repeated. */
const searchPausesMs = [10_000, 60_000, 600_000]
/** The longest pause while a page is there, or was, and counts no requests. Many count nothing before the first one. */
const emptyPauseMs = 10_000

/** What is known about one run of the program. */
interface Run {
  readonly tally: RequestTally
  readonly probes: { scrapes: number; checks: number }
  dueMs: number
  /** Scrapes in a row that found no requests. */
  vain: number
  scraping?: Promise<void> | undefined
}

interface Parts {
  readonly counter: RequestCounter
  readonly families: readonly Family[]
  readonly urls: readonly URL[]
  readonly ownPaths: OwnPaths
  /** True if the user has named the address or the metric. */
  readonly isAskedFor: boolean
  readonly fetchPage: (url: URL) => Promise<string | undefined>
  readonly steadyMs: () => number
  readonly warn: (text: string) => void
}

export class Scraper {
  readonly #parts: Parts
  #reader: MetricsPageReader | undefined
  /** Where the program last had metrics. */
  #found: URL | undefined
  #run: Run | undefined

  constructor(parts: Parts) {
    this.#parts = parts
  }

  get isCounting(): boolean {
    return this.#run?.tally.isCounting === true && this.#run.vain < 2
  }

  /** Resolves when the current scrape has ended. */
  get scraped(): Promise<void> | undefined {
    return this.#run?.scraping
  }

  beginRun(): void {
    const tally = new RequestTally(this.#parts.counter)
    this.#run = { tally, probes: { scrapes: 0, checks: 0 }, dueMs: -Infinity, vain: 0 }
  }

  /** Call it after each health check that has passed. It scrapes if that is due. */
  noteCheck(): void {
    const run = this.#run
    if (run === undefined) return
    run.probes.checks += 1
    if (this.#parts.steadyMs() >= run.dueMs) run.scraping ??= this.#scrape(run)
  }

  /** Leaves out the requests up to the next scrape. */
  skip(): void {
    this.#run?.tally.skip()
  }

  async #scrape(run: Run): Promise<void> {
    const { tally } = run
    // The first pages come at once, so that no requests between them hide that different workers answer.
    for (let pages = 1; await this.#takePage(run); pages++)
      if (tally.isCounting || tally.misfits > 0 || pages === firstPages) break
    run.scraping = undefined
    if (tally.misfits > 1) {
      this.#parts.warn(
        "Requests are not counted, because the counts in the program's metrics rise and fall. Let its workers share their metrics",
      )
    }
    if (run.vain > 2 && this.#parts.isAskedFor)
      this.#parts.warn(
        'Requests are not counted, because the given metrics do not answer or have none',
      )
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
    const sizePauseMs = Math.min(bytes / bytesPerMs, sizePauseMsMax)
    run.dueMs = this.#parts.steadyMs() + Math.max(this.#pauseMs(run), sizePauseMs)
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
  async #newReader(): Promise<MetricsPageReader> {
    const { families, ownPaths } = this.#parts
    const { MetricsPageReader } = await import('./page-reader.js')
    return new MetricsPageReader(families, ownPaths)
  }
}
