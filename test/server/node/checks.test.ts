// @integration
/** Checks on running nodes: results come in over gRPC, and reach a node that is far behind in a snapshot. */
import t from 'tap'
import {
  composeAck,
  composeCheck,
  connect,
  openCheckResult,
  sign,
  type CheckInput,
} from '../../../src/client/api/index.js'
import { startApi } from '../../../src/server/api/grpc/index.js'
import { envelopeToJson } from '../../../src/core/signing/index.js'
import { command, InProcessCluster, until } from '../../support/in-process-cluster.js'
import { json, keyOf, person, policy, signerOf } from '../../support/state-machine/harness.js'
import { allAgree, write } from './engine/write-changes.js'

await t.test('a result blocks, is outdated and activates alike on every node', async (t) => {
  const cluster = new InProcessCluster({ snapshotEntries: 20, keptEntries: 4 })
  await cluster.startAll()
  t.teardown(() => cluster.stopAll())
  const { clusterId } = cluster
  const signer = signerOf('runner')
  const runner = { clusterId, person: 'runner', keyId: signer.keyId }
  const ack = (notAfter: number) => sign(composeAck({ ...runner, notAfter }), signer)
  const proof = envelopeToJson(ack(0).envelope)
  await cluster.govern({
    '/sys/people/runner': json(person('runner', { kind: 'service' })),
    [`/sys/keys/${signer.keyId}`]: json({ ...keyOf('runner', { uses: ['check'] }), proof }),
  })
  const checks = [{ name: 'nginx', by: ['runner'] }]
  const web = policy({ id: 'web', paths: ['/prod/web/**'], checks })
  await cluster.govern({ '/sys/policies/web': json(web) })

  const apis = await Promise.all(
    cluster.ids.map((id) =>
      startApi({
        node: cluster.node(id),
        listen: '127.0.0.1:0',
        tls: 'plaintext',
        limits: { stopGraceMs: 10 },
      }),
    ),
  )
  t.teardown(() => Promise.all(apis.map((api) => api.stop())))
  /** The nodes know each other by made-up addresses, so each client talks to one of them. */
  const clientOf = (id: string) => {
    const addresses = [apis[cluster.ids.indexOf(id)]?.address ?? '']
    const client = connect({ addresses, plaintext: true, deadlineMs: 60_000 })
    t.teardown(() => {
      client.close()
    })
    return client
  }
  const leader = await cluster.leader()
  const client = clientOf(leader.status().nodeId)
  await client.acknowledge(ack(await client.notAfter()))
  const behind = cluster.ids.find((id) => id !== leader.status().nodeId) ?? ''
  cluster.network.isolate(behind)

  const { changeId, message } = cluster.propose('alice', '/prod/web/port', 80)
  await client.propose(message)
  const report = async (fields: Pick<CheckInput, 'outcome' | 'text' | 'link'>) => {
    const { value: change, revision: basedOn } = await client.getChange(changeId)
    const input = { ...runner, change, name: 'nginx', basedOn, reads: ['/prod/'], ...fields }
    return client.reportCheck(sign(composeCheck(input), signer))
  }
  await t.rejects(report({ outcome: 'fail', link: 'javascript:0' }), { code: 'INPUT_INVALID' })
  await report({ outcome: 'fail' })
  const said = { text: 'syntax is ok', link: 'https://ci.example/7' }
  await report({ outcome: 'pass', ...said })
  await write(cluster, 0, 12)
  for (const by of ['bob', 'carol'] as const) {
    await leader.submit(command(await cluster.approve(by, changeId, leader)))
  }
  const { value: listed } = await client.listChanges({ states: ['APPROVED'] })
  t.match(listed, [{ changeId, checks: [{ name: 'nginx', state: 'outdated' }] }])

  await until(() => leader.status().raft.firstIndex > 20)
  cluster.network.heal()
  cluster.network.reconnect(behind)
  await until(() => allAgree(cluster))
  t.ok(cluster.network.fetches.some(({ wanted }) => wanted.kind === 'snapshot'))
  const { value: there } = await clientOf(behind).getChange(changeId, { local: true })
  t.match(there.explanation.blocked, [{ code: 'CHECK_PENDING' }])
  t.match(there.checks?.[0]?.results.map(openCheckResult), [{ ...said, body: { attempt: 2 } }])

  t.match(await report({ outcome: 'pass' }), { state: 'ACTIVE' })
  await until(() => allAgree(cluster))
  t.same([...cluster.failures], [])
})
