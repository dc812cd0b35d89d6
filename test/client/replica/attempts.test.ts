/** What one node can and cannot make a replica do in a comparison. */
import t from 'tap'
import { readyMs } from '../../../src/client/replica/comparison/step.js'
import { failingMsMin } from '../../../src/client/replica/limits.js'
import type { Turn } from '../../../src/domain/rollouts/index.js'
import { SimLog } from '../../faults/simulation/replicas/sim-log.js'
import { good, testReplica } from './test-replica.js'

const compared = 'ab'.repeat(16)
const order: Turn = { state: 'go', askAgainMs: 0, compared, triesEarlier: true }
const rollbackMs = 100_000

/** It has gone from the value `earlier` to `new`, and its node orders an attempt whenever it is asked. */
async function replica(earlier = 'good') {
  const log = new SimLog()
  for (const [index, changeId, value] of [
    [2, earlier, earlier],
    [3, compared, 'new'],
  ] as const)
    log.activate({
      changeId,
      index,
      kind: 'change',
      writes: new Map([['/a', value]]),
      deliveredAt: () => index,
    })
  const node = { answer: order as Turn | undefined, untilMs: 0 }
  const shop = testReplica(good, {
    contact: undefined,
    askOrder: () =>
      node.answer ? Promise.resolve(node.answer) : Promise.reject(new Error('down')),
    ledger: {
      history: async (path, before, limit) => log.history(path, before, limit),
      writesOf: async (id) => log.writesOf(id, 'shop-1'),
      recentPaths: async () => [],
      automaticRollbackUntil: async () => node.untilMs,
    },
  })
  node.untilMs = shop.clock.now() + rollbackMs
  await shop.start()
  await shop.change(3, '/a', 'new')
  shop.used.length = 0
  async function failFor(ms = failingMsMin + readyMs + 2000): Promise<void> {
    shop.world.state = 'failing'
    shop.unit.runsWith(3, { kind: 'failing', revision: 3 })
    await shop.clock.pass(ms)
  }
  return { ...shop, node, failFor, attempt: () => shop.reports.at(-1)?.comparison }
}

await t.test('a replica that is healthy, or fails only briefly, tries nothing', async (t) => {
  const shop = await replica()
  for (let blips = 0; blips < 3; blips++) {
    await shop.failFor(failingMsMin - 1000)
    shop.world.state = 'healthy'
    shop.unit.runsWith(3)
    await shop.clock.pass(100)
  }
  await shop.clock.pass(30_000)
  t.same([shop.used, shop.attempt()], [[], undefined])
})

await t.test('the earlier values are neither stored nor reported as a recovery', async (t) => {
  const shop = await replica()
  await shop.failFor()
  t.same(shop.used, ['good'])
  t.same(shop.attempt(), { kind: 'earlier', changeId: compared, health: 'healthy' })
  t.same([shop.valueAt('/a'), shop.said()], ['new', [3, 'failing', 3]])
})

for (const [name, answer] of [
  ['insists', order],
  ['is down', undefined],
] as const) {
  await t.test(
    `it gives them up when the rollback expires, also if the node ${name}`,
    async (t) => {
      const shop = await replica()
      await shop.failFor()
      shop.node.answer = answer
      await shop.clock.pass(rollbackMs / 2)
      t.same(shop.used, ['good'])
      await shop.clock.pass(rollbackMs / 2)
      t.same([shop.used, shop.said(), shop.attempt()], [['good', 'new'], [3], undefined])
    },
  )
}

await t.test('a newer change ends the attempt at once', async (t) => {
  const shop = await replica()
  await shop.failFor()
  await shop.change(4, '/a', 'fix')
  t.same([shop.used, shop.said(), shop.attempt()], [['good', 'fix'], [4], undefined])
})

await t.test('it declines without an automatic rollback in the receipt', async (t) => {
  const shop = await replica()
  shop.node.untilMs = 0
  await shop.failFor()
  t.same([shop.used, shop.attempt()?.health], [[], 'declined'])
})

await t.test('earlier values that its check refuses count as no help', async (t) => {
  const shop = await replica('bad')
  await shop.failFor()
  t.same([shop.used, shop.attempt()?.health], [[], 'failing'])
})

await t.test('it offers nothing to an older node, which would give no order', async (t) => {
  const shop = await replica()
  shop.node.answer = { state: 'free', askAgainMs: 0 }
  await shop.failFor()
  t.equal(shop.attempt(), undefined)
})
