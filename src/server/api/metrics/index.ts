/** A node's own metrics for Prometheus (docs/reference/metrics.md). */
export { createMetrics, createRepairMetrics, type Metrics } from './metrics.js'
export { collectProcessMetrics } from './process-metrics.js'
