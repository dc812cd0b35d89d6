// @integration
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import net, { type AddressInfo } from 'node:net'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import {
  prometheusAt,
  readAnswer,
  ScrapeWatch,
  type PulledValue,
} from '../../../../src/server/node/watched-metrics/prometheus.js'

const never = new AbortController().signal
const say = (value: PulledValue): number | string =>
  value.kind === 'sample'
    ? value.sample.value
    : value.kind === 'problem'
      ? value.why
      : JSON.stringify(value)

await t.test('exactly one number, or why there is none', (t) => {
  const vector = (...values: readonly unknown[]): object => ({
    status: 'success',
    data: { resultType: 'vector', result: values.map((value) => ({ metric: {}, value })) },
  })
  const rows: readonly (readonly [unknown, number | RegExp])[] = [
    [vector([1700000000.123, '0.25']), 0.25],
    [{ status: 'success', data: { resultType: 'scalar', result: [1, '7'] } }, 7],
    [vector(), /returns no data/],
    [vector([1, '1'], [1, '2']), /returns 2 series/],
    [vector([1, 'NaN']), /the value is NaN/],
    [vector([1, '+Inf']), /the value is \+Inf/],
    [vector(null), /no value/],
    [
      { status: 'success', data: { resultType: 'matrix', result: [] } },
      /not return a single value/,
    ],
    [{ status: 'error', error: 'parse error' }, /parse error/],
    [{ ...vector([1, '7']), warnings: ['store-2 is away'] }, /partial data: store-2 is away/],
    [{ ...vector([1, '7']), warnings: [], infos: ['PromQL info: might not be a counter'] }, 7],
    [{ ...vector([1, '7']), warnings: ['PromQL info: a', '2 more annotations omitted'] }, 7],
    [{ ...vector([1, '7']), warnings: ['PromQL info: a', 'store-2 is away'] }, /store-2 is away/],
    [{ ...vector([1, '7']), warnings: ['PromQL warning: series dropped'] }, /partial data/],
    [{}, /HTTP 200/],
    [null, /HTTP 200/],
  ]
  for (const [answer, expected] of rows) {
    const said = say(readAnswer(200, JSON.stringify(answer)))
    if (typeof expected === 'number') t.equal(said, expected)
    else t.match(said, expected)
  }
  t.match(say(readAnswer(502, '<html>')), /\(HTTP 502\) is not JSON/)
  t.match(readAnswer(200, JSON.stringify(vector([1700000000.123, '1']))), {
    sample: { at: 1_700_000_000_123 },
  })
  t.end()
})

await t.test('a value for each unit, or why there is none', (t) => {
  const read = (by: string, ...series: readonly unknown[]): PulledValue =>
    readAnswer(
      200,
      JSON.stringify({ status: 'success', data: { resultType: 'vector', result: series } }),
      by,
    )
  const a = { metric: { instance: 'a', region: 'eu' }, value: [1.5, '0.25'] }
  const b = { metric: { instance: 'b' }, value: [1.5, '7'] }
  const labels = [
    { name: 'instance', value: 'a' },
    { name: 'region', value: 'eu' },
  ]
  t.same(read('instance', a, b), {
    kind: 'round',
    round: {
      at: 1500,
      units: [
        { reader: { unit: 'a', labels }, value: 0.25 },
        { reader: { unit: 'b', labels: [{ name: 'instance', value: 'b' }] }, value: 7 },
      ],
    },
  })
  const idle = { metric: { instance: 'c' }, value: [1.5, 'NaN'] }
  t.match(read('instance', idle, a), { round: { units: [{ reader: { unit: 'a' } }] } })
  t.match(say(read('instance', idle)), /the value is NaN/)
  t.match(say(read('instance')), /returns no data/)
  t.match(say(read('pod', a)), /no label pod: write "by \(pod\)"/)
  t.match(
    say(read('instance', a, { ...a, metric: { instance: 'a' } })),
    /several series belong to the replica a/,
  )
  t.end()
})

interface Answering {
  readonly url: string
  readonly seen: { readonly path: string; readonly time: string | null; readonly token?: string }[]
}

/** Answers with what was recorded for each query. */
async function answering(t: Test, answers: (query: string) => string): Promise<Answering> {
  const seen: { path: string; time: string | null; token?: string }[] = []
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://h')
    const token = request.headers.authorization
    seen.push({ path: pathname, time: searchParams.get('time'), ...(token && { token }) })
    response.end(answers(searchParams.get('query') ?? ''))
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close())
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/prom`, seen }
}

const vectorOf = (...result: readonly object[]): string =>
  JSON.stringify({ status: 'success', data: { resultType: 'vector', result } })

/** What targets `a`, `b` ... say to the question for the times of their scrapes. */
const scrapedAt = (seconds: number, ...times: readonly number[]): string =>
  vectorOf(
    ...times.map((time, i) => ({
      metric: { job: 'shop', instance: 'abc'.charAt(i) },
      value: [seconds, String(time)],
    })),
  )

await t.test('the query and the credentials arrive; what is too long or late is cut', async (t) => {
  const query = 'sum(a{b="c&d"})'
  let isLong = false
  const { url, seen } = await answering(t, (asked) => {
    if (isLong) return 'x'.repeat(600_000)
    return asked === query ? vectorOf({ metric: {}, value: [9.5, '3'] }) : scrapedAt(9.5, 8)
  })
  const link = prometheusAt(url, 'Bearer secret')
  const asked = { scrapes: new ScrapeWatch() }
  t.same(await link.ask(query, never, asked), { kind: 'sample', sample: { at: 8000, value: 3 } })
  const path = '/prom/api/v1/query'
  t.same(seen, [
    { path, time: null, token: 'Bearer secret' },
    { path, time: '9.5', token: 'Bearer secret' },
    { path, time: '9.5', token: 'Bearer secret' },
  ])
  isLong = true
  await t.rejects(link.ask('a', never, asked), { message: /too long/ })
  await t.rejects(link.ask('a', AbortSignal.abort(), asked))
})

await t.test('one scrape is one sample, however often a node asks', async (t) => {
  let now = 100
  const scraped = (): number => now - (now % 15)
  const { url } = await answering(t, (asked) =>
    asked.includes('timestamp(')
      ? scrapedAt(now, scraped())
      : vectorOf({ metric: {}, value: [now, String(scraped() === 120 ? 50 : 0)] }),
  )
  const link = prometheusAt(url, null)
  const scrapes = new ScrapeWatch()
  const samples: (readonly [number, number])[] = []
  for (; now < 180; now += 5) {
    const value = await link.ask('sum(errors)', never, { scrapes })
    if (value.kind !== 'sample') continue
    scrapes.taken(value.sample.at)
    samples.push([value.sample.at / 1000, value.sample.value])
  }
  t.same(samples, [
    [90, 0],
    [105, 0],
    [120, 50],
    [135, 0],
    [150, 0],
    [165, 0],
  ])
})

await t.test('a scrape that is stored between two queries counts once', async (t) => {
  for (const earlier of [[], [90]]) {
    let times = earlier
    const { url } = await answering(t, (asked) => {
      if (asked.includes('timestamp(')) return scrapedAt(106, ...times)
      times = [105]
      return vectorOf({ metric: {}, value: [106, '50'] })
    })
    const link = prometheusAt(url, null)
    const scrapes = new ScrapeWatch()
    const sample = { at: 105_000, value: 50 }
    t.same(await link.ask('sum(errors)', never, { scrapes }), { kind: 'sample', sample })
    scrapes.taken(sample.at)
    t.same(await link.ask('sum(errors)', never, { scrapes }), { kind: 'same' })
  }
})

await t.test('where nobody can tell when it was scraped, each answer counts', async (t) => {
  for (const said of [
    JSON.stringify({ status: 'error', error: 'unknown function' }),
    vectorOf({ metric: {}, value: [1_700_000_000, '3'] }),
    'x'.repeat(600_000),
  ]) {
    const { url } = await answering(t, (asked) =>
      asked.includes('timestamp(') ? said : vectorOf({ metric: {}, value: [1_700_000_000, '3'] }),
    )
    const scrapes = new ScrapeWatch()
    const sample = { at: 1_700_000_000_000, value: 3 }
    for (let i = 0; i < 2; i++) {
      const value = await prometheusAt(url, null).ask('sum(errors)', never, { scrapes })
      t.same(value, { kind: 'sample', sample })
      scrapes.taken(sample.at)
    }
  }
})

const isInstalled = spawnSync('prometheus', ['--version']).status === 0
const skip = !isInstalled && 'needs Prometheus (apt-get install prometheus)'

/** Returns its URL. */
async function runPrometheus(t: Test, targets: readonly string[]): Promise<string> {
  const port = await unusedPort()
  const listen = `127.0.0.1:${port}`
  const scraped = [listen, ...targets].map((target) => `"${target}"`).join(', ')
  const directory = t.testdir({
    'prometheus.yml': [
      'global: {scrape_interval: 1s, scrape_timeout: 1s}',
      `scrape_configs: [{job_name: self, static_configs: [{targets: [${scraped}]}]}]`,
    ].join('\n'),
  })
  const child = spawn(
    'prometheus',
    [
      `--config.file=${path.join(directory, 'prometheus.yml')}`,
      `--storage.tsdb.path=${path.join(directory, 'data')}`,
      `--web.listen-address=${listen}`,
    ],
    { stdio: 'ignore' },
  )
  const ended = once(child, 'exit')
  t.teardown(async () => {
    child.kill('SIGKILL')
    await ended
  })
  return `http://${listen}`
}

await t.test(
  'a real Prometheus answers queries, and its refusals are explained',
  { skip },
  async (t) => {
    const url = await runPrometheus(t, [])
    const link = prometheusAt(url, null)
    const ask = async (query: string): Promise<number | string> =>
      say(await link.ask(query, never, { scrapes: new ScrapeWatch() }))
    const until = async (query: string, expected: number): Promise<void> => {
      while ((await ask(query).catch(() => null)) !== expected) await delay(50)
    }
    await until('vector(7)', 7)
    await until('up{job="self"}', 1)
    t.equal(await ask('1 + 1'), 2)
    t.match(await ask('nothing_of_this_name'), /returns no data/)
    t.match(await ask('{job="self"}'), /series, not one/)
    t.match(await ask('up[1m]'), /not return a single value/)
    t.match(await ask('sum('), /parse error/)
    t.match(await ask('vector(0) / 0'), /value is NaN/)
    const byInstance = { by: 'instance', scrapes: new ScrapeWatch() }
    t.match(await link.ask('sum by (instance) (up)', never, byInstance), {
      round: { units: [{ reader: { unit: new URL(url).host }, value: 1 }] },
    })
  },
)

await t.test('a real Prometheus gives at most one sample for each scrape', { skip }, async (t) => {
  let scrapes = 0
  const shop = createServer((_request, response) => {
    scrapes += 1
    response.setHeader('content-type', 'text/plain; version=0.0.4')
    response.end(`failures ${scrapes % 3 === 0 ? '50' : '0'}\n`)
  })
  shop.listen(0, '127.0.0.1')
  await once(shop, 'listening')
  t.teardown(() => shop.close())
  const url = await runPrometheus(t, [`127.0.0.1:${(shop.address() as AddressInfo).port}`])
  const link = prometheusAt(url, null)
  const watch = new ScrapeWatch()
  const values: number[] = []
  // A busy machine may miss a scrape, so the bad value returns until it is seen.
  while (scrapes < 5 || !values.includes(50)) {
    const value = await link.ask('sum(failures)', never, { scrapes: watch }).catch(() => null)
    if (value?.kind === 'sample') {
      watch.taken(value.sample.at)
      values.push(value.sample.value)
    }
    await delay(20)
  }
  const bad = values.filter((value) => value === 50).length
  t.ok(bad <= Math.floor(scrapes / 3), `${bad} bad samples of ${scrapes} scrapes`)
  t.ok(values.length <= scrapes, `${values.length} samples of ${scrapes} scrapes`)
})

async function unusedPort(): Promise<number> {
  const server = net.createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  server.close()
  await once(server, 'close')
  return port
}
