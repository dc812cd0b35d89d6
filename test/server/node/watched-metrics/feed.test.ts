import t from 'tap'
import type { Metric } from '../../../../src/core/approval/index.js'
import {
  factsOf,
  MetricFeed,
  watchMetric,
} from '../../../../src/server/node/watched-metrics/feed.js'
import { samplesKeptMax } from '../../../../src/server/node/watched-metrics/limits.js'

const now = 1_700_000_000_000
const metric: Metric = {
  name: 'errors',
  unit: '1/s',
  direction: 'up',
  critical: 'yes',
  interval: '5s',
  sources: [
    { id: 'a', kind: 'prometheus', query: 'errors' },
    { id: 'b', kind: 'push', posters: ['prober'] },
  ],
}
const feedOf = (): MetricFeed =>
  new MetricFeed(metric, { id: 'a', kind: 'push', posters: ['prober'] }, now)

await t.test('a sample is taken when it is newer, not too soon, and of this time', (t) => {
  const feed = feedOf()
  const offer = (at: number, nowMs = now): string => feed.offer({ at, value: 1 }, nowMs)
  t.equal(offer(now), 'taken')
  t.equal(offer(now), 'old', 'the same message again')
  t.equal(offer(now - 5000), 'old')
  t.equal(offer(now + 2000), 'soon')
  t.equal(offer(now + 2500), 'taken')
  t.equal(offer(now + 10_001), 'untimely')
  t.equal(offer(now - 75_001), 'untimely')
  t.equal(offer(now + 2500, now + 100_000), 'untimely', 'a message that somebody kept')
  t.end()
})

await t.test('a signal is blind from its third interval until its first sample', (t) => {
  const watched = watchMetric({ ...metric, critical: 'no' }, undefined, now)
  t.equal(factsOf(watched, now + 15_000).blindSince, undefined)
  t.equal(factsOf(watched, now + 15_001).blindSince, now)
  watched.feeds.get('a')?.offer({ at: now + 20_000, value: 1 }, now + 20_000)
  t.equal(factsOf(watched, now + 90_000).blindSince, undefined)
  t.end()
})

await t.test('the window of a signal is the longest range of its queries by replica', (t) => {
  const windowOf = (...queries: string[]): number | undefined => {
    const units = { total: 'sum', by: 'pod' } as const
    const sources = queries.map(
      (query, n) => ({ id: `s${n}`, kind: 'prometheus', query, units }) as const,
    )
    return factsOf(watchMetric({ ...metric, sources }, undefined, now), now).windowMs
  }
  t.equal(windowOf('rate(errors{code=~"[45].."}[10s])'), 10_000)
  t.equal(windowOf('rate(errors[10s])', 'rate(errors[30s]) / rate(all[1m30s])'), 90_000)
  t.equal(windowOf('max_over_time(queue[ 5m:10s ])'), 300_000)
  t.equal(windowOf('queue'), undefined)
  t.end()
})

await t.test('a clock that was set back does not make the node deaf', (t) => {
  const watched = watchMetric(metric, undefined, now)
  const feed = watched.feeds.get('a')
  const hourAgo = now - 3_600_000
  t.equal(feed?.offer({ at: now, value: 1 }, now), 'taken')
  t.match(feed?.facts(hourAgo), { state: 'missing', ageMs: 0 })
  t.equal(feed?.offer({ at: hourAgo, value: 2 }, hourAgo), 'taken')
  t.same(feed?.between(0, Infinity), [{ at: hourAgo, value: 2 }])
  t.match(feed?.facts(hourAgo), { state: 'fresh' })
  t.end()
})

await t.test('a flood neither grows memory nor pushes the past out of it', (t) => {
  const feed = feedOf()
  let taken = 0
  for (let i = 0; i < 100_000; i++) {
    const at = now + i * 10
    if (feed.offer({ at, value: i }, at) === 'taken') taken += 1
  }
  t.equal(taken, 400, 'one each half interval')
  t.equal(feed.between(0, Infinity)[0]?.at, now)
  for (let i = 0; i < 2 * samplesKeptMax; i++) {
    const at = now + 1_000_000 + i * 5000
    feed.offer({ at, value: i }, at)
  }
  const kept = feed.between(0, Infinity)
  t.equal(kept.length, samplesKeptMax)
  t.same(
    kept.map(({ value }) => value),
    Array.from({ length: samplesKeptMax }, (_, i) => samplesKeptMax + i),
    'the newest, oldest first',
  )
  t.equal(feed.between(kept[3]?.at ?? 0, kept[5]?.at ?? 0).length, 3)
  t.end()
})

await t.test('silence: early, then missing, and a failure of a critical signal', (t) => {
  const watched = watchMetric(metric, undefined, now)
  const state = (nowMs: number): readonly unknown[] => {
    const { state: all, failing, sources } = factsOf(watched, nowMs)
    return [all, failing, ...sources.map((source) => source.state)]
  }
  t.same(state(now + 15_000), ['waiting', false, 'waiting', 'waiting'])
  t.same(state(now + 15_001), ['missing', true, 'missing', 'missing'])
  watched.feeds.get('b')?.offer({ at: now + 20_000, value: 3 }, now + 20_000)
  t.same(state(now + 20_000), ['partial', false, 'missing', 'fresh'])
  t.same(state(now + 35_001), ['missing', true, 'missing', 'missing'])
  const calm = watchMetric({ ...metric, critical: 'no' }, watched, now)
  t.match(factsOf(calm, now + 40_000), { state: 'missing', failing: false })
  t.end()
})

await t.test('a changed document keeps what comes from sources that stayed the same', (t) => {
  const before = watchMetric(metric, undefined, now)
  for (const feed of before.feeds.values()) feed.offer({ at: now, value: 1 }, now)
  const [first, second] = metric.sources
  if (first === undefined || second === undefined) throw new Error('two sources')
  const kept = (changed: Metric): readonly number[] =>
    [...watchMetric(changed, before, now).feeds.values()].map((feed) => feed.between(0, now).length)
  t.same(kept({ ...metric, direction: 'down' }), [1, 1])
  t.same(kept({ ...metric, sources: [{ ...first, query: 'other' }, second] }), [0, 1])
  t.same(kept({ ...metric, interval: '10s' }), [0, 0])
  t.end()
})
