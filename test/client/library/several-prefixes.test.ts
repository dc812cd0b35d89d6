import t, { type Test } from 'tap'
import type { Config, ConfigOptions } from '../../../src/client/library/index.js'
import { encodeCanonical } from '../../../src/core/signing/index.js'
import { edgeBelow } from '../../daemons/edge/upstream.js'
import { json } from '../../support/state-machine/harness.js'
import { shopCluster, until, valuesOf } from '../replica/replicas.js'

const prefix = ['/prod/shop/', '/prod/shared/']

async function open(t: Test, upstream: 'a node' | 'an edge') {
  const cluster = await shopCluster(t)
  cluster.write({ POOL: 10, 'mail/from': 'shop', 'mail/host': 'mx', '/prod/blog/POOL': 1 })
  let { addresses } = cluster
  if (upstream === 'an edge') {
    const below = await edgeBelow(t, cluster.harness, {
      join: addresses,
      directory: t.testdir(),
    })
    addresses = [below.edge.grpcAddress ?? '']
    await until(() => below.completions() > 0)
  }
  const start = (more: Partial<ConfigOptions> = {}) =>
    cluster.start({ cluster: { addresses }, prefix, validate: () => undefined, ...more })
  return { ...cluster, start }
}

const move = { 'mail/host': undefined, '/prod/shared/mail/host': 'mx' }
const first = { POOL: 10, 'mail/from': 'shop', 'mail/host': 'mx' }

function seenAt(config: Config, name: string): Set<unknown> {
  const seen = new Set()
  config.on('change', () => seen.add(config.get(name, null)))
  return seen
}

for (const upstream of ['a node', 'an edge'] as const) {
  await t.test(`from ${upstream}, a value moves to the shared prefix in one step`, async (t) => {
    const cluster = await open(t, upstream)
    const replica = await cluster.start()
    const { config } = replica
    const seen = seenAt(config, 'mail/host')
    cluster.write({ '/prod/blog/POOL': 2 })
    const moved = cluster.write({ ...move, '/prod/blog/HOST': 'mx' })
    t.strictSame(await cluster.valuesAfterAll(replica), first)
    t.equal(config.pathOf('mail/host'), '/prod/shared/mail/host')
    t.strictSame(config.get('mail'), { from: 'shop', host: 'mx' })
    t.match(config.tree(), { POOL: 10, mail: { from: 'shop', host: 'mx' } })
    t.equal(config.list('/prod/blog/').size, 0)
    t.strictSame(valuesOf(await cluster.start()), first)
    cluster.rollBack(moved)
    await until(() => config.pathOf('mail/host') === '/prod/shop/mail/host')
    t.strictSame([...seen], ['mx'])
  })

  await t.test(`from ${upstream}, neither prefix takes a name from the other`, async (t) => {
    const cluster = await open(t, upstream)
    const replica = await cluster.start()
    cluster.write({ '/prod/shared/POOL': 99 })
    t.strictSame(await cluster.valuesAfterAll(replica), first)
    t.match(replica.config.status.problem?.why, /one name from two prefixes/)
    t.strictSame(valuesOf(await cluster.start()), first, 'a new replica starts')
    cluster.write({ '/prod/shared/ZONE': 'eu' })
    cluster.write({ ZONE: 'us' })
    cluster.write({ POOL: 11, '/prod/shared/ZONE': 'eu-2' })
    const later = { ...first, POOL: 11, ZONE: 'eu-2' }
    t.strictSame(await cluster.valuesAfterAll(replica), later, 'the older paths can still change')
    t.strictSame(valuesOf(await cluster.start()), later)
  })
}

await t.test('a unit goes on from its cache, and starts from it alone', async (t) => {
  const cluster = await open(t, 'an edge')
  const cacheDir = `${t.testdirName}/cache`
  await (await cluster.start({ cacheDir })).config.close()
  cluster.write({ '/prod/shared/ZONE': 'eu' })
  cluster.write(move)
  const again = await cluster.start({ cacheDir })
  t.strictSame(await cluster.valuesAfterAll(again), { ...first, ZONE: 'eu' })
  await again.config.close()
  const down = { cacheDir, cluster: { addresses: ['127.0.0.1:1'] }, startWithinMs: 50 }
  t.strictSame(valuesOf(await cluster.start(down)), { ...first, ZONE: 'eu' })
  await t.rejects(
    cluster.start({ ...down, prefix: [...prefix, '/prod/more/'] }),
    { code: 'UNREACHABLE' },
    'a cache does not stand for more prefixes',
  )
})

await t.test('the deletion of a shared value that the service needs is held back', async (t) => {
  const cluster = await open(t, 'a node')
  cluster.write({ '/prod/shared/ZONE': 'eu' })
  cluster.write({ '/prod/shared/ZONE': undefined })
  const { config } = await cluster.start({ validate: (values) => values.get('ZONE') })
  t.equal(config.get('ZONE'), 'eu')
})

await t.test(
  'a service does not start with only the shared values, unless it has no others',
  async (t) => {
    const cluster = await open(t, 'a node')
    cluster.write({ '/prod/shared/ZONE': 'eu' })
    cluster.write({ '/prod/new/ZONE': 'us', '/prod/new/POOL': 1 })
    await t.rejects(cluster.start({ prefix: ['/prod/new/', '/prod/shared/'] }), /one name from two/)
    cluster.write({ '/prod/shared/BAD': true })
    const validate: ConfigOptions['validate'] = (values) => {
      if (values.get('BAD', false)) throw new Error('it is bad')
    }
    t.strictSame(
      valuesOf(await cluster.start({ prefix: ['/prod/bare/', '/prod/shared/'], validate })),
      { ZONE: 'eu' },
    )
  },
)

await t.test('prefixes that overlap are refused', async (t) => {
  const cluster = await open(t, 'a node')
  await t.rejects(cluster.start({ prefix: ['/prod/shop/', '/prod/'] }), /overlap/)
  await t.rejects(cluster.start({ prefix: [] }), { code: 'INPUT_INVALID' })
})

await t.test('a list pages through several prefixes', async (t) => {
  const cluster = await open(t, 'a node')
  for (let part = 0; part < 12; part += 1) {
    const folder = prefix[part % 2] ?? ''
    cluster.write(
      Object.fromEntries(Array.from({ length: 100 }, (_, at) => [`${folder}n${part}-${at}`, at])),
    )
  }
  const { client } = cluster
  const all = (await client.list('/prod/')).value.filter(({ path }) => !path.includes('blog'))
  t.equal(all.length, 1203)
  t.strictSame((await client.list('/prod/', { within: prefix })).value, all)
  await t.rejects(client.list('/staging/', { within: prefix }), /within/)
})

await t.test('an own value is not deleted while the shared one is held back', async (t) => {
  const cluster = await open(t, 'an edge')
  const replica = await cluster.start()
  cluster.write({ '/prod/shared/POOL': 99, '/prod/shared/mail/host': 'mx' })
  cluster.write({ 'mail/host': undefined })
  t.strictSame(await cluster.valuesAfterAll(replica), first)
  t.strictSame(valuesOf(await cluster.start()), first)
  cluster.write({ POOL: undefined })
  t.strictSame(await cluster.valuesAfterAll(replica), { ...first, POOL: 99 })
  t.equal(replica.config.pathOf('mail/host'), '/prod/shared/mail/host')
})

await t.test('an empty mapping gives way to the folder of another prefix', async (t) => {
  const cluster = await open(t, 'a node')
  cluster.write({ '/prod/shared/mail': {} })
  t.strictSame(valuesOf(await cluster.start()), first)
})

await t.test('after a restore, a name stays with the path that had it first', async (t) => {
  const cluster = await shopCluster(t)
  cluster.write({ PORT: 80 })
  cluster.write({ POOL: 10 })
  cluster.write({ '/prod/shared/POOL': 99 })
  cluster.write({ POOL: 11 })
  const { harness } = cluster
  harness.restore()
  harness.certify()
  const trust = { genesis: encodeCanonical(json(harness.genesis)), restores: harness.restores }
  const replica = await cluster.start({ prefix, trust, validate: () => undefined })
  t.strictSame(valuesOf(replica), { PORT: 80, POOL: 11 })
})
