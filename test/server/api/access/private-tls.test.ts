// @integration
/** What crosses the network before the HTTP ports of a cluster that is made private. */
import { once } from 'node:events'
import { createServer as createHttpServer } from 'node:http'
import { connect, createServer, type AddressInfo, type Server } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { Agent, fetch as fetchWith } from 'undici'
import { composeReadToken } from '../../../../src/client/api/index.js'
import { serveClusterWith } from './served-cluster.js'

const { place, ca, carry, tried, readerOf, startEdge } = await serveClusterWith(
  { environment: { COUNTERSIGN_HTTP_CONFIG: 'open' } },
  t.testdir(),
)
await carry('propose', '--title=Contact', '--set=/prod/shop/contact=canary')
const edge = await startEdge('edge', '--as=alice', '--open')
const token = { authorization: `Bearer ${composeReadToken(await readerOf('alice'))}` }
const inClear = { ...token, 'x-forwarded-proto': 'http' }
const stream = await fetch(`${place.url}/config/prod/shop/`, {
  headers: { ...inClear, accept: 'text/event-stream' },
})
await carry('propose', '--private')
await carry('propose', '--title=Contact', '--set=/prod/shop/contact=later-canary')

async function logAt(t: Test, server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/tlog`
}

await t.test('a plain stream ends when the cluster becomes private', async (t) => {
  t.equal(stream.status, 200)
  t.notMatch(await stream.text(), 'later-canary')
})

await t.test('a node and an edge give values with TLS, and refuse plain HTTP', async (t) => {
  const dispatcher = new Agent({ connect: { ca } })
  t.teardown(() => dispatcher.close())
  const read = (url: string) =>
    fetchWith(`${url.replace('http:', 'https:')}/config/prod/shop/contact`, {
      dispatcher,
      headers: token,
    }).then((answer) => answer.text())
  for (const { url } of [place, edge]) {
    while (!(await read(url)).includes('later-canary')) await delay(20)
    for (const headers of [inClear, { 'x-forwarded-proto': 'http' }]) {
      const answer = await fetch(`${url}/config/prod/shop/contact`, { headers })
      t.match(await answer.json(), { error: { code: 'TLS_NEEDED' } })
    }
  }
})

await t.test('commands send no token in clear, also on loopback', async (t) => {
  const { hostname, port } = new URL(place.url)
  let wire = ''
  const forwarder = createServer((near) => {
    const far = connect(Number(port), hostname)
    for (const side of [near, far]) {
      side.unref().on('data', (bytes) => (wire += bytes.toString('latin1')))
      side.on('error', () => [near, far].forEach((each) => each.destroy()))
    }
    near.pipe(far).pipe(near)
  })
  const log = await logAt(t, forwarder)
  for (const words of [
    ['backup', 'copy', `--from=${log}`],
    ['audit', 'monitor', log, '--once'],
    ['audit', 'replay', log],
    ['audit', 'export', log, '--evidence=evidence', '--since=2020-01-01'],
  ]) {
    wire = ''
    const { exit, stdout } = await tried(...words, '--as=alice')
    t.equal(exit, 0, words.join(' '), { stdout })
    t.match(wire, 'GET /tlog/checkpoint', 'it went this way')
    t.notMatch(wire, /authorization: bearer/i)
  }
})

await t.test("a node's log can be named with https", async (t) => {
  const log = `${place.url.replace('http:', 'https:')}/tlog`
  t.equal((await tried('audit', 'replay', log, '--as=alice')).exit, 0)
})

await t.test('a server that cannot show the certificate of a node gets no token', async (t) => {
  const tokens: unknown[] = []
  const other = createHttpServer(({ headers }, response) => {
    tokens.push(headers.authorization)
    response.writeHead(401, { connection: 'close' })
    response.end(JSON.stringify({ error: { code: 'TOKEN_NEEDED' } }))
  })
  const { json } = await tried('audit', 'replay', await logAt(t, other), '--as=alice')
  t.match(json.error, { code: 'LOG_UNAVAILABLE' })
  t.strictSame(tokens, [undefined])
})
