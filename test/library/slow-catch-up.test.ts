/** A watch that catches up slowly passes through values that were rolled back since. No service may get them. */
import t, { type Test } from 'tap'
import { openConfig } from '../../src/library/open-config.js'
import { Receiver } from '../../src/library/receiver.js'
import type { SettledEvent } from '../../src/client/follow/index.js'
import { Values } from '../../src/unit/index.js'
import { startApi } from '../../src/server/grpc/index.js'
import { encodeCanonical } from '../../src/signing/index.js'
import { FakeCluster } from '../support/fake-cluster.js'
import { json } from '../support/state-machine/harness.js'
import { ReceiptHarness } from '../support/state-machine/receipt-harness.js'

/** Starts a node at which one progress interval passes during each receipt. Returns its address. */
async function startSlowNode(t: Test, harness: ReceiptHarness): Promise<string> {
  const node = new FakeCluster({ harness, size: 1 }).first
  const limits = { stopGraceMs: 0, watchProgressMs: 654_321 }
  const intervals = t.capture(globalThis, 'setInterval', setInterval)
  const api = await startApi({ node, listen: '127.0.0.1:0', tls: 'plaintext', limits })
  t.teardown(() => api.stop())
  const tick = intervals.args().find(([, ms]) => ms === limits.watchProgressMs)?.[0] as () => void
  node.receipt = (changeId, { level, lineage }) => {
    tick()
    return harness.receiptBytes(changeId, level, lineage)
  }
  return (node.clientAddress = api.address)
}

await t.test(
  'a node confirms nothing while it still sends what the reader has missed',
  async (t) => {
    const harness = new ReceiptHarness()
    harness.activated({ '/prod/shop/port': 80 })
    for (const limit of [1, 2, 3, 4]) harness.activated({ '/prod/shop/limit': limit })
    harness.activated({ '/prod/shop/limit': null })
    const config = await openConfig({
      cluster: { addresses: [await startSlowNode(t, harness)] },
      trust: { genesis: encodeCanonical(json(harness.genesis)) },
      prefix: '/prod/shop/',
      startWithinMs: 60_000,
    })
    t.teardown(() => config.close())
    t.strictSame([...config.list()], [['port', 80]])
  },
)

await t.test('a start that cannot wait for the watch gets the listing, unchanged', async (t) => {
  const received: number[] = []
  const receiver = new Receiver({
    client: { get: () => Promise.reject(new Error('not asked')) },
    values: new Values(),
    uptake: { receive: (revision) => received.push(revision), take: () => Promise.resolve() },
    unproven: () => undefined,
    signal: new AbortController().signal,
  })
  const missed = (revision: number): SettledEvent => ({
    kind: 'batch',
    revision,
    changeId: '',
    written: [],
    activations: [],
    rolledBack: new Set(),
    isSettled: false,
  })
  receiver.holdUntilSettled()
  for (const revision of [2, 3]) await receiver.take(missed(revision))
  t.strictSame(received, [])
  await receiver.take({ kind: 'progress', revision: 3, isSettled: true })
  await receiver.take(missed(4))
  t.strictSame(received, [2, 3, 4], 'a running unit hears of each rollback at once')
})
