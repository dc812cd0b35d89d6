/** Collects prom-client's `process_*` and `nodejs_*` metrics without waking the process a hundred times a second. */
import { collectDefaultMetrics, type Gauge, type Registry } from 'prom-client'

/** An event-loop delay longer than this is always seen. Shorter ones are only sampled. */
const sampleEveryMs = 250
const delays = ['min', 'max', 'mean', 'p50', 'p90', 'p99']

export function collectProcessMetrics(registry: Registry): void {
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: sampleEveryMs })
  // Node counts the sampling interval itself as delay. Subtract it, so that it triggers no alerts.
  for (const delay of delays) {
    const gauge = registry.getSingleMetric(`nodejs_eventloop_lag_${delay}_seconds`) as Gauge
    const set = gauge.set.bind(gauge)
    gauge.set = (_labels: unknown, seconds: number = 0) => {
      set(Math.max(0, seconds - sampleEveryMs / 1000))
    }
  }
}
