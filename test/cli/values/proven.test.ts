// @integration
/** `--proven`: the command line believes genesis.json, and no node. */
import t from 'tap'
import { encodeCanonical, type Json } from '../../../src/core/signing/index.js'
import { grpcHarness } from '../../support/grpc-harness.js'
import { minute } from '../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { run } from '../terminal.js'

await t.test('get and watch take what is proven, and nothing else', async (t) => {
  const harness = new ReceiptHarness()
  harness.tick(minute)
  harness.activated({ '/prod/limit': 25 })
  const on = await grpcHarness(t, { harness, size: 1 })
  const [node] = on.cluster.nodes
  if (node === undefined) throw new Error('no node')
  node.receipt = (changeId, { level }) => harness.receiptBytes(changeId, level)

  const cluster = {
    format: 1,
    clusterId: harness.clusterId,
    name: 'example',
    ca: 'ca.pem',
    nodes: on.addresses.map((client, i) => ({ id: `node-${i + 1}`, client, status: '' })),
  }
  const workingDirectory = t.testdir({
    '.countersign': {
      'cluster.json': JSON.stringify(cluster),
      'genesis.json': new TextDecoder().decode(encodeCanonical(harness.genesis as unknown as Json)),
      'ca.pem': '',
    },
  })
  const cs = (line: string) => run(line.split(' '), { workingDirectory, plaintext: true })

  t.match(await cs('get /prod/limit --verified'), { exit: 0, stdout: '25\n' })
  node.receipt = () => Promise.resolve(new TextEncoder().encode('{}'))
  t.match(await cs('get /prod/limit'), { exit: 0, stdout: '25\n' })
  const refused = await cs('get /prod/limit --verified --json')
  t.match(refused, { exit: 10, json: { error: { code: 'UNPROVEN' } } })
  const left = await cs('watch /prod/ --after 0 --verified')
  t.match(left, { exit: 10, stdout: '', stderr: /UNPROVEN/ })
})
