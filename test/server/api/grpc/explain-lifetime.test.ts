import t from 'tap'
import { CountersignError, refusal } from '../../../../src/base/errors.js'
import { composePropose, connect, sign } from '../../../../src/client/api/index.js'
import { explainLifetime } from '../../../../src/server/api/grpc/changes-service.js'
import { startApi } from '../../../../src/server/api/grpc/index.js'
import { signerOf } from '../../../support/state-machine/harness.js'
import { FakeCluster } from '../../../support/fake-cluster.js'

const now = Date.UTC(2026, 0, 10, 12)
const day = 86_400_000

await t.test('the time of the cluster is ahead', (t) => {
  const times = { notAfter: now + day, logTime: now + 3 * day + 90_000 }
  const { code, message, details } = explainLifetime(refusal('EXPIRED', 'past', times), now)
  t.equal(code, 'EXPIRED')
  t.match(
    message,
    /expired at 2026-01-11T12:00:00Z, and the cluster's time is 2026-01-13T12:01:30Z/,
  )
  t.match(message, /3d1m ahead of this node's clock/)
  t.match(details, { ...times, nodeClock: now, next: /clock set-back/ })
  t.end()
})

await t.test('the clock of the signer is behind', (t) => {
  const times = { notAfter: now - day, logTime: now - 1000 }
  const { message, details } = explainLifetime(refusal('EXPIRED', 'past', times), now)
  t.match(message, /signed long ago, or by a clock that is 23h59m or more behind/)
  t.match(details?.['next'], /clock of the machine that signed it/)
  t.end()
})

await t.test('the clock of the signer is ahead', (t) => {
  const details = { field: 'notAfter', notAfter: now + 40 * day, logTime: now }
  const { message } = explainLifetime(refusal('BODY_INVALID', 'too far', details), now)
  t.match(message, /more than 30 days ahead/)
  t.end()
})

await t.test('other refusals stay as they are', (t) => {
  for (const other of [
    refusal('EXPIRED', 'The deadline of the change has passed.', { deadline: now }),
    refusal('BODY_INVALID', 'The field `title` is too long.', { field: 'title' }),
  ]) {
    t.equal(explainLifetime(other, now), other)
  }
  t.end()
})

await t.test('a node with a wrong clock explains it by the one that it judges by', async (t) => {
  const cluster = new FakeCluster()
  const api = await startApi({
    node: cluster.first,
    listen: '127.0.0.1:0',
    tls: 'plaintext',
    wallMs: () => now,
    limits: { stopGraceMs: 100 },
  })
  const client = connect({ addresses: [api.address], plaintext: true, deadlineMs: 30_000 })
  t.teardown(async () => {
    client.close()
    await api.stop()
  })
  const signer = signerOf('bob')
  const composed = composePropose({
    clusterId: cluster.harness.clusterId,
    person: 'bob',
    keyId: signer.keyId,
    title: 'Late',
    ops: [{ action: 'put', path: '/prod/a', value: 1 }],
    base: [{ path: '/prod/a', modRevision: 0 }],
    notAfter: now - day,
  })
  const thrown: unknown = await client.propose(sign(composed, signer)).catch((why: unknown) => why)
  t.match(CountersignError.from(thrown), { code: 'EXPIRED', details: { nodeClock: now } })
})
