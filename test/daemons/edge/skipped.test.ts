// @slow
/** Changes that write both open and restricted paths, as readers without a key meet them. */
import path from 'node:path'
import t, { type Test } from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { openConfig, type Config } from '../../../src/client/library/index.js'
import { connect } from '../../../src/client/api/index.js'
import { skippedPathsMax, Skips } from '../../../src/client/api/skips.js'
import { EdgeStore } from '../../../src/server/storage/index.js'
import { encodeCanonical, type Json } from '../../../src/core/signing/index.js'
import { until } from '../../support/in-process-cluster.js'
import { minute, signerOf } from '../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { unpackFolder } from './recorded-folder.js'
import { edgeBelow, upstream, type EdgeHarness, type Upstream } from './upstream.js'

const quick = { watchProgressMs: 50 }
const secret = '/prod/bank/limit'
const unproven = { error: { code: 'UNPROVEN', message: 'cannot verify /prod/shop/port' } }

async function setup(t: Test, { hasStages = false } = {}) {
  const rollback = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] } as const
  const harness = new ReceiptHarness(
    hasStages ? { prod: { bake: { for: '5m' }, rollback } } : {},
    hasStages ? 8 : 14,
  )
  harness.tick(minute)
  const on = await upstream(t, harness, quick)
  const folder = t.testdir()
  const trust = { genesis: encodeCanonical(harness.genesis as unknown as Json) }
  const set: ReceiptHarness['activated'] = (...given) => {
    const changeId = harness.activated(...given)
    on.cluster.deliver()
    return changeId
  }
  const restrict = (glob: string): string =>
    set({ '/sys/readers/bank': { paths: [glob], people: ['bob'], groups: [] } }, { kind: 'policy' })
  function remove(...paths: string[]): void {
    harness.carry(
      { by: 'alice', ops: paths.sort().map((one) => ({ action: 'delete', path: one })) },
      ['bob', 'carol'],
    )
    harness.certify()
    on.cluster.deliver()
  }
  async function edge(name: string, join = [on.address]): Promise<EdgeHarness> {
    const below = await edgeBelow(t, harness, { join, directory: path.join(folder, name) })
    await until(() => below.edge.status().ready)
    return below
  }
  async function service(addresses = [on.address]): Promise<Config> {
    const config = await openConfig({
      cluster: { addresses },
      prefix: '/prod/shop/',
      trust,
      cacheDir: path.join(folder, 'cache'),
    })
    t.teardown(() => config.close())
    return config
  }
  restrict('/prod/bank/**')
  return { on, harness, folder, trust, set, restrict, remove, edge, service }
}

const reach = (revision: number, ...edges: EdgeHarness[]): Promise<unknown> =>
  until(() => edges.every(({ edge }) => edge.status().revision === revision))
const through = ({ edge }: EdgeHarness): string[] => [edge.grpcAddress ?? '']

function callRestricted({ node }: Upstream, changeId: string): void {
  const receipt = node.receipt.bind(node)
  node.receipt = (id, how) =>
    id === changeId ? Promise.reject(new CountersignError('TOKEN_NEEDED', 'No.')) : receipt(id, how)
}

await t.test(
  'running, restarted, new and chained edges skip it until its paths are written',
  async (t) => {
    const { on, set, edge } = await setup(t)
    on.write('/prod/web/port', 1)
    const running = await edge('running')
    const stopped = await edge('restarted')
    const chained = await edge('chained', through(running))
    set({ '/prod/web/port': 2, '/prod/shop/port': 2, [secret]: 2 })
    const later = on.write('/prod/shop/name', 'a')
    await reach(later, stopped)
    await stopped.edge.stop()
    const edges = [
      running,
      chained,
      await edge('restarted'),
      await edge('new'),
      await edge('new below', through(chained)),
    ]
    await reach(later, ...edges)
    for (const one of edges) {
      t.match(one.edge.status(), { ready: true, skippedPaths: 2 })
      t.same(await one.get('/config/prod/web/?tree'), [200, { port: 1 }])
      t.same(await one.get('/config/prod/shop/name'), [200, 'a'])
      for (const read of ['shop/port', 'shop/', 'shop/?tree', ''])
        t.match((await one.get(`/config/prod/${read}`))[1], unproven)
    }
    on.write('/prod/web/port', 3)
    await reach(on.write('/prod/shop/port', 3), ...edges)
    await running.edge.stop()
    for (const one of [...edges.slice(1), await edge('running'), await edge('newest')]) {
      t.match(one.edge.status(), { skippedPaths: 0, above: { refused: 0 } })
      t.same(await one.get('/config/prod/?tree'), [
        200,
        { shop: { name: 'a', port: 3 }, web: { port: 3 } },
      ])
    }
  },
)

await t.test('a skip is stored without values, and holds while no upstream answers', async (t) => {
  const { harness, folder, set, edge } = await setup(t)
  const changeId = set({ '/prod/shop/port': 2, [secret]: 2 })
  await (await edge('a')).edge.stop()
  const revision = harness.machine.reads.get(secret)?.modRevision ?? 0
  const store = await EdgeStore.open(path.join(folder, 'a'), harness.clusterId)
  const stored = await store.get(`skipped/${String(revision).padStart(16, '0')}/${changeId}`)
  await store.close()
  const writes = [
    { path: '/prod/shop/port', modRevision: revision, isCreation: true, isDeletion: false },
  ]
  t.same(JSON.parse(Buffer.from(stored ?? []).toString()), { revision, changeId, writes })
  t.match((await (await edge('a', ['127.0.0.1:1'])).get('/config/prod/shop/'))[1], unproven)
})

await t.test(
  'a staged write replaces a missing value only for those whom it has reached',
  async (t) => {
    const { harness, set, edge } = await setup(t, { hasStages: true })
    set({ '/prod/shop/port': 2, [secret]: 2 })
    for (let n = 0; n < 2; n++) harness.tick(6 * minute)
    const stages = [
      { labels: [{ name: 'canary', value: 'yes' }], bake: '5m' },
      { share: 100, bake: '5m' },
    ] as const
    set({ '/prod/shop/port': 3 }, { stages })
    const below = await edge('a')
    t.same(await below.get('/config/prod/shop/?tree&unit=a&label=canary=yes'), [200, { port: 3 }])
    t.match((await below.get('/config/prod/shop/?tree'))[1], unproven)
  },
)

await t.test('a value that came and went unseen is not missed', async (t) => {
  const { set, remove, edge } = await setup(t)
  set({ '/prod/shop/port': 2, [secret]: 2 })
  remove('/prod/shop/port', secret)
  t.equal((await edge('a')).edge.status().skippedPaths, 0)
})

await t.test(
  'a lifted restriction brings the change to an edge and to the readers below it',
  async (t) => {
    const { on, set, restrict, edge, service } = await setup(t)
    on.write('/prod/shop/port', 1)
    set({ '/prod/shop/port': 2, '/prod/shop/name': 'old', [secret]: 2 })
    on.write('/prod/shop/name', 'new')
    const upper = await edge('a')
    const lower = await edge('b', through(upper))
    const config = await service(through(upper))
    t.match([config.get('port'), config.status], [1, { isFresh: false, why: { code: 'UNPROVEN' } }])
    restrict('/prod/other/**')
    await until(() => config.status.isFresh)
    t.same([config.get('port'), config.get('name')], [2, 'new'])
    await until(() => lower.edge.status().skippedPaths === 0)
    t.same(await lower.get('/config/prod/shop/?tree'), [200, { port: 2, name: 'new' }])
  },
)

await t.test('a service takes later changes, and is stale until it lacks nothing', async (t) => {
  const { on, set, restrict, service } = await setup(t)
  on.write('/prod/shop/port', 1)
  const config = await service()
  set({ '/prod/shop/port': 2, '/prod/shop/name': 'old', [secret]: 2 })
  on.write('/prod/shop/name', 'new')
  await until(() => config.get('name', '') === 'new' && !config.status.isFresh)
  t.match([config.get('port'), config.status.why?.message], [1, /^Skipped change.*shop\/port/])
  await config.close()
  const restarted = await service()
  t.match(restarted.status, { isFresh: false, why: { message: /^Skipped change/ } })
  restrict('/prod/other/**')
  await until(() => restarted.status.isFresh)
  t.same([restarted.get('port'), restarted.get('name')], [2, 'new'])
})

await t.test('a service drops a deleted value once a later listing lacks it', async (t) => {
  const { on, remove, service } = await setup(t)
  on.write('/prod/shop/port', 1)
  on.write(secret, 1)
  const config = await service()
  remove('/prod/shop/port', secret)
  on.write('/prod/shop/name', 'new')
  await until(() => config.get('port', 0) === 0 && config.status.isFresh)
  t.equal(config.get('name'), 'new')
})

await t.test('the word of one upstream counts only if no other one answers', async (t) => {
  const { on, harness, set, edge } = await setup(t)
  const changeId = set({ '/prod/shop/port': 1 })
  for (const n of [2, 3, 4]) set({ '/prod/web/port': n, [secret]: n })
  on.write('/prod/shop/name', 'a')
  const liar = await upstream(t, harness, quick)
  callRestricted(liar, changeId)
  // The first upstream is chosen at random.
  t.capture(Math, 'random', () => 0)
  const both = await edge('both', [liar.address, on.address])
  t.same([await both.get('/config/prod/shop/port'), both.edge.status().skippedPaths], [[200, 1], 1])
  const alone = await edge('alone', [liar.address, '127.0.0.1:1'])
  t.match((await alone.get('/config/prod/shop/port'))[1], unproven)
  await alone.edge.stop()
  const again = await edge('alone')
  await until(() => again.edge.status().skippedPaths === 1)
  t.same(await again.get('/config/prod/shop/port'), [200, 1], 'and only until one does')
})

await t.test(
  'an invented change in the future does not move an edge, and is forgotten',
  async (t) => {
    const { on, harness, folder, edge } = await setup(t)
    await (await edge('a')).edge.stop()
    const store = await EdgeStore.open(path.join(folder, 'a'), harness.clusterId)
    const revision = 1_000_000
    const changeId = 'ab'.repeat(16)
    const writes = [
      { path: '/prod/shop/port', modRevision: revision, isCreation: true, isDeletion: false },
    ]
    await store.write([
      {
        key: `skipped/0000000001000000/${changeId}`,
        content: Buffer.from(JSON.stringify({ revision, changeId, writes })),
      },
    ])
    await store.close()
    const below = await edge('a')
    await reach(on.write('/prod/shop/name', 'a'), below)
    await until(() => below.edge.status().skippedPaths === 0)
    t.same(await below.get('/config/prod/shop/?tree'), [200, { name: 'a' }])
    const roomFor = (length: number): boolean =>
      new Skips().hasRoomFor({
        revision,
        changeId,
        writes: Array.from({ length }, () => writes).flat(),
      })
    t.same([roomFor(skippedPathsMax), roomFor(skippedPathsMax + 1)], [true, false])
  },
)

await t.test('a change under /sys/ is never skipped', async (t) => {
  const { on, harness, edge } = await setup(t)
  const below = await edge('a')
  const { revision } = below.edge.status()
  const readers = { paths: ['/prod/shop/**'], people: ['bob'], groups: [] }
  callRestricted(on, harness.activated({ '/sys/readers/shop': readers }, { kind: 'policy' }))
  on.write('/prod/web/port', 1)
  await until(() => below.edge.status().above.refused > 1)
  t.match(below.edge.status(), { revision, skippedPaths: 0 })
})

await t.test('an edge gives the verified history of a path, with its receipts', async (t) => {
  const { on, set, trust, edge } = await setup(t)
  const first = set({ '/prod/shop/port': 1 })
  set({ '/prod/shop/port': 2, [secret]: 2 })
  const last = set({ '/prod/shop/port': 3 })
  const client = connect({
    addresses: through(await edge('a')),
    plaintext: true,
    local: true,
    trust,
  })
  t.teardown(() => client.close())
  const { value: atNode } = await on.client.history('/prod/shop/port')
  t.same(
    (await client.history('/prod/shop/port', { local: true })).value,
    atNode
      .filter(({ changeId }) => [first, last].includes(changeId))
      .map((one) => ({ ...one, title: '', author: '', approvers: [] })),
  )
  t.match((await client.history('/sys/people/bob', { local: true })).value, [{ modRevision: 1 }])
  t.same(await client.receipt(first), await on.client.receipt(first))
  await t.rejects(client.history(secret, { local: true }), { code: 'TOKEN_NEEDED' })
  const seen: string[] = []
  await t.rejects(
    async () => {
      for await (const event of client.watch({
        prefix: '/prod/',
        afterRevision: 0,
        everyStage: true,
      })) {
        if (event.kind === 'batch') seen.push(event.changeId)
      }
    },
    { code: 'UNPROVEN' },
  )
  t.same(seen, [first], 'a watch that did not ask to skip ends there, as at a node')
})

await t.test('a new replica that cannot verify such a change names the cure', async (t) => {
  const { set, service } = await setup(t)
  set({ '/prod/shop/port': 2, [secret]: 2 })
  await t.rejects(service(), { code: 'UNPROVEN', details: { next: /propose --rewrite/ } })
})

await t.test('an edge does not confirm values that it may no longer read', async (t) => {
  const { on, harness, folder, trust, restrict, edge } = await setup(t)
  const readAs = { clusterId: harness.clusterId, person: 'bob', signer: signerOf('bob') }
  async function whyStale(at: EdgeHarness, prefix: string, as = {}): Promise<string | undefined> {
    const client = connect({ addresses: through(at), plaintext: true, local: true, trust, ...as })
    t.teardown(() => client.close())
    for await (const event of client.watch({ prefix, afterRevision: at.edge.status().revision }))
      if (event.kind === 'progress') return event.stale
    throw new Error('The watch has ended.')
  }
  on.write('/prod/shop/port', 1)
  const logged: string[] = []
  const place = { join: [on.address], directory: path.join(folder, 'a') }
  const running = await edgeBelow(t, harness, {
    ...place,
    listener: { stale: ({ message }) => logged.push(message), fresh: () => undefined },
  })
  await until(() => running.edge.status().ready)
  restrict('/prod/shop/**')
  on.write('/prod/shop/port', 2)
  await reach(on.write('/prod/web/port', 1), running)
  const stale = { ready: true, freshness: { isFresh: false, why: { code: 'NOT_A_READER' } } }
  // This node calls a receipt late after 50 ms, and that reason lasts until its next message.
  while (JSON.stringify(await running.get('/readyz')).includes('NOT_CERTIFIED'))
    await new Promise(setImmediate)
  t.match(await running.get('/readyz'), [200, stale])
  t.match(logged.join(), /1 of its paths.*delete its data folder/)
  for (const prefix of ['/prod/', '/prod/shop/'])
    t.equal(await whyStale(running, prefix, { readAs }), 'NOT_A_READER')
  t.equal(await whyStale(running, '/prod/web/', { readAs }), undefined)
  t.equal(await whyStale(running, '/prod/'), undefined, 'a node would give this reader no more')
  t.equal(await whyStale(await edge('new'), '/prod/shop/', { readAs }), 'NOT_A_READER')

  await running.edge.stop()
  const withKey = await edgeBelow(t, harness, { ...place, readAs })
  t.match(withKey.edge.status(), stale, 'a key does not bring the missed write')
  const cured = await edgeBelow(t, harness, { ...place, readAs, directory: path.join(folder, 'b') })
  await until(() => cured.edge.status().ready && cured.edge.status().freshness.isFresh)
  t.equal(await whyStale(cured, '/prod/shop/', { readAs }), undefined)
})

await t.test(
  'the folder of version 0.4 still says which writes the edge may have missed',
  async (t) => {
    const directory = t.testdir()
    const { genesis, revision } = await unpackFolder('edge-with-unreadable-path', directory)
    const gone = await upstream(t)
    await gone.apis[0]?.stop()
    const { edge } = await edgeBelow(t, gone.harness, {
      join: [gone.address],
      directory,
      genesis: encodeCanonical(genesis),
    })
    // The restriction was lifted before the recording, so only the stored record can tell.
    const why = { code: 'NOT_A_READER', message: '1 of its paths' }
    t.match(edge.status(), { ready: true, revision, freshness: { isFresh: false, why } })
  },
)
