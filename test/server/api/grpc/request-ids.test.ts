// @integration
/** An operator who has the id out of an error finds the line of the node. */
import t, { type Test } from 'tap'
import { startApi } from '../../../../src/server/api/grpc/index.js'
import { connect } from '../../../../src/client/api/index.js'
import { CountersignError } from '../../../../src/base/errors.js'
import { requestIdOf } from '../../../../src/wire/index.js'
import { FakeCluster } from '../../../support/fake-cluster.js'
import { proposal } from '../../../support/grpc-harness.js'

interface Line {
  readonly requestId?: string
  readonly code?: string
}

async function setup(t: Test) {
  const cluster = new FakeCluster({ size: 1 })
  const lines: Line[] = []
  const note = (facts: object) => void lines.push(facts)
  const api = await startApi({
    node: cluster.first,
    listen: '127.0.0.1:0',
    tls: 'plaintext',
    logger: { debug: note, info: note, warn: note, error: note },
  })
  t.teardown(() => api.stop())
  cluster.first.clientAddress = api.address
  const client = connect({ addresses: [api.address], plaintext: true })
  t.teardown(() => {
    client.close()
  })
  return { cluster, lines, client }
}

async function idIn(call: Promise<unknown>): Promise<unknown> {
  const error = await call.then(
    () => new Error('it was not refused'),
    (thrown: unknown) => CountersignError.from(thrown),
  )
  return 'details' in error ? error.details['requestId'] : error
}

await t.test('a read has an id that its client made', async (t) => {
  const { client, lines } = await setup(t)
  const id = await idIn(client.get('/prod/nothing'))
  t.match(id, /^[0-9a-f]{32}$/)
  t.match(lines.at(-1), { requestId: id, code: 'UNKNOWN_PATH' })
  t.not(await idIn(client.get('/prod/nothing')), id)
})

await t.test('a signed message is called by its own bytes, alone and on a stream', async (t) => {
  const { cluster, client, lines } = await setup(t)
  const message = await proposal(client, cluster, 'alice', [
    { action: 'put', path: '/prod/a', value: 1 },
  ])
  const id = requestIdOf(message.envelope)
  t.equal((await client.propose(message)).requestId, id)
  const signature = new Uint8Array(64)
  const forged = { ...message, envelope: { ...message.envelope, signature } }
  t.equal(await idIn(client.propose(forged)), id)
  t.match(lines.at(-1), { requestId: id, code: 'BAD_SIGNATURE' })
  lines.length = 0
  const stream = client.proposeStream()
  await t.rejects(stream.submit(forged), { code: 'BAD_SIGNATURE' })
  await stream.end()
  t.match(lines.at(-1), { requestId: id, code: 'BAD_SIGNATURE' })
})
