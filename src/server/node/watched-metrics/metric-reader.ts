/** Turns OpenTelemetry points into samples. A gauge is used as it is; a counter becomes a rate per second. */
import {
  parseMetricSelector,
  type MetricSelector,
  type Reader,
} from '../../../core/approval/index.js'
import type { Sample } from '../../../domain/incidents/index.js'
import type { MetricPoint } from '../../../wire/index.js'
import { replicasOfSourceMax } from './limits.js'

/** `other` means that a second series matches the selector, so the value is ambiguous. */
type ReadPoint = Sample | 'other' | null

export class MetricReader {
  readonly #selector: MetricSelector | null
  readonly #patienceMs: number
  /** The series being read. Another one replaces it after a long silence, as when a process was replaced. */
  #series: { readonly key: string; readonly last: MetricPoint } | null = null

  constructor(query: string, patienceMs: number) {
    this.#selector = parseMetricSelector(query)
    this.#patienceMs = patienceMs
  }

  get metric(): string {
    return this.#selector?.metric ?? ''
  }

  /** True if the point matches the selector. */
  means(point: MetricPoint): boolean {
    const { metric, attributes } = this.#selector ?? { metric: '', attributes: [] }
    return (
      point.metric === metric &&
      attributes.every(([name, value]) => point.attributes.get(name) === value)
    )
  }

  /** Returns null if the point does not match, or yields no sample yet. */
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
      // Exporters omit empty intervals, so the last point may be old.
      return rateOf(atMs, value, isSpan(startMs, atMs) ? startMs : last?.atMs)
    case 'total': {
      if (last === null) return null
      // The counter was reset by a restart, so count from its new start time.
      if (startMs > last.atMs && isSpan(startMs, atMs)) return rateOf(atMs, value, startMs)
      const isReset = value < last.value
      return rateOf(atMs, isReset ? value : value - last.value, last.atMs)
    }
  }
}

/** False if the exporter does not know the start time, which it shows as 0 or as the point's own time. */
function isSpan(startMs: number, atMs: number): boolean {
  return startMs > 0 && startMs < atMs
}

function rateOf(atMs: number, increase: number, sinceMs: number | undefined): Sample | null {
  return sinceMs === undefined ? null : { at: atMs, value: increase / ((atMs - sinceMs) / 1000) }
}

type ReadReplica = { readonly reader: Reader; readonly sample: Sample } | 'other' | null

/** Reads one OpenTelemetry metric per replica. An attribute of each point names the replica. */
export class ReplicaReaders {
  readonly #query: string
  readonly #by: string
  readonly #patienceMs: number
  /** Ordered by the time of their latest point. */
  readonly #readers = new Map<string, { readonly reader: MetricReader; readonly atMs: number }>()

  constructor(query: string, by: string, patienceMs: number) {
    this.#query = query
    this.#by = by
    this.#patienceMs = patienceMs
  }

  get metric(): string {
    return parseMetricSelector(this.#query)?.metric ?? ''
  }

  /** Returns null if the point does not match, names no replica, or yields no sample yet. */
  read(point: MetricPoint): ReadReplica {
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

  /** At the limit, a new replica replaces only a silent one. */
  #hasSpace(replica: string, { atMs }: MetricPoint): boolean {
    const [oldest] = this.#readers
    if (this.#readers.has(replica) || this.#readers.size < replicasOfSourceMax) return true
    if (oldest === undefined || atMs - oldest[1].atMs <= this.#patienceMs) return false
    return this.#readers.delete(oldest[0])
  }
}
