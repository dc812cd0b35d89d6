// @slow
/** What old leaves say is removed by decision, and everything that is proven goes on. */
import { pino } from 'pino'
import t from 'tap'
import { checkTree, decodeLeaf } from '../../../../src/core/audit/index.js'
import { treeAnswer } from '../../../../src/server/node/recovery/peer-answers.js'
import { firstCovering } from '../../../../src/server/node/certification/receipts.js'
import { removeOldEntries } from '../../../../src/server/node/snapshots/snapshots.js'
import { group, json, nodeAt } from '../../../support/state-machine/harness.js'
import { auditHarness, holderOf, replay } from './audited-log.js'
import { InProcessCluster, until } from '../../../support/in-process-cluster.js'
import { allAgree, write } from '../engine/write-changes.js'

const log = pino({ level: 'silent' })
const path = '/sys/cluster/auditFrom'
const quorum = ['bob', 'carol']

await t.test('what a receipt or a snapshot still needs stays', async (t) => {
  const harness = auditHarness()
  const cosigners = ['node-1', 'node-2', 'node-3']
  const fill = (count: number): void => {
    for (let at = 0; at < count; at += 1) harness.propose({ by: 'bob', set: { '/prod/a': at } })
  }
  fill(300)
  const added = harness.machine.audit()?.size ?? 0
  harness.carry({ by: 'alice', set: { '/sys/nodes/node-4': json(nodeAt('node-4', 7104)) } }, quorum)
  fill(230)
  harness.apply(harness.checkpointCommand({ cosigners }))
  fill(700)
  harness.apply(harness.checkpointCommand({ cosigners }))
  harness.carry({ by: 'alice', set: { [path]: 1100 } }, quorum)
  const told = replay(harness)
  const { store } = await holderOf(told)
  await store.flush()
  const [member = 0] = told.machine.retention().members
  t.ok(member > added)
  const covering = await firstCovering(store, member)
  t.ok(covering.index >= 512, 'the change and its checkpoint stand in two bundles')
  const ports = { machine: told.machine, auditLog: store, log }
  const bundles = async (): Promise<readonly boolean[]> =>
    Promise.all(
      ['000', '001', '002', '003'].map(
        async (index) => (await store.resource(`tile/entries/${index}`)) !== null,
      ),
    )
  await removeOldEntries(ports, 900)
  t.same(await bundles(), [false, true, true, true], 'the last leaf of the snapshot stays')
  await removeOldEntries(ports, store.size)
  t.same(await bundles(), [false, true, true, false])
  t.same(await firstCovering(store, member), covering)
  await t.rejects(firstCovering(store, 5), { code: 'UNKNOWN_TILE', message: /any more/ })
  const held = {
    store,
    certified: () => told.machine.audit()?.certified ?? null,
    follows: () => true,
  }
  const evidence = await treeAnswer(held, 100)
  const root = await store.rootAt(100)
  if (evidence === null || root === null) throw new Error('the hashes are there')
  const stated = { size: 100, root, post: new Uint8Array(32) }
  const refused = { kind: 'refused', why: 'the last leaf of 100 is no longer kept' }
  t.same(checkTree(stated, evidence, null), refused, 'nobody vouches for so old a snapshot')
})

await t.test('the leaves of an activation and of its rollback outlive their bundle', async (t) => {
  const rollback = { plan: 'inverse', by: [{ count: 1, group: 'leads' }] } as const
  const prod = { bake: { for: '15m' }, rollback }
  const harness = auditHarness({
    genesis: { featureLevel: 5 },
    groups: [group('leads', ['bob'])],
    prod,
  })
  harness.tick(60_000)
  const { changeId } = harness.carry({ by: 'alice', set: { '/prod/b': 1 } }, quorum)
  harness.askRollback('bob', changeId)
  for (let at = 0; at < 300; at += 1) harness.propose({ by: 'bob', set: { '/prod/a': at } })
  const told = replay(harness)
  const { store } = await holderOf(told)
  await store.flush()
  await store.removeEntries(256, [])
  const kept = await Promise.all(Array.from({ length: 256 }, (_, index) => store.entry(index)))
  const types = kept.flatMap((bytes) => {
    const leaf = bytes && decodeLeaf(bytes)
    return leaf?.kind === 'ok' ? [leaf.value.type] : []
  })
  t.strictSame(types, ['activated', 'rolled_back'])
})

await t.test('a cluster removes them, and takes in a node that never had them', async (t) => {
  const cluster = new InProcessCluster({ certifies: true, snapshotEntries: 40, keptEntries: 4 })
  await cluster.startAll()
  t.teardown(() => cluster.stopAll())
  const leader = await cluster.leader()
  const { nodeId } = leader.status()
  const behind = cluster.ids.find((id) => id !== nodeId) ?? ''
  const old = cluster.propose('alice', '/prod/old', 1)
  await leader.submit({ kind: 'submit', ...old.message })
  for (const by of ['bob', 'carol'] as const) {
    const approval = await cluster.approve(by, old.changeId, leader)
    await leader.submit({ kind: 'submit', ...approval })
  }
  const certified = { level: 'certified', consistency: 'linearizable' } as const
  t.ok((await leader.receipt(old.changeId, certified)).length > 0)
  cluster.network.isolate(behind)
  let written = 0
  const more = async (count: number): Promise<void> => {
    await write(cluster, written, count)
    written += count
  }
  while ((leader.status().audit?.certified?.size ?? 0) < 270) await more(10)
  await cluster.govern({ [path]: 260 })
  const others = cluster.ids.filter((id) => id !== behind).map((id) => cluster.node(id))
  while (others.some(({ audit }) => audit.entriesFrom() === 0)) await more(5)
  t.equal(leader.audit.entriesFrom(), 256)
  const provesOld = async (id: string): Promise<boolean> => {
    const how = { level: 'certified', consistency: 'local' } as const
    return (await cluster.node(id).receipt(old.changeId, how)).length > 0
  }
  while ((await leader.audit.resource('tile/entries/000')) !== null) await more(1)
  t.ok(await provesOld(nodeId), 'the leaf of an activation outlives its bundle')

  cluster.network.heal()
  cluster.network.reconnect(behind)
  await until(() => allAgree(cluster))
  await until(() => cluster.node(behind).status().audit?.missing === null)
  t.equal(cluster.node(behind).audit.entriesFrom(), 256)
  t.ok(await provesOld(behind), 'and reaches a node that never had the bundle')
  const tiles = cluster.ids.map((id) => cluster.node(id).audit.resource('tile/0/000'))
  const [first, ...rest] = await Promise.all(tiles)
  t.equal(first?.length, 256 * 32)
  for (const tile of rest) t.same(tile, first, 'all have the hashes')

  // Both the leader and the node that came back continue after a restart.
  for (const id of [behind, nodeId]) {
    await cluster.kill(id)
    await cluster.start(id)
    await more(1)
  }
  t.equal(cluster.node(nodeId).audit.entriesFrom(), 256)
  t.ok(await provesOld(behind))
  t.same([...cluster.failures], [])
})
