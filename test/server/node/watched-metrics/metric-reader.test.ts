import t from 'tap'
import { MetricReader } from '../../../../src/server/node/watched-metrics/metric-reader.js'
import type { MetricPoint } from '../../../../src/wire/index.js'

const start = 1_700_000_000_000
const point = (seconds: number, value: number, more: Partial<MetricPoint> = {}): MetricPoint => ({
  metric: 'errors',
  attributes: new Map([['service', 'api']]),
  kind: 'gauge',
  startMs: start,
  atMs: start + seconds * 1000,
  value,
  ...more,
})
const reader = (query = 'errors{service="api"}'): MetricReader => new MetricReader(query, 15_000)

await t.test('a gauge is its value, of the metric and the attributes that are named', (t) => {
  const one = reader()
  t.same(one.read(point(1, 7)), { at: start + 1000, value: 7 })
  t.equal(one.read(point(1, 8)), null, 'the same moment again')
  t.equal(one.read(point(2, 7, { metric: 'other' })), null)
  t.equal(one.read(point(2, 7, { attributes: new Map([['service', 'web']]) })), null)
  t.end()
})

await t.test('a total becomes a rate, also over a restart', (t) => {
  const one = reader()
  const total = (seconds: number, value: number, startMs = start): unknown =>
    one.read(point(seconds, value, { kind: 'total', startMs }))
  t.equal(total(10, 100), null, 'a first total says no rate')
  t.same(total(20, 150), { at: start + 20_000, value: 5 })
  t.equal(total(15, 130), null, 'one that comes late')
  t.same(total(30, 40, start + 22_000), { at: start + 30_000, value: 5 }, 'counted anew')
  t.same(total(40, 60, start + 34_000), { at: start + 40_000, value: 10 }, 'and above the last')
  t.same(total(50, 20, 0), { at: start + 50_000, value: 2 }, 'and nobody knows since when')
  t.same(total(60, 70, start + 60_000), { at: start + 60_000, value: 5 }, 'nor here')
  t.end()
})

await t.test('an increase is that of its own span', (t) => {
  const one = reader()
  const increase = (seconds: number, value: number, since: number | null): unknown => {
    const startMs = since === null ? 0 : start + since * 1000
    return one.read(point(seconds, value, { kind: 'increase', startMs }))
  }
  t.equal(increase(5, 30, null), null, 'of the first nobody knows since when')
  t.same(increase(10, 30, 5), { at: start + 10_000, value: 6 })
  t.same(increase(60, 30, 55), { at: start + 60_000, value: 6 }, 'after a time without any')
  t.same(increase(65, 30, 50), { at: start + 65_000, value: 2 }, 'one that overlaps the last')
  t.equal(increase(63, 30, 60), null, 'one that comes late')
  t.equal(increase(65, 30, 50), null, 'one that is sent again')
  t.same(increase(70, 30, null), { at: start + 70_000, value: 6 })
  t.same(increase(75, 30, 75), { at: start + 75_000, value: 6 })
  t.end()
})

await t.test('a second series is said, and takes over when the first is silent', (t) => {
  const one = reader('errors')
  const second = new Map([['service', 'web']])
  t.match(one.read(point(1, 1)), { value: 1 })
  t.equal(one.read(point(2, 2, { attributes: second })), 'other')
  t.match(one.read(point(3, 3)), { value: 3 })
  t.match(one.read(point(19, 4, { attributes: second })), { value: 4 })
  t.end()
})
