// @slow
/** An edge with nodes above it that are gone, that lie, or that are edges themselves. */
import path from 'node:path'
import t from 'tap'
import { composeReadToken, connect } from '../../../src/client/api/index.js'
import { CountersignError } from '../../../src/base/errors.js'
import { encodeCanonical, type Json } from '../../../src/core/signing/index.js'
import { minute, signerOf } from '../../support/state-machine/harness.js'
import { until } from '../../support/in-process-cluster.js'
import { upstream, edgeBelow, newHarness } from './upstream.js'

await t.test(
  'it serves what it has when nobody is above it, and after its own restart',
  async (t) => {
    const on = await upstream(t)
    const directory = t.testdir()
    const place = { join: [on.address], directory }
    const first = await edgeBelow(t, on.harness, place)
    on.write('/prod/a', 1)
    const revision = on.write('/prod/b/c', { deep: true })
    await until(() => first.edge.status().ready && first.edge.status().revision === revision)
    t.same(await first.get('/config/prod/a'), [200, 1])

    const [api] = on.apis
    await api?.stop()
    await until(() => first.edge.status().above.following === null)
    t.same(await first.get('/config/prod/b/c'), [200, { deep: true }])
    await first.edge.stop()

    on.harness.tick(minute)
    const again = await edgeBelow(t, on.harness, place)
    t.match(again.edge.status(), { ready: true, revision, above: { following: null } })
    t.ok((again.edge.status().viewAgeMs ?? 0) >= minute, 'it says how old that is')
    t.same(await again.get('/config/prod/a'), [200, 1])
    t.same(await again.get('/config/prod/b/?tree'), [200, { c: { deep: true } }])
    t.match(await again.get('/config/sys/people/alice'), [200, { id: 'alice' }])

    await on.restart(on.node)
    const later = on.write('/prod/a', 2)
    await until(() => again.edge.status().revision === later)
    t.same(await again.get('/config/prod/a'), [200, 2], 'and catches up by itself')
    t.same(again.alarms, [])
  },
)

await t.test('an edge whose clock is behind takes no token that is over', async (t) => {
  const on = await upstream(t)
  on.write('/prod/a', 1)
  const { harness } = on
  const below = await edgeBelow(t, harness, {
    join: [on.address],
    directory: t.testdir(),
    wallMs: () => harness.now - 60 * minute,
  })
  await until(() => below.edge.status().ready)
  const readAs = { clusterId: harness.clusterId, person: 'alice', signer: signerOf('alice') }
  const ask = (madeMs: number) =>
    below.get('/config/prod/a', { authorization: `Bearer ${composeReadToken(readAs, madeMs)}` })
  t.same(await ask(harness.now), [200, 1])
  t.match(await ask(harness.now - 60 * minute), [401, { error: { code: 'TOKEN_REFUSED' } }])
})

await t.test('a question that fails is asked again, of the same one above', async (t) => {
  const on = await upstream(t)
  on.showsCheckpoint = false
  const revision = on.write('/prod/a', 1)
  const { edge } = await edgeBelow(t, on.harness, { join: [on.address], directory: t.testdir() })
  await until(() => edge.status().above.problem?.code === 'NOT_CERTIFIED')
  await until(() => edge.status().revision === revision)
  t.match(edge.status(), { ready: false, above: { following: on.address } })
  on.showsCheckpoint = true
  await until(() => edge.status().ready)
  t.match(edge.status(), { above: { following: on.address, problem: null } })
})

await t.test('a receipt is waited for, unless the cluster keeps it no longer', async (t) => {
  const on = await upstream(t)
  const receipt = on.node.receipt.bind(on.node)
  const missing = (index: number) => () =>
    Promise.reject(
      new CountersignError('UNKNOWN_TILE', 'not here', { details: { index, entriesFrom: 256 } }),
    )
  on.node.receipt = missing(300)
  const revision = on.write('/prod/a', 1)
  const place = { join: [on.address], directory: t.testdir() }
  const below = await edgeBelow(t, on.harness, place)
  const { edge } = below
  await until(() => edge.status().above.following !== null)
  on.node.receipt = missing(3)
  await until(() => edge.status().above.problem?.code === 'UNPROVEN')
  on.node.receipt = receipt
  await until(() => edge.status().ready && edge.status().revision === revision)
  t.same(await below.get('/config/prod/a'), [200, 1])
})

await t.test('edges form a tree, and the lower one proves what it takes', async (t) => {
  const on = await upstream(t)
  on.write('/prod/a', 1)
  const folder = t.testdir()
  const upper = await edgeBelow(t, on.harness, {
    join: [on.address],
    directory: path.join(folder, 'upper'),
  })
  await until(() => upper.edge.status().ready)
  t.equal(upper.completions(), 1)
  const join = [upper.edge.grpcAddress ?? '']
  const lower = await edgeBelow(t, on.harness, { join, directory: path.join(folder, 'lower') })
  const genesis = encodeCanonical(on.harness.genesis as unknown as Json)
  const client = connect({ addresses: join, plaintext: true, local: true, trust: { genesis } })
  t.teardown(() => {
    client.close()
  })
  t.match(await client.get('/prod/a'), { value: { content: { value: 1 } }, receipt: Uint8Array })
  t.equal((await client.list('/')).value.length, upper.edge.status().paths)
  await t.rejects(client.get('/prod/a', { local: false }), { code: 'ASK_A_NODE' })
  await t.rejects(client.history('/prod/a', { local: false }), { code: 'ASK_A_NODE' })
  on.harness.carry({ by: 'alice', ops: [{ action: 'delete', path: '/prod/a' }] }, ['bob', 'carol'])
  on.harness.certify()
  const revision = on.write('/prod/b', 2)
  await until(() => lower.edge.status().ready && lower.edge.status().revision === revision)
  t.match(await lower.get('/config/prod/'), [200, { entries: [{ path: '/prod/b', value: 2 }] }])
  t.match(await lower.get('/config/prod/a'), [404, { error: { code: 'UNKNOWN_PATH' } }])
})

await t.test(
  'a value that nobody has signed is refused, and another one above is taken',
  async (t) => {
    const on = await upstream(t)
    on.write('/prod/a', 1)
    const honest = on.address
    const liar = await upstream(t, on.harness)
    const watch = liar.node.watch.bind(liar.node)
    liar.node.watch = (request, next) =>
      watch(request, (batch) => {
        const content = { kind: 'value', value: 'forged' } as const
        next({ ...batch, written: batch.written.map((each) => ({ ...each, content })) })
      })
    const folder = t.testdir()
    const alone = await edgeBelow(t, on.harness, {
      join: [liar.address],
      directory: path.join(folder, 'alone'),
    })
    await until(() => {
      const { refused, problem } = alone.edge.status().above
      return refused > 1 && problem?.code === 'UNPROVEN'
    })
    t.match(alone.edge.status(), { ready: false, revision: 1 })
    t.match(await alone.get('/config/prod/a'), [503, { error: { code: 'NODE_STARTING' } }])

    const join = [liar.address, honest]
    const both = await edgeBelow(t, on.harness, { join, directory: path.join(folder, 'both') })
    await until(() => both.edge.status().ready && both.edge.status().revision > 1)
    t.same(await both.get('/config/prod/a'), [200, 1])
  },
)

await t.test('a new edge notices a withheld change that a verified list does not', async (t) => {
  const on = await upstream(t)
  const { harness, node } = on
  on.write('/prod/account', 'old')
  const withheld = harness.activated({ '/prod/account': 'new', '/prod/limit': 1 })
  on.write('/prod/limit', 2)
  const [old] = [...harness.machine.writtenSince(0, '/prod/account')]
  const watch = node.watch.bind(node)
  node.watch = (request, next) =>
    watch(request, (batch) => {
      if (batch.changeId !== withheld) next(batch)
    })
  const read = node.read.bind(node)
  node.read = (consistency, query) =>
    read(consistency, (reads) => {
      const get: typeof reads.get = (at, viewer) => {
        const entry = reads.get(at, viewer)
        if (entry === undefined || old === undefined || at !== '/prod/account') return entry
        const content = { kind: 'value', value: 'old' } as const
        return { ...entry, content, changeId: old.changeId, modRevision: old.revision }
      }
      return query(Object.assign(Object.create(reads) as typeof reads, { get }))
    })

  const genesis = encodeCanonical(harness.genesis as unknown as Json)
  const client = connect({ addresses: [on.address], plaintext: true, trust: { genesis } })
  t.teardown(() => {
    client.close()
  })
  t.match(
    (await client.list('/prod/')).value,
    [{ content: { value: 'old' } }, { content: { value: 2 } }],
    'each value has a receipt, although the cluster never had both',
  )
  const below = await edgeBelow(t, harness, { join: [on.address], directory: t.testdir() })
  await until(() => below.edge.status().above.problem?.message.includes('left out') === true)
  t.match(await below.get('/config/prod/account'), [503, { error: { code: 'NODE_STARTING' } }])
})

await t.test('neither another history nor an older one is taken from above', async (t) => {
  const on = await upstream(t)
  on.write('/prod/a', 1)
  const place = { join: [on.address], directory: t.testdir() }
  const before = await edgeBelow(t, on.harness, place)
  const revision = on.write('/prod/a', 2)
  await until(() => before.edge.status().ready && before.edge.status().revision === revision)
  await before.edge.stop()

  const older = newHarness()
  older.certify()
  older.activated({ '/prod/a': 1 })
  older.tick(60 * minute)
  older.certify()
  const past = await upstream(t, older)
  const setBack = await edgeBelow(t, older, { ...place, join: [past.address] })
  await until(() => setBack.alarms.length > 0)
  t.same(setBack.alarms, ['roll-back'])
  t.same(await setBack.get('/config/prod/a'), [200, 2])

  past.write('/prod/other', 1)
  for (let value = 3; value < 8; value += 1) past.write('/prod/a', value)
  await until(() => setBack.alarms.includes('split-view') || setBack.alarms.includes('other-root'))
  t.same(await setBack.get('/config/prod/a'), [200, 2], 'what it has stands')
  t.match(setBack.edge.status(), { revision, ready: true })
  const [alarm] = setBack.edge.status().alarms.latest
  t.match(alarm, { address: past.address, before: /node-1/, seen: /node-1/ }, 'both are kept')
  await setBack.edge.stop()
  const restarted = await edgeBelow(t, older, place)
  t.ok(restarted.edge.status().alarms.count >= 2, 'and remembered')
})
