// @integration
/** Reads find the one address that answers, among machines that neither answer nor refuse. */
import { connectivityState } from '@grpc/grpc-js'
import t from 'tap'
import { Connections } from '../../../src/client/api/connections.js'
import { connect, type CountersignClient } from '../../../src/client/api/index.js'
import { edgeBelow, upstream } from '../../daemons/edge/upstream.js'
import { plentyMs } from './call-clock.js'
import { silentListener } from './silent-listener.js'

await t.test('an edge is found behind five silent nodes', async (t) => {
  const above = await upstream(t)
  above.write('/prod/a', 1)
  const { edge } = await edgeBelow(t, above.harness, {
    join: [above.address],
    directory: t.testdir(),
  })
  const nodes = await Promise.all(
    Array.from({ length: 5 }, async () => (await silentListener(t)).address),
  )
  const clientOf = (before: readonly string[]): CountersignClient => {
    const client = connect({ addresses: [...before, edge.grpcAddress ?? ''], plaintext: true })
    t.teardown(() => client.close())
    return client
  }
  const local = { local: true }
  const expected = await clientOf([]).list('/prod/', { ...local, deadlineMs: plentyMs })
  t.equal(expected.value.length, 1)

  // The library reads locally at once. The file agent first asks for the leader.
  const library = clientOf(nodes)
  const agent = clientOf(nodes)
  const [listed] = await Promise.all([
    library.list('/prod/', local),
    t.rejects(agent.list('/prod/'), { code: 'ASK_A_NODE' }),
  ])
  t.same(listed.value, expected.value)
  t.same((await agent.list('/prod/', local)).value, expected.value)
})

await t.test('a wait for a connection ends when it is cancelled or closed', async (t) => {
  const connections = new Connections({ plaintext: true })
  const { address, dialled } = await silentListener(t)
  const client = connections.to(address)
  const stop = new AbortController()
  const hourMs = 3_600_000
  const cancelled = connections.settled(client, hourMs, stop.signal)
  const closed = connections.settled(client, hourMs)
  await dialled
  stop.abort()
  t.equal(await cancelled, false)
  connections.close()
  await closed
  t.equal(client.getChannel().getConnectivityState(false), connectivityState.SHUTDOWN)
})
