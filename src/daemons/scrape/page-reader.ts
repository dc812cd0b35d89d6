/** Finds the series that count a program's requests on a page in Prometheus' text format. */
import { parser } from '@prometheus-io/lezer-promql'
import { isProbePath } from '../../client/replica/index.js'
import { isErrorBy, isOfClient, routeOf, type Family, type Labels } from './families.js'
import { seriesMax } from './limits.js'

export interface Series {
  readonly count: number
  /** The time of all its requests together. */
  readonly sumMs: number | undefined
  /** Undefined in a timer. */
  readonly isError: boolean | undefined
  /** Whether its requests are health checks and scrapes. With `maybe`, its labels do not tell those from others. */
  readonly probes: 'only' | 'maybe' | 'none'
}

export interface Page {
  readonly family: string
  /** By the text of their labels. */
  readonly series: ReadonlyMap<string, Series>
  readonly timer: ReadonlyMap<string, Series>
  /** When the process that has answered began, if it says so. */
  readonly startedAt: number | undefined
}

type Meaning = Pick<Series, 'isError' | 'probes'> | 'of a client'
/** The values of each metric, by the text of their labels. */
type Samples = ReadonlyMap<string, ReadonlyMap<string, number>>

const startMetric = 'process_start_time_seconds'

export class PageReader {
  readonly #families: readonly Family[]
  readonly #ownPaths: readonly string[]
  /** Most of a page is buckets and other metrics, which are never parsed. */
  readonly #wanted: RegExp
  readonly #meanings = new Map<string, Meaning>()

  /** `ownPaths` are those at which we ask the program ourselves. */
  constructor(families: readonly Family[], ownPaths: readonly string[]) {
    this.#families = families
    this.#ownPaths = ownPaths.filter((path) => path !== '/')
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
      timer: this.#seriesOf(samples, timer, isInMs, ({ probes }) => probes !== 'only'),
      startedAt,
    }))
    // A gRPC server may use HTTP only for its health checks.
    const isInUse = ({ series }: Page): boolean =>
      [...series.values()].some(({ probes }) => probes !== 'only')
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
    isWanted: (series: Series) => boolean,
  ): ReadonlyMap<string, Series> {
    const found = new Map<string, Series>()
    for (const [labels, count] of samples.get(`${name}_count`) ?? samples.get(name) ?? []) {
      const meaning = this.#meanings.get(labels) ?? this.#meaningOf(labelsIn(labels))
      this.#meanings.set(labels, meaning)
      if (meaning === 'of a client' || !Number.isSafeInteger(count) || count < 0) continue
      const sum = samples.get(`${name}_sum`)?.get(labels)
      const series = { count, sumMs: sum && sum * (isInMs ? 1 : 1000), ...meaning }
      if (isWanted(series)) found.set(labels, series)
    }
    return found
  }

  #meaningOf(labels: Labels): Meaning {
    if (isOfClient(labels)) return 'of a client'
    const isError = isErrorBy(labels)
    const route = routeOf(labels) ?? ''
    if (this.#ownPaths.includes(route) || isProbePath(route) || route.startsWith('grpc.health.'))
      return { isError, probes: 'only' }
    const method = ['method', 'http_method', 'http_request_method'].map((one) => labels.get(one))
    const isGet = /^(get)?$/i.test(method.find(Boolean) ?? '') && !labels.has('grpc_service')
    // The name of a view, a pattern such as `/**`, and `/` may all stand for our paths.
    const isOtherPath = /^\/[^*]/.test(route)
    return { isError, probes: isGet && !isOtherPath && isError !== true ? 'maybe' : 'none' }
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
