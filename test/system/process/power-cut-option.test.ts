// @slow
/** The key `test.powerCut` in a node that has no simulated disk. The nemesis `power-cut` covers the other case. */
import t from 'tap'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'

await t.test('the node serves, and warns that the key has no effect', async (t) => {
  const environment = { COUNTERSIGN_TEST_OPTIONS: '1', COUNTERSIGN_TEST_POWER_CUT: 'true' }
  const stage = await ProcessCluster.open({ nodes: 1, environment })
  t.teardown(() => stage.close())
  const node = stage.cluster.node(await stage.leader())
  await node.stop()
  t.match(node.log(), 'test.powerCut has no effect')
})
