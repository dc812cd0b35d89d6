// @integration
/** What browsers and phones get from an edge, and what they never get. */
import t, { type Test } from 'tap'
import { timeSlices } from '../../../src/base/time-slices.js'
import type { Json } from '../../../src/core/signing/index.js'
import type { WrittenPath } from '../../../src/core/state-machine/index.js'
import { createFlagsServer } from '../../../src/daemons/edge/flags-server.js'
import { EdgeView } from '../../../src/daemons/edge/view.js'
import { eventsOf, flagWith, forGlobexAnd } from '../../support/flags.js'

const shop = 'https://shop.example.com'
const all = '/ofrep/v1/evaluate/flags'
const sealed = { kind: 'sealed', ciphertext: 'globex', keyReference: 'age' } as const

function contentOf(value: Json | undefined): WrittenPath['content'] {
  if (value === sealed) return sealed
  return value === undefined ? { kind: 'deleted' } : { kind: 'value', value }
}

async function openEdge(t: Test, connectionsMax = 100, origins = [shop]) {
  const view = new EdgeView([])
  const flags = createFlagsServer({
    edgeData: { view, requireComplete: () => undefined },
    origins,
    isReady: () => true,
    connectionsMax,
    unexpected: (error) => t.error(error),
  })
  const url = await flags.server.listen({ host: '127.0.0.1', port: 0 })
  t.teardown(() => flags.server.close())
  const post = (route: string, headers = {}): Promise<Response> =>
    fetch(url + route, { method: 'POST', headers, body: '{"context":{"targetingKey":"user-1"}}' })
  return {
    url,
    post,
    close: () => flags.server.close(),
    keys: async (base = '/prod/shop'): Promise<readonly string[]> =>
      ((await (await post(base + all)).json()) as { flags: { key: string }[] }).flags.map(
        ({ key }) => key,
      ),
    write(set: Readonly<Record<string, Json | undefined>>): void {
      const revision = view.revision + 1
      const written = Object.entries(set).map(([name, value]) => ({
        path: name.startsWith('/') ? name : `/prod/shop/${name}`,
        content: contentOf(value),
        modRevision: revision,
        previousModRevision: 0,
        createRevision: 0,
      }))
      view.apply({ revision, at: 0, changeId: String(revision), written })
      flags.changed()
    },
  }
}

await t.test('only a marked flag is served, until its mark goes', async (t) => {
  const edge = await openEdge(t)
  edge.write({ 'flags/checkout': forGlobexAnd(40), 'flags/hidden': true, POOL: 1 })
  const unmarked = await (await edge.post(`/prod/shop${all}/checkout`)).text()
  t.equal(unmarked, await (await edge.post(`/no/where${all}/checkout`)).text())
  edge.write({
    'public-flags/checkout': true,
    'public-flags/hidden': 'true',
    'public-flags/POOL': true,
  })
  t.strictSame(await edge.keys(), ['checkout'])
  t.strictSame(await edge.keys('/prod/shop/'), ['checkout'])
  t.strictSame(await edge.keys('/prod'), [])
  t.match(await (await edge.post(`/prod/shop${all}/checkout`)).json(), {
    value: true,
    reason: 'SPLIT',
  })
  for (const key of ['hidden', '..%2FPOOL', 'checkout/rules'])
    t.equal((await edge.post(`/prod/shop${all}/${key}`)).status, 404, key)
  for (const route of ['/config/prod/shop/POOL', '/status', '/metrics'])
    t.equal((await fetch(edge.url + route)).status, 404, route)
  t.match(await (await edge.post(all)).json(), {
    errorDetails: /base URL must end with the prefix/,
  })
  t.match(await (await edge.post(`/prod/shop${all}/%zz`)).json(), { errorCode: 'GENERAL' })
  edge.write({ 'public-flags/checkout': false })
  t.strictSame(await edge.keys(), [])
})

await t.test(
  'no rule and no secret leaves, also not from a mistyped flag or a folder',
  async (t) => {
    const edge = await openEdge(t)
    const rules = [{ match: { customer: 'globex' }, variant: 'on' }]
    const flags = {
      sound: forGlobexAnd(40),
      malformed: flagWith({ globex: 1, variant: 'on' }),
      mistyped: { varients: { on: true }, otherwise: 'on', rules },
      foreign: { variations: [true], rules: [{ clauses: ['globex'] }] },
      folder: {},
      'folder/inner': 'globex',
      'folder/flag': forGlobexAnd(40),
      'imported/variants/on': true,
      'imported/otherwise': 'on',
      'imported/rules': rules,
      secret: sealed,
    }
    const marked = [
      'sound',
      'malformed',
      'mistyped',
      'foreign',
      'folder',
      'imported',
      'imported/rules',
      'secret',
    ]
    edge.write(
      Object.fromEntries(Object.entries(flags).map(([key, flag]) => [`flags/${key}`, flag])),
    )
    edge.write(Object.fromEntries(marked.map((key) => [`public-flags/${key}`, true])))
    t.strictSame([...(await edge.keys())].sort(), marked.filter((key) => key !== 'folder').sort())
    for (const route of ['', ...marked.map((key) => `/${key}`)])
      t.notMatch(await (await edge.post(`/prod/shop${all}${route}`)).text(), 'globex', route)
    t.match(await (await edge.post(`/prod/shop${all}/imported`)).json(), { value: true })
  },
)

await t.test('a mark that all may read does not publish a restricted flag', async (t) => {
  const edge = await openEdge(t)
  const restrict = (paths: readonly string[]) =>
    edge.write({ '/sys/readers/shop': { paths, people: ['alice'], groups: [] } })
  edge.write({ 'flags/a': 1, 'flags/b': 2, 'public-flags/a': true, 'public-flags/b': true })
  edge.write({ 'flags/c/GET~20~2Forders': 3, 'public-flags/c/GET~20/orders': true })
  edge.write({ 'flags/c/x~2F': 4, 'public-flags/c/x~2F': true })
  restrict(['/prod/shop/flags/b', '/prod/shop/flags/c/**'])
  t.strictSame(await edge.keys(), ['a'])
  restrict(['/prod/shop/**'])
  t.strictSame(await edge.keys(), ['a', 'b', 'c/GET /orders'])
})

await t.test('a stream hears of public flags, and of nothing else', async (t) => {
  const edge = await openEdge(t)
  const response = await fetch(`${edge.url}/prod/shop/ofrep/v1/events`, {
    headers: { origin: shop },
  })
  t.equal(response.headers.get('access-control-allow-origin'), shop)
  edge.write({ 'flags/a': 1, 'flags/b': 1 })
  edge.write({ 'public-flags/a': true })
  edge.write({ 'flags/b': 2, POOL: 1 })
  edge.write({ 'flags/a': 2 })
  edge.write({ 'public-flags/a': undefined })
  // An event waits if the time slice is spent. Waiters go in order, so after this one none is left.
  await timeSlices.next()
  await edge.close()
  let count = 0
  for await (const { data } of eventsOf(response))
    count += Number(data['type'] === 'refetchEvaluation')
  t.equal(count, 4, 'at its start, for the mark, for the value, and for the end of the mark')
})

await t.test('streams leave room for evaluations', async (t) => {
  const edge = await openEdge(t, 20)
  const open = () => fetch(`${edge.url}/prod/shop/ofrep/v1/events`)
  const streams = await Promise.all(Array.from({ length: 18 }, open))
  t.match(await (await open()).text(), /^retry: \d+\n\n$/)
  t.equal((await edge.post(`/prod/shop${all}`)).status, 200)
  await Promise.all(streams.map(async ({ body }) => body?.cancel()))
})

await t.test('only the pages of listed origins may read an answer', async (t) => {
  const edge = await openEdge(t)
  for (const origin of [shop, `${shop}.evil.example`, 'null']) {
    const headers = { origin, 'access-control-request-headers': 'content-type,if-none-match' }
    const preflight = await fetch(`${edge.url}/prod/shop${all}`, { method: 'OPTIONS', headers })
    for (const answer of [preflight, await edge.post(`/prod/shop${all}`, { origin })])
      t.equal(answer.headers.get('access-control-allow-origin'), origin === shop ? shop : null)
    t.equal(preflight.status, 204)
  }
})

await t.test('with "*", every page may ask, but only at the routes of OFREP', async (t) => {
  const edge = await openEdge(t, 100, ['*'])
  const headers = { origin: shop, 'access-control-request-headers': 'if-none-match' }
  const preflight = await fetch(`${edge.url}/prod/shop${all}`, { method: 'OPTIONS', headers })
  t.has(Object.fromEntries(preflight.headers), {
    'access-control-allow-origin': shop,
    'access-control-allow-methods': 'GET, POST',
    'access-control-allow-headers': 'if-none-match',
    'access-control-expose-headers': 'ETag',
    'access-control-max-age': '7200',
  })
  const other = await fetch(`${edge.url}/other`, { method: 'OPTIONS', headers })
  t.match(await other.json(), { error: { code: 'UNKNOWN_ROUTE' } })
})

await t.test('a public flag is found by its escaped name too', async (t) => {
  const edge = await openEdge(t)
  edge.write({ 'flags/a~3Ab': forGlobexAnd(40), 'public-flags/a~3Ab': true, 'flags/a~3Ac': true })
  t.strictSame(await edge.keys(), ['a:b'])
  const ask = async (key: string): Promise<unknown> =>
    (await edge.post(`/prod/shop${all}/${key}`)).json()
  t.strictSame(await ask('a~3Ab'), { ...((await ask('a:b')) as object), key: 'a~3Ab' })
  t.match(await ask('a~3Ac'), { errorCode: 'FLAG_NOT_FOUND' })
})
