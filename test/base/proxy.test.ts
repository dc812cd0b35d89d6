// @integration
import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import { inspect } from 'node:util'
import t, { type Test } from 'tap'
import { loopbackHosts } from '../../cluster/testing/harness/loopback.js'
import { fetchExternal } from '../../src/base/proxy-fetch.js'
import { chooseProxy } from '../../src/base/proxy.js'
import { LogClient } from '../../src/tasks/verify-log/log-client.js'
import { ForgeApi } from '../../src/tasks/pull-requests/forge/api.js'
import { httpWitness } from '../../src/server/node/certification/witness-link.js'
import { webhookAt } from '../../src/server/node/notifications/webhook.js'
import { prometheusAt, ScrapeWatch } from '../../src/server/node/watched-metrics/prometheus.js'
import { ExampleLog } from '../support/example-log.js'

const proxy = 'http://proxy.example:3128'
const both = { HTTP_PROXY: proxy, HTTPS_PROXY: proxy }

await t.test('the variables choose the proxy', async (t) => {
  const rows: readonly (readonly [string, Record<string, string>, string | undefined])[] = [
    ['http://chat.example', { HTTP_PROXY: proxy }, proxy],
    ['https://chat.example', { HTTP_PROXY: proxy }, undefined],
    ['https://chat.example', { HTTPS_PROXY: 'other.example', https_proxy: proxy }, proxy],
    ['https://chat.example', { HTTPS_PROXY: ' proxy.example:3128\r', https_proxy: '' }, proxy],
    ['http://localhost:9090', { HTTP_PROXY: 'http://127.0.0.1:3128' }, undefined],
    ['http://[::1]:9090', both, undefined],
    ['http://127.8.0.1', both, undefined],
    ['http://127.8.0.1', { HTTP_PROXY: 'unusable://' }, undefined],
    ['http://127.8.0.1', { HTTP_PROXY: 'http://127.8.0.2:1' }, 'http://127.8.0.2:1'],
  ]
  for (const [url, variables, origin] of rows) {
    t.equal(chooseProxy(new URL(url), variables)?.origin, origin, `${url} ${inspect(variables)}`)
  }
})

await t.test('NO_PROXY names domains, addresses, ranges and ports', async (t) => {
  for (const [url, NO_PROXY, isDirect] of [
    ['https://chat.example', 'other.example, *', true],
    ['https://a.chat.example', 'CHAT.example', true],
    ['https://chat.example.', '.chat.example', true],
    ['https://a.chat.example', '*.chat.example', true],
    ['https://groupchat.example', 'chat.example', false],
    ['https://chat.example', 'chat.example:443', true],
    ['https://chat.example', 'chat.example:80', false],
    ['http://192.0.2.7', '192.0.2.0/24', true],
    ['http://192.0.2.7', '2.7,192.0.3.0/24,192.0.2.0/99,::/0,,', false],
    ['http://[2001:db8::1]', '2001:db8:0::1', true],
    ['http://[2001:db8::1]:81', '[2001:db8::1]:81', true],
    ['http://[2001:db8::1]', '2001:db8::/32', true],
  ] as const) {
    t.equal(chooseProxy(new URL(url), { ...both, NO_PROXY }) === undefined, isDirect, NO_PROXY)
  }
})

await t.test('an unusable proxy is named without its value', async (t) => {
  for (const HTTPS_PROXY of ['socks5://me:hidden@a', 'http://me:1/hidden@a', 'me:hidden%@a']) {
    t.throws(() => chooseProxy(new URL('https://chat.example'), { HTTPS_PROXY }), {
      code: 'CONFIG_INVALID',
      message: /^HTTPS_PROXY is not the URL of an HTTP proxy(?!.*hidden)/,
    })
  }
})

const [proxyHost = '', targetHost = ''] = loopbackHosts(2)
/** Nothing listens here, so an answer can come only from the proxy. */
const target = `${targetHost}:8080`
const { signal } = new AbortController()

/** Starts a proxy that answers requests itself, and names it in this process's variables. */
async function startProxy(t: Test, status = 200): Promise<{ server: Server; seen: string[] }> {
  const seen: string[] = []
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      const login = atob(request.headers['proxy-authorization']?.replace('Basic ', '') ?? '')
      seen.push(`${login} ${request.method} ${request.url} ${body}`.trim())
      response
        .writeHead(status, { location: `http://${target}/moved`, 'retry-after': '7' })
        .end('{}')
    })
  }).listen(0, proxyHost)
  await once(server, 'listening')
  const url = `http://me:hid%2Fden@${proxyHost}:${(server.address() as AddressInfo).port}`
  const before = process.env
  process.env = { http_proxy: url, https_proxy: url }
  t.teardown(() => {
    process.env = before
    server.close().closeAllConnections()
  })
  return { server, seen }
}

const notify = (scheme: string): Promise<void> =>
  webhookAt('chat', `${scheme}://${target}/hook`, null).send({ id: '1', body: 'news' }, 0, signal)
const askPrometheus = (): Promise<unknown> =>
  prometheusAt(`http://${target}`, null).ask('1', signal, { scrapes: new ScrapeWatch() })

await t.test('notices, forges, Prometheus and witnesses use the proxy', async (t) => {
  const { seen } = await startProxy(t)
  const url = `http://${target}`
  await notify('http')
  await new ForgeApi({ name: 'Gitea', url, token: 'token', rights: '' }).once('GET', '/pulls')
  await httpWitness(new ExampleLog(1).key, url).submit('note', signal)
  await askPrometheus()
  t.same(seen, [
    `me:hid/den POST ${url}/hook news`,
    `me:hid/den GET ${url}/pulls`,
    `me:hid/den POST ${url}/add-checkpoint note`,
    `me:hid/den GET ${url}/api/v1/query?query=1`,
  ])
})

await t.test("a node's log is read directly, and one behind HTTPS through the proxy", async (t) => {
  const { server, seen } = await startProxy(t)
  server.on('connect', (_, socket: Duplex) => socket.end('HTTP/1.1 403 Forbidden\r\n\r\n'))
  const read = (url: string): Promise<Uint8Array> =>
    new LogClient({ url, signal, wait: () => Promise.resolve() }).checkpoint(true)
  await t.rejects(read(`http://${target}`), /ECONNREFUSED/)
  await t.rejects(read(`https://${target}`), /403.*through the proxy/)
  t.same(seen, [])
})

await t.test('redirects are not followed through the proxy either', async (t) => {
  const { seen } = await startProxy(t, 307)
  await t.rejects(notify('http'), { message: /HTTP 307/, waitMs: 7000 })
  await t.rejects(askPrometheus(), /redirect/)
  t.equal(seen.length, 2)
})

await t.test('a proxy that refuses or drops a tunnel is named without its password', async (t) => {
  const { server } = await startProxy(t)
  const answers = ['HTTP/1.1 407 Login\r\n\r\n', '']
  const tunnels: (string | undefined)[] = []
  server.on('connect', (request: IncomingMessage, socket: Duplex) => {
    tunnels.push(request.url)
    socket.end(answers.shift())
  })
  for (const why of [/407/, /closed|failed/]) {
    const shown = await notify('https').then(String, inspect)
    t.match(shown, why)
    t.match(shown, `through the proxy http://${proxyHost}:`)
    t.notMatch(shown, /hid(%2F|\/)den/)
  }
  t.same(tunnels, [target, target])
})

await t.test('a request to a silent proxy ends with the reason of its signal', async (t) => {
  const { server } = await startProxy(t)
  const stop = new AbortController()
  const reason = new Error('no time left')
  server.on('connect', (_, socket: Duplex) => {
    t.teardown(() => socket.destroy())
    stop.abort(reason)
  })
  await t.rejects(fetchExternal(`https://${target}`, { signal: stop.signal }), reason)
})
