// @slow
/** What the nodes do and say when replicas fail with a change that they had run well, or for a second reason. */
import t from 'tap'
import { minute } from '../../../support/state-machine/harness.js'
import { hasChange } from './sim-fleet.js'
import { SimShop, type ShopScenario } from './sim-shop.js'
import { readStatus } from './sim-status.js'
import { fleetOf } from './simulate-pair.js'

async function open(habits: Partial<ShopScenario> = {}, cart = 0): Promise<SimShop> {
  const usual = {
    size: 3,
    names: 'last',
    symptom: 'is unwell',
    restartMs: 3000,
    hasEdge: false,
  } as const
  const shop = new SimShop({ ...fleetOf(1), ...usual, ...habits })
  await shop.open({ cart })
  return shop
}

/** Returns a change that all replicas have run well. */
async function ranWell(
  shop: SimShop,
  fields: Parameters<SimShop['write']>[2] = {},
): Promise<string> {
  const id = shop.write([`/prod/shop/at-${shop.cluster.harness.index}`], undefined, fields)
  await shop.pass(30_000)
  return id
}

const having = (shop: SimShop, id: string): number =>
  shop.replicas.filter(({ process }) => hasChange(process?.program.loading, id)).length

/** Lets the time pass, and returns the most replicas that ran without the change at once. */
async function mostWithout(shop: SimShop, id: string, ms: number): Promise<number> {
  let most = 0
  await shop.pass(ms, () => {
    const loaded = shop.replicas.filter(({ process }) => process?.program.loading !== undefined)
    most = Math.max(most, loaded.length - having(shop, id))
    return false
  })
  return most
}

const fleets: readonly Partial<ShopScenario>[] = [
  {},
  { size: 1 },
  { symptom: 'crashes', names: 'change', hasEdge: true },
  { symptom: 'crashes', size: 1 },
]
for (const habits of fleets) {
  await t.test(`late harm is undone once it is confirmed: ${JSON.stringify(habits)}`, async (t) => {
    const shop = await open(habits)
    const id = await ranWell(shop)
    await ranWell(shop)
    shop.failsNow = (load) => hasChange(load, id)
    await shop.pass(6 * minute, () => shop.undone.length > 0)
    await shop.pass(30_000)
    t.same(shop.undone, [id], 'the harmless change after it stays')
    t.equal(shop.serving, shop.replicas.length)
  })

  await t.test(
    `an outage moves nobody to a retired address: ${JSON.stringify(habits)}`,
    async (t) => {
      const shop = await open(habits)
      const id = await ranWell(shop)
      shop.failsNow = () => true
      t.equal(await mostWithout(shop, id, 100_000), 1)
      const { text, steps } = await readStatus(shop.cluster)
      t.match(text, 'tried the earlier values, and that did not help')
      t.equal(steps[0]?.kind, 'inspect')
      shop.failsNow = (load) => !hasChange(load, id)
      await shop.pass(30_000)
      t.same([shop.undone, shop.serving], [[], shop.replicas.length])
    },
  )

  await t.test(
    `a dependency that returns during the attempt proves nothing: ${JSON.stringify(habits)}`,
    async (t) => {
      const shop = await open(habits)
      const id = await ranWell(shop)
      const isTrying = (): boolean =>
        shop.replicas.some(
          ({ process }) => process?.program.loading && !hasChange(process.program.loading, id),
        )
      shop.failsNow = () => true
      await shop.pass(minute, isTrying)
      t.ok(isTrying())
      shop.failsNow = () => false
      await shop.pass(2 * minute)
      t.same([shop.undone, having(shop, id)], [[], shop.replicas.length])
    },
  )
}

// The order goes to the first offer by name. So it moves on while a replica that has offered sooner verifies it.
for (const laterMs of [1000, 2000, 3000]) {
  await t.test(
    `only one tries the earlier values if another offers ${laterMs} ms later`,
    async (t) => {
      const shop = await open({ size: 2, lookUpMs: 500 })
      const id = await ranWell(shop)
      const [later, sooner] = shop.replicas
      sooner!.isBroken = true
      await shop.pass(laterMs)
      later!.isBroken = true
      t.equal(await mostWithout(shop, id, 45_000), 1)
    },
  )
}

await t.test('a change is kept if a restart helps as much as the earlier values', async (t) => {
  const shop = await open()
  const id = await ranWell(shop)
  const stuckAt = shop.cluster.clock.wallMs()
  shop.failsNow = ({ readyMs }) => readyMs < stuckAt
  await shop.pass(2 * minute)
  t.same([shop.undone, having(shop, id), shop.serving], [[], 3, 2])
  t.match((await readStatus(shop.cluster)).text, 'Restart the replicas that still fail')
})

await t.test('older replicas have a change undone after a minute', async (t) => {
  const shop = await open({ isOlder: true })
  const id = await ranWell(shop)
  shop.failsNow = (load) => hasChange(load, id)
  t.equal(await mostWithout(shop, id, 55_000), 0)
  await shop.pass(10_000)
  t.same(shop.undone, [id])
})

await t.test('a shared value that later breaks one of two services is tested there', async (t) => {
  const shop = await open({ size: 2 }, 3)
  const id = await ranWell(shop)
  shop.failsNow = (load) => hasChange(load, id)
  await shop.pass(2 * minute, () => shop.undone.length > 0)
  t.same(shop.undone, [id])
})

const secret = {
  action: 'put',
  path: '/prod/shop/key',
  sealed: { ciphertext: 'AAAA', keyReference: 'vault' },
} as const
for (const [name, fields, words] of [
  [
    'a change without a rollback',
    { rollback: { plan: 'none' } },
    'The nodes will not roll it back',
  ],
  ['a secret', { set: {}, ops: [secret] }, 'Reports never roll that back'],
] as const) {
  await t.test(`${name} is neither tested nor said to be rolled back`, async (t) => {
    const shop = await open()
    const id = await ranWell(shop, fields)
    shop.failsNow = () => true
    t.equal(await mostWithout(shop, id, 90_000), 0)
    const { text, steps } = await readStatus(shop.cluster)
    t.match(text, words)
    t.notMatch(text, 'If the failures last')
    t.same([shop.undone, steps[0]?.kind], [[], 'inspect'])
  })
}

for (const habits of fleets) {
  await t.test(
    `the end of a freeze undoes nothing untested: ${JSON.stringify(habits)}`,
    async (t) => {
      const shop = await open(habits)
      await ranWell(shop)
      const freeze = { paths: ['/prod/**'], from: 0, until: 9e15, reason: 'x', stops: ['rollback'] }
      shop.cluster.activate('a'.repeat(32), { set: { '/sys/freezes/all': freeze } })
      shop.failsNow = () => true
      await shop.pass(3 * minute)
      const { text } = await readStatus(shop.cluster)
      t.match(text, 'a freeze or a later change blocks')
      t.notMatch(text, 'none can try')
      shop.cluster.activate('b'.repeat(32), { set: { '/sys/freezes/all': null } })
      await shop.pass(3 * minute)
      t.same(shop.undone, [])
    },
  )
}

await t.test('where the cause is unknown, every recent change is listed', async (t) => {
  const shop = await open()
  const ids = [await ranWell(shop), await ranWell(shop), await ranWell(shop)]
  shop.failsNow = () => true
  await shop.pass(10_000)
  const { text, steps } = await readStatus(shop.cluster)
  t.match(text, 'The cause is unknown')
  t.same(
    steps.map(({ target }) => target),
    ['shop', ...ids.toReversed()],
  )
})

await t.test('replicas that fail without a change are moved forward', async (t) => {
  const shop = await open()
  const id = shop.change('shop', '10m')
  await shop.pass(20_000)
  shop.cluster.harness.steer('pause', 'bob', id)
  shop.failsNow = (load) => !hasChange(load, id)
  await shop.pass(30_000)
  t.same(
    (await readStatus(shop.cluster)).steps.map(({ kind }) => kind),
    ['resume'],
  )
  t.equal(shop.serving, 1, 'a pause holds')
  shop.cluster.harness.steer('resume', 'bob', id)
  await shop.pass(minute, () => shop.serving === 3)
  t.equal(shop.serving, 3)
})

for (const habits of [{}, { symptom: 'crashes' }, { isOlder: true }] as const) {
  await t.test(
    `a bad change that comes during an outage does not spread: ${JSON.stringify(habits)}`,
    async (t) => {
      const shop = await open({ size: 4, ...habits }, 2)
      shop.failsNow = () => true
      await shop.pass(10_000)
      const id = shop.change('shop', '20s')
      const reached = new Set<unknown>()
      shop.isBad = (ids, one) =>
        ids.includes(id) && shop.replicas.includes(one) && reached.add(one).size > 0
      await shop.pass(minute)
      t.equal(shop.stageOf(id), 1, 'that the other service is healthy with it is not enough')
      shop.failsNow = () => false
      await shop.pass(4 * minute, () => shop.undone.length > 0)
      t.same([shop.undone, reached.size], [[id], 1])
    },
  )
}

await t.test('a rollback that helps crashed replicas is never offered for undoing', async (t) => {
  const shop = await open({ size: 5, symptom: 'crashes', startMs: 3000 })
  const id = await ranWell(shop)
  const crashing = new Set(shop.replicas.slice(2).map(({ process }) => process?.program.running))
  shop.failsNow = (load) => crashing.has(load)
  await shop.pass(1000)
  shop.cluster.rollBack(id)
  const kinds = new Set<string>()
  await shop.pass(minute, () => {
    for (const kind of shop.cluster.findingsAbout(id)) kinds.add(kind)
    return false
  })
  t.same([kinds.has('needed'), kinds.has('unhelped'), shop.serving], [false, false, 5])
})

for (const symptom of ['is unwell', 'crashes'] as const) {
  await t.test(
    `replicas that decline an attempt keep the rule of one minute: ${symptom}`,
    async (t) => {
      const shop = await open({ symptom, declining: 3 })
      const id = await ranWell(shop)
      shop.failsNow = (load) => hasChange(load, id)
      await shop.pass(80_000)
      t.same(shop.undone, [id])
    },
  )
}

await t.test('one replica that declines an attempt decides nothing', async (t) => {
  const shop = await open({ declining: 1 })
  const id = await ranWell(shop)
  shop.failsNow = () => true
  await shop.pass(80_000)
  t.same([shop.undone, shop.cluster.findingsAbout(id)[0]], [[], 'cleared'])
})

await t.test(
  'an attempt that is cut short shows nothing, and another replica makes it',
  async (t) => {
    const shop = await open({ startMs: 3000 })
    const id = await ranWell(shop)
    shop.failsNow = (load) => hasChange(load, id)
    await shop.pass(minute, () => shop.cluster.findingsAbout(id).includes('comparing'))
    shop.fleets.shop.remove(shop.replicas[0]!)
    await shop.pass(10_000)
    t.equal(shop.serving, 1)
    await shop.pass(minute)
    t.same(shop.undone, [id])
  },
)

await t.test(
  'another service that fails neither holds a cure, nor is told to wait for it',
  async (t) => {
    const shop = await open()
    shop.fleets.cache.add(0)
    await shop.pass(minute)
    const id = shop.change('shop', '10m')
    await shop.pass(20_000)
    shop.fleets.cache.replicas[0]!.isBroken = true
    shop.failsNow = (load) => !hasChange(load, id)
    await shop.pass(8000)
    const { steps, text } = await readStatus(shop.cluster)
    t.same(
      steps.flatMap(({ target, kind }) => (target === id ? kind : [])),
      ['follow'],
    )
    t.notMatch(text, 'To undo the change')
    await shop.pass(minute, () => shop.serving === 3)
    t.equal(shop.serving, 3)
  },
)

await t.test('the need of one service does not lift the hold that protects another', async (t) => {
  const shop = await open({}, 3)
  shop.fleets.cache.add(0)
  await shop.pass(minute)
  const id = shop.change('shop', '1m')
  await shop.pass(20_000)
  shop.fleets.cache.replicas[0]!.isBroken = true
  shop.failsNow = (load) => !hasChange(load, id)
  await shop.pass(90_000)
  // One failing replica has tried it. But the cache may call cart, for which it is no cure.
  t.equal(shop.serving, 2)
  shop.fleets.cache.replicas[0]!.isBroken = false
  await shop.pass(2 * minute, () => shop.serving === 3)
  t.equal(shop.serving, 3)
})

await t.test('a cure also ends a stage whose time has passed in a pause', async (t) => {
  const shop = await open()
  const id = shop.change('shop', '2m')
  await shop.pass(20_000)
  shop.cluster.harness.steer('pause', 'bob', id)
  await shop.pass(2 * minute)
  shop.fleets.shop.restart(
    shop.replicas.find((one) => shop.runs(one, id))!,
    0,
  )
  await shop.pass(10_000)
  shop.failsNow = (load) => !hasChange(load, id)
  shop.cluster.harness.steer('resume', 'bob', id)
  await shop.pass(45_000)
  t.equal(shop.serving, 3)
})

for (const [bake, failsAfterMs] of [
  [undefined, 2000],
  ['10m', 0],
  ['10m', 2000],
] as const) {
  await t.test(
    `a change that takes down the last healthy replica is undone: ${bake ?? 'no'} stage, after ${failsAfterMs} ms`,
    async (t) => {
      const shop = await open({ seed: 3, failsAfterMs })
      const move = shop.change('shop', '10m')
      await shop.pass(20_000)
      shop.cluster.harness.steer('pause', 'bob', move)
      shop.failsNow = (load) => !hasChange(load, move)
      await shop.pass(15_000)
      t.notOk(shop.runs(shop.replicas[0]!, move), 'the first by name could show nothing')
      const bad = shop.change('shop', bake)
      shop.isBad = (ids) => ids.includes(bad)
      await shop.pass(3 * minute, () => shop.undone.length > 0)
      await shop.pass(15_000)
      t.same([shop.undone, shop.serving], [[bad], 1])
    },
  )
}
