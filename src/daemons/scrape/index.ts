/**
 * Counts the requests of a program from its own metrics, for `exec` and the file agent.
 *
 *     program-requests.ts ─┬► scraper.ts ─► fetch-page.ts ─► page-reader.ts ─► tally.ts   Prometheus
 *                          └► pushes.ts                                                   OTLP, from the local port
 *
 * Both read names and labels by families.ts, and leave out our own probes by added.ts.
 */
export { parseMetricsSource, type MetricsSource } from './metrics-source.js'
export { ProgramRequests } from './program-requests.js'
