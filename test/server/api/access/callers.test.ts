// @integration
/** One person who does too much is held back, and nobody else is. */
import t from 'tap'
import { Callers } from '../../../../src/server/api/access/index.js'
import { composeReadToken } from '../../../../src/client/api/index.js'
import { FakeCluster } from '../../../support/fake-cluster.js'
import { grpcHarness } from '../../../support/grpc-harness.js'
import { signerOf } from '../../../support/state-machine/harness.js'

function setup() {
  const { harness, first } = new FakeCluster({ size: 1 })
  const callers = new Callers({ present: first.present, messagesPerSecond: 1, readsPerSecond: 1 })
  const { clusterId } = harness
  const read = (person: string) =>
    callers.reader(`Bearer ${composeReadToken({ clusterId, person, signer: signerOf(person) })}`)
  const write = (person: string) => callers.takeMessage(signerOf(person).keyId)
  return { callers, read, write }
}

const tooMuch = {
  code: 'RATE_LIMITED',
  message: /^Too many requests from alice/,
  details: { retryAfterMs: Number },
}

await t.test('reads and messages are counted for each person, and apart', (t) => {
  const { callers, read, write } = setup()
  for (let i = 0; i < 5; i++) t.equal(read('alice').person, 'alice')
  t.throws(() => read('alice'), tooMuch)
  t.equal(read('bob').person, 'bob')
  t.equal(callers.reader(undefined).person, null, 'who says nothing is limited by connection')
  for (let i = 0; i < 5; i++) write('alice')
  t.throws(() => write('alice'), tooMuch)
  write('bob')
  t.same(callers.refused, { messages: 1, reads: 1 })
  t.end()
})

await t.test('what somebody else sends in her name costs her nothing', async (t) => {
  const set = await grpcHarness(t, { size: 1 })
  const { client, cluster } = set
  const { envelope, detached } = await set.propose('alice', [
    { action: 'put', path: '/prod/a', value: 1 },
  ])
  const { write } = setup()
  for (let i = 0; i < 20; i++) write('alice')()
  const forged = { ...envelope, signature: new Uint8Array(64) }
  await t.rejects(client.propose({ envelope: forged, detached }), { code: 'BAD_SIGNATURE' })
  t.match(await client.propose({ envelope, detached }), { state: 'OPEN' })
  t.equal(cluster.first.received.length, 2)
})
