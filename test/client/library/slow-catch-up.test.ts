/** A watch that catches up slowly passes through values that were rolled back since. No service may get them. */
import t, { type Test } from 'tap'
import { openConfig } from '../../../src/client/library/open-config.js'
import { startApi } from '../../../src/server/api/grpc/index.js'
import { encodeCanonical } from '../../../src/core/signing/index.js'
import { FakeCluster } from '../../support/fake-cluster.js'
import { json } from '../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'

/** Starts a node at which some progress intervals pass during each receipt. Returns its address. */
async function startSlowNode(t: Test, harness: ReceiptHarness, ticks: number): Promise<string> {
  const node = new FakeCluster({ harness, size: 1 }).first
  const limits = { stopGraceMs: 0, watchProgressMs: 654_321 }
  const intervals = t.capture(globalThis, 'setInterval', setInterval)
  const api = await startApi({ node, listen: '127.0.0.1:0', tls: 'plaintext', limits })
  t.teardown(() => api.stop())
  const tick = intervals.args().find(([, ms]) => ms === limits.watchProgressMs)?.[0] as () => void
  node.receipt = async (changeId, { level, lineage }) => {
    for (let left = ticks; left > 0; left--) {
      tick()
      await new Promise(setImmediate)
    }
    return harness.receiptBytes(changeId, level, lineage)
  }
  return (node.clientAddress = api.address)
}

for (const ticks of [1, 4])
  await t.test(
    `a reader takes nothing that it is still catching up with, at ${ticks} intervals a receipt`,
    async (t) => {
      const harness = new ReceiptHarness()
      harness.activated({ '/prod/shop/port': 80 })
      for (const limit of [1, 2, 3, 4]) harness.activated({ '/prod/shop/limit': limit })
      harness.activated({ '/prod/shop/limit': null })
      const seen = new Set<string>()
      const config = await openConfig({
        cluster: { addresses: [await startSlowNode(t, harness, ticks)] },
        trust: { genesis: encodeCanonical(json(harness.genesis)) },
        prefix: '/prod/shop/',
        startWithinMs: 60_000,
        validate: (candidate) => seen.add(JSON.stringify(candidate.tree())),
      })
      t.teardown(() => config.close())
      config.on('stale', () => undefined)
      if (!config.status.isFresh) await new Promise((resolve) => config.on('fresh', resolve))
      t.strictSame([...seen], ['{"port":80}'])
    },
  )
