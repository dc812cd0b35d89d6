// @slow
/** Which staged changes a replica takes before their stages reach it. */
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import type { ConfigValues } from '../../../src/client/library/index.js'
import { edgeBelow } from '../../daemons/edge/upstream.js'
import { minute } from '../../support/state-machine/harness.js'
import { prefix, shopCluster, until, valuesOf } from './replicas.js'

const labels = [{ name: 'canary', value: 'yes' }]
const stagedFor = (bake: string) =>
  ({
    stages: [
      { labels, bake },
      { share: 100, bake: '1m' },
    ],
  }) as const
const staged = stagedFor('1h')
const takesAnything = { validate: (): void => undefined }

for (const via of ['a node', 'an edge']) {
  await t.test(`first values and their rollback arrive through ${via}`, async (t) => {
    const cluster = await shopCluster(t)
    cluster.write({ HOST: 'db' }, staged)
    const second = cluster.write({ POOL: 5 }, staged)
    let { addresses } = cluster
    if (via === 'an edge') {
      const { edge } = await edgeBelow(t, cluster.harness, {
        join: addresses,
        directory: t.testdir(),
      })
      await until(() => edge.status().ready)
      addresses = [edge.grpcAddress ?? '']
    }
    const replica = await cluster.start({ ...takesAnything, cluster: { addresses } })
    t.strictSame(valuesOf(replica), { HOST: 'db', POOL: 5 })
    cluster.write({ LATER: 1 }, staged)
    t.strictSame(await cluster.valuesAfterAll(replica), { HOST: 'db', POOL: 5 }, 'now it runs')
    cluster.rollBack(second)
    t.strictSame(await cluster.valuesAfterAll(replica), { HOST: 'db' })
  })
}

await t.test('a restart keeps first values, unless they were rolled back', async (t) => {
  const cluster = await shopCluster(t)
  const cacheDir = t.testdir()
  const atStart = async (options = {}) => {
    const replica = await cluster.start({ ...takesAnything, cacheDir, ...options })
    await replica.config.close()
    return valuesOf(replica)
  }
  cluster.write({ HOST: 'db' }, stagedFor('1m'))
  const second = cluster.write({ POOL: 5 }, staged)
  const all = { HOST: 'db', POOL: 5 }
  t.strictSame(await atStart(), all)
  t.strictSame(await atStart({ reader: { unit: 'other' } }), all, 'under another name')
  cluster.passTime(2 * minute)
  t.strictSame(await atStart(), all, 'after one part has finished its stages')
  cluster.rollBack(second)
  t.strictSame(await atStart(), { HOST: 'db' })
})

await t.test('a replica that runs on its defaults waits for its stage', async (t) => {
  const cluster = await shopCluster(t)
  const replica = await cluster.start(takesAnything)
  cluster.write({ POOL: 5 }, staged)
  t.strictSame(await cluster.valuesAfterAll(replica), {})
})

await t.test('a new replica of a running service takes only what it needs to start', async (t) => {
  const cluster = await shopCluster(t)
  cluster.write({ POOL: 1, URL: 'db' })
  cluster.write({ URL: undefined, HOST: 'db' }, staged)
  cluster.write({ POOL: 2, NEW: 1 }, staged)
  t.strictSame(valuesOf(await cluster.start()), { POOL: 1, URL: 'db' })

  const cacheDir = t.testdir()
  const validate = (values: ConfigValues): unknown => values.get('HOST')
  for (const round of ['at first', 'from its cache']) {
    const replica = await cluster.start({ validate, cacheDir })
    t.strictSame(await cluster.valuesAfterAll(replica), { POOL: 1, HOST: 'db' }, round)
    await replica.config.close()
  }
})

await t.test('first values without a receipt are not taken', async (t) => {
  const cluster = await shopCluster(t)
  cluster.write({ POOL: 5 }, staged)
  cluster.node.receipt = () => Promise.reject(new CountersignError('UNKNOWN_CHANGE', 'Gone.'))
  await t.rejects(cluster.start(takesAnything), { code: 'UNPROVEN' })
})

const shared = { ...takesAnything, prefix: [prefix, '/prod/shared/'] }

await t.test('the first shared value carries no other change past its stages', async (t) => {
  const cluster = await shopCluster(t)
  cluster.write({ POOL: 1 })
  cluster.write({ POOL: 2, '/prod/shared/MAIL': 'mail' }, staged)
  t.strictSame(valuesOf(await cluster.start(shared)), { POOL: 1 })
})

await t.test('a failed look-up does not leave a replica with only its shared values', async (t) => {
  const cluster = await shopCluster(t)
  const cacheDir = t.testdir()
  cluster.write({ '/prod/shared/MAIL': 'mail' })
  const first = cluster.write({ POOL: 5 }, staged)
  await (await cluster.start({ ...shared, cacheDir })).config.close()
  const receipt = cluster.node.receipt.bind(cluster.node)
  cluster.node.receipt = (...given) =>
    JSON.stringify(given[0]).includes(first)
      ? Promise.reject(new CountersignError('UNKNOWN_CHANGE', 'Gone.'))
      : receipt(...given)
  t.strictSame(valuesOf(await cluster.start({ ...shared, cacheDir })), { MAIL: 'mail', POOL: 5 })
  await t.rejects(cluster.start(shared), { code: 'UNPROVEN' })
})
