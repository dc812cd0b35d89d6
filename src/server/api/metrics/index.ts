/** A node's own metrics for Prometheus (docs/reference/metrics.md). */
export { createMetrics, createRepairMetrics, type OwnMetrics } from './metrics.js'
export { collectProcessMetrics } from './process-metrics.js'
