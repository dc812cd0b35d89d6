/** A few cells of the table that `npm run evaluate` prints, on other seeds. */
import t from 'tap'
import { medianOf } from '../../../src/domain/incidents/index.js'
import { harmful, harmless, queries, secondsUntilWorse } from './service-metrics.js'

const seeds = Array.from({ length: 40 }, (_, at) => 3000 + at)
const guide = queries['[10s] every 5 s']
const services = [
  { replicas: 10, perSecond: 5, query: guide },
  { replicas: 2, perSecond: 5, query: guide },
  { replicas: 10, perSecond: 20, query: queries['[1m] every 15 s'] },
]

/** The medians of docs/internals/accuracy.md, for the first service. */
const seconds = { errors: 70, latency: 50 }

for (const metric of ['errors', 'latency'] as const) {
  await t.test(`${metric}: 95 % of harmful changes are found in their stage`, async (t) => {
    const found = services.map((one) => secondsUntilWorse({ ...one, metric }, harmful, seeds))
    for (const { length } of found) t.ok(length >= 0.95 * seeds.length, `${length} are found`)
    t.ok(medianOf(found[0] ?? []) <= seconds[metric], 'half as soon as the manual says')
  })
}

for (const [name, story] of Object.entries(harmless)) {
  await t.test(`${name}: under 1 % of harmless changes are blamed`, async (t) => {
    const runs = services.flatMap((one) =>
      (['errors', 'latency'] as const).map((metric) => ({ ...one, metric })),
    )
    const blamed = runs.flatMap((service) => secondsUntilWorse(service, story, seeds))
    t.ok(blamed.length < 0.01 * runs.length * seeds.length, `${blamed.length} are blamed`)
  })
}
