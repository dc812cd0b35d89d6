import type { Sample } from '../../src/domain/incidents/index.js'
import type { SignalFacts, SignalsPort } from '../../src/server/node/ports/index.js'

interface FakeSignal {
  readonly name: string
  readonly samples: readonly Sample[]
  readonly badSince?: number
}

/** Signals with one source each, which are bad above 0.5. */
export function fakeSignals(signals: readonly FakeSignal[]): SignalsPort {
  const factsOf = ({ name, samples, badSince }: FakeSignal): SignalFacts => ({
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
    list: () => signals.map(factsOf),
    samplesOf: (name, _source, from, to) =>
      (signals.find((one) => one.name === name)?.samples ?? []).filter(
        ({ at }) => from <= at && at <= to,
      ),
    roundsOf: () => [],
    readerOf: () => undefined,
    onSample: () => ({ close: () => undefined }),
    post: () => Promise.resolve([]),
    exporter: () => null,
  }
}
