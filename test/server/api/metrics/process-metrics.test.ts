import t from 'tap'
import { Registry, type Gauge } from 'prom-client'
import { collectProcessMetrics } from '../../../../src/server/api/metrics/process-metrics.js'

await t.test(
  'the delay of the event loop is told without the interval of its samples',
  async (t) => {
    const registry = new Registry()
    collectProcessMetrics(registry)
    for (const delay of ['min', 'max', 'mean', 'p50', 'p90', 'p99']) {
      const gauge = registry.getSingleMetric(`nodejs_eventloop_lag_${delay}_seconds`) as Gauge
      gauge.set({}, 0.75)
      t.match(await gauge.get(), { values: [{ value: 0.5 }] }, delay)
      gauge.set({}, 0)
      t.equal((await gauge.get()).values[0]?.value, 0, 'without a sample')
    }
  },
)
