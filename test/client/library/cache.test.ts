// @slow
/** A program that ran once starts again without the cluster, and its cache is never in its way. */
import { mkdirSync, readdirSync, rmSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { shopCluster, until, valuesOf } from '../replica/replicas.js'

const down = { cluster: { addresses: ['127.0.0.1:1'] }, startWithinMs: 50 }

await t.test(
  'a unit of another name starts from the cache, and then gets its own stage',
  async (t) => {
    const cluster = await shopCluster(t)
    const cacheDir = t.testdir()
    const labels = [{ name: 'canary', value: 'yes' }]
    cluster.write({ POOL: 1 })
    cluster.write(
      { POOL: 2, NEW: 1 },
      {
        stages: [
          { labels, bake: '1h' },
          { share: 100, bake: '1m' },
        ],
      },
    )
    await (await cluster.start({ cacheDir, reader: { unit: 'shop-a', labels } })).config.close()
    await t.rejects(cluster.start({ ...down, cacheDir, service: 'billing' }), {
      code: 'UNREACHABLE',
    })

    const receipt = cluster.node.receipt.bind(cluster.node)
    cluster.node.receipt = () => Promise.reject(new CountersignError('UNKNOWN_CHANGE', 'Gone.'))
    const other = await cluster.start({ cacheDir, reader: { unit: 'shop-b' } })
    t.strictSame(valuesOf(other), { POOL: 2, NEW: 1 })
    t.equal(other.config.status.isFresh, false)
    cluster.node.receipt = receipt
    await until(() => other.config.status.isFresh)
    t.strictSame(valuesOf(other), { POOL: 1 })
    await other.config.close()
  },
)

await t.test('a change that the cache leaves out arrives with its fix', async (t) => {
  const cluster = await shopCluster(t)
  const cacheDir = t.testdir()
  const atStart = async (options = {}) => {
    const replica = await cluster.start({ cacheDir, ...options })
    await replica.config.close()
    return valuesOf(replica)
  }
  for (const writes of [{ HOST: 'a' }, { HOST: 'b', PROXY: null }, { POOL: 2 }])
    cluster.write(writes)
  t.strictSame(await atStart(), { HOST: 'a', POOL: 2 })
  t.strictSame(await atStart(down), { HOST: 'a', POOL: 2 })
  cluster.write({ PROXY: undefined })
  t.strictSame(await atStart(), { HOST: 'b', POOL: 2 })
})

await t.test('a cache that cannot be read is a problem, and stops nothing', async (t) => {
  const cluster = await shopCluster(t)
  const cacheDir = t.testdir()
  cluster.write({ POOL: 1 })
  await (await cluster.start({ cacheDir })).config.close()
  const file = path.join(cacheDir, readdirSync(cacheDir)[0] ?? '')
  rmSync(file)
  mkdirSync(file)
  const replica = await cluster.start({ cacheDir })
  t.strictSame(valuesOf(replica), { POOL: 1 })
  t.match(await new Promise((resolve) => replica.config.on('problem', resolve)), {
    code: 'CACHE_FAILED',
  })
  await replica.config.close()
})
