// @integration
import t, { type Test } from 'tap'
import { proveConsistency } from '../../../src/core/audit/index.js'
import { EdgePort } from '../../../src/daemons/edge/edge-port.js'
import { EdgeData, type EdgeBatch } from '../../../src/daemons/edge/edge-data.js'
import type { EdgeProofs } from '../../../src/daemons/edge/known-log.js'
import { keys } from '../../../src/daemons/edge/records.js'
import type { WatchBatch } from '../../../src/server/node/ports/index.js'
import { EdgeStore } from '../../../src/server/storage/index.js'
import { NaiveTree } from '../../support/naive-tree.js'
import { observedLevel } from '../../support/observed-level.js'
import { day, hour, json, minute, nodeAt } from '../../support/state-machine/harness.js'
import { newHarness } from './upstream.js'

async function below(t: Test) {
  const harness = newHarness()
  const { genesis, clusterId, trust } = harness
  const level = observedLevel()
  const store = await EdgeStore.open(t.testdir(), clusterId, level.disk)
  t.teardown(() => store.close())
  const edgeData = await EdgeData.read({
    wallMs: Date.now,
    store,
    genesis,
    clusterId,
    trust,
    completed: () => undefined,
  })
  const port = new EdgePort({
    edgeData,
    receipts: { of: (changeId) => edgeData.receipt(changeId) },
    clusterId,
    level: 'certified',
    wallMs: () => harness.now,
    isReady: () => true,
  })
  const proofs: EdgeProofs = async function* (first, second) {
    const tree = new NaiveTree(harness.leaves.map(({ bytes }) => bytes))
    yield await Promise.resolve(proveConsistency(first, second, tree.read))
  }
  const take = async (): Promise<void> => {
    const batches: EdgeBatch[] = []
    for (const batch of harness.machine.writtenSince(edgeData.view.revision, '/')) {
      batches.push({ ...batch, receipt: await harness.receiptBytes(batch.changeId) })
    }
    const note = new TextEncoder().encode(harness.machine.audit()?.certified?.note)
    await edgeData.checkpoint(note, batches.at(-1)?.revision ?? 0, proofs)
    await edgeData.activated(batches, proofs, (news) => {
      port.activated(news)
    })
  }
  return { harness, level, store, edgeData, port, proofs, take }
}

await t.test('a new copy syncs its changes together, and a complete one each', async (t) => {
  const { harness, level, edgeData, proofs, take } = await below(t)
  const storedChanges = (): readonly number[] =>
    level.batches
      .map((written) => written.filter((key) => key.startsWith(keys.batches)).length)
      .filter((count) => count > 0)
  /** Returns what was on the disk when the watchers were told. */
  const activate = async (value: number): Promise<readonly number[]> => {
    const receipt = await harness.receiptBytes(harness.activated({ '/prod/a': value }))
    const batches = [...harness.machine.writtenSince(edgeData.view.revision, '/')].slice(-1)
    let stored: readonly number[] = []
    const proven = batches.map((batch) => ({ ...batch, receipt }))
    await edgeData.activated(proven, proofs, () => {
      stored = storedChanges()
    })
    return stored
  }
  for (let value = 0; value < 10; value += 1) await activate(value)
  await take()
  t.ok(edgeData.confirmed)
  t.same(storedChanges(), [10], 'all are on the disk before the copy serves')
  t.same(await activate(10), [10, 1])
})

await t.test('nobody is told that he has what he was not given yet', async (t) => {
  const { harness, store, edgeData, port, take } = await below(t)
  harness.activated({ '/prod/a': 1 })
  await take()

  const given: WatchBatch[] = []
  const watch = port.watch({ prefix: '/' }, (batch) => given.push(batch))
  await new Promise(setImmediate)
  const write = store.write.bind(store)
  let writes = 0
  let toldEarly = 0
  store.write = async (records) => {
    writes += 1
    if (given.length === 0) toldEarly = Math.max(toldEarly, watch.delivered())
    await write(records)
  }
  harness.tick(minute)
  harness.activated({ '/prod/a': 2 })
  await take()
  // If the time slice was spent, the batch comes in a later one.
  while (given.length === 0) await new Promise(setImmediate)
  t.equal(writes, 3, 'the checkpoint, the change, and that the view has all of both')
  t.ok(toldEarly < edgeData.view.revision, 'while something is written down')
  t.match(given, [{ revision: edgeData.view.revision, written: [{ path: '/prod/a' }] }])
  t.equal(watch.delivered(), edgeData.view.revision)
})

await t.test(
  'a view that was signed while the clocks of the nodes were ahead is not the latest for ever',
  async (t) => {
    const { harness, edgeData, take } = await below(t)
    harness.now += 300 * day
    harness.activated({ '/prod/a': 1 })
    await take()
    const ahead = edgeData.confirmed?.revision ?? 0
    harness.now -= 300 * day
    harness.activated({ '/prod/a': 2 })
    await take()
    t.ok((edgeData.confirmed?.revision ?? 0) > ahead)
    t.equal(edgeData.ageMs(harness.now + hour), hour)
  },
)

await t.test('a new node may sign, also if a poll was ahead of its receipt', async (t) => {
  const { harness, edgeData, take } = await below(t)
  harness.majority = ['node-1', 'node-2', 'node-3']
  harness.activated({ '/sys/nodes/node-4': json(nodeAt('node-4', 7104)) })
  await take()
  harness.majority = ['node-4', 'node-1', 'node-2']
  harness.activated({ '/prod/a': 1 })
  await take()
  t.equal(edgeData.confirmed?.certified.text, harness.machine.audit()?.certified?.note)
})
