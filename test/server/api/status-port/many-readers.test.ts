// @integration
/** However many read over HTTP, the event loop keeps turning, so that a leader sends its heartbeats. */
import { once } from 'node:events'
import net from 'node:net'
import { setImmediate as nextIteration } from 'node:timers/promises'
import type { FastifyInstance } from 'fastify'
import t, { type Test } from 'tap'
import { afterEachIteration, arrivals, timeSlices } from '../../../../src/base/time-slices.js'
import { createStatusServer } from '../../../../src/server/api/status-port/server.js'
import { FakeNode } from '../../../support/fake-admin-node.js'

const spendTurn = (): boolean => arrivals.http.isSpent(Infinity)

function serve(t: Test, node = new FakeNode()): FastifyInstance {
  const server = createStatusServer({ node, isLogOpen: true, listen: '127.0.0.1:0' })
  t.teardown(() => server.close())
  return server
}

await t.test('costly reads take a turn each, and probes and messages overtake them', async (t) => {
  const server = serve(t)
  let turn = 0
  t.teardown(afterEachIteration(() => (turn += 1)))
  server.route({
    method: ['GET', 'POST'],
    url: '/costly',
    handler: () => {
      spendTurn()
      return turn
    },
  })
  await server.ready()
  let answered = 0
  const reads = Array.from({ length: 40 }, () =>
    server.inject('/costly').finally(() => (answered += 1)),
  )
  await Promise.all([server.inject('/healthz'), server.inject({ method: 'POST', url: '/costly' })])
  t.ok(answered < reads.length / 2)
  const inTurns = new Set((await Promise.all(reads)).map(({ payload }) => payload))
  t.ok(inTurns.size >= reads.length / 2, 'a turn has one new request and one that waited, at most')
})

await t.test('the status does not wait behind long work', async (t) => {
  const server = serve(t)
  await server.ready()
  let stepsDone = 0
  const steps = Array.from({ length: 100 }, async () => {
    await timeSlices.next()
    timeSlices.isSpent(Infinity)
    stepsDone += 1
  })
  await steps[0]
  t.equal((await server.inject('/status')).statusCode, 200)
  t.ok(stepsDone < steps.length / 2)
  await Promise.all(steps)
})

await t.test('a read whose caller left while it waited is not begun', async (t) => {
  const server = serve(t)
  let begun = 0
  server.get('/counted', () => (begun += 1))
  const { port } = new URL(await server.listen({ host: '127.0.0.1', port: 0 }))
  server.server.prependListener('request', spendTurn)
  server.server.on('request', ({ socket }) => socket.destroy())
  const client = net.connect(Number(port), '127.0.0.1').on('error', () => undefined)
  t.teardown(() => client.destroy())
  client.write('GET /counted HTTP/1.1\r\nHost: localhost\r\n\r\n')
  await once(server.server, 'request')
  await arrivals.http.next()
  t.equal(begun, 0)
})

await t.test('bundles are read one at a time, also after one has failed', async (t) => {
  const node = new FakeNode()
  const atOnce: number[] = []
  let reading = 0
  t.capture(node.audit, 'resource', async (path: string) => {
    atOnce.push((reading += 1))
    await nextIteration()
    reading -= 1
    if (path.endsWith('001')) throw new Error('unreadable')
    return new Uint8Array(2)
  })
  const server = serve(t, node)
  const urls = ['/tlog/', '/tlog/witnessed/', '/tlog/'].map(
    (base, n) => `${base}tile/entries/00${n}`,
  )
  const answers = await Promise.all(urls.map((url) => server.inject(url)))
  t.same(
    answers.map(({ statusCode }) => statusCode),
    [200, 500, 200],
  )
  t.same(atOnce, [1, 1, 1])
})
