/** What the library counts of a real HTTP server, on a clock that the test moves. */
import { once } from 'node:events'
import { createServer, request, type OutgoingHttpHeaders, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import t, { type Test } from 'tap'
import { answerMsMax } from '../../../src/client/library/limits.js'
import { ServedRequests } from '../../../src/client/library/served-requests.js'
import { askHealth } from '../../../src/daemons/health.js'

async function setup(t: Test) {
  const clock = { ms: 0 }
  const served = new ServedRequests(() => clock.ms)
  const server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  served.start()
  t.teardown(() => {
    served.stop()
    server.close().closeAllConnections()
  })
  async function arrived() {
    const [, response] = (await once(server, 'request')) as [unknown, ServerResponse]
    return { response, closed: once(response, 'close') }
  }
  async function send(path: string, headers: OutgoingHttpHeaders = {}) {
    const client = request(origin + path, { agent: false, headers })
    client.on('error', () => undefined).end()
    return { client, ...(await arrived()) }
  }
  async function answer(path: string, status: number, ms = 0, headers = {}): Promise<void> {
    const { response, closed } = await send(path, headers)
    clock.ms += ms
    response.writeHead(status).end()
    await closed
  }
  return { clock, served, origin, arrived, send, answer }
}

await t.test('answers count by status and time, until it stops', async (t) => {
  const { served, answer } = await setup(t)
  t.equal(served.counts, undefined)
  await answer('/cart', 200, 10)
  await answer('/healthy-snacks', 404, 100)
  await answer('/cart', 503, 5000)
  served.stop()
  await answer('/cart', 200)
  t.same(served.counts, { total: 3, errors: 1, durations: [1, 0, 0, 1, 0, 0, 0, 0, 0, 1] })
})

await t.test('health checks are left out', async (t) => {
  const { served, answer, origin, arrived } = await setup(t)
  await answer('/healthz?full', 503)
  await answer('/', 200, 0, { 'user-agent': 'kube-probe/1.31' })
  const asked = askHealth(new URL(`${origin}/any`), {})
  const { response, closed } = await arrived()
  response.end()
  await Promise.all([asked, closed])
  t.same(served.counts, { total: 0, errors: 0 })
})

await t.test('a request without an answer has failed, whoever ends it', async (t) => {
  const { served, send } = await setup(t)
  const left = await send('/cart')
  left.client.destroy()
  await left.closed
  left.response.end('too late')
  const cut = await send('/cart')
  cut.response.destroy()
  await cut.closed
  t.match(served.counts, { total: 2, errors: 2 })
})

await t.test('a request that hangs fails once, and a stream does not', async (t) => {
  const { served, send, clock } = await setup(t)
  const hanging = await send('/cart')
  const stream = await send('/events')
  stream.response.write('data')
  clock.ms = answerMsMax
  served.endOverdue()
  t.match(served.counts, { total: 0 })
  clock.ms += 1
  served.endOverdue()
  const failed = { total: 1, errors: 1, durations: [0, 0, 0, 0, 0, 0, 0, 0, 0, 1] }
  t.same(served.counts, failed)
  for (const { response, closed } of [hanging, stream]) {
    response.end()
    await closed
  }
  t.same(served.counts, failed)
})

await t.test('an upload that the client gives up is left out', async (t) => {
  const { served, send } = await setup(t)
  const { client, closed } = await send('/upload', { 'content-length': 100 })
  client.destroy()
  await closed
  t.same(served.counts, { total: 0, errors: 0 })
})
