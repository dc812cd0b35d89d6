// @integration
/** A witness that was given the founders' keys, after all of them were replaced. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import t from 'tap'
import type { WitnessedNode } from '../../../../src/server/node/certification/witness-client.js'
import { httpWitness } from '../../../../src/server/node/certification/witness-link.js'
import { MemoryAuditLogDisk } from '../../../support/memory-stores.js'
import { factsOf } from '../../../support/state-machine/audit-harness.js'
import { minute } from '../../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'
import { realWitness, WitnessClients } from './witnessed-cluster.js'

const harness = new ReceiptHarness()
harness.tick(minute)
const founded = factsOf(harness.machine)
const founders = { audit: () => founded }
harness.replaceByChanges('node-1', 'node-4', ['node-2', 'node-3', 'node-4'])
harness.replaceByChanges('node-2', 'node-5', ['node-3', 'node-4', 'node-5'])
harness.replaceByChanges('node-3', 'node-6', ['node-4', 'node-5', 'node-6'])
const { certified, size } = factsOf(harness.machine)
const node: WitnessedNode = {
  certified: () => certified,
  treeSize: () => size,
  leaves: new MemoryAuditLogDisk().open(),
  catchUp: () => Promise.resolve(),
  leads: () => true,
  nodesProof: () => harness.nodesProof(),
}

await t.test('it is told of the new nodes, and cosigns', async (t) => {
  const { link } = await realWitness(t, founders)
  const asking = new WitnessClients(t, node, [link])
  await asking.pass(200)
  t.match(asking.facts, { cosigned: { size: certified?.size }, problem: null })
})

await t.test(
  'it learns nothing from a proof that begins with nodes that it does not know',
  async (t) => {
    const { link } = await realWitness(t, founders)
    const proof = JSON.parse(new TextDecoder().decode(await harness.nodesProof())) as {
      handovers: unknown[]
    }
    proof.handovers.splice(0, 3)
    const nodesProof = () => Promise.resolve(Buffer.from(JSON.stringify(proof)))
    const asking = new WitnessClients(t, { ...node, nodesProof }, [link])
    await asking.pass(200)
    t.match(asking.facts, { cosigned: null, problem: /knows none of the log keys/ })
  },
)

await t.test('another kind of witness is not shown the proof', async (t) => {
  const asked: string[] = []
  const server = createServer(({ method = '', url = '' }, response) => {
    asked.push(`${method} ${url.split('/').at(-1) ?? ''}`)
    response.writeHead(url === '/add-checkpoint' ? 403 : 404).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => {
    server.close().closeAllConnections()
  })
  const { key } = (await realWitness(t, founders)).link
  const link = httpWitness(key, `http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  await new WitnessClients(t, node, [link]).pass(200)
  t.same(asked, ['POST add-checkpoint', 'GET nodes'])
})
