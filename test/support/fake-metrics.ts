import type { Sample } from '../../src/domain/incidents/index.js'
import type { MetricFacts, MetricsPort } from '../../src/server/node/ports/index.js'

interface FakeMetric {
  readonly name: string
  readonly samples: readonly Sample[]
  readonly badSince?: number
}

/** Metrics with one source each, which are bad above 0.5. */
export function fakeMetrics(metrics: readonly FakeMetric[]): MetricsPort {
  const factsOf = ({ name, samples, badSince }: FakeMetric): MetricFacts => ({
    name,
    unit: '1/s',
    direction: 'up',
    critical: false,
    intervalMs: 5000,
    state: 'fresh',
    failing: false,
    threshold: { milli: 500, of: 2, samples: 3 },
    ...(badSince !== undefined && { alert: { since: badSince, why: 'prom: too many' } }),
    sources: [
      {
        id: 'prom',
        kind: 'prometheus',
        state: 'fresh',
        problem: null,
        units: null,
        last: samples.at(-1) ?? null,
        ageMs: 0,
      },
    ],
  })
  return {
    list: () => metrics.map(factsOf),
    samplesOf: (name, _source, from, to) =>
      (metrics.find((one) => one.name === name)?.samples ?? []).filter(
        ({ at }) => from <= at && at <= to,
      ),
    roundsOf: () => [],
    readerOf: () => undefined,
    onSample: () => ({ close: () => undefined }),
    post: () => Promise.resolve([]),
    exporter: () => null,
  }
}
