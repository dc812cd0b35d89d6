// @slow
/** The leader analyses each proposal, and people see its report before they approve. */
import t from 'tap'
import { exampleGenesisPlan } from '../../../../src/tasks/provisioning/genesis.js'
import { keyDocument, makeKeyRequest } from '../../../../src/tasks/provisioning/key-request.js'
import { readReport } from '../../../../src/domain/risk/index.js'
import { decodeDetached, type Json } from '../../../../src/core/signing/index.js'
import { command, InProcessCluster } from '../../../support/in-process-cluster.js'

/** As in the example, but a risky change needs one more: where the report counts, it has to be named. */
const policies = exampleGenesisPlan([]).policies.map(({ name, document }) => ({
  name,
  document: {
    ...document,
    rules: document.rules.map((rule) => ({
      ...rule,
      ...(name === 'prod' && { risk: { high: { need: [{ count: 2, group: 'operators' }] } } }),
    })),
  },
}))

await t.test('a change gets a report, which its approvals name', async (t) => {
  const cluster = new InProcessCluster({ analyses: true, founding: { policies } })
  t.teardown(() => cluster.stopAll())
  await cluster.startAll()
  const leader = await cluster.leader()
  const { changeId, message } = cluster.propose('alice', '/prod/a', 1)
  t.match(await leader.submit(command(message)), { kind: 'accepted' })
  const read = () => leader.read('linearizable', (reads) => reads.change(changeId))
  let change = (await read()).value
  while (change?.reports.length === 0) change = (await read()).value
  t.match(change, { reports: [{ person: 'analyser', tier: 'low', counts: true }] })
  const part = decodeDetached(change?.reports[0]?.detached[0] ?? new Uint8Array())
  t.match(part.kind === 'ok' && readReport(part.value), {
    tier: 'low',
    findings: [],
    wayBack: { restores: 1 },
  })
  for (const person of ['bob', 'carol'] as const) {
    t.match(await leader.submit(command(await cluster.approve(person, changeId, leader))), {
      kind: 'accepted',
    })
  }
  t.match((await read()).value, { state: 'ACTIVE', activation: { tier: 'low' } })
})

await t.test('the next leader judges what is open by its own key', async (t) => {
  const cluster = new InProcessCluster({ analyses: true })
  t.teardown(() => cluster.stopAll())
  await cluster.startAll()
  const first = await cluster.leader()
  const { changeId, message } = cluster.propose('alice', '/prod/a', 1)
  await first.submit(command(message))
  const reported = async (count: number): Promise<void> => {
    const leader = await cluster.leader()
    for (;;) {
      const { value } = await leader.read('local', (reads) => reads.change(changeId))
      if (value?.reports.length === count) return
      await new Promise((next) => setTimeout(next, 5))
    }
  }
  await reported(1)
  const { nodeId } = first.status()
  await cluster.kill(nodeId)
  await reported(2)
  const next = await cluster.leader()
  const { value } = await next.read('local', (reads) => reads.change(changeId))
  t.equal(new Set(value?.reports.map(({ envelope }) => envelope.keyId)).size, 2)
  t.match(value?.reports, [{ counts: true }, { counts: false }], 'the same tier changes nothing')
})

await t.test('a key that is registered later is taken up by the node that holds it', async (t) => {
  const cluster = new InProcessCluster({ analyses: 'unregistered' })
  t.teardown(() => cluster.stopAll())
  await cluster.startAll()
  const leader = await cluster.leader()
  const key = cluster.analyserKeys.get(leader.status().nodeId)
  if (key === undefined) throw new Error('the leader has no key for reports')
  const person = 'analyser-late'
  const { clusterId } = cluster
  const request = await makeKeyRequest({ clusterId, person, nowMs: Date.now() }, key, ['analyse'])
  await cluster.govern({
    [`/sys/people/${person}`]: {
      id: person,
      kind: 'service',
      displayName: person,
      status: 'active',
    },
    [`/sys/keys/${key.keyId}`]: keyDocument(request) as unknown as Json,
  })
  const { changeId, message } = cluster.propose('alice', '/prod/a', 1)
  await leader.submit(command(message))
  const reports = async () =>
    (await leader.read('local', (reads) => reads.change(changeId))).value?.reports ?? []
  while ((await reports()).length === 0) await new Promise((next) => setTimeout(next, 5))
  t.match(await reports(), [{ person, counts: true }])
})
