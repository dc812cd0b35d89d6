/**
 * Counts the requests of a program from its Prometheus metrics, for `exec` and the file agent.
 *
 *     scraper.ts ─► fetch-page.ts ─► page-reader.ts ─► tally.ts ─► the counts of a report
 *     (when, where)                  (families.ts)
 */
export { parseMetricsSource, type MetricsSource } from './metrics-source.js'
export { scraperOf, type Scraper } from './scraper.js'
