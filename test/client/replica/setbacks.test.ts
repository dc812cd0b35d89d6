/** A replica that knows the cluster only from listings, while its disk, its check or the cluster's history fails. */
import t from 'tap'
import { unwrittenEnd } from '../../../src/core/approval/index.js'
import type { PastWrite } from '../../../src/client/replica/decision/questions.js'
import {
  refusalBy,
  Values,
  type Ledger,
  type VersionedValue,
} from '../../../src/client/replica/index.js'
import { lookUpMsMax, retryMs, startLookUps } from '../../../src/client/replica/limits.js'
import { withReplicas, type AskReplicas } from '../../../src/client/replica/replicas.js'
import type { ReplicaLoopOptions } from '../../../src/client/replica/replica.js'
import { testReplica } from './test-replica.js'

/** It has listed `old` at `/a` and `/b`, which revision 10 has written. Like an edge, its ledger lists no changes. */
async function newReplica(
  options: Partial<ReplicaLoopOptions> = {},
  heldByReplicas: readonly number[] = [],
) {
  const writes: PastWrite[] = []
  const values = new Map<string, VersionedValue>()
  const answer = <T>(found: T): Promise<T> =>
    shop.world.isDown ? Promise.reject(new Error('down')) : Promise.resolve(found)
  const ledger: Ledger = {
    history: (path, before, limit) =>
      answer(
        writes
          .filter((one) => one.path === path && one.revision < (before || Infinity))
          .slice(0, limit),
      ),
    writesOf: (changeId) => answer(writes.filter((one) => one.changeId === changeId)),
    automaticRollbackUntil: () => Promise.resolve(0),
    recentPaths: () => answer([]),
  }
  const askReplicas: AskReplicas = () =>
    Promise.all(heldByReplicas.map((revision) => ledger.writesOf(String(revision))))
  const shop = testReplica(undefined, {
    ledger: withReplicas(ledger, askReplicas),
    contact: undefined,
    ...options,
  })
  function write(
    revision: number,
    set: Readonly<Record<string, string | null>>,
    undoes?: number,
  ): void {
    const group: PastWrite[] = []
    for (const [path, text] of Object.entries(set)) {
      const value = text === null ? null : { value: text, revision }
      const terms =
        undoes === undefined
          ? ({ kind: 'change' } as const)
          : ({ kind: 'rollback', undoes } as const)
      const changeId = String(revision)
      const base = values.get(path)?.revision ?? 0
      group.push({ ...terms, path, changeId, revision, deliveredAt: revision, value, group, base })
      if (value === null) values.delete(path)
      else values.set(path, value)
    }
    writes.unshift(...group)
  }
  async function list(...change: Parameters<typeof write>): Promise<void> {
    write(...change)
    void shop.unit.update({ values: new Values(change[0], values), recent: [] })
    await shop.clock.pass(0)
  }
  await list(10, { '/a': 'old', '/b': 'old' })
  const endAt = (revision: number, endsAt: number): void => {
    for (const one of writes) if (one.revision === revision) Object.assign(one, { endsAt })
  }
  return { ...shop, write, list, endAt, both: () => ['/a', '/b'].map(shop.valueAt) }
}

async function listingReplica(options: Partial<ReplicaLoopOptions> = {}) {
  const shop = await newReplica(options)
  await shop.start(false)
  return shop
}

await t.test('a new replica starts although its first look-ups get no answer', async (t) => {
  for (const [downMs, expected] of [
    [2_500, 'old'],
    [9_000, undefined],
  ] as const) {
    const shop = await newReplica()
    await shop.list(20, { '/a': 'bad' })
    shop.world.isDown = true
    const first = shop.start(false).then(() => shop.valueAt('/a'))
    await shop.clock.pass(downMs)
    shop.world.isDown = false
    await shop.clock.pass(startLookUps.pauseMs)
    t.equal(await first, expected, `after ${downMs} ms without a node`)
  }
})

await t.test('behind an edge, its replicas point a new one to a refused deletion', async (t) => {
  for (const [held, expected] of [
    [[20], ['new', 'old']],
    [[], [undefined, undefined]],
  ] as const) {
    const shop = await newReplica({}, held)
    shop.world.check = (values) =>
      Promise.resolve(values.get('/b') ? null : refusalBy(new Error('no'), values, '/'))
    shop.write(20, { '/b': null })
    await shop.list(30, { '/a': 'new' })
    await shop.start(false)
    t.same(shop.both(), expected)
  }
})

await t.test(
  'a rollback that cannot be written is tried again, and not reported before',
  async (t) => {
    const shop = await listingReplica()
    await shop.list(20, { '/a': 'harmful' })
    Object.assign(shop.world, { rejects: 'old', isBlamed: false })
    await shop.list(30, { '/a': 'old' }, 20)
    t.same(shop.said(), [20, 'refused', 30])
    shop.world.rejects = ''
    await shop.clock.pass(retryMs.min)
    t.same([shop.used, shop.said()], [['old', 'harmful', 'old', 'old'], [30]])
  },
)

await t.test('without the history, it takes no part of a change that it holds back', async (t) => {
  const shop = await listingReplica()
  await shop.list(20, { '/a': 'new', '/b': 'bad' })
  await shop.list(30, { '/b': 'bad' })
  await shop.loseCluster()
  t.same(shop.both(), ['old', 'old'])
  await shop.list(40, { '/c': 'new' })
  t.same([shop.both(), shop.valueAt('/c')], [['old', 'old'], 'new'])
})

await t.test('a check that breaks lets in no new values', async (t) => {
  const shop = await listingReplica()
  const fault = refusalBy(new Error('no'), new Values(), '/')
  shop.world.check = () => Promise.resolve(fault)
  await shop.list(20, { '/a': 'first' })
  await shop.list(30, { '/a': 'second' })
  shop.world.check = () => Promise.resolve({ ...fault, kind: 'broken check' })
  await shop.list(40, { '/b': 'new' })
  t.same(shop.both(), ['old', 'old'])
})

await t.test('after a rejection, a later change still waits for its turn', async (t) => {
  const shop = await listingReplica({
    askTurn: ({ revision }) =>
      Promise.resolve({ state: revision === 20 ? 'go' : 'stopped', askAgainMs: 1000 }),
  })
  await shop.list(20, { '/a': 'rejected' })
  await shop.list(30, { '/b': 'harmful' })
  await shop.clock.pass(4 * retryMs.min)
  t.same(
    [shop.both(), shop.said()],
    [
      ['old', 'old'],
      [10, 'refused', 20],
    ],
  )
})

await t.test(
  'a listing hides no rollback from what it may go back to, however slow its check',
  async (t) => {
    const shop = await listingReplica()
    await shop.list(20, { '/a': 'harmful' })
    const { signal } = new AbortController()
    shop.world.check = () => shop.clock.pause(lookUpMsMax + 1, signal).then(() => null)
    shop.write(30, { '/a': 'old' }, 20)
    await shop.list(40, { '/a': 'new' })
    await shop.clock.pass(4 * lookUpMsMax)
    t.same([shop.valueAt('/a'), shop.unit.record.good?.values.get('/a')?.value], ['new', 'old'])
  },
)

await t.test(
  'a program that is down after a rejection is reported with the rejected change',
  async (t) => {
    const shop = await listingReplica()
    await shop.list(20, { '/a': 'rejected' })
    shop.unit.runsWith(10, { kind: 'failing', revision: 10, why: 'it is down' })
    await shop.clock.pass(0)
    t.same(shop.said(), [10, 'failing', 20])
  },
)

await t.test('each change that is held back has its own reason', async (t) => {
  const shop = await listingReplica()
  shop.world.check = (values) => {
    const [path] = values.plain().find(([, value]) => value === 'bad') ?? []
    return Promise.resolve(path === undefined ? null : refusalBy(new Error(path), values, '/'))
  }
  await shop.list(20, { '/a': 'bad' })
  await shop.list(30, { '/b': 'bad' })
  t.same(shop.unit.problem, { kind: 'refused', revision: 30, why: '/b' })
})

await t.test('one rejected change among many is found by one attempt for each', async (t) => {
  const shop = await listingReplica()
  shop.write(20, { '/a': 'rejected' })
  const later = [30, 40, 50, 60, 70, 80]
  for (const revision of later.slice(0, -1)) shop.write(revision, { [`/n${revision}`]: 'new' })
  await shop.list(80, { '/n80': 'new' })
  t.same(new Set(later.map((revision) => shop.valueAt(`/n${revision}`))), new Set(['new']))
  t.equal(shop.used.filter((value) => value === 'rejected').length, 7)
  const blamed = shop.reports.flatMap(({ problem }) => problem?.revision ?? [])
  t.same(new Set(blamed), new Set([20]), 'and no other is blamed meanwhile')
})

for (const how of ['on time', 'early'] as const) {
  await t.test(
    `a temporary value ends ${how} although a stopped change has overwritten it`,
    async (t) => {
      const shop = await listingReplica({
        askTurn: ({ revision }) =>
          Promise.resolve({
            state: revision === 20 ? 'go' : 'stopped',
            passes: unwrittenEnd,
            askAgainMs: 1000,
          }),
      })
      await shop.list(20, { '/a': 'temporary' })
      shop.endAt(20, shop.clock.now() + (how === 'early' ? 3_600_000 : 60_000))
      await shop.list(30, { '/a': 'harmful' })
      await shop.clock.pass(59_000)
      t.same(shop.used, ['old', 'temporary'])
      if (how === 'early') shop.endAt(20, 0)
      await shop.clock.pass(2 * retryMs.standIn)
      t.same(shop.used, ['old', 'temporary', 'old'])
    },
  )
}

await t.test('a jump of the clock does not move the end of a temporary stand-in', async (t) => {
  for (const jumpMs of [500_000, -500_000]) {
    const shop = await listingReplica()
    await shop.list(20, { '/a': 'temporary' })
    shop.endAt(20, shop.clock.now() + 100_000)
    await shop.list(30, { '/a': 'bad' })
    shop.clock.jumpMs = jumpMs
    await shop.clock.pass(99_000)
    t.equal(shop.valueAt('/a'), 'temporary')
    await shop.clock.pass(2_000)
    t.equal(shop.valueAt('/a'), 'old')
  }
})
