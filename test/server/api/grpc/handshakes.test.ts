// @integration
/** Handshakes share the budget of a turn, so that a fleet can connect at once. */
import { EventEmitter, once } from 'node:events'
import net from 'node:net'
import { ServerCredentials, type Server } from '@grpc/grpc-js'
import { pino } from 'pino'
import t, { type Test } from 'tap'
import { afterEachIteration, arrivals } from '../../../../src/base/time-slices.js'
import { listen, splitAddress } from '../../../../src/server/api/grpc/connections.js'

/** A client port on which each handshake uses up its turn. */
async function port(t: Test) {
  const events = new EventEmitter()
  const handshakes: { readonly turn: number; readonly bytes: number }[] = []
  let turn = 0
  t.teardown(afterEachIteration(() => (turn += 1)))
  const injector = {
    injectConnection: (socket: net.Socket): void => {
      arrivals.handshakes.isSpent(Infinity)
      events.emit(String(handshakes.push({ turn, bytes: socket.readableLength })))
      socket.destroy()
    },
    destroy: () => undefined,
  }
  const listener = await listen({
    server: { createConnectionInjector: () => injector } as unknown as Server,
    credentials: ServerCredentials.createInsecure(),
    address: '127.0.0.1:0',
    limits: { tunnelsMax: 0, connectionsMax: 100, firstCallMs: 600_000 },
    logger: pino({ level: 'silent' }),
  })
  t.teardown(() => listener.finish())
  const connect = async (): Promise<net.Socket> => {
    const socket = net.connect(splitAddress(listener.address)).on('error', () => undefined)
    t.teardown(() => socket.destroy())
    await once(socket, 'connect')
    return socket
  }
  return { handshakes, connect, begun: (count: number) => once(events, String(count)) }
}

await t.test('clients that greet at once are answered over several turns', async (t) => {
  const { handshakes, connect, begun } = await port(t)
  const allBegun = begun(20)
  const clients: net.Socket[] = []
  while (clients.length < 20) clients.push(await connect())
  for (const client of clients) client.write('hello')
  await allBegun
  t.ok(
    handshakes.every(({ bytes }) => bytes === 5),
    'the work is there when its turn comes',
  )
  t.ok(new Set(handshakes.map(({ turn }) => turn)).size >= clients.length / 2)
})

await t.test('a client that leaves without a word is closed, and costs no handshake', async (t) => {
  const { handshakes, connect } = await port(t)
  await once((await connect()).end(), 'close')
  t.same(handshakes, [])
})
