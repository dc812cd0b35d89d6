/** Made-up workers send OTLP to a real local port, on a clock that moves one second with each health check. */
import { gzipSync } from 'node:zlib'
import t, { type Test } from 'tap'
import { ProgramRequests } from '../../../src/daemons/scrape/index.js'
import { openPort } from '../local-port/port-harness.js'

const cumulative = 2
const delta = 1

/** One process without routes. It names each request by both conventions. */
function worker(startMs: number, aggregationTemporality = cumulative) {
  const counts = new Map<number, number>()
  function exported(atMs: number) {
    const metric = (name: string, key: string, each: number) => {
      const dataPoints = [...counts].map(([status, count]) => ({
        attributes: [{ key, value: { intValue: status } }],
        startTimeUnixNano: startMs * 1e6,
        timeUnixNano: atMs * 1e6,
        count,
        sum: count * each,
      }))
      return { name, histogram: { aggregationTemporality, dataPoints } }
    }
    const metrics = [
      metric('http.server.duration', 'http.status_code', 100),
      metric('http.server.request.duration', 'http.response.status_code', 0.1),
    ]
    if (aggregationTemporality === delta) counts.clear()
    return { resourceMetrics: [{ scopeMetrics: [{ metrics }] }] }
  }
  const answer = (count: number, status = 200): void =>
    void counts.set(status, (counts.get(status) ?? 0) + count)
  return { answer, exported }
}
type Worker = ReturnType<typeof worker>

async function setup(t: Test, page?: () => string) {
  const port = await openPort(t)
  let nowMs = 0
  const warnings: string[] = []
  const requests = new ProgramRequests(
    { health: new URL('http://127.0.0.1:8080/alive'), port, warn: (text) => warnings.push(text) },
    { steadyMs: () => nowMs, fetchPage: () => Promise.resolve(page?.()) },
  )
  let failure: string | null = null
  const ask = requests.beside(() => Promise.resolve(failure))
  async function pass(seconds: number, workers: readonly Worker[], fails: string | null = null) {
    failure = fails
    for (let second = 0; second < seconds; second++) {
      nowMs += 1000
      workers[second % workers.length]?.answer(1, fails === null ? 200 : 503)
      await ask()
      await requests.scraped
    }
    for (const { exported } of workers) await port.post('/v1/metrics', exported(nowMs), json)
  }
  return { port, requests, warnings, pass }
}

const json = { 'content-type': 'application/json' }

for (const [name, temporality] of Object.entries({ cumulative, delta })) {
  await t.test(`${name}: it counts from the first export on, without health checks`, async (t) => {
    const { requests, pass } = await setup(t)
    const one = worker(0, temporality)
    one.answer(1000)
    await pass(5, [one])
    t.equal(requests.counts, undefined)
    await pass(5, [one])
    one.answer(8)
    one.answer(2, 500)
    await pass(5, [one])
    t.same(requests.counts, { total: 10, errors: 2, durations: [0, 0, 0, 10, 0, 0, 0, 0, 0, 0] })
    await pass(13, [])
    t.equal(requests.counts, undefined, 'the exports have ended')
  })
}

await t.test(
  'workers add up, also one that restarts, and an old export adds nothing',
  async (t) => {
    const { requests, pass, port } = await setup(t)
    const first = worker(1)
    const second = worker(2)
    const third = worker(3)
    second.answer(30, 500)
    await pass(4, [first, second])
    const old = first.exported(0)
    first.answer(10)
    second.answer(5)
    await pass(4, [first, second])
    await port.post('/v1/metrics', old, json)
    third.answer(1, 500)
    await pass(4, [first, third])
    t.match(requests.counts, { total: 16, errors: 1 })
  },
)

await t.test('a failed health check is no failed request', async (t) => {
  const { requests, pass } = await setup(t)
  const one = worker(0)
  for (const fails of [null, null, 'got the status 503', null]) await pass(5, [one], fails)
  t.same(requests.counts, { total: 0, errors: 0 })
})

await t.test('exports at the default interval are not counted, and it says so once', async (t) => {
  const { requests, pass, warnings } = await setup(t)
  const one = worker(0)
  for (let minute = 0; minute < 3; minute++) {
    await pass(60, [one])
    t.equal(requests.counts, undefined)
  }
  t.match(warnings, { length: 1, 0: /Set OTEL_METRIC_EXPORT_INTERVAL=5000/ })
})

await t.test('requests that are both pushed and served count once', async (t) => {
  let failed = 0
  const { requests, pass } = await setup(t, () => `http_requests_total{code="500"} ${failed}\n`)
  const one = worker(0)
  for (const count of [0, 0, 7, 0]) {
    failed += count
    one.answer(count, 500)
    await pass(5, [one])
  }
  t.match(requests.counts, { total: 7, errors: 7 })
})

await t.test(
  'the port refuses an export without its token, a broken and a large one',
  async (t) => {
    const { port } = await setup(t)
    const answerTo = async (body: string, headers = {}) =>
      (await port.post('/v1/metrics', body, { ...json, ...headers })).text()
    t.equal(await answerTo('{}'), '{}')
    t.match(await answerTo('{}', { authorization: '' }), 'TOKEN_NEEDED')
    t.match(await answerTo('{'), 'MALFORMED_REQUEST')
    const body = gzipSync('{}'.padEnd(4 * 1024 * 1024 + 1))
    const headers = { ...json, 'content-encoding': 'gzip' }
    t.match(
      await (await port.get('/v1/metrics', headers, { method: 'POST', body })).text(),
      'TOO_LARGE',
    )
  },
)
