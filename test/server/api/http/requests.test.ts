// @integration
/** A read over HTTP knows when its caller has gone, also if it was pipelined behind another, and who has sent it. */
import { once } from 'node:events'
import net from 'node:net'
import Fastify, { type FastifyRequest } from 'fastify'
import t, { type Test } from 'tap'
import { onPagePort, readFor, senderOf } from '../../../../src/server/api/http/index.js'
import type { AnsweredCaller } from '../../../../src/server/api/reading/index.js'

/** Two requests on one connection, of which none is answered. */
async function pipelined(t: Test) {
  const server = Fastify({ forceCloseConnections: true })
  t.teardown(() => server.close())
  const callers: AnsweredCaller[] = []
  const arrived = new Promise<net.Socket>((resolve) => {
    server.get('/', (request, reply) => {
      if (callers.push(readFor(reply).caller) === 2) resolve(request.socket)
    })
  })
  const { port } = new URL(await server.listen({ host: '127.0.0.1', port: 0 }))
  const client = net.connect(Number(port), '127.0.0.1').on('error', () => undefined)
  t.teardown(() => client.destroy())
  client.write('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n'.repeat(2))
  return { client, accepted: await arrived, callers }
}

await t.test('each request of a closed connection is over, and is told so once', async (t) => {
  const { client, accepted, callers } = await pipelined(t)
  const told: number[] = []
  for (const [at, caller] of callers.entries()) caller.whenOver(() => told.push(at))
  const areOver = (): boolean[] => callers.map((caller) => caller.isOver())
  t.strictSame(areOver(), [false, false])
  client.end()
  await once(accepted, 'close')
  t.strictSame(areOver(), [true, true])
  t.strictSame(told.toSorted(), [0, 1])
})

await t.test('a request that waits behind another can be disconnected', async (t) => {
  const { accepted, callers } = await pipelined(t)
  callers[1]?.disconnect()
  t.ok(accepted.destroyed)
})

await t.test("the sender is the ingress's entry, whatever the caller writes", async (t) => {
  const sender = (ip: string, forwarded: string, socket: object = {}): string => {
    const headers = { 'x-forwarded-for': forwarded, via: '1.1 google' }
    const request = { raw: { socket }, ip, headers } as unknown as FastifyRequest
    onPagePort.add(request.raw)
    return senderOf(request)
  }
  const written = '198.51.100.1'
  const caller = '192.0.2.7'
  const balancer = '203.0.113.9'
  for (const google of ['35.191.10.20', '130.211.3.255', '::ffff:35.191.0.1']) {
    t.equal(sender(google, `${caller},${balancer}`), caller)
    t.equal(sender(google, `${written},${caller},${balancer}`), caller)
    t.equal(sender(google, `${written},${balancer}`, { encrypted: true }), google)
  }
  for (const ingress of ['10.0.0.5', '130.211.4.0', 'fd00::1'])
    t.equal(sender(ingress, `${written}, 35.191.10.20, ${caller}`), caller)
})
