// @slow
/** Staged changes through real edges: their ports, their folders, and upstreams that are older or that lie. */
import t, { type Test } from 'tap'
import type { Reader, Stage } from '../../../src/core/approval/index.js'
import { connect } from '../../../src/client/api/index.js'
import { keys } from '../../../src/daemons/edge/records.js'
import type { WatchBatch } from '../../../src/server/node/ports/index.js'
import { encodeCanonical, type Json, type JsonObject } from '../../../src/core/signing/index.js'
import { EdgeStore } from '../../../src/server/storage/index.js'
import { until } from '../../support/in-process-cluster.js'
import { minute } from '../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import * as tallies from '../../support/state-machine/tallies.js'
import { unpackFolder } from './recorded-folder.js'
import { edgeBelow, newHarness, upstream, type EdgeHarness, type Upstream } from './upstream.js'

const ring = (value: string) => [{ name: 'ring', value }]
const stages: readonly Stage[] = [
  { labels: ring('0'), bake: '1m' },
  { labels: ring('1'), bake: '1m' },
  { share: 100, bake: '1m' },
]
const readers: readonly Reader[] = ['0', '1', '2'].map((n) => ({
  unit: `shop-${n}`,
  labels: ring(n),
}))

/** Returns an upstream at which `/prod/a` is 1, and may be changed in stages. */
async function staging(t: Test) {
  const rollback = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] } as const
  const harness = new ReceiptHarness({ prod: { bake: { for: '1m' }, rollback } }, 7)
  harness.tick(minute)
  harness.activated({ '/prod/a': 1 })
  for (let tick = 0; tick < 2; tick += 1) harness.tick(2 * minute)
  harness.certify()
  const on = await upstream(t, harness)
  /** Returns the latest revision that reached any reader. */
  const publish = (): number => {
    harness.certify()
    on.cluster.deliver()
    return [...harness.machine.writtenSince(0, '/', 'every-stage')].at(-1)?.revision ?? 0
  }
  return {
    on,
    harness,
    publish,
    begin: (): { readonly changeId: string; readonly revision: number } => {
      const changeId = harness.activated({ '/prod/a': 2 }, { stages })
      harness.tick(1000)
      return { changeId, revision: publish() }
    },
    nextStage: (): number => {
      harness.tick(2 * minute)
      return publish()
    },
  }
}

const hasReached = ({ edge }: EdgeHarness, revision: number): Promise<void> =>
  until(() => edge.status().ready && edge.status().revision >= revision)

/** Returns what the three rings and an anonymous reader get over HTTP. */
async function valuesAt(edge: EdgeHarness): Promise<readonly unknown[]> {
  const queries = [...['0', '1', '2'].map((n) => `?unit=shop-${n}&label=ring=${n}`), '']
  const answers = await Promise.all(queries.map((query) => edge.get(`/config/prod/a${query}`)))
  return answers.map(([, value]) => value)
}

/** Returns the revisions that a verifying reader gets over gRPC, up to the change that writes `/prod/end`. */
async function watched({ harness }: Upstream, { edge }: EdgeHarness, reader: Reader | undefined) {
  const genesis = encodeCanonical(harness.genesis as unknown as Json)
  const addresses = [edge.grpcAddress ?? '']
  const client = connect({ addresses, plaintext: true, local: true, trust: { genesis } })
  const revisions: number[] = []
  try {
    const how = { prefix: '/prod/', afterRevision: 0, ...(reader && { reader }) }
    for await (const event of client.watch(how)) {
      if (event.kind === 'resuming' && event.error.code === 'UNPROVEN') throw event.error
      if (event.kind !== 'batch') continue
      revisions.push(event.revision)
      if (event.written[0]?.path === '/prod/end') break
    }
    return revisions
  } finally {
    client.close()
  }
}

/** Returns the same over Server-Sent Events. */
async function streamed({ edge }: EdgeHarness, query: string): Promise<readonly number[]> {
  const headers = { accept: 'text/event-stream' }
  const { body } = await fetch(`${edge.url}/config/prod/?since=0&${query}`, { headers })
  let text = ''
  for await (const part of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text += part
    if (text.includes('/prod/end')) break
  }
  return [...text.matchAll(/^event: change\nid: (\d+)/gm)].map(([, id]) => Number(id))
}

const revisionsAt = ({ harness }: Upstream, reader: Reader | undefined): readonly number[] =>
  [...harness.machine.writtenSince(0, '/prod/', reader)].map(({ revision }) => revision)

await t.test('a chain of edges gives each reader its stage, also after a restart', async (t) => {
  const { on, harness, begin, nextStage } = await staging(t)
  const folder = t.testdir()
  const upper = await edgeBelow(t, harness, { join: [on.address], directory: `${folder}/upper` })
  const place = { join: [upper.edge.grpcAddress ?? ''], directory: `${folder}/lower` }
  const first = await edgeBelow(t, harness, place)
  await hasReached(upper, 0)
  const everybody = [...readers, undefined]
  const live = Promise.all(everybody.map((reader) => watched(on, upper, reader)))
  const stream = streamed(upper, 'unit=shop-1&label=ring=1')

  await hasReached(first, begin().revision)
  t.same(await valuesAt(first), [2, 1, 1, 1])
  await first.edge.stop()
  const second = await edgeBelow(t, harness, place)
  t.same(await valuesAt(second), [2, 1, 1, 1], 'from its folder')
  await hasReached(second, nextStage())
  t.same(await valuesAt(second), [2, 2, 1, 1])
  await hasReached(second, nextStage())
  t.same(await valuesAt(second), [2, 2, 2, 2])

  await hasReached(second, on.write('/prod/end', 1))
  const atNode = everybody.map((reader) => revisionsAt(on, reader))
  t.same(await live, atNode)
  t.same(await stream, atNode[1])
  t.same(await Promise.all(everybody.map((reader) => watched(on, second, reader))), atNode)
  t.same([upper.edge.status().above.refused, second.edge.status().above.refused], [0, 0])
})

await t.test(
  'a rollback reaches everybody, and its receipt replaces the earlier one',
  async (t) => {
    const { on, harness, begin, publish } = await staging(t)
    const below = await edgeBelow(t, harness, { join: [on.address], directory: t.testdir() })
    const { changeId, revision } = begin()
    await hasReached(below, revision)
    harness.askRollback('bob', changeId)
    await hasReached(below, publish())
    t.same(await valuesAt(below), [1, 1, 1, 1])
    await hasReached(below, on.write('/prod/end', 1))
    for (const reader of [readers[0], undefined]) {
      t.same(await watched(on, below, reader), revisionsAt(on, reader))
    }
  },
)

await t.test(
  'with an older upstream, every reader gets the change in its last stage',
  async (t) => {
    const { on, harness, begin, nextStage } = await staging(t)
    const watch = on.node.watch.bind(on.node)
    on.node.watch = ({ everyStage: _unknown, ...request }, next) => watch(request, next)
    const below = await edgeBelow(t, harness, { join: [on.address], directory: t.testdir() })
    begin()
    nextStage()
    await hasReached(below, on.write('/prod/b', 1))
    t.same(await valuesAt(below), [1, 1, 1, 1])
    nextStage()
    await hasReached(below, on.write('/prod/end', 1))
    t.same(await valuesAt(below), [2, 2, 2, 2])
    t.same(await watched(on, below, readers[0]), revisionsAt(on, undefined))
  },
)

await t.test('a chain of edges gives a share to the units that the nodes select', async (t) => {
  const harness = new ReceiptHarness(tallies.withDetectors(), 13)
  harness.tick(minute)
  const changeId = harness.activated({ '/prod/a': 2 }, { stages: tallies.stages })
  harness.tick(1000)
  const on = await upstream(t, harness)
  const folder = t.testdir()
  const upper = await edgeBelow(t, harness, { join: [on.address], directory: `${folder}/upper` })
  const place = { join: [upper.edge.grpcAddress ?? ''], directory: `${folder}/lower` }
  const say = (fields: JsonObject): void => {
    for (const node of [1, 2]) tallies.tally(harness, node, changeId, fields)
  }
  /** Starts the lower edge again each time, so that the earlier steps come from its folder. */
  const having = async (): Promise<readonly boolean[]> => {
    harness.certify()
    on.cluster.deliver()
    const lower = await edgeBelow(t, harness, place)
    const batches = [...harness.machine.writtenSince(0, '/', 'every-stage')]
    await hasReached(lower, batches.at(-1)?.revision ?? 0)
    const values = await valuesAt(lower)
    await lower.edge.stop()
    return values.map((value) => value === 2)
  }
  t.same(await having(), [false, false, false, false])
  say(tallies.selecting(['shop-1']))
  t.same(await having(), [false, true, false, false])
  harness.tick(10 * minute)
  say({ ...tallies.selecting(['shop-2']), verdict: 'pass' })
  harness.tick(1000)
  t.same(await having(), [false, true, true, false])
  await hasReached(upper, on.write('/prod/end', 1))
  for (const reader of readers) t.same(await watched(on, upper, reader), revisionsAt(on, reader))
})

await t.test('an upstream cannot begin a stage by its own word', async (t) => {
  const { on, harness, begin } = await staging(t)
  const { revision } = begin()
  const watch = on.node.watch.bind(on.node)
  const [step] = harness.machine.writtenSince(revision - 1, '/', 'every-stage')
  const invented = { ...step, written: [...(step?.written ?? [])], revision: revision + 1 }
  on.node.watch = (request, next) => {
    const subscription = watch(request, (batch) => {
      next(batch)
      if (batch.revision === revision) next(invented as WatchBatch)
    })
    return subscription
  }
  const below = await edgeBelow(t, harness, { join: [on.address], directory: t.testdir() })
  await until(() => below.edge.status().above.refused > 0)
  await hasReached(below, revision)
  t.same(await valuesAt(below), [2, 1, 1, 1])
})

await t.test('where an older build looks, the folder has nothing of an early stage', async (t) => {
  const { on, harness, begin } = await staging(t)
  const directory = t.testdir()
  const below = await edgeBelow(t, harness, { join: [on.address], directory })
  const { changeId, revision } = begin()
  await hasReached(below, revision)
  await below.edge.stop()
  const store = await EdgeStore.open(directory, harness.clusterId)
  t.teardown(() => store.close())
  const own: string[] = []
  for await (const [key] of store.below('')) if (key.endsWith(changeId)) own.push(key)
  t.equal(own.length, 2)
  t.notOk(own.some((key) => key.startsWith(keys.batches) || key.startsWith(keys.receipts)))
})

await t.test('the folder of a build without stages opens whole', async (t) => {
  const directory = t.testdir()
  const { genesis, revision } = await unpackFolder('edge-without-stages', directory)
  const gone = await upstream(t)
  await gone.apis[0]?.stop()
  const trust = { genesis: encodeCanonical(genesis) }
  const below = await edgeBelow(t, newHarness(), { join: [gone.address], directory, ...trust })
  t.match(below.edge.status(), { ready: true, revision })
  const addresses = [below.edge.grpcAddress ?? '']
  const client = connect({ addresses, plaintext: true, local: true, trust })
  t.teardown(() => {
    client.close()
  })
  const { value: entries } = await client.list('/prod/', { reader: { unit: 'shop-1' } })
  t.same(
    entries.map(({ path, content }) => [path, content]),
    [
      ['/prod/a', { kind: 'value', value: 2 }],
      ['/prod/b', { kind: 'value', value: 1 }],
    ],
  )
})
