// @integration
import { once } from 'node:events'
import net from 'node:net'
import t from 'tap'
import { Connections } from '../../../../src/client/api/connections.js'
import { connect } from '../../../../src/client/api/index.js'
import { grpcHarness } from '../../../support/grpc-harness.js'

await t.test('a watch passes over a machine that never answers', async (t) => {
  const { addresses } = await grpcHarness(t, { size: 1 })
  const mute = net.createServer((socket) => t.teardown(() => socket.destroy()))
  await once(mute.listen(0, '127.0.0.1'), 'listening')
  const { port } = mute.address() as net.AddressInfo
  const client = connect({ addresses: [...addresses, `127.0.0.1:${port}`], plaintext: true })
  t.teardown(() => {
    client.close()
    mute.close()
  })
  await client.status()
  // The second watch begins after the address of the first.
  for (const turn of ['first', 'second']) {
    const events = client.watch({ prefix: '/' })
    t.match(await events.next(), { value: { kind: 'started', address: addresses[0] } }, turn)
    await events.return?.()
  }
})

await t.test('a name is dialled anew when its node keeps refusing', (t) => {
  let nowMs = 0
  t.capture(performance, 'now', () => nowMs)
  const connections = new Connections({ ca: '' })
  const isRedialled = (address: string): boolean => {
    const client = connections.to(address)
    connections.lookUpAgain(address, client)
    return connections.to(address) !== client
  }
  const addresses = ['localhost:1', '127.0.0.1:1']
  t.same(addresses.map(isRedialled), [false, false])
  nowMs += 5_000
  t.same(addresses.map(isRedialled), [true, false])
  connections.close()
  t.end()
})
