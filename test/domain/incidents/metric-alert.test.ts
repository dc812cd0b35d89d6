/** From samples to an alert: when a signal is bad, since when, and who of its sources says so. */
import t from 'tap'
import {
  alertOf,
  healthProblemOf,
  silenceOf,
  SourceWatch,
  type AlertSymptom,
  type WatchedSource,
} from '../../../src/domain/incidents/metric-alert.js'

const second = 1000

const errors = { name: 'errors', unit: '1/s', direction: 'up', intervalMs: second } as const

function after(values: readonly number[], threshold = { milli: 500, of: 2, samples: 3 }) {
  const watch = new SourceWatch({ ...errors, threshold })
  for (const [n, value] of values.entries()) watch.next({ at: (n + 1) * second, value })
  return watch.symptom
}

await t.test('a symptom begins, is confirmed, becomes an alert, and ends', (t) => {
  t.equal(after([0, 0]), null)
  t.match(after([0, 9]), { since: 2000, confirmed: null, alert: null })
  t.match(after([0, 9, 9]), {
    since: 2000,
    confirmed: 3000,
    latest: 3000,
    alert: 'the value is 9 1/s, the threshold is 0.5 1/s; 2 recent samples are bad',
  })
  t.match(after([9, 9, 9, 9, 0, 9, 0, 0]), { since: 1000, confirmed: 2000, latest: 6000 })
  t.equal(after([9, 9, 0, 0, 0]), null, 'the latest are fine')
  t.match(after([9, 9, 0, 0, 0, 9]), { since: 6000, alert: null }, 'another one')
  const one = { milli: 500, of: 1, samples: 1 }
  t.match(after([9], one), { since: 1000, confirmed: null, alert: String })
  t.match(after([9, 9, 9], one), { since: 1000, confirmed: 2000 })
  t.end()
})

await t.test('without a threshold, what never was before is bad', (t) => {
  const watch = new SourceWatch({ ...errors, name: 'latency', unit: 'ms' })
  const next = (n: number, value: number): void => {
    watch.next({ at: n * second, value })
  }
  for (let n = 0; n < 400; n++) next(n, 50 + (n % 7))
  t.equal(watch.symptom, null)
  for (let n = 400; n < 405; n++) next(n, 90)
  t.match(watch.symptom, { since: 400_000, confirmed: 401_000, alert: /^the value is 90 ms/ })
  t.end()
})

const bad: AlertSymptom = { since: 10, confirmed: 20, latest: 30, alert: 'too many' }
const source = (id: string, fields: Partial<WatchedSource> = {}): WatchedSource => ({
  id,
  isHeard: true,
  lastAt: 30,
  symptom: null,
  ...fields,
})

await t.test('of several sources that are heard, two have to say so', (t) => {
  const said = (...sources: readonly WatchedSource[]) => alertOf(sources)?.sources ?? null
  t.same(said(source('a', { symptom: bad })), ['a'])
  t.same(said(source('a', { symptom: bad }), source('b')), null)
  t.same(said(source('a', { symptom: bad }), source('b', { isHeard: false })), ['a'])
  t.same(said(source('a', { symptom: bad }), source('b', { symptom: bad }), source('c')), [
    'a',
    'b',
  ])
  t.same(said(source('a', { symptom: { ...bad, alert: null } })), null)
  t.same(said(source('a', { symptom: bad, isHeard: false })), null, 'what it said is old')
  t.end()
})

await t.test('silence counts when all sources have gone silent, and one was heard', (t) => {
  const now = { intervalMs: 5000, nowMs: 60_000 }
  const silent = (lastAt: number | null) => source('a', { isHeard: false, lastAt })
  t.equal(silenceOf([silent(null)], now), null)
  t.equal(silenceOf([silent(30_000), source('b')], now), null)
  t.match(silenceOf([silent(20_000), silent(30_000)], now), {
    since: 35_000,
    confirmed: 40_000,
    latest: 60_000,
    why: 'no source has sent a sample for 30 s',
  })
  t.end()
})

await t.test('what is no alert yet is known already, silence too', (t) => {
  const known = (nowMs: number, critical: boolean, ...sources: readonly WatchedSource[]) =>
    healthProblemOf(sources, { intervalMs: 10, nowMs, critical })
  const first: AlertSymptom = { since: 5, confirmed: null, latest: 5, alert: null }
  t.same(known(40, true, source('a')), null)
  t.match(known(40, true, source('a', { symptom: bad }), source('b', { symptom: first })), {
    since: 5,
    confirmed: null,
  })
  t.same(known(46, true, source('a')), { since: 40, confirmed: null }, 'its sample is overdue')
  t.same(known(46, false, source('a')), null)
  t.same(known(46, true, source('a', { lastAt: null })), null, 'it has never been heard')
  t.end()
})
