// @slow
/** The configuration over HTTP, as nodes and edges serve it. */
import { once } from 'node:events'
import http from 'node:http'
import { EventSource } from 'eventsource'
import Fastify from 'fastify'
import t, { type Test } from 'tap'
import { Callers } from '../../../../src/server/api/access/index.js'
import type { ConfigCallers } from '../../../../src/server/node/config/index.js'
import { CountersignError } from '../../../../src/base/errors.js'
import { addConfigRoutes, addFailures } from '../../../../src/server/api/http/index.js'
import { treeBytesMax, type ConfigHttpLimits } from '../../../../src/server/api/http/limits.js'
import type { WatchRequest } from '../../../../src/server/node/ports/index.js'
import type { ErrorAnswer } from '../../../../src/server/api/http/server.js'
import type { Json } from '../../../../src/core/signing/index.js'
import { FakeCluster } from '../../../support/fake-cluster.js'

const quorum = ['bob', 'carol']

async function setup(
  t: Test,
  callers: ConfigCallers = 'loopback',
  limits: Partial<ConfigHttpLimits> = {},
  refuse: () => void = () => undefined,
) {
  const cluster = new FakeCluster({ size: 1 })
  const usual = { readersMax: 10, stuckAfterMs: 1000, keepAliveMs: 5 }
  const bounds = { ...usual, retryMs: 1000, refusedRetryMs: 1000, ...limits }
  const server = Fastify({
    forceCloseConnections: true,
    ajv: { customOptions: { removeAdditional: false } },
  })
  const routes = addConfigRoutes(server, {
    source: cluster.first,
    callers,
    refuse,
    access: new Callers({ present: cluster.first.present }),
    limits: bounds,
  })
  addFailures(server, [], (error) => {
    throw error
  })
  server.addHook('preClose', (done) => {
    routes.close()
    done()
  })
  t.teardown(() => server.close())
  const url = await server.listen({ host: '127.0.0.1', port: 0 })
  return {
    cluster,
    server,
    routes,
    url,
    bounds,
    write(set: Readonly<Record<string, Json>>) {
      const { changeId } = cluster.harness.carry({ by: 'alice', set }, quorum)
      cluster.deliver()
      return cluster.harness.machine.reads.change(changeId)?.activation?.index ?? 0
    },
    get: (path: string, headers: Record<string, string> = {}) =>
      fetch(`${url}${path}`, { headers }),
  }
}

await t.test('values and lists, with tags that hold as long as they do', async (t) => {
  const on = await setup(t)
  const revision = on.write({ '/prod/x/a': { b: [1] }, '/prod/x/c/d': 'x', '/prod/other': 1 })
  const value = await on.get('/config/prod/x/a')
  t.same([value.status, await value.json()], [200, { b: [1] }])
  t.match(value.headers.get('content-type'), 'application/json')
  t.equal(value.headers.get('etag'), `"${revision}"`)
  t.equal(value.headers.get('countersign-revision'), String(on.cluster.appliedIndex))

  const list = await on.get('/config/prod/x/')
  t.same(await list.json(), {
    revision: on.cluster.appliedIndex,
    entries: [
      { path: '/prod/x/a', revision, value: { b: [1] } },
      { path: '/prod/x/c/d', revision, value: 'x' },
    ],
    next: null,
  })
  t.match(await (await on.get('/config/prod/x/?limit=1')).json(), { next: '/prod/x/a' })
  t.match(await (await on.get('/config/prod/x/?after=/prod/x/a')).json(), {
    entries: [{ path: '/prod/x/c/d' }],
  })

  const tagged = { 'if-none-match': list.headers.get('etag') ?? '' }
  on.write({ '/prod/other': 2 })
  t.equal((await on.get('/config/prod/x/', tagged)).status, 304, 'others do not matter')
  on.write({ '/prod/x/a': 2 })
  t.equal((await on.get('/config/prod/x/', tagged)).status, 200)
  t.equal((await on.get('/config/prod/x/a', { 'if-none-match': `"${revision}"` })).status, 200)
})

await t.test('a tree is nested and ordered, can be waited for, and has a limit', async (t) => {
  const on = await setup(t)
  on.write({ '/prod/x/10': 1, '/prod/x/m/a': [null, { 1: 1, z: 2 }], '/prod/x/m/b': 'no' })
  on.write({
    '/prod/x/~layout': {
      order: { '': ['m', '10'], '/m': ['b', 'a'], '/m/a/*': ['z', '1'] },
      bare: ['/m/b'],
    },
  })
  const whole = await on.get('/config/prod/x/?tree')
  t.equal(await whole.text(), '{"m":{"b":"no","a":[null,{"z":2,"1":1}]},"10":1}')
  t.equal(
    await (await on.get('/config/prod/x/m/?tree')).text(),
    '{"b":"no","a":[null,{"z":2,"1":1}]}',
  )
  const tagged = { 'if-none-match': whole.headers.get('etag') ?? '' }
  t.equal((await on.get('/config/prod/x/?tree', tagged)).status, 304)
  const waiting = on.get('/config/prod/x/?tree&wait=60s', tagged)
  on.write({ '/prod/x/10': 2 })
  t.match(await (await waiting).json(), { 10: 2 })

  const part = 'x'.repeat(treeBytesMax / 16)
  for (let n = 0; n < 15; n++) on.write({ [`/prod/y/v${n}`]: part })
  t.equal((await on.get('/config/prod/y/?tree')).status, 200)
  on.write({ '/prod/y/last': part, '/prod/x/m': 1 })
  for (const wrong of ['y/?tree', 'x/?tree', 'x/10?tree', 'x/m/?tree&limit=1']) {
    t.equal((await on.get(`/config/prod/${wrong}`)).status, 400, wrong)
  }
})

await t.test('HEAD is GET without a body, and never a stream', async (t) => {
  const on = await setup(t)
  on.write({ '/prod/x/a': 1 })
  const head = (path: string, headers: Record<string, string> = {}) =>
    fetch(`${on.url}${path}`, { method: 'HEAD', headers })
  const lasting = (answer: Response) =>
    [...answer.headers].filter(([name]) => !['date', 'connection', 'keep-alive'].includes(name))
  for (const path of ['/config/prod/x/a', '/config/prod/x/', '/config/prod/none']) {
    const short = await head(path)
    const whole = await on.get(path)
    t.equal(await short.text(), '')
    t.same([short.status, lasting(short)], [whole.status, lasting(whole)], path)
  }
  const stream = await head('/config/prod/x/', { accept: 'text/event-stream' })
  t.equal(await stream.text(), '', 'it has ended')
  t.match([stream.status, stream.headers.get('content-type')], [200, /^text\/event-stream/])
  t.equal(on.routes.readers(), 0)
})

await t.test('If-None-Match takes lists, weak tags and "*"', async (t) => {
  const on = await setup(t)
  const tag = `"${on.write({ '/prod/x/a': 1 })}"`
  const cases: readonly (readonly [string, string, number])[] = [
    ['/config/prod/x/a', tag, 304],
    ['/config/prod/x/a', `W/${tag}`, 304],
    ['/config/prod/x/a', `"x,y", W/"z" ,${tag}`, 304],
    ['/config/prod/x/a', '"999", "0"', 200],
    ['/config/prod/x/a', '*', 304],
    ['/config/prod/x/', ' * ', 304],
    ['/config/prod/x/none', '*', 404],
    ['/config/prod/x/none', '"7", "0"', 304],
    // There is nothing to wait for: every value is known.
    ['/config/prod/x/a?wait=60s', '*', 304],
  ]
  for (const [path, known, status] of cases) {
    t.equal((await on.get(path, { 'if-none-match': known })).status, status, `${path} ${known}`)
  }
})

await t.test('a client may escape the slashes of a path, as generated ones do', async (t) => {
  const on = await setup(t)
  const revision = on.write({ '/prod/x/a': 1, '/prod/x/b': 2, '/prod/x/~layout': {} })
  const read = async (path: string): Promise<unknown> => (await on.get(`/config/${path}`)).json()
  for (const path of ['prod%2Fx%2Fa', '%2Fprod%2Fx%2Fa', '%2fprod/x%2fa'])
    t.equal(await read(path), 1, path)
  t.strictSame(await read('prod%2Fx%2F%7Elayout'), {})
  t.strictSame(await read('%2Fprod%2Fx%2F?tree'), { a: 1, b: 2 })
  t.match(await read('prod%2Fx/?after=%2Fprod%2Fx%2Fa&limit=1'), {
    entries: [{ path: '/prod/x/b', revision, value: 2 }],
  })
  for (const all of ['%2F', '%2F/']) t.strictSame(await read(all), await read(''), all)
  for (const path of ['%2F%2Fprod%2Fx%2Fa', 'prod%252Fx%252Fa', 'prod%2Fy%2F..%2Fx%2Fa'])
    t.match(await read(path), { error: { code: 'INPUT_INVALID' } }, path)
})

await t.test('what cannot be answered has a code', async (t) => {
  const on = await setup(t)
  on.write({ '/prod/x/a': 1 })
  const cases: readonly (readonly [string, number, string])[] = [
    ['/config/prod/x/none', 404, 'UNKNOWN_PATH'],
    ['/config/prod/x//a', 400, 'INPUT_INVALID'],
    ['/config/prod/x/%61', 400, 'INPUT_INVALID'],
    ['/config/prod/x/a?wait=1h', 400, 'INPUT_INVALID'],
    ['/config/prod/x/a?wait=soon', 400, 'INPUT_INVALID'],
    ['/config/prod/x/a?what=1', 400, 'INPUT_INVALID'],
    ['/config/prod/x/a?consumer=A', 400, 'INPUT_INVALID'],
    ['/config/prod/x/a?unit=%01', 400, 'INPUT_INVALID'],
    ['/config/prod/x/a?unit=p&label=region', 400, 'INPUT_INVALID'],
    ['/config/prod/x/a?label=region=eu', 400, 'INPUT_INVALID'],
    ['/config/prod/x/?after=a', 400, 'INPUT_INVALID'],
    ['/elsewhere', 404, 'UNKNOWN_ROUTE'],
  ]
  for (const [path, status, code] of cases) {
    const answer = await on.get(path)
    t.match([answer.status, await answer.json()], [status, { error: { code } }], path)
  }
  const stream = { accept: 'text/event-stream', 'last-event-id': 'x' }
  t.match(await (await on.get('/config/', stream)).json(), { error: { code: 'INPUT_INVALID' } })
})

await t.test('only whom the operator lets in', async (t) => {
  const here = '127.0.0.1'
  const cases: readonly (readonly [ConfigCallers, string, Record<string, string>, number])[] = [
    ['loopback', here, { host: 'localhost:7300' }, 200],
    ['loopback', '::1', { host: '[::1]:7300' }, 200],
    ['loopback', '10.0.0.9', { host: 'localhost' }, 403],
    ['loopback', here, { host: 'node.example' }, 403],
    ['loopback', here, { host: here, 'x-forwarded-for': '10.0.0.9' }, 403],
    ['open', '10.0.0.9', { host: 'node.example' }, 200],
    ['off', here, { host: here }, 403],
  ]
  for (const [callers, remoteAddress, headers, status] of cases) {
    const on = await setup(t, callers)
    on.write({ '/prod/x/a': 1 })
    const answer = await on.server.inject({ url: '/config/prod/x/a', headers, remoteAddress })
    t.equal(answer.statusCode, status, `${callers} ${remoteAddress} ${JSON.stringify(headers)}`)
    if (status !== 403) continue
    const refused = { code: 'CALLER_REFUSED', message: /set http\.config to "open"/ }
    t.match(answer.json<ErrorAnswer>().error, refused)
  }
})

await t.test('a request may wait for a change, also for what is not there yet', async (t) => {
  const on = await setup(t)
  const revision = on.write({ '/prod/x/a': 1 })
  const known = { 'if-none-match': `"${revision}"` }
  const waiting = on.get('/config/prod/x/a?wait=60s', known)
  const absent = on.get('/config/prod/x/b?wait=60s', { 'if-none-match': '"0"' })
  while (on.routes.readers() < 2) await new Promise((next) => setImmediate(next))
  on.write({ '/prod/other': 1 })
  on.write({ '/prod/x/a': 2, '/prod/x/b': 3 })
  t.equal(await (await waiting).json(), 2)
  t.equal(await (await absent).json(), 3)
  t.equal(on.routes.readers(), 0)
  const same = { 'if-none-match': (await on.get('/config/prod/x/a')).headers.get('etag') ?? '' }
  t.equal((await on.get('/config/prod/x/a?wait=1s', same)).status, 304)
})

/** Events of a stream until `count` changes are there. */
async function changes(answer: Response, count: number): Promise<readonly [string, unknown][]> {
  const found: [string, unknown][] = []
  let text = ''
  const reader = (answer.body as ReadableStream<Uint8Array>).getReader()
  while (found.length < count) {
    const { value, done } = await reader.read()
    if (done) throw new Error(`the stream ended after ${found.length} changes`)
    text += new TextDecoder().decode(value)
    const events = text.split('\n\n')
    text = events.pop() ?? ''
    for (const event of events) {
      const [, id, data] = /^event: change\nid: (.*)\ndata: (.*)$/.exec(event) ?? []
      if (id !== undefined && data !== undefined) found.push([id, JSON.parse(data)])
    }
  }
  await reader.cancel()
  return found
}

await t.test('readers that stay are let go when the node must not serve any more', async (t) => {
  let isIsolated = false
  const on = await setup(t, 'loopback', {}, () => {
    if (isIsolated) throw new CountersignError('NODE_ISOLATED', 'ask another one')
  })
  const tag = `"${on.write({ '/prod/x/a': 1 })}"`
  const waiting = on.get('/config/prod/x/a?wait=60s', { 'if-none-match': tag })
  const stream = await on.get('/config/prod/x/', { accept: 'text/event-stream' })
  while (on.routes.readers() < 2) await new Promise((next) => setImmediate(next))
  isIsolated = true
  t.notMatch(await stream.text(), 'event: change', 'it has ended')
  const { status, headers } = await waiting
  t.same([status, headers.get('etag')], [503, null], 'an old value is no answer')
  t.equal(on.routes.readers(), 0)
})

await t.test('a reader that says its name is known by it', async (t) => {
  const reads = async (name: string): Promise<object> => {
    const [request, body] = await watchAsked(t, name)
    await body?.cancel()
    return request
  }
  t.match(await reads('consumer=checkout'), {
    prefix: '/prod/x/',
    consumer: 'checkout',
    reader: { unit: 'checkout' },
  })
  t.match(await reads('consumer=checkout&unit=checkout-7&label=region=eu&label=tier=a=b'), {
    consumer: 'checkout',
    reader: {
      unit: 'checkout-7',
      labels: [
        { name: 'region', value: 'eu' },
        { name: 'tier', value: 'a=b' },
      ],
    },
  })
})

/** What the node is asked for on behalf of a stream. */
async function watchAsked(t: Test, name: string): Promise<[WatchRequest, Response['body']]> {
  const on = await setup(t)
  const { first } = on.cluster
  const watch = first.watch.bind(first)
  const asked = new Promise<WatchRequest>((tell) => {
    first.watch = (request, next) => {
      tell(request)
      return watch(request, next)
    }
  })
  const events = { accept: 'text/event-stream' }
  const { body } = await on.get(`/config/prod/x/?${name}&since=3`, events)
  return [await asked, body]
}

await t.test('a stream goes on where it broke off, also within a revision', async (t) => {
  const on = await setup(t)
  const events = { accept: 'text/event-stream' }
  const first = on.write({ '/prod/x/a': 1 })
  const live = on.get('/config/prod/x/', events)
  while (on.routes.readers() < 1) await new Promise((next) => setImmediate(next))
  on.write({ '/prod/other': 1 })
  // Two changes that a Tick activates at one index.
  const notBefore = on.cluster.harness.now + 60_000
  for (const path of ['/prod/x/b', '/prod/x/c']) {
    const { changeId } = on.cluster.harness.propose({
      by: 'alice',
      set: { [path]: 2 },
      schedule: { notBefore },
    })
    for (const by of quorum) on.cluster.harness.approve(by, changeId)
  }
  on.cluster.tick(120_000)
  const two = await changes(await live, 2)
  const [[id, data]] = two as [[string, { readonly revision: number }]]
  t.equal(id, `${data.revision}.1`)
  t.match(two[1], [`${data.revision}.2`, { revision: data.revision }])

  const after = (lastId: string) =>
    on.get('/config/prod/x/', { ...events, 'last-event-id': lastId })
  t.same(await changes(await after(id), 1), two.slice(1))
  t.same(await changes(await after(String(first)), 2), two)
  t.same((await changes(await on.get('/config/prod/x/?since=0', events), 3)).slice(1), two)
})

await t.test(
  'a reader that takes nothing is let go, misses nothing, and is cut at last',
  async (t) => {
    const on = await setup(t, 'loopback', { stuckAfterMs: Infinity })
    // So many of them are more than the sockets of a system hold.
    const content = { kind: 'value', value: 'x'.repeat(1_000_000) } as const
    const node = on.cluster.first
    const watch = node.watch.bind(node)
    node.watch = (request, next) =>
      watch(request, (batch) => {
        next({ ...batch, written: batch.written.map((each) => ({ ...each, content })) })
      })
    const headers = { accept: 'text/event-stream' }
    const request = http.get(`${on.url}/config/prod/x/`, { headers })
    const [slow] = (await once(request, 'response')) as [http.IncomingMessage]
    slow.pause()
    const quick = on.get('/config/prod/x/', headers)
    while (on.routes.readers() < 2) await new Promise((next) => setImmediate(next))
    for (let i = 0; i < 30; i += 1) on.write({ '/prod/x/a': i })
    t.equal((await changes(await quick, 30)).length, 30, 'it harms nobody')
    on.bounds.stuckAfterMs = 50
    const closed = once(slow, 'close').catch(() => undefined)
    slow.on('error', () => undefined)
    while (on.routes.readers() > 0) await new Promise((next) => setImmediate(next))
    slow.resume()
    await closed
    t.equal(on.cluster.watching, 0)
  },
)

/** What an EventSource hears, in order: the next event of a name, others left out. */
function hearing(source: EventSource): (name: string) => Promise<unknown> {
  const heard: (readonly [string, unknown])[] = []
  let wake: () => void = () => undefined
  for (const name of ['position', 'change', 'refused']) {
    source.addEventListener(name, ({ data }: MessageEvent<string>) => {
      heard.push([name, JSON.parse(data)])
      wake()
    })
  }
  return async (wanted) => {
    for (;;) {
      const found = heard.shift()
      if (found?.[0] === wanted) return found[1]
      if (found !== undefined) continue
      await new Promise<void>((resolve) => {
        wake = resolve
      })
    }
  }
}

await t.test('an EventSource misses nothing, and comes back until it is served', async (t) => {
  let isIsolated = true
  const bounds = { keepAliveMs: 3_600_000, retryMs: 5, refusedRetryMs: 5 }
  const on = await setup(t, 'loopback', bounds, () => {
    if (isIsolated) throw new CountersignError('NODE_ISOLATED', 'ask another one')
  })
  const source = new EventSource(`${on.url}/config/prod/x/`)
  t.teardown(() => {
    source.close()
  })
  const next = hearing(source)
  t.match(await next('refused'), { error: { code: 'NODE_ISOLATED', retryable: true } })
  isIsolated = false
  t.match(await next('position'), { written: [] })

  // It breaks off before there was a change, and one is written while nobody listens.
  isIsolated = true
  on.server.server.closeAllConnections()
  await next('refused')
  on.write({ '/prod/x/a': 1 })
  isIsolated = false
  t.match(await next('change'), { written: [{ path: '/prod/x/a', value: 1 }] })

  on.server.server.closeAllConnections()
  on.write({ '/prod/x/a': 2 })
  on.write({ '/prod/x/a': 3 })
  t.match(await next('change'), { written: [{ value: 2 }] })
  t.match(await next('change'), { written: [{ value: 3 }] })
})

await t.test('an EventSource that has to be mended first is not asked to return', async (t) => {
  const on = await setup(t, 'off')
  const source = new EventSource(`${on.url}/config/prod/x/`)
  const [error] = (await once(source, 'error')) as [{ readonly code?: number }]
  t.same([error.code, source.readyState], [403, source.CLOSED])
})
