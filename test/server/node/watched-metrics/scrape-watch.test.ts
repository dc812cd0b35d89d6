import fc from 'fast-check'
import t from 'tap'
import { scrapeTimesQuery } from '../../../../src/server/node/watched-metrics/scrape-times.js'
import { ScrapeWatch } from '../../../../src/server/node/watched-metrics/prometheus.js'
import '../../../support/property-seed.js'

await t.test('the question for the scrapes names every series that a query reads', (t) => {
  const timesOf = (...selectors: readonly string[]): string =>
    selectors.map((each) => `max by (job, instance) (timestamp(${each}))`).join(' or ')
  const rows: readonly (readonly [string, string | null])[] = [
    ['errors', timesOf('errors')],
    ['sum by (job) (rate(errors{code=~"5.."}[1m])) # all', timesOf('errors{code=~"5.."}')],
    ['a{x="b{c}"} / on (job) group_left () b offset 5m', timesOf('a{x="b{c}"}', 'b')],
    ['sum(a) / (sum(a) + sum(b))', timesOf('a', 'b')],
    ['max_over_time(rate(a[1m])[10m:10s])', timesOf('a')],
    ['job:errors:rate5m @ end()', timesOf('job:errors:rate5m')],
    ['absent({__name__="up"})', timesOf('{__name__="up"}')],
    ['vector(1) + time()', null],
    ['sum(rate(a[1m])) keep_metric_names', null],
    ['sum(', null],
  ]
  for (const [query, expected] of rows) t.equal(scrapeTimesQuery(query), expected, query)
  t.end()
})

interface Target {
  readonly periodMs: number
  readonly offsetMs: number
  /** How long a scrape takes until queries find it. */
  readonly lateMs: number
}

function scrapedBy({ periodMs, offsetMs, lateMs }: Target, nowMs: number): number {
  return offsetMs + Math.floor((nowMs - lateMs - offsetMs) / periodMs) * periodMs
}

const target = (periodMs: number): fc.Arbitrary<Target> =>
  fc.record({
    periodMs: fc.constant(periodMs),
    offsetMs: fc.integer({ min: 0, max: periodMs - 1 }),
    lateMs: fc.integer({ min: 0, max: Math.floor(periodMs / 3) }),
  })

/** What stood behind each sample of half an hour. */
function samplesOf(targets: readonly Target[], askMs: number): readonly (readonly number[])[] {
  const watch = new ScrapeWatch()
  const samples: (readonly number[])[] = []
  for (let nowMs = 1_000_000; nowMs < 2_800_000; nowMs += askMs) {
    const times = targets.map((one) => scrapedBy(one, nowMs))
    if (!watch.see(new Map(times.map((at, i) => [String(i), at])))) continue
    watch.taken(nowMs)
    samples.push(times)
  }
  return samples
}

await t.test('no scrape of any target is in two samples, and few are in none', (t) => {
  fc.assert(
    fc.property(
      fc
        .integer({ min: 2000, max: 60_000 })
        .chain((periodMs) => fc.array(target(periodMs), { minLength: 1, maxLength: 8 })),
      fc.integer({ min: 1000, max: 30_000 }),
      (targets, askMs) => {
        const samples = samplesOf(targets, askMs)
        targets.forEach((_, i) => {
          const scrapes = samples.map((times) => times[i])
          if (new Set(scrapes).size !== scrapes.length) throw new Error('a scrape counts twice')
        })
        const periodMs = targets[0]?.periodMs ?? 0
        // The next question after all were scraped again.
        const least = 1_800_000 / (Math.ceil((periodMs * 4) / 3 / askMs) * askMs + askMs)
        if (samples.length < Math.floor(least)) throw new Error(`${samples.length} samples`)
      },
    ),
  )
  t.end()
})

await t.test('a target that has ended holds nobody up for long', (t) => {
  const watch = new ScrapeWatch()
  let samples = 0
  let latest = 0
  for (let second = 0; second < 300; second += 5) {
    // `old` ends after a minute, and without a stale marker it is found for five more.
    const now = second - (second % 15)
    const times = new Map([
      ['new', now],
      ['old', Math.min(60, now)],
    ])
    if (!watch.see(times)) continue
    watch.taken(second)
    t.ok(second - latest <= 30, `a sample at ${second} s`)
    latest = second
    samples += 1
  }
  t.equal(samples, 19)
  t.end()
})

await t.test('a value made of missing series counts once a scrape as well', (t) => {
  const watch = new ScrapeWatch()
  for (const at of [0, 15, 30]) {
    t.ok(watch.see(new Map([['a', at]])))
    watch.taken(at)
  }
  const samples = [45, 50, 55, 60, 65].filter((at) => {
    const isNew = watch.see(new Map()) && watch.isDue(at)
    if (isNew) watch.taken(at)
    return isNew
  })
  t.same(samples, [45, 60])
  t.end()
})
