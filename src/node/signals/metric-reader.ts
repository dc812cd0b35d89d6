/**
 * From the points of one metric of OpenTelemetry to the samples of a signal. What is counted becomes a rate
 * in each second, as `rate()` of Prometheus gives it; a gauge stays as it is.
 */
import { parseMetricSelector, type MetricSelector, type Reader } from '../../approval/index.js'
import type { Sample } from '../../incidents/index.js'
import type { MetricPoint } from '../../wire/index.js'
import { unitsOfSourceMax } from './limits.js'

/** `other`: a second series that the selector means too, so that nobody can say which value holds. */
type ReadPoint = Sample | 'other' | null

export class MetricReader {
  readonly #selector: MetricSelector | null
  readonly #patienceMs: number
  /** The series that is read, until it has been silent for long: a process may have been replaced. */
  #series: { readonly key: string; readonly last: MetricPoint } | null = null

  constructor(query: string, patienceMs: number) {
    this.#selector = parseMetricSelector(query)
    this.#patienceMs = patienceMs
  }

  get metric(): string {
    return this.#selector?.metric ?? ''
  }

  /** It is a point of this signal. */
  means(point: MetricPoint): boolean {
    const { metric, attributes } = this.#selector ?? { metric: '', attributes: [] }
    return (
      point.metric === metric &&
      attributes.every(([name, value]) => point.attributes.get(name) === value)
    )
  }

  /** Null: it says nothing of this signal, or nothing yet. */
  read(point: MetricPoint): ReadPoint {
    if (!this.means(point)) return null
    const key = JSON.stringify([...point.attributes].sort(([a], [b]) => (a < b ? -1 : 1)))
    const before = this.#series
    if (before !== null && before.key !== key) {
      if (point.atMs - before.last.atMs <= this.#patienceMs) return 'other'
    }
    const last = before?.key === key ? before.last : null
    if (last !== null && point.atMs <= last.atMs) return null
    this.#series = { key, last: point }
    return sampleOf(point, last)
  }
}

function sampleOf(point: MetricPoint, last: MetricPoint | null): Sample | null {
  const { atMs, startMs, value } = point
  switch (point.kind) {
    case 'gauge':
      return { at: atMs, value }
    case 'increase':
      // Exporters leave out what did not happen, so the last point may be long ago.
      return rateOf(atMs, value, isSpan(startMs, atMs) ? startMs : last?.atMs)
    case 'total': {
      if (last === null) return null
      // The counter started again at a restart: what came before it was never reported.
      if (startMs > last.atMs && isSpan(startMs, atMs)) return rateOf(atMs, value, startMs)
      const isReset = value < last.value
      return rateOf(atMs, isReset ? value : value - last.value, last.atMs)
    }
  }
}

/** 0, or the time of the point itself: the exporter does not know since when it counts. */
function isSpan(startMs: number, atMs: number): boolean {
  return startMs > 0 && startMs < atMs
}

function rateOf(atMs: number, increase: number, sinceMs: number | undefined): Sample | null {
  return sinceMs === undefined ? null : { at: atMs, value: increase / ((atMs - sinceMs) / 1000) }
}

type ReadUnit = { readonly reader: Reader; readonly sample: Sample } | 'other' | null

/** The series of one metric of OpenTelemetry, a reader for each unit that an attribute names. */
export class UnitReaders {
  readonly #query: string
  readonly #by: string
  readonly #patienceMs: number
  /** Ordered by their latest report. */
  readonly #readers = new Map<string, { readonly reader: MetricReader; readonly atMs: number }>()

  constructor(query: string, by: string, patienceMs: number) {
    this.#query = query
    this.#by = by
    this.#patienceMs = patienceMs
  }

  get metric(): string {
    return parseMetricSelector(this.#query)?.metric ?? ''
  }

  /** Null: it says nothing of this signal, or of no unit, or nothing yet. */
  read(point: MetricPoint): ReadUnit {
    const unit = point.attributes.get(this.#by) ?? ''
    const reader =
      this.#readers.get(unit)?.reader ?? new MetricReader(this.#query, this.#patienceMs)
    if (unit === '' || !reader.means(point) || !this.#hasSpace(unit, point)) return null
    this.#readers.delete(unit)
    this.#readers.set(unit, { reader, atMs: point.atMs })
    const read = reader.read(point)
    if (read === null || read === 'other') return read
    const labels = [...point.attributes].map(([name, value]) => ({ name, value }))
    return { reader: { unit, labels }, sample: read }
  }

  /** A new one takes the place of one that is silent, never of one that speaks. */
  #hasSpace(unit: string, { atMs }: MetricPoint): boolean {
    const [oldest] = this.#readers
    if (this.#readers.has(unit) || this.#readers.size < unitsOfSourceMax) return true
    if (oldest === undefined || atMs - oldest[1].atMs <= this.#patienceMs) return false
    return this.#readers.delete(oldest[0])
  }
}
