// @integration
/** OFREP, as a local port serves it. */
import { OFREPProvider } from '@openfeature/ofrep-provider'
import { OpenFeature } from '@openfeature/server-sdk'
import t from 'tap'
import { requestDepthMax } from '../../../src/base/parse-request.js'
import { LiveConfig } from '../../../src/client/library/config.js'
import { CountersignProvider } from '../../../src/client/library/openfeature/index.js'
import { pathOfName, segmentsOfName } from '../../../src/core/approval/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { contextBytesMax } from '../../../src/daemons/ofrep/limits.js'
import { evaluateFlag } from '../../../src/domain/flags/index.js'
import { eventsOf, flagWith, forGlobexAnd } from '../../support/flags.js'
import { openPort, prefixes, token, valuesOf } from '../local-port/port-harness.js'

const all = '/ofrep/v1/evaluate/flags'
const settings = {
  POOL: 10,
  'flags/checkout': forGlobexAnd(40),
  'flags/orders~3Arefund': forGlobexAnd(40),
  'flags/search/rows': 25,
  'flags/imported/variants/a': 'red',
  'flags/imported/variants/b': 'blue',
  'flags/imported/otherwise': 'a',
  'flags/imported/rules': [{ percent: 50, variant: 'b' }],
  'flags/regions': ['eu', 'us'],
  'flags/fixed': flagWith(),
  'flags/unset': null,
  'flags/broken': flagWith({ variant: 'of' }),
  '/prod/shared/flags/theme': { dark: true },
}

await t.test('one flag', async (t) => {
  const port = await openPort(t)
  port.serve(5, settings)
  const on = { value: true, variant: 'on' }
  const plain = { reason: 'STATIC', variant: 'default' }
  const cases: readonly (readonly [string, Json, number, object])[] = [
    ['checkout', { customer: 'globex' }, 200, { ...on, reason: 'TARGETING_MATCH' }],
    ['checkout', { customer: ['a', 'globex'] }, 200, { ...on, reason: 'TARGETING_MATCH' }],
    ['checkout', { targetingKey: 'user-1' }, 200, { ...on, reason: 'SPLIT' }],
    [
      'checkout',
      { targetingKey: 'user-0' },
      200,
      { value: false, variant: 'off', reason: 'UNKNOWN' },
    ],
    ['search/rows', {}, 200, { value: 25, ...plain }],
    ['search%2Frows', {}, 200, { value: 25, ...plain }],
    ['search', {}, 200, { value: { rows: 25 }, ...plain }],
    ['theme', null, 200, { value: { dark: true }, ...plain }],
    ['regions', {}, 200, { value: ['eu', 'us'], ...plain }],
    ['fixed', {}, 200, { value: false, variant: 'off', reason: 'STATIC' }],
    ['unset', {}, 200, { ...plain, reason: 'DISABLED' }],
    ['checkout', {}, 400, { errorCode: 'TARGETING_KEY_MISSING' }],
    ['broken', {}, 400, { errorCode: 'PARSE_ERROR' }],
    ['checkout', { targetingKey: 7.5 }, 400, { errorCode: 'INVALID_CONTEXT' }],
    ['checkout', ['user-1'], 400, { errorCode: 'INVALID_CONTEXT' }],
    ['checkout', { a: 'x'.repeat(contextBytesMax) }, 400, { errorCode: 'INVALID_CONTEXT' }],
    ...['none', 'POOL', '..%2FPOOL', '%2Fprod%2Fshop%2FPOOL', '__proto__', 'theme/dark', ''].map(
      (key) => [key, {}, 404, { errorCode: 'FLAG_NOT_FOUND' }] as const,
    ),
  ]
  for (const [key, context, status, expected] of cases) {
    const answer = await port.post(`${all}/${key}`, { context })
    const { errorDetails, ...body } = (await answer.json()) as Record<string, unknown>
    t.strictSame(
      [answer.status, body],
      [status, { key: decodeURIComponent(key), ...expected }],
      key,
    )
    t.equal(typeof errorDetails, status === 200 ? 'undefined' : 'string')
  }
  const nested = (depth: number): string =>
    `{"context":{"customer":${'['.repeat(depth - 2)}${']'.repeat(depth - 2)},"targetingKey":"a"}}`
  t.equal((await port.post(`${all}/checkout`, nested(requestDepthMax))).status, 200)
  t.equal((await port.post(`${all}/checkout`, nested(requestDepthMax + 1))).status, 400)
  for (const route of [all, `${all}/checkout`]) {
    for (const body of ['{"context":', '[]', '7']) {
      const answer = await port.post(route, body)
      t.match([answer.status, await answer.json()], [400, { errorCode: 'INVALID_CONTEXT' }], body)
    }
  }
})

await t.test('all flags, with a tag of the answer and a stream of changes', async (t) => {
  const port = await openPort(t)
  port.serve(5, settings)
  const ask = (targetingKey: string, tag = '') =>
    port.post(`${all}?flagConfigEtag=a`, { context: { targetingKey } }, { 'if-none-match': tag })
  const first = await ask('user-1')
  const { flags, eventStreams } = (await first.json()) as {
    flags: readonly { key: string }[]
    eventStreams: readonly [{ endpoint: { requestUri: string } }]
  }
  t.strictSame(
    flags.map(({ key }) => key).sort(),
    'broken checkout fixed imported orders:refund regions search search/rows theme unset'.split(
      ' ',
    ),
  )
  for (const flag of flags) {
    const context = { targetingKey: 'user-1' }
    t.strictSame(flag, await (await port.post(`${all}/${flag.key}`, { context })).json())
  }
  const tag = first.headers.get('etag') ?? ''
  t.equal((await ask('user-1', tag)).status, 304)
  t.equal((await ask('user-0', tag)).status, 200)

  const { requestUri } = eventStreams[0].endpoint
  const stolen = { authorization: `Bearer ${requestUri.replace(/.*=/, '')}` }
  t.equal((await port.get('/config/', stolen)).status, 401, 'that token opens only the stream')
  const events = eventsOf(await fetch(port.url + requestUri))
  const refetch = { value: { data: { type: 'refetchEvaluation' } } }
  t.match(await events.next(), refetch, 'nothing is missed between the answer and the stream')
  port.serve(6, { ...settings, 'flags/checkout': false })
  t.match(await events.next(), refetch)
  t.equal((await ask('user-1', tag)).status, 200)
})

await t.test("OpenFeature's provider agrees with the library", async (t) => {
  const port = await openPort(t)
  port.serve(5, settings)
  const fetchImplementation: typeof fetch = (url, init) => {
    const request = new Request(url, init)
    request.headers.set('x-api-key', token)
    return fetch(request)
  }
  const library = new CountersignProvider(new LiveConfig(prefixes, valuesOf(5, settings)))
  await OpenFeature.setProviderAndWait('library', library)
  await OpenFeature.setProviderAndWait(
    'port',
    new OFREPProvider({ baseUrl: port.url, fetchImplementation }),
  )
  t.teardown(() => OpenFeature.close())
  const resultsOf = async (name: string): Promise<readonly unknown[]> => {
    const client = OpenFeature.getClient(name)
    const details = [
      await client.getNumberDetails('search/rows', 0),
      await client.getObjectDetails('regions', []),
      await client.getObjectDetails('theme', {}),
      await client.getBooleanDetails('none', true),
      await client.getBooleanDetails('broken', true),
      await client.getBooleanDetails('checkout', true),
      await client.getStringDetails('search/rows', 'wrong type'),
    ]
    for (let user = 0; user < 200; user++) {
      const context = { targetingKey: `usér-${user}` }
      details.push(await client.getBooleanDetails('orders:refund', false, context))
      details.push(await client.getStringDetails('imported', '', context))
    }
    return details.map(({ value, variant, errorCode }) => [value, variant ?? 'default', errorCode])
  }
  t.strictSame(await resultsOf('port'), await resultsOf('library'))
})

await t.test('a flag has the same users, however its name is escaped', async (t) => {
  const long = 'orders: '.repeat(40)
  const named = {
    'flags/orders~3Arefund': forGlobexAnd(50),
    [pathOfName('flags', long)]: forGlobexAnd(50),
    'flags/~layout': { order: { '': ['orders:refund', long] } },
  }
  const port = await openPort(t)
  port.serve(5, named)
  const library = new CountersignProvider(new LiveConfig(prefixes, valuesOf(5, named)))
  for (const name of ['orders:refund', long]) {
    for (let user = 0; user < 12; user++) {
      const context = { targetingKey: `user-${user}` }
      const { value } = evaluateFlag(name, forGlobexAnd(50), context) as { value: Json }
      for (const key of [name, ...segmentsOfName(name)]) {
        const answer = await port.post(`${all}/${encodeURIComponent(key)}`, { context })
        t.match(await answer.json(), { key, value })
        t.match(await library.resolveBooleanEvaluation(key, !value, context), { value })
      }
    }
  }
})

await t.test('an id of 64 bits counts as its text', async (t) => {
  const id = '812345678901234567'
  const port = await openPort(t)
  port.serve(5, {
    'flags/account': flagWith({ match: { account: [id, `a" ${id}`] }, variant: 'on' }),
    ...Object.fromEntries(Array.from({ length: 30 }, (_, n) => [`flags/f${n}`, forGlobexAnd(50)])),
  })
  const ask = async (route: string, members: string): Promise<unknown> =>
    (await port.post(all + route, `{"context":{${members}}}`)).json()
  for (const account of [id, `"${id}"`, `[1,${id}]`, `"a\\" ${id}"`])
    t.match(await ask('/account', `"rate":0.${id},"account":${account}`), { value: true }, account)
  t.match(await ask('/account', '"account":812345678901234568'), { value: false })
  for (const key of [id, '7'])
    t.strictSame(await ask('', `"targetingKey":${key}`), await ask('', `"targetingKey":"${key}"`))
})

await t.test('a whole number is a float if another variant or its file says so', async (t) => {
  const port = await openPort(t)
  port.serve(5, {
    'flags/rate': { variants: { half: 0.5, all: 1 }, otherwise: 'all' },
    'flags/rows': { variants: { few: 1, many: 50 }, otherwise: 'few' },
    'flags/plain': 1,
    'flags/written': { variants: { all: 1 }, otherwise: 'all' },
    'flags/~layout': { float: ['/plain', '/written/variants/all'] },
  })
  const numbers = { rate: '1.0', rows: '1', plain: '1.0', written: '1.0' }
  const bulk = await (await port.post(all, {})).text()
  for (const [key, text] of Object.entries(numbers)) {
    t.match(await (await port.post(`${all}/${key}`, {})).text(), `"value":${text},`, key)
    t.match(bulk, `"${key}","value":${text},`)
  }
})
