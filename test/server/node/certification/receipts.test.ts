// @integration
/** When a node gives a receipt, and what it says when it cannot. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { decodeReceiptFile, checkReceiptFile } from '../../../../src/core/audit/receipt/index.js'
import { openAuditLog } from '../../../../src/server/storage/audit-log/stored-audit-log.js'
import { minute, signerOf } from '../../../support/state-machine/harness.js'
import { quorum, ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'
import { command, InProcessCluster } from '../../../support/in-process-cluster.js'

await t.test('nothing is handed out before enough nodes have cosigned all of it', async (t) => {
  const harness = new ReceiptHarness()
  harness.tick(minute)
  const { changeId } = harness.carry({ by: 'alice', set: { '/prod/limit': 1 } }, quorum)
  await t.rejects(harness.receiptBytes(changeId), {
    code: 'NOT_CERTIFIED',
    details: { size: 6 },
  })
  harness.certify()
  t.ok(await harness.receiptBytes(changeId))
  t.ok(await harness.receiptBytes(changeId), 'again, with nothing new in the log')
  harness.propose({ by: 'bob', set: { '/prod/other': 1 } })
  await t.rejects(harness.receiptBytes(changeId), { code: 'NOT_CERTIFIED' }, 'the state has moved')
  await t.rejects(harness.receiptBytes(changeId, 'witnessed'), { code: 'NOT_CERTIFIED' })
  harness.certify()
  await t.rejects(harness.receiptBytes(changeId, 'witnessed'), { code: 'UNWITNESSED' })
  harness.witnessBy('witness.example/w', signerOf('outside'))
  t.match(new TextDecoder().decode(await harness.receiptBytes(changeId, 'witnessed')), /example\/w/)
})

await t.test('what did not take effect has none, nor what did before the log began', async (t) => {
  const harness = new ReceiptHarness({ genesis: { featureLevel: 2 } })
  harness.tick(minute)
  const old = harness.carry({ by: 'alice', set: { '/prod/limit': 1 } }, quorum).changeId
  await t.rejects(harness.receiptBytes(old), { code: 'FEATURE_LEVEL' })
  harness.carry({ by: 'alice', set: { '/sys/cluster/featureLevel': 3 } }, quorum)
  await t.rejects(harness.receiptBytes(old), { code: 'FEATURE_LEVEL' })
  const open = harness.propose({ by: 'alice', set: { '/prod/limit': 2 } }).changeId
  await t.rejects(harness.receiptBytes(open), { code: 'NOT_ACTIVE', message: /is OPEN/ })
  await t.rejects(harness.receiptBytes('ff'.repeat(16)), { code: 'UNKNOWN_CHANGE' })
})

await t.test(
  'nothing is proven out of damaged tiles, and all of it once they are mended',
  async (t) => {
    const harness = new ReceiptHarness()
    const directory = join(t.testdir(), 'tlog')
    const store = openAuditLog(directory)
    t.teardown(() => store.close())
    await store.startAt({ size: 0, frontier: [] })
    harness.keepIn(store)
    const changeId = harness.activated({ '/prod/limit': 1 })
    const sound = await harness.receiptBytes(changeId)
    await store.flush()
    const tile = join(directory, 'tile', '0', '000.p', String(store.size))
    const bytes = await readFile(tile)
    // Of the first leaf, which stands on the way from every other one to the root.
    bytes[0]! ^= 1
    await writeFile(tile, bytes)
    await t.rejects(harness.receiptBytes(changeId), { code: 'TILES_DAMAGED' })
    t.match(await store.verify(() => Promise.resolve()), { code: 'TILES_DAMAGED' })
    await store.fill(0, harness.leaves)
    t.same(await harness.receiptBytes(changeId), sound)
  },
)

await t.test('a running node gives its word at once, as the one that leads', async (t) => {
  const cluster = new InProcessCluster()
  t.teardown(() => cluster.stopAll())
  await cluster.startAll()
  const leader = await cluster.leader()
  const { changeId, message } = cluster.propose('alice', '/prod/limit', 1)
  await leader.submit(command(message))
  const promised = { level: 'promised', consistency: 'linearizable' } as const
  await t.rejects(leader.receipt(changeId, promised), { code: 'NOT_ACTIVE' })
  for (const person of ['bob', 'carol'] as const) {
    await leader.submit(command(await cluster.approve(person, changeId, leader)))
  }
  const file = decodeReceiptFile(await leader.receipt(changeId, promised))
  if (file.kind === 'refused') throw new Error(file.why)
  const trust = { kind: 'genesis', clusterId: cluster.clusterId } as const
  t.match(checkReceiptFile(file.value, trust, 'promised'), {
    verdict: 'valid',
    promised: { node: leader.status().nodeId },
  })
  const [follower] = cluster.ids.map((id) => cluster.node(id)).filter((node) => node !== leader)
  await t.rejects(async () => follower?.receipt(changeId, promised), { code: 'NOT_LEADER' })
})
