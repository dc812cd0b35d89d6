/** Turns the OTLP exports of one run of a program into its new requests. Each of its workers may send its own. */
import type { RequestCounter } from '../../client/replica/index.js'
import { sha256OfText } from '../../core/signing/index.js'
import { decodeMetrics, type MetricPoint, type MetricsFormat } from '../../wire/index.js'
import {
  addedBetween,
  hasCheckRoute,
  mixedIn,
  withoutProbes,
  type Added,
  type Totals,
} from './added.js'
import { meaningOf, type Family, type OwnPaths } from './families.js'
import { pushGapMsMax, seriesMax } from './limits.js'

/** The health checks between two exports. Any further ones were not counted by the program. */
const checksMax = pushGapMsMax / 1000

const tooRare =
  'Requests are not counted while exports come so rarely. Set OTEL_METRIC_EXPORT_INTERVAL=5000'

interface Parts {
  readonly counter: RequestCounter
  readonly families: readonly Family[]
  readonly ownPaths: OwnPaths
  readonly steadyMs: () => number
  readonly warn: (text: string) => void
}

/** As Prometheus would spell a name of OpenTelemetry. */
const spelled = (name: string): string => name.replaceAll('.', '_')

export class Pushes {
  readonly #parts: Parts
  readonly #series = new Map<string, Totals & { readonly heardMs: number }>()
  /** When a series last came again in time. By then each worker has sent what it had counted before we listened. */
  #repeatedMs = -Infinity
  /** Our health checks that no export has had yet. */
  #checks = 0

  constructor(parts: Parts) {
    this.#parts = parts
  }

  get isCounting(): boolean {
    return this.#parts.steadyMs() - this.#repeatedMs <= pushGapMsMax
  }

  noteCheck(): void {
    this.#checks = Math.min(this.#checks + 1, checksMax)
  }

  /** Leaves out the requests up to the next export of each worker. */
  skip(): void {
    this.#series.clear()
    this.#repeatedMs = -Infinity
  }

  /** Throws MALFORMED_REQUEST or TOO_LARGE. */
  take(body: Uint8Array, format: MetricsFormat): void {
    const { counter, families } = this.#parts
    const names = new Set(families.map(({ name }) => name))
    const all = decodeMetrics(body, format, (metric) => names.has(spelled(metric)))
    const family = families.find(({ name }) => all.some(({ metric }) => spelled(metric) === name))
    const points = all.filter((one) => spelled(one.metric) === family?.name && one.kind !== 'gauge')
    if (family === undefined || points.length > seriesMax) return
    // The series of workers that have ended stay behind.
    if (this.#series.size > seriesMax) this.skip()
    const { isCounting } = this
    const added = points.flatMap((point) => this.#addedBy(point, family, isCounting) ?? [])
    if (!this.isCounting || hasCheckRoute(added)) this.#checks = 0
    const own = Math.min(this.#checks, mixedIn(added))
    this.#checks -= own
    for (const { count, isError = false, meanMs } of withoutProbes(added, own))
      counter.add(count, isError, meanMs)
  }

  #addedBy(point: MetricPoint, { isInMs }: Family, wasCounting: boolean): Added | undefined {
    const { attributes, value: count, sum, startMs, atMs } = point
    const labels = new Map([...attributes].map(([name, value]) => [spelled(name), value]))
    const meaning = meaningOf(labels, this.#parts.ownPaths)
    if (meaning?.isError === undefined || !Number.isSafeInteger(count) || count < 0)
      return undefined
    const heardMs = this.#parts.steadyMs()
    const now = { count, sumMs: sum && sum * (isInMs === true ? 1 : 1000), heardMs }
    // Workers may have equal attributes. A restart also shows only in the time of the start.
    const series = JSON.stringify([[...attributes], isCumulative(point) ? startMs : 0])
    // Attributes can be long.
    const key = sha256OfText(series)
    const last = this.#series.get(key)
    const before = isCumulative(point) ? last : undefined
    // An exporter repeats an export that has failed, perhaps after a later one.
    if (count < (before?.count ?? 0)) return undefined
    this.#series.set(key, now)
    const isInTime = last !== undefined && heardMs - last.heardMs <= pushGapMsMax
    if (isInTime) this.#repeatedMs = heardMs
    else if (last !== undefined && atMs - startMs > pushGapMsMax) this.#parts.warn(tooRare)
    const isNew = before === undefined && wasCounting
    return isInTime || isNew ? addedBetween(before, now, meaning) : undefined
  }
}

const isCumulative = ({ kind }: MetricPoint): boolean => kind === 'total'
