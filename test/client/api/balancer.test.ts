// @integration
/** A client that reaches the nodes only through one address, behind which a balancer deals out connections. */
import t, { type Test } from 'tap'
import { connect } from '../../../src/client/api/index.js'
import { balancer, listening } from '../../support/balancer.js'
import { grpcHarness } from '../../support/grpc-harness.js'

/** What the nodes say where clients find them. */
const advertised = {
  'an address that refuses': () => Promise.resolve('127.0.0.1:1'),
  'an address that swallows everything': (t: Test) => listening(t, () => undefined),
  'the address of the balancer': (_t: Test, own: string) => Promise.resolve(own),
}

for (const [name, where] of Object.entries(advertised)) {
  await t.test(`the leader is found behind it when the nodes name ${name}`, async (t) => {
    const on = await grpcHarness(t)
    const { address, dealt } = await balancer(t, on.addresses)
    const told = await where(t, address)
    const message = await on.propose('alice', [{ action: 'put', path: '/prod/a', value: 1 }])
    for (const node of on.cluster.nodes) node.clientAddress = told
    const client = connect({ addresses: [address], plaintext: true, deadlineMs: 60_000 })
    t.teardown(() => {
      client.close()
    })
    for (const leader of ['node-3', 'node-2', 'node-1']) {
      on.cluster.elect(leader)
      t.match(await client.propose(message), { state: 'OPEN' }, `a command, ${leader} leads`)
      const before = dealt.length
      t.match(await client.listChanges(), { value: [{ state: 'OPEN' }] })
      t.equal(dealt.length, before, 'and the connection to it is kept')
    }
    on.cluster.elect('node-3')
    const stream = client.proposeStream()
    t.match(await stream.submit(message), { state: 'OPEN' }, 'a stream of commands')
    on.cluster.elect('node-1')
    t.match(await stream.submit(message), { state: 'OPEN' }, 'that goes with the leader')
    await stream.end()
  })
}
