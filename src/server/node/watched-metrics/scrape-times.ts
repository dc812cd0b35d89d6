/**
 * Builds the PromQL for the last scrape times of a query's series. An ordinary answer has the evaluation time; only
 * `timestamp()` of a plain selector gives the scrape time.
 */
import { parser, VectorSelector } from '@prometheus-io/lezer-promql'

/** Returns null if the query reads no series, or uses another database's syntax. */
export function scrapeTimesQuery(query: string): string | null {
  const selectors = new Set<string>()
  const faults: number[] = []
  parser.parse(query).iterate({
    enter: ({ type, from, to }) => {
      if (type.isError) faults.push(from)
      // The offset is dropped: a series compared with its past is scraped at the same interval.
      if (type.id === VectorSelector) selectors.add(query.slice(from, to))
    },
  })
  if (faults.length > 0 || selectors.size === 0) return null
  // These two labels identify a target, and Prometheus scrapes a whole target at once.
  return [...selectors]
    .map((selector) => `max by (job, instance) (timestamp(${selector}))`)
    .join(' or ')
}
