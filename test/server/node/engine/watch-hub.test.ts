import { setImmediate as nextIteration } from 'node:timers/promises'
import t from 'tap'
import type { Reader, Stage } from '../../../../src/core/approval/index.js'
import { TimeSlices } from '../../../../src/base/time-slices.js'
import { isFor, type WrittenBatch } from '../../../../src/domain/queries/values/watch.js'
import { WatchHub } from '../../../../src/server/node/engine/watch-hub.js'

function batchAt(revision: number, path: string): WrittenBatch {
  return {
    revision,
    at: 0,
    changeId: `${revision}${path}`,
    written: [
      {
        path,
        modRevision: revision,
        previousModRevision: 0,
        createRevision: revision,
        content: { kind: 'value', value: revision },
      },
    ],
  }
}

/** A log of activations and a hub over it. A turn comes when the test says so, and has time for so many steps. */
function fixture(
  watchersMax = 10,
  stepsInTurn = 64,
): {
  hub: WatchHub
  apply: (...batches: readonly WrittenBatch[]) => void
  turn: () => Promise<void>
  settle: () => Promise<void>
  gathered: () => number
} {
  const applied: WrittenBatch[] = []
  let deferred: (() => void)[] = []
  let steps = 0
  let gathered = 0
  const hub = new WatchHub({
    *catchUp(after, prefixes, reader) {
      for (let from = after; ;) {
        const next = applied.find(({ revision }) => revision > from)?.revision
        if (next === undefined) return
        from = next
        gathered += 1
        yield applied.filter(
          (batch) =>
            batch.revision === next &&
            prefixes.some((prefix) => batch.written[0]?.path.startsWith(prefix)) &&
            isFor(batch, reader),
        )
      }
    },
    appliedIndex: () => applied.at(-1)?.revision ?? 0,
    timeSlices: new TimeSlices(
      (callback) => deferred.push(callback),
      () => (++steps * 5) / stepsInTurn,
    ),
    watchersMax,
  })
  const turn = async (): Promise<void> => {
    const now = deferred
    deferred = []
    for (const callback of now) {
      callback()
      await nextIteration()
    }
  }
  return {
    hub,
    turn,
    gathered: () => gathered,
    apply: (...batches) => {
      applied.push(...batches)
      hub.written(batches)
    },
    settle: async () => {
      while (deferred.length > 0) await turn()
    },
  }
}

await t.test('no gap and no duplicate, wherever catching up meets new activations', async (t) => {
  for (let meet = 0; meet < 6; meet += 1) {
    const { hub, apply, turn, settle } = fixture()
    for (let revision = 1; revision <= 200; revision += 1) apply(batchAt(revision, '/a/x'))
    const seen: number[] = []
    hub.watch({ prefix: '/a/', afterRevision: 20 }, ({ revision }) => seen.push(revision))
    for (let step = 0; step < 6; step += 1) {
      if (step === meet) apply(batchAt(201, '/a/x'), batchAt(201, '/a/y'))
      await turn()
    }
    await settle()
    const expected = Array.from({ length: 180 }, (_, at) => at + 21)
    t.same(seen, [...expected, 201, 201])
  }
})

const plan: readonly Stage[] = [
  { labels: [{ name: 'region', value: 'eu' }], bake: '1m' },
  { share: 100, bake: '1m' },
]

/** A change that `region=eu` gets at its revision, and everybody else at another one. */
function staged(revision: number, later: number): readonly [WrittenBatch, WrittenBatch] {
  const batch = batchAt(revision, '/a/x')
  const moves = [{ index: revision }, { index: later }]
  const reaches = { changeId: batch.changeId, stages: plan, moves }
  return [
    { ...batch, reaches },
    { ...batch, revision: later, reaches },
  ]
}

await t.test('each reader gets a staged change once, live and after any revision', async (t) => {
  const { hub, apply, settle } = fixture(100)
  const readers: Readonly<Record<string, Reader | undefined>> = {
    early: { unit: 'shop-1', labels: [{ name: 'region', value: 'eu' }] },
    late: { unit: 'shop-2' },
    unnamed: undefined,
  }
  const watch = (reader: Reader | undefined, afterRevision: number): string[] => {
    const seen: string[] = []
    const wanted = { prefix: '/a/', afterRevision, ...(reader && { reader }) }
    hub.watch(wanted, ({ revision, written }) => {
      seen.push(`${String(written[0]?.modRevision)}@${revision}`)
    })
    return seen
  }
  const live = Object.entries(readers).map(([name, reader]) => ({ name, got: watch(reader, 0) }))
  await settle()
  const [first, second] = staged(2, 5)
  for (const batch of [batchAt(1, '/a/y'), first, batchAt(3, '/a/y'), second]) apply(batch)
  const late = ['1@1', '3@3', '2@5']
  t.same(live, [
    { name: 'early', got: ['1@1', '2@2', '3@3'] },
    { name: 'late', got: late },
    { name: 'unnamed', got: late },
  ])
  for (const { name, got } of live) {
    for (let after = 0; after <= 5; after += 1) {
      const replayed = watch(readers[name], after)
      await settle()
      t.same(
        replayed,
        got.filter((each) => Number(each.split('@')[1]) > after),
        `${name} after ${after}`,
      )
    }
  }
})

await t.test('who watches is known by name, while he does', (t) => {
  const { hub } = fixture()
  hub.watch({ prefix: '/a/', consumer: 'shop' }, () => undefined)
  const cart = hub.watch({ prefix: '/a/x', consumer: 'cart' }, () => undefined)
  for (const prefix of ['/a/', '/']) hub.watch({ prefix }, () => undefined)
  const shop = { name: 'shop', prefix: '/a/' }
  t.same(hub.consumers(), [shop, { name: 'cart', prefix: '/a/x' }])
  cart.close()
  t.same(hub.consumers(), [shop])
  t.end()
})

await t.test('without a revision only what comes; other paths are left out', async (t) => {
  const { hub, apply, settle } = fixture()
  apply(batchAt(1, '/a/x'))
  const seen: string[] = []
  hub.watch({ prefix: '/a/x' }, ({ changeId }) => seen.push(changeId))
  await settle()
  apply(batchAt(2, '/a/xy'))
  apply(batchAt(3, '/a/x'))
  t.same(seen, ['3/a/x'])
})

await t.test('a revision that is still to come is waited for', async (t) => {
  const { hub, apply, settle } = fixture()
  const seen: number[] = []
  hub.watch({ prefix: '/', afterRevision: 5 }, ({ revision }) => seen.push(revision))
  await settle()
  for (const revision of [4, 5, 6]) apply(batchAt(revision, '/a'))
  t.same(seen, [6])
})

await t.test('closed means closed, also in the middle of catching up', async (t) => {
  const { hub, apply, settle } = fixture()
  for (let revision = 1; revision <= 10; revision += 1) apply(batchAt(revision, '/a'))
  const seen: number[] = []
  const watch = hub.watch({ prefix: '/', afterRevision: 0 }, ({ revision }) => {
    seen.push(revision)
    if (revision === 3) watch.close()
  })
  await settle()
  apply(batchAt(11, '/a'))
  t.same(seen, [1, 2, 3])
  t.equal(hub.size, 0)
})

await t.test('a subscriber that throws loses its watch, the others keep theirs', async (t) => {
  const { hub, apply, settle } = fixture()
  const seen: number[] = []
  hub.watch({ prefix: '/' }, () => {
    throw new Error('broken')
  })
  hub.watch({ prefix: '/' }, ({ revision }) => seen.push(revision))
  await settle()
  apply(batchAt(1, '/a'))
  apply(batchAt(2, '/a'))
  t.same(seen, [1, 2])
  t.equal(hub.size, 1)
})

await t.test('no more watchers than the limit', (t) => {
  const { hub } = fixture(1)
  hub.watch({ prefix: '/' }, () => undefined)
  t.throws(() => hub.watch({ prefix: '/' }, () => undefined), { code: 'BUSY' })
  t.end()
})

await t.test('who lets go early has not had all gathered that is behind it', async (t) => {
  const { hub, apply, settle, gathered } = fixture()
  for (let revision = 1; revision <= 1000; revision += 1) apply(batchAt(revision, '/a/x'))
  const seen: number[] = []
  for (let from = 0; from < 100; from += 10) {
    const watch = hub.watch({ prefix: '/a/', afterRevision: from }, ({ revision }) => {
      seen.push(revision)
      if (revision === from + 10) watch.close()
    })
    await settle()
  }
  t.same(seen, upTo(100))
  t.equal(gathered(), 100)
})

await t.test('a catch-up that finds nothing takes turns, and ends with its watch', async (t) => {
  const { hub, apply, turn, settle, gathered } = fixture()
  for (let revision = 1; revision <= 1000; revision += 1) apply(batchAt(revision, '/b/x'))
  const watch = hub.watch({ prefix: '/a/', afterRevision: 1 }, () => undefined)
  await turn()
  const first = gathered()
  t.ok(first > 0 && first <= 64, `${first} in the first turn`)
  t.ok(watch.delivered() < 1, 'it does not count as up to date')
  t.equal(watch.isCatchingUp?.(), true)
  watch.close()
  await settle()
  t.equal(gathered(), first)
})

await t.test('many watchers get everything in order, however far they fall behind', async (t) => {
  for (const [revisions, isReplaced] of [
    [1, false],
    [5, false],
    [5, true],
    [80, false],
  ] as const) {
    const { hub, apply, settle } = fixture(40, 16)
    const watchers = Array.from({ length: 40 }, () => {
      const seen: number[] = []
      return { seen, watch: hub.watch({ prefix: '/a/' }, ({ revision }) => seen.push(revision)) }
    })
    await settle()
    for (const revision of upTo(revisions)) apply(batchAt(revision, '/a/x'))
    t.ok(watchers.flatMap(({ seen }) => seen).length <= 16, 'one turn reaches only some')
    t.ok(watchers.every(({ seen, watch }) => watch.delivered() <= (seen.at(-1) ?? 0)))
    if (isReplaced) hub.restored(revisions)
    await settle()
    t.same(
      watchers.map(({ seen, watch }) => [seen, watch.delivered()]),
      watchers.map(() => [upTo(revisions), revisions]),
    )
  }
})

function upTo(last: number): readonly number[] {
  return Array.from({ length: last }, (_, at) => at + 1)
}
