// @integration
/** A reader who signs, and servers whose clocks are not his. */
import t, { type Test } from 'tap'
import { Callers } from '../../../src/server/api/access/index.js'
import { startApi } from '../../../src/server/api/grpc/index.js'
import { connect } from '../../../src/client/api/index.js'
import { FakeCluster } from '../../support/fake-cluster.js'
import { proposal } from '../../support/grpc-harness.js'
import { signerOf } from '../../support/state-machine/harness.js'

const minute = 60_000
const hour = 60 * minute
const year = 365 * 24 * hour

/** The first node leads. `aheadMs`: what the clock of each node is ahead of this machine's. */
async function served(t: Test, aheadMs: readonly number[]) {
  const cluster = new FakeCluster({ size: aheadMs.length })
  for (const [at, node] of cluster.nodes.entries()) {
    const callers = new Callers({
      present: node.present,
      wallMs: () => Date.now() + (aheadMs[at] ?? 0),
    })
    const limits = { stopGraceMs: 100, watchProgressMs: 50 }
    const api = await startApi({
      node,
      callers,
      limits,
      listen: '127.0.0.1:0',
      tls: 'plaintext',
    })
    node.clientAddress = api.address
    t.teardown(() => api.stop())
  }
  const said: string[] = []
  const addresses = cluster.nodes.map(({ clientAddress }) => clientAddress)
  const client = connect({
    addresses,
    plaintext: true,
    deadlineMs: 30_000,
    readAs: {
      clusterId: cluster.harness.clusterId,
      person: 'alice',
      signer: signerOf('alice'),
      clockWrong: (problem) => said.push(problem.replace(addresses[0] ?? '', 'LEADER')),
    },
  })
  t.teardown(() => {
    client.close()
  })
  const everything = async (): Promise<void> => {
    const message = await proposal(client, cluster, 'alice', [
      { action: 'put', path: '/prod/a', value: 1 },
    ])
    t.match(await client.propose(message), { state: 'OPEN' })
    t.match(await client.preview(message), { revision: Number })
    t.ok((await client.list('/sys/', { local: true })).value.length > 0)
    for (const address of addresses) t.match(await client.status(address), { nodeId: String })
    for await (const event of client.watch({ prefix: '/' })) {
      if (event.kind === 'resuming') continue
      t.equal(event.kind, 'started')
      break
    }
    const stream = client.proposeStream()
    t.match(await stream.submit(message), { repeated: true })
    await stream.end()
  }
  return { client, everything, said, cluster }
}

const cases: readonly [string, readonly number[], string][] = [
  [
    'the leader is ahead',
    [6 * minute, 0, 0],
    'The clock of the server at LEADER is 6 minutes ahead of this machine’s. Other servers agree with this machine, so set the clock of that server.',
  ],
  [
    'the leader is a year behind',
    [-year, 0, 0],
    'The clock of the server at LEADER is 365 days behind this machine’s. Other servers agree with this machine, so set the clock of that server.',
  ],
  [
    'this machine is behind',
    [7 * minute, 7 * minute, 7 * minute],
    'This machine’s clock is 7 minutes behind the cluster’s. Set it.',
  ],
  [
    'this machine is a year ahead',
    [-year, -year, -year],
    'This machine’s clock is 365 days ahead of the cluster’s. Set it.',
  ],
  [
    'this machine is behind a node alone',
    [3 * hour],
    'This machine’s clock is 3 hours behind the cluster’s. Set it.',
  ],
]

for (const [name, aheadMs, problem] of cases) {
  await t.test(`${name}: all goes on, and it is said once which clock is wrong`, async (t) => {
    const { everything, said } = await served(t, aheadMs)
    await everything()
    t.same(said, [problem.replaceAll('’', "'")])
  })
}

await t.test('clocks that are right are not spoken of', async (t) => {
  const { everything, said } = await served(t, [20_000, -20_000, 0])
  await everything()
  t.same(said, [])
})

await t.test('two of three are wrong in different ways', async (t) => {
  const { everything, said } = await served(t, [-3 * hour, 6 * minute, 0])
  await everything()
  t.equal(said.length, 1)
})

await t.test(
  'no token is made for a time that is days away: the error names the clock',
  async (t) => {
    const { client } = await served(t, [year, year, year])
    const refused = {
      code: 'TOKEN_REFUSED',
      message: /This machine's clock is 365 days behind the cluster's. Set it./,
    }
    await t.rejects(client.list('/'), refused)
    await t.rejects(client.list('/', { local: true }), refused)
    await t.rejects(client.status(client.addresses[0]), refused)
    const watched = client.watch({ prefix: '/' })
    await t.rejects(async () => {
      for await (const event of watched) t.equal(event.kind, 'resuming')
    }, refused)
  },
)

await t.test('a leader that is days ahead serves nobody, and the others do', async (t) => {
  const { client } = await served(t, [year, 0, 0])
  t.ok((await client.list('/sys/', { local: true })).value.length > 0)
  const message = /The clock of the server at .* is 365 days ahead of this machine's/
  await t.rejects(client.list('/sys/'), { code: 'TOKEN_REFUSED', message })
})

await t.test('a jump of years while it runs stops no read', async (t) => {
  const realNow = Date.now
  const aheadMs = [0]
  t.teardown(() => void (Date.now = realNow))
  const { client } = await served(t, aheadMs)
  for (const jumpMs of [-2 * year, 0, 2 * year, 0]) {
    Date.now = () => realNow() + jumpMs
    aheadMs[0] = -jumpMs
    await t.resolves(client.list('/sys/'))
  }
})
