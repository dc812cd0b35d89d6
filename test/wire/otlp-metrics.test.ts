/** Exports as a real exporter has sent them: test/fixtures/otlp/SOURCE.md. */
import { readFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { decodeMetrics, type MetricPoint } from '../../src/wire/index.js'
import type { MetricsFormat } from '../../src/wire/otlp-metrics.js'
import { repositoryRoot } from '../support/repository.js'

const every = (): boolean => true
const exported = (name: string): Buffer =>
  readFileSync(path.join(repositoryRoot, 'test/fixtures/otlp', name))
const bytesOf = (json: unknown): Buffer => Buffer.from(JSON.stringify(json))

const shown = ({ metric, kind, value, attributes }: MetricPoint): unknown => [
  metric,
  kind,
  value,
  Object.fromEntries(attributes),
]

for (const [format, file] of [
  ['json', 'export-1.json'],
  ['protobuf', 'export-1.bin'],
] as const satisfies readonly (readonly [MetricsFormat, string])[]) {
  await t.test(`${format}: gauges, sums and the totals of histograms`, (t) => {
    const points = decodeMetrics(exported(file), format, every)
    const service = { 'service.name': 'payments' }
    t.same(points.map(shown), [
      ['http.server.requests', 'total', 40, { ...service, 'http.route': '/pay' }],
      ['http.server.requests', 'total', 2, { ...service, 'http.route': '/refund' }],
      ['queue.length', 'gauge', 17, { ...service, shard: '3' }],
      ['connections', 'gauge', 5, service],
      ['http.server.duration', 'total', 1, service],
    ])
    t.equal(points.at(-1)?.sum, 12.5)
    for (const { atMs, startMs } of points) {
      t.ok(Number.isSafeInteger(atMs) && atMs >= startMs && startMs > 1.7e12)
    }
    const wanted = decodeMetrics(exported(file), format, (metric) => metric === 'connections')
    t.equal(wanted.length, 1)
    t.end()
  })
}

await t.test('an increase is told from a total; what says no value is left out', (t) => {
  const point = { asInt: '7', startTimeUnixNano: '1000000', timeUnixNano: '3000000' }
  const of = (data: object): readonly MetricPoint[] => {
    const metrics = [{ name: 'm', ...data }]
    const request = { resourceMetrics: [{ scopeMetrics: [{ metrics }] }] }
    return decodeMetrics(bytesOf(request), 'json', every)
  }
  const sum = (temporality: number, isMonotonic: boolean): object => ({
    sum: { aggregationTemporality: temporality, isMonotonic, dataPoints: [point] },
  })
  t.match(of(sum(1, true)), [{ kind: 'increase', value: 7, startMs: 1, atMs: 3 }])
  t.match(of(sum(2, true)), [{ kind: 'total' }])
  t.match(of(sum(2, false)), [{ kind: 'gauge' }])
  t.same(of(sum(1, false)), [], 'nobody can say where it stands')
  t.same(of({ gauge: { dataPoints: [{ ...point, flags: 1 }] } }), [])
  t.same(of({ gauge: { dataPoints: [{ timeUnixNano: '1' }] } }), [])
  t.same(of({ histogram: { dataPoints: [point] } }), [])
  const timed = { aggregationTemporality: 1, dataPoints: [{ count: '4', sum: 0.5 }] }
  t.match(of({ exponentialHistogram: timed }), [{ kind: 'increase', value: 4, sum: 0.5 }])
  t.end()
})

await t.test('whatever else is sent is refused, or says nothing', (t) => {
  const malformed = { code: 'MALFORMED_REQUEST' }
  t.throws(() => decodeMetrics(Buffer.from('{'), 'json', every), malformed)
  t.throws(() => decodeMetrics(Buffer.from([0xff]), 'json', every), malformed)
  t.throws(() => decodeMetrics(Buffer.from([0x0a, 0x7f]), 'protobuf', every), malformed)
  for (const json of [
    null,
    1,
    [],
    { resourceMetrics: [null, { scopeMetrics: [{ metrics: 5 }] }] },
  ]) {
    t.same(decodeMetrics(bytesOf(json), 'json', every), [])
  }
  t.end()
})

await t.test('a small export does not unpack to a large one', (t) => {
  const named = (name: string, value: string): object => ({
    key: name,
    value: { stringValue: value },
  })
  const of = (attributes: number, points: number): Buffer => {
    const dataPoints = Array.from({ length: points }, () => ({ asInt: 1, timeUnixNano: '1' }))
    const resource = {
      attributes: Array.from({ length: attributes }, (_, at) => named(`k${at}`, 'v')),
    }
    const scopeMetrics = [{ metrics: [{ name: 'm', gauge: { dataPoints } }] }]
    return bytesOf({ resourceMetrics: [{ resource, scopeMetrics }] })
  }
  const tooLarge = { code: 'TOO_LARGE' }
  t.equal(decodeMetrics(of(100, 8192), 'json', every).length, 8192, 'what a collector sends')
  t.throws(() => decodeMetrics(of(500, 5000), 'json', every), tooLarge, 'of all points together')
  t.throws(() => decodeMetrics(of(1000, 1), 'json', every), tooLarge, 'of one, which may be kept')
  t.same(
    decodeMetrics(of(1000, 5000), 'json', () => false),
    [],
    'of those that are wanted',
  )

  const attributes = [named('host', 'a'), named('process.command_line', 'x'.repeat(10_000))]
  const points = [{ asInt: 1, timeUnixNano: '1', attributes }]
  const metrics = [{ name: 'm', gauge: { dataPoints: points } }]
  const [point] = decodeMetrics(
    bytesOf({ resourceMetrics: [{ scopeMetrics: [{ metrics }] }] }),
    'json',
    every,
  )
  t.same([...(point?.attributes ?? [])], [['host', 'a']], 'a long one is left out')
  t.end()
})
