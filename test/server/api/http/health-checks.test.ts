// @integration
/** What load balancers and monitors send, against each port that answers health checks. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import net from 'node:net'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import Fastify from 'fastify'
import t, { type Test } from 'tap'
import { loopbackHosts } from '../../../../cluster/testing/harness/loopback.js'
import { arrivals } from '../../../../src/base/time-slices.js'
import { serveReadiness } from '../../../../src/daemons/exec/readiness.js'
import { startRepairStatus, startStatus } from '../../../../src/server/api/status-port/index.js'
import { addProbes } from '../../../../src/server/api/http/index.js'
import { edgeBelow, upstream } from '../../../daemons/edge/upstream.js'
import { FakeNode } from '../../../support/fake-admin-node.js'

const listen = '127.0.0.1:0'

/** A request line and its headers. */
type Check = readonly string[]

const http11 = (start: string, ...headers: readonly string[]): Check => [
  `${start} HTTP/1.1`,
  'Host: 10.0.0.5',
  ...headers,
  'Connection: close',
]

/** The checks that can be given a path, as their programs send them. */
const checksOf = (where: string): readonly Check[] => [
  [`OPTIONS ${where} HTTP/1.0`],
  [`HEAD ${where} HTTP/1.0`],
  [`GET ${where} HTTP/1.0`, 'User-Agent: check_http/v2.3.3 (monitoring-plugins 2.3.3)'],
  http11(`HEAD ${where}`),
  http11(`GET ${where}`, 'User-Agent: Consul Health Check', 'Accept: text/plain, text/*, */*'),
  http11(`GET ${where}`, 'Accept: text/html', 'X-Forwarded-For: 10.0.0.9'),
  http11(`GET ${where}?nocache=1`),
  http11(`GET ${where}/`),
  http11(`OPTIONS ${where}/?from=balancer`),
]

/** HAProxy's default, and the example in its manual. */
const withoutPath: readonly Check[] = [['OPTIONS / HTTP/1.0'], http11('OPTIONS *')]
/** The default of most others. A node answers these with its web page. */
const ofRoot: readonly Check[] = [['GET / HTTP/1.0'], http11('GET /'), http11('HEAD /')]
const readiness = [...checksOf('/readyz'), ...withoutPath]
const liveness = checksOf('/healthz')

async function expectStatus(t: Test, url: string, checks: readonly Check[], status: number) {
  const { hostname, port } = new URL(url)
  for (const check of checks) {
    const socket = net.connect(Number(port), hostname)
    socket.write(`${check.join('\r\n')}\r\n\r\n`)
    t.equal((await text(socket)).split(' ')[1], String(status), check.join(', '))
  }
}

/** A server that is not ready until it is told to be. */
interface Checked {
  readonly url: string
  readonly becomeReady: () => Promise<void> | void
}

async function unreadyNode(t: Test): Promise<Checked> {
  const node = new FakeNode()
  node.ready = false
  const status = await startStatus({ node, listen })
  t.teardown(() => status.close())
  return { url: status.url, becomeReady: () => void (node.ready = true) }
}

async function unreadyEdge(t: Test): Promise<Checked> {
  const above = await upstream(t)
  above.showsCheckpoint = false
  const below = await edgeBelow(t, above.harness, { join: [above.address], directory: t.testdir() })
  return {
    url: below.edge.url,
    async becomeReady() {
      above.showsCheckpoint = true
      while (below.completions() === 0) await delay(10)
    },
  }
}

async function unreadyExec(t: Test): Promise<Checked> {
  const [host = ''] = loopbackHosts(1)
  let isReady = false
  t.teardown(await serveReadiness({ host, port: 7400 }, () => isReady))
  return { url: `http://${host}:7400`, becomeReady: () => void (isReady = true) }
}

async function unreadyPlainServer(t: Test): Promise<Checked> {
  const server = Fastify()
  let isReady = false
  addProbes(server, { isReady: () => isReady })
  t.teardown(() => server.close())
  const url = await server.listen({ host: '127.0.0.1', port: 0 })
  return { url, becomeReady: () => void (isReady = true) }
}

for (const [name, start, failing, passing] of [
  ['a node', unreadyNode, readiness, [...liveness, ...ofRoot]],
  ['an edge', unreadyEdge, [...readiness, ...ofRoot], liveness],
  ['a server with only the probes', unreadyPlainServer, [...readiness, ...ofRoot], liveness],
  ['exec', unreadyExec, [...readiness, ...ofRoot, ...liveness], []],
] as const) {
  await t.test(`${name} passes the checks of readiness only when it is ready`, async (t) => {
    const { url, becomeReady } = await start(t)
    await expectStatus(t, url, failing, 503)
    await expectStatus(t, url, passing, 200)
    await becomeReady()
    await expectStatus(t, url, [...failing, ...passing], 200)
  })
}

await t.test('a node in repair is alive, and not ready', async (t) => {
  const facts = () => ({ damages: [], missing: null, rounds: 0 })
  const server = await startRepairStatus({ listen, nodeId: 'node-1', facts })
  t.teardown(() => server.close())
  await expectStatus(t, server.url, liveness, 200)
  await expectStatus(t, server.url, [...readiness, ...ofRoot], 503)
})

await t.test('a removed node is alive, and not ready', async (t) => {
  const node = Object.assign(new FakeNode(), { ready: false, removal: AbortSignal.abort() })
  const refused = t.capture(node, 'refuseClients')
  const status = await startStatus({ node, listen })
  t.teardown(() => status.close())
  await expectStatus(t, status.url, liveness, 200)
  await expectStatus(t, status.url, readiness, 503)
  t.same(refused(), [], 'a probe is no client')
})

await t.test("the page's port is ready only while the cluster is private", async (t) => {
  const node = new FakeNode()
  const status = await startStatus({ node, listen, page: { listen } })
  t.teardown(() => status.close())
  const page = `http://127.0.0.1:${String(status.pagePort)}`
  await expectStatus(t, page, liveness, 200)
  await expectStatus(t, page, readiness, 403)

  const outsider: unknown = Object.create(node.present.filterFor(null), {
    isOutsider: { value: true },
  })
  t.capture(node.present, 'filterFor', () => outsider)
  for (const url of [page, status.url]) await expectStatus(t, url, [...liveness, ...readiness], 200)
})

await t.test('no check waits behind the reads of a busy node', async (t) => {
  const { url, becomeReady } = await unreadyNode(t)
  await becomeReady()
  t.capture(arrivals.http, 'isSpent', () => true)
  const waited = t.capture(arrivals.http, 'next', () => Promise.resolve())
  await expectStatus(t, url, [...liveness, ...readiness], 200)
  t.equal(waited().length, 0)
  await expectStatus(t, url, [http11('GET /status')], 200)
  t.equal(waited().length, 1, 'a read does')
})

const env = { PATH: `${process.env['PATH'] ?? ''}:/usr/sbin` }
const skip =
  spawnSync('haproxy', ['-v'], { env }).status !== 0 && 'needs haproxy (apt-get install haproxy)'

/** Returns the function that waits until all three kinds of check have put the server into a state. */
function startHaproxy(t: Test, url: string): (state: string) => Promise<readonly string[]> {
  const [host = ''] = loopbackHosts(1)
  const backends = ['', '/readyz', 'HEAD /readyz'].map(
    (check, at) => `backend checked-${at}
  option httpchk ${check}
  server one ${new URL(url).host} check inter 50ms
`,
  )
  const settings = `global
  maxconn 16
defaults
  mode http
  timeout connect 1m
  timeout client 1m
  timeout server 1m
  timeout check 1m
frontend stats
  bind ${host}:8080
  stats uri /
${backends.join('')}`
  const file = path.join(t.testdir({ 'haproxy.conf': settings }), 'haproxy.conf')
  const haproxy = spawn('haproxy', ['-f', file], { env, stdio: 'ignore' })
  const ended = once(haproxy, 'exit')
  t.teardown(() => haproxy.kill('SIGKILL') && ended)
  return async (state) => {
    while (haproxy.exitCode === null) {
      const answer = await fetch(`http://${host}:8080/;csv`).catch(() => null)
      const [names = [], ...rows] = ((await answer?.text()) ?? '')
        .split('\n')
        .map((line) => line.split(','))
      const column = (name: string): readonly string[] =>
        rows.filter((row) => row[1] === 'one').map((row) => row[names.indexOf(name)] ?? '')
      const codes = column('check_code')
      // While a check is under way, its code is 0.
      const isSettled = codes.length === backends.length && codes.every((code) => Number(code) > 0)
      if (isSettled && column('status').every((one) => one === state)) return codes
      await delay(20)
    }
    throw new Error('HAProxy has ended.')
  }
}

for (const [name, start] of [
  ['a node', unreadyNode],
  ['an edge', unreadyEdge],
  ['exec', unreadyExec],
] as const) {
  await t.test(`HAProxy takes ${name} into service once it is ready`, { skip }, async (t) => {
    const { url, becomeReady } = await start(t)
    await t.test('with each kind of check', async (t) => {
      const codesOnce = startHaproxy(t, url)
      if (!t.same(await codesOnce('DOWN'), ['503', '503', '503'])) return
      await becomeReady()
      t.same(await codesOnce('UP'), ['200', '200', '200'])
    })
  })
}
