/** Finds the series that count a program's requests on a page in Prometheus' text format. */
import { parser } from '@prometheus-io/lezer-promql'
import type { Totals } from './added.js'
import {
  isOfProbes,
  meaningOf,
  type Family,
  type Labels,
  type FamilyMeaning,
  type OwnPaths,
} from './families.js'
import { seriesMax } from './limits.js'

export type ScrapedSeries = Totals & FamilyMeaning

export interface Page {
  readonly family: string
  /** By the text of their labels. */
  readonly series: ReadonlyMap<string, ScrapedSeries>
  readonly timer: ReadonlyMap<string, ScrapedSeries>
  /** When the process that has answered began, if it says so. */
  readonly startedAt: number | undefined
}

/** The values of each metric, by the text of their labels. */
type Samples = ReadonlyMap<string, ReadonlyMap<string, number>>

const startMetric = 'process_start_time_seconds'

export class MetricsPageReader {
  readonly #families: readonly Family[]
  readonly #ownPaths: OwnPaths
  /** Most of a page is buckets and other metrics, which are never parsed. */
  readonly #wanted: RegExp
  readonly #meanings = new Map<string, FamilyMeaning | 'of a client'>()

  constructor(families: readonly Family[], ownPaths: OwnPaths) {
    this.#families = families
    this.#ownPaths = ownPaths
    const names = [startMetric, ...families.flatMap(({ name, timer }) => [name, timer ?? name])]
    const name = `(?:${names.join('|')})(?:_count|_sum)?`
    this.#wanted = new RegExp(String.raw`\n(${name})(\{.*\})?[ \t]+([^\s}]+)`, 'g')
  }

  /** Returns undefined if the page counts no requests, or has too many series. */
  read(text: string): Page | undefined {
    const samples = this.#samplesIn(text)
    if (samples === undefined) return undefined
    const [startedAt] = samples.get(startMetric)?.values() ?? []
    const pages = this.#families.map(({ name, timer = '', isInMs = false }) => ({
      family: name,
      series: this.#seriesOf(samples, name, isInMs, ({ isError }) => isError !== undefined),
      timer: this.#seriesOf(samples, timer, isInMs, (one) => !isOfProbes(one)),
      startedAt,
    }))
    // A gRPC server may use HTTP only for its health checks.
    const isInUse = ({ series }: Page): boolean => ![...series.values()].every(isOfProbes)
    return pages.find(isInUse) ?? pages.find(({ series }) => series.size > 0)
  }

  #samplesIn(text: string): Samples | undefined {
    const samples = new Map<string, Map<string, number>>()
    let lines = 0
    for (const [, name = '', labels = '', value] of `\n${text}`.matchAll(this.#wanted)) {
      if (!name.endsWith('_sum') && ++lines > seriesMax) return undefined
      // A part of a string would keep the whole page in memory.
      const key = Buffer.from(labels).toString()
      samples.set(name, (samples.get(name) ?? new Map<string, number>()).set(key, Number(value)))
    }
    if (this.#meanings.size > 2 * seriesMax) this.#meanings.clear()
    return samples
  }

  #seriesOf(
    samples: Samples,
    name: string,
    isInMs: boolean,
    isWanted: (series: ScrapedSeries) => boolean,
  ): ReadonlyMap<string, ScrapedSeries> {
    const found = new Map<string, ScrapedSeries>()
    for (const [labels, count] of samples.get(`${name}_count`) ?? samples.get(name) ?? []) {
      const meaning =
        this.#meanings.get(labels) ?? meaningOf(labelsIn(labels), this.#ownPaths) ?? 'of a client'
      this.#meanings.set(labels, meaning)
      if (meaning === 'of a client' || !Number.isSafeInteger(count) || count < 0) continue
      const sum = samples.get(`${name}_sum`)?.get(labels)
      const series = { count, sumMs: sum && sum * (isInMs ? 1 : 1000), ...meaning }
      if (isWanted(series)) found.set(labels, series)
    }
    return found
  }
}

/** The labels of a series are written as a selector of PromQL. The values keep their escapes. */
function labelsIn(text: string): Labels {
  const matchers = parser
    .parse(text)
    .topNode.firstChild?.getChild('LabelMatchers')
    ?.getChildren('UnquotedLabelMatcher')
  return new Map(
    matchers?.map(({ firstChild: name, lastChild: value }) => [
      text.slice(name?.from, name?.to),
      text.slice(value?.from, value?.to).slice(1, -1),
    ]),
  )
}
