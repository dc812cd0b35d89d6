// @slow
/** Real receipts travel as differences from a node to an edge, and from there to its readers. */
import t from 'tap'
import { isSameBytes } from '../../../src/base/bytes.js'
import { connect, type WatchEvent } from '../../../src/client/api/index.js'
import { encodeCanonical, type Json } from '../../../src/core/signing/index.js'
import { configMethods, type WatchResponse } from '../../../src/wire/index.js'
import { until } from '../../support/in-process-cluster.js'
import { edgeBelow, upstream } from './upstream.js'

async function nextOf<Kind extends WatchEvent['kind']>(
  watch: AsyncIterator<WatchEvent>,
  kind: Kind,
): Promise<Extract<WatchEvent, { kind: Kind }>> {
  for (;;) {
    const event = (await watch.next()).value as WatchEvent
    if (event.kind === kind) return event as Extract<WatchEvent, { kind: Kind }>
  }
}

await t.test('readers below an edge get the very bytes that the node made', async (t) => {
  const on = await upstream(t)
  const made = new Map<string, Uint8Array>()
  on.node.receipt = async (changeId, { level }) => {
    const receipt = await on.harness.receiptBytes(changeId, level)
    made.set(changeId, receipt)
    return receipt
  }
  const { edge } = await edgeBelow(t, on.harness, { join: [on.address], directory: t.testdir() })
  await until(() => edge.status().ready)
  const genesis = encodeCanonical(on.harness.genesis as unknown as Json)
  const addresses = [edge.grpcAddress ?? '']
  const client = connect({ addresses, plaintext: true, local: true, trust: { genesis } })
  t.teardown(() => {
    client.close()
  })
  const afterRevision = edge.status().revision
  const watches = [1, 2, 3].map(() => client.watch({ prefix: '/prod/', afterRevision }))
  await Promise.all(watches.map((watch) => nextOf(watch, 'progress')))
  const { response } = configMethods.watch
  const encoded = t.capture(response, 'encode', response.encode.bind(response))

  let last = 0
  for (const value of [1, 'x'.repeat(40_000), 3, 4]) {
    last = on.write('/prod/a', value)
    for (const watch of watches) {
      const { written, changeId, receipt = new Uint8Array() } = await nextOf(watch, 'batch')
      t.match(written, [{ content: { value } }])
      t.ok(isSameBytes(receipt, made.get(changeId)))
    }
  }
  const isLastDifference = (message: WatchResponse): boolean =>
    message.kind === 'batch' && message.revision === last && 'receiptDifference' in message
  const sent = encoded().filter(({ args: [message] }) => isLastDifference(message))
  t.equal(sent.length, 2, 'the node encodes one message, and the edge one for all its readers')
})
