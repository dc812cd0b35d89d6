/** The Prometheus registries of a running node, and of one that repairs its log. */
import { performance } from 'node:perf_hooks'
import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from 'prom-client'
import { afterEachIteration, timeSlices } from '../../../base/time-slices.js'
import type { ConfigReads, NodePort, RepairFacts, WebhookFacts } from '../../node/ports/index.js'
import { publicReads, type Callers } from '../access/index.js'
import { LongestIteration } from './longest-iteration.js'
import {
  loopBusySeconds,
  metricCatalogue,
  type MetricName,
  type MetricRow,
  type OwnSample,
  type Scrape,
} from './metric-catalogue.js'
import { readForAll, readInSlices, readPaced, type StatusSources } from '../reading/index.js'
import type { NodeReports } from '../replicas/index.js'
import { collectProcessMetrics } from './process-metrics.js'

export interface OwnMetrics {
  readonly contentType: string
  text(): Promise<string>
  close(): void
}

/** The upper bounds of all latency buckets, in seconds. */
const latencyBuckets = [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5]

/** The registry also includes prom-client's `process_*` and `nodejs_*` metrics. */
export function createMetrics(
  node: Pick<NodePort, 'status' | 'read' | 'onApplied' | 'onLatency'>,
  options: {
    readonly tickMs: number
    readonly webhooks?: (() => readonly WebhookFacts[]) | undefined
    readonly callers?: Pick<Callers, 'refused'>
    readonly logLinesLost?: (() => number) | undefined
    readonly units?: NodeReports | undefined
  } & StatusSources,
): OwnMetrics {
  const registry = new Registry()
  collectProcessMetrics(registry)
  const metrics = Object.keys(metricCatalogue).map(
    (name) => new OwnMetric(name as MetricName, registry),
  )
  const counted = metrics.filter(({ row }) => row.count !== undefined)
  const timed = new Map(metrics.map((metric) => [metric.row.stage, metric]))
  const subscription = node.onApplied(({ events }) => {
    for (const metric of counted) metric.add(metric.row.count?.(events) ?? [])
  })
  const latencies = node.onLatency((stage, ms) => {
    timed.get(stage)?.observe(ms / 1000)
  })
  const longestIteration = new LongestIteration()
  const stopTiming = afterEachIteration((ms) => {
    longestIteration.add(ms, performance.now())
  })
  return {
    contentType: registry.contentType,
    text: async () => {
      // A node that cannot read its state must still give its other metrics.
      const blocked = await readPaced(node, readForAll, (reads: ConfigReads) =>
        reads.blockedByChecks(),
      ).catch(() => null)
      const standing = await readInSlices(node, readForAll, (now: () => ConfigReads) =>
        publicReads(now()).standingApprovals(Date.now()),
      ).catch(() => null)
      const knownUnits = options.units ? await timeSlices.run(options.units.units()) : []
      const stragglers = options.units
        ? await options.units.stragglers(knownUnits).catch(() => null)
        : 0
      const scrape: Scrape = {
        ...node.status(),
        tickMs: options.tickMs,
        longestIterationMs: longestIteration.ms(performance.now()),
        logLinesLost: options.logLinesLost?.() ?? 0,
        signals: options.signals?.list() ?? [],
        response: options.response?.facts(),
        webhooks: options.webhooks?.() ?? [],
        limited: options.callers?.refused,
        units: options.units,
        maintenance: options.maintenance?.view(),
        knownUnits,
        blocked: blocked?.value ?? null,
        stragglers,
        standing: standing?.value ?? null,
      }
      for (const metric of metrics) if (metric.row.read) metric.set(metric.row.read(scrape))
      return registry.metrics()
    },
    close: () => {
      subscription.close()
      latencies.close()
      stopTiming()
      registry.clear()
    },
  }
}

/** Reports only a few metrics. Zeros for the others would look like a node that has lost all its data. */
export function createRepairMetrics(facts: () => RepairFacts): OwnMetrics {
  const registry = new Registry()
  collectDefaultMetrics({ register: registry })
  const readers: readonly (readonly [MetricName, (facts: RepairFacts) => number | null])[] = [
    ['countersign_ready', () => 0],
    ['countersign_loop_busy_seconds_total', loopBusySeconds],
    ['countersign_repairing', () => 1],
    ['countersign_repair_rounds_total', ({ rounds }) => rounds],
    [
      'countersign_repair_missing_entries',
      ({ missing }) => missing && missing.to - missing.from + 1,
    ],
  ]
  const metrics = readers.map(([name, read]) => ({ metric: new OwnMetric(name, registry), read }))
  return {
    contentType: registry.contentType,
    text: () => {
      const now = facts()
      for (const { metric, read } of metrics) metric.set([[read(now)]])
      return registry.metrics()
    },
    close: () => {
      registry.clear()
    },
  }
}

/** One row of the catalogue in a registry. */
class OwnMetric {
  readonly row: MetricRow
  readonly #metric: Gauge | Counter | Histogram

  constructor(name: MetricName, registry: Registry) {
    this.row = metricCatalogue[name]
    const { type, help, labels } = this.row
    const settings = { name, help, labelNames: labels, registers: [registry] }
    if (type === 'gauge') this.#metric = new Gauge(settings)
    else if (type === 'counter') this.#metric = new Counter(settings)
    else this.#metric = new Histogram({ ...settings, buckets: [...latencyBuckets] })
  }

  /** Replaces all values, because a peer may have left or this node may have lost leadership. */
  set(samples: readonly OwnSample[]): void {
    const metric = this.#metric
    metric.reset()
    // prom-client would report a gauge without labels as 0, which looks like a measurement.
    if (metric instanceof Gauge && this.row.labels.length === 0) metric.remove()
    this.add(samples)
  }

  add(samples: readonly OwnSample[]): void {
    const metric = this.#metric
    for (const [value, ...labelValues] of samples) {
      if (value == null) continue
      const labels = Object.fromEntries(this.row.labels.map((name, at) => [name, labelValues[at]]))
      if (metric instanceof Gauge) metric.labels(labels).set(Number(value))
      else if (metric instanceof Counter) metric.labels(labels).inc(Number(value))
    }
  }

  observe(seconds: number): void {
    if (this.#metric instanceof Histogram) this.#metric.observe(seconds)
  }
}
