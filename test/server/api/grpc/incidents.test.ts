/** Service `Incidents` over a real connection: a client sees what the state machine tells. */
import t, { type Test } from 'tap'
import { startApi } from '../../../../src/server/api/grpc/index.js'
import { connect, type CountersignClient } from '../../../../src/client/api/index.js'
import type {
  ConfigReads,
  NodePort,
  PresentState,
} from '../../../../src/server/node/ports/index.js'
import { badChange, watchedHarness } from '../../../support/state-machine/watched-changes.js'
import { minute } from '../../../support/state-machine/harness.js'
import { FakeCluster } from '../../../support/fake-cluster.js'

const harness = watchedHarness()
const ids = [2, 3].map((value) => {
  const changeId = badChange(harness, value)
  harness.detect('detector-1', changeId)
  if (value === 2) harness.tick(16 * minute)
  return changeId
}) as [string, string]
harness.detect('detector-2', ids[1])
const { reads } = harness.machine

const { first } = new FakeCluster()
const node = {
  removal: new AbortController().signal,
  refuseClients: () => undefined,
  present: {
    clusterId: () => harness.clusterId,
    get: (path, viewer) => reads.get(path, viewer),
    list: (prefix, page, viewer) => reads.list(prefix, page, viewer),
    revision: () => harness.index,
    filterFor: (person) => reads.filterFor(person),
  } satisfies PresentState,
  status: () => first.status(),
  read: <T>(_consistency: string, query: (all: ConfigReads) => T) =>
    Promise.resolve({ value: query(reads), revision: 7 }),
}
async function clientOf(t: Test): Promise<CountersignClient> {
  const api = await startApi({
    node: node as unknown as NodePort,
    listen: '127.0.0.1:0',
    tls: 'plaintext',
    limits: { stopGraceMs: 100 },
  })
  const client = connect({ addresses: [api.address], plaintext: true, deadlineMs: 30_000 })
  t.teardown(async () => {
    client.close()
    await api.stop()
  })
  return client
}

await t.test('one incident arrives as it is told, with the signed words', async (t) => {
  const client = await clientOf(t)
  for (const changeId of ids) {
    const { value, revision } = await client.getIncident(changeId)
    t.same(value, reads.incident(changeId))
    t.equal(revision, 7)
  }
  const changeId = badChange(harness, 4)
  await t.rejects(client.getIncident(changeId), { code: 'UNKNOWN_INCIDENT' })
  await t.rejects(client.getIncident('x'), { code: 'INPUT_INVALID' })
})

await t.test('the list, newest first', async (t) => {
  const client = await clientOf(t)
  t.same((await client.listIncidents()).value, reads.incidents({ limit: 10 }))
  const { value } = await client.listIncidents({ limit: 1 })
  t.match(value, [{ changeId: ids[1], state: 'rolled-back' }])
  t.equal(value.length, 1)
})
