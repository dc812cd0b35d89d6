/** What prom-client tells of the process (`process_*`, `nodejs_*`), without waking it a hundred times a second. */
import { collectDefaultMetrics, type Gauge, type Registry } from 'prom-client'

/** A shorter delay of the event loop is sampled, a longer one is always seen. */
const sampleEveryMs = 250
const delays = ['min', 'max', 'mean', 'p50', 'p90', 'p99']

export function collectProcessMetrics(registry: Registry): void {
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: sampleEveryMs })
  // Node counts the interval between two samples as delay. Alerts should not see that.
  for (const delay of delays) {
    const gauge = registry.getSingleMetric(`nodejs_eventloop_lag_${delay}_seconds`) as Gauge
    const set = gauge.set.bind(gauge)
    gauge.set = (_labels: unknown, seconds: number = 0) => {
      set(Math.max(0, seconds - sampleEveryMs / 1000))
    }
  }
}
