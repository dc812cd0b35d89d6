// @integration
/** A watch says that it has caught up only when the node has read all that it missed. */
import t from 'tap'
import { shopCluster, valuesOf } from '../../../client/replica/replicas.js'

await t.test('batches that a reader may not see do not end its catch-up', async (t) => {
  const cluster = await shopCluster(t)
  const cacheDir = t.testdir()
  cluster.write({ POOL: 1 })
  await (await cluster.start({ cacheDir })).config.close()
  cluster.write({ POOL: 2 })

  const watch = cluster.node.watch.bind(cluster.node)
  cluster.node.watch = (request, next) => {
    // The node has passed over a hidden batch, and goes on only after some time slices.
    let rest: ReturnType<typeof watch> | undefined
    let slices = 0
    return {
      close: () => rest?.close(),
      isCatchingUp: () => rest === undefined,
      delivered() {
        if (++slices > 5) rest ??= watch(request, next)
        return rest?.delivered() ?? request.afterRevision ?? 0
      },
    }
  }
  t.strictSame(valuesOf(await cluster.start({ cacheDir })), { POOL: 2 })
})
