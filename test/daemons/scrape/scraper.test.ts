/** A scraper beside a made-up program, on a clock that moves one second with each health check. */
import t from 'tap'
import { parseMetricsSource, ProgramRequests } from '../../../src/daemons/scrape/index.js'

const health = new URL('http://127.0.0.1:8080/alive')

/** One process with a summary of its requests. */
function worker(name = 'http_server_requests_seconds') {
  const series = new Map<string, { count: number; sum: number }>()
  function answer(count: number, labels: string, seconds = 0.01): void {
    const before = series.get(labels) ?? { count: 0, sum: 0 }
    series.set(labels, { count: before.count + count, sum: before.sum + count * seconds })
  }
  const lines = () =>
    [...series].map(
      ([labels, { count, sum }]) =>
        `${name}_count{${labels}} ${count}\n${name}_sum{${labels}} ${sum}\n`,
    )
  return { answer, series, page: () => `# TYPE ${name} summary\n${lines().join('')}` }
}

function beside(serve: (path: string) => string | undefined, option?: string) {
  let nowMs = 0
  const asked: string[] = []
  const warnings: string[] = []
  const scraper = new ProgramRequests(
    {
      health,
      metrics: option === undefined ? undefined : parseMetricsSource('--metrics', option, health),
      warn: (text) => warnings.push(text),
    },
    {
      steadyMs: () => nowMs,
      fetchPage({ pathname, port }) {
        asked.push(`${port}${pathname}`)
        return Promise.resolve(serve(pathname))
      },
    },
  )
  let failure: string | null = null
  const check = () => {
    serve(health.pathname)
    return Promise.resolve(failure)
  }
  let ask = scraper.beside(check)
  async function pass(seconds: number, fails: string | null = null): Promise<void> {
    failure = fails
    for (let second = 0; second < seconds; second++) {
      nowMs += 1000
      await ask()
      await scraper.scraped
    }
  }
  const restart = () => void (ask = scraper.beside(check))
  return { scraper, asked, warnings, pass, restart }
}

const cart = 'status="200",uri="/cart"'
const failedCart = 'status="500",uri="/cart"'

await t.test('it counts from its first pages on, also a series that appears later', async (t) => {
  const { answer, page } = worker()
  answer(1000, cart)
  const { scraper, pass, asked } = beside((path) => {
    answer(1, `status="200",uri="${path}"`)
    return path === '/actuator/prometheus' ? page() : undefined
  })
  t.equal(scraper.counts, undefined)
  await pass(1)
  t.same(scraper.counts, { total: 0, errors: 0 })
  answer(8, cart, 0.1)
  answer(1, 'status="404",uri="/cart"')
  answer(2, failedCart, 5)
  asked.length = 0
  await pass(4)
  t.same(scraper.counts, { total: 11, errors: 2, durations: [1, 0, 0, 8, 0, 0, 0, 0, 0, 2] })
  t.same(asked, ['8080/actuator/prometheus', '8080/actuator/prometheus'])
})

for (const counted of [['/alive', '/metrics'], ['/alive'], ['/metrics'], []]) {
  await t.test(`without routes, it subtracts what is counted of [${counted.join()}]`, async (t) => {
    const { answer, page } = worker()
    answer(1, 'status="200"')
    const { scraper, pass } = beside((path) => {
      const text = page()
      if (counted.includes(path)) answer(1, 'status="200"')
      return text
    })
    await pass(9)
    t.match(scraper.counts, { total: 0 })
    answer(10, 'status="200"')
    answer(1, 'status="503"')
    await pass(4)
    t.match(scraper.counts, { total: 11, errors: 1 })
  })
}

await t.test('health checks with a route of their own are not subtracted again', async (t) => {
  const { answer, page } = worker()
  const { scraper, pass } = beside((path) => {
    if (path === '/alive') answer(1, 'status="200",uri="/alive"')
    return page()
  })
  await pass(1)
  answer(10, 'status="200",uri="/"')
  await pass(2)
  t.match(scraper.counts, { total: 10 })
})

await t.test('with off, it asks for nothing', async (t) => {
  const { pass, asked } = beside(() => undefined, 'off')
  await pass(20)
  t.same(asked, [])
})

await t.test('a failed health check is no failed request', async (t) => {
  const { answer, page } = worker()
  answer(1, 'status="200"')
  const { scraper, pass } = beside(page)
  await pass(1)
  answer(1, 'status="503"')
  await pass(1, 'got the status 503')
  await pass(4)
  t.same(scraper.counts, { total: 0, errors: 0 })
})

await t.test('the counts go on after a restart, whether it is known or not', async (t) => {
  const { answer, page, series } = worker()
  answer(1, cart)
  const { scraper, pass, restart, warnings } = beside(page)
  await pass(1)
  answer(50, failedCart)
  await pass(2)
  series.clear()
  answer(1, cart)
  restart()
  await pass(1)
  answer(5, cart)
  await pass(2)
  t.match(scraper.counts, { total: 55, errors: 50 })
  series.clear()
  answer(1, cart)
  await pass(2)
  t.equal(scraper.counts, undefined, 'it may have been another worker')
  await pass(60)
  answer(5, cart)
  await pass(2)
  t.match(scraper.counts, { total: 60, errors: 50 })
  t.same(warnings, [])
})

await t.test('workers that answer in turn with their own counts give none', async (t) => {
  const workers = [worker(), worker()]
  workers[0]?.answer(100, cart)
  workers[1]?.answer(101, cart)
  workers[1]?.answer(30, failedCart)
  let turn = 0
  const { scraper, pass, warnings } = beside(() => workers[turn++ % 2]?.page())
  for (let second = 0; second < 100; second++) {
    for (const { answer } of workers) answer(5, cart)
    await pass(1)
    if (scraper.counts !== undefined) t.fail(`counts after ${second} s`)
  }
  t.match(warnings, { length: 1, 0: /Let its workers share their metrics/ })
})

await t.test('workers with equal counts are told apart by their starts', async (t) => {
  const { answer, page } = worker()
  answer(1, cart)
  let turn = 0
  const { scraper, pass } = beside(() => `${page()}process_start_time_seconds ${turn++ % 2}\n`)
  await pass(20)
  t.equal(scraper.counts, undefined)
})

await t.test('a program without metrics is asked rarely, and nothing is said', async (t) => {
  const { scraper, pass, asked, warnings } = beside(() => 'ok')
  await pass(1200)
  t.equal(asked.filter((path) => path === '8080/metrics').length, 4)
  t.equal(scraper.counts, undefined)
  t.same(warnings, [])
})

await t.test('a large page is read less often, but in each interval of the nodes', async (t) => {
  const { answer, page } = worker()
  answer(1, cart)
  const { pass, asked } = beside(() => page().padEnd(4e6, '\n'))
  await pass(1)
  asked.length = 0
  await pass(27)
  t.equal(asked.length, 3)
})

await t.test('counts end when the page does', async (t) => {
  const { answer, page } = worker()
  answer(1, cart)
  let isThere = true
  const { scraper, pass } = beside(() => (isThere ? page() : undefined))
  await pass(1)
  isThere = false
  await pass(4)
  t.equal(scraper.counts, undefined)
})

await t.test('the option names an address and a metric', async (t) => {
  const { answer, page } = worker('shop_latency_ms')
  answer(1, cart)
  const named = beside(page, 'http://127.0.0.1:9464/stats#shop_latency_ms_count')
  const misspelt = beside(page, 'shop_latency')
  await named.pass(1)
  answer(3, failedCart, 20)
  await named.pass(2)
  t.same(named.scraper.counts, { total: 3, errors: 3, durations: [0, 3, 0, 0, 0, 0, 0, 0, 0, 0] })
  t.same(new Set(named.asked), new Set(['9464/stats']))
  await misspelt.pass(60)
  t.match(misspelt.warnings, { length: 1, 0: /^Requests are not counted/ })
})

await t.test('the option refuses what cannot work', async (t) => {
  const command = { program: 'true', parameters: [], folder: '/', timeoutMs: 1 }
  const parse = parseMetricsSource.bind(null, '--metrics')
  for (const text of ['', 'localhost:9464', '/metrics', 'http://127.0.0.1/#a_b|.*'])
    t.throws(() => parse(text, health), /--metrics is no HTTP URL or name of a metric/)
  t.throws(() => parse('http://127.0.0.1/metrics', undefined), /needs a health check/)
  t.throws(() => parse('shop_requests_total', command), /needs a URL/)
})
