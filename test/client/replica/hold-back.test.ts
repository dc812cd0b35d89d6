// @slow
/** A change that cannot be delivered is left out, in the same way by a running replica and by a new one. */
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { generateIdentity } from '../../../src/client/api/index.js'
import type { ConfigValues } from '../../../src/client/library/index.js'
import { shopCluster, until, valuesOf, type Writes } from './replicas.js'

const first = { HOST: 'a', POOL: 1 }

/** Each story follows `first`. A number rolls back the step at that place. */
const stories: readonly (readonly [
  name: string,
  steps: readonly (Writes | number)[],
  gets: Writes,
])[] = [
  ['a later change arrives', [{ PROXY: null }, { POOL: 2 }], { HOST: 'a', POOL: 2 }],
  [
    'a fix counts although it clashes with a change that is held',
    [
      { HOST: 'b', N: null },
      { X: null, A_B: 1 },
      { 'A/B': 2, N: 3 },
    ],
    { HOST: 'b', POOL: 1, 'A/B': 2, N: 3 },
  ],
  ['a later rollback arrives', [{ POOL: 9 }, { '2FA': 'x' }, 0], first],
  ['the whole change waits', [{ HOST: 'b', POOL: null }], first],
  ['so does its deletion', [{ HOST: undefined, '1HOST': 'a' }], first],
  [
    'a later deletion stands',
    [{ HOST: undefined, PATH: '/' }, { HOST: 'b' }, { HOST: undefined }],
    { POOL: 1 },
  ],
  ['a fix brings the rest', [{ HOST: 'b', POOL: null }, { POOL: 2 }], { HOST: 'b', POOL: 2 }],
  [
    'the rollback of a fix holds it again',
    [{ HOST: 'b', POOL: null }, { POOL: 2, N: 1 }, 1],
    first,
  ],
  ['a rollback brings no half of it', [{ HOST: 'b', POOL: null }, { HOST: 'c' }, 1], first],
  ['a rolled-back value does not return', [{ POOL: 9 }, 0, { POOL: null }], first],
  [
    'two bad values follow each other',
    [{ POOL: 2 }, { POOL: null }, { POOL: 'a\0' }],
    { HOST: 'a', POOL: 2 },
  ],
  [
    'the newer of two names gives way',
    [{ A_B: 1 }, { 'A/B': 2 }, { A_B: 3 }],
    { ...first, A_B: 3 },
  ],
  ['a value stays beside a newer folder', [{ 'POOL/max': 5 }, { POOL: 2 }, 1], first],
  [
    'all first values are replaced',
    [{ PROXY: null }, { HOST: 'b', POOL: 2 }],
    { HOST: 'b', POOL: 2 },
  ],
  [
    'another service stays out',
    [{ '/prod/web/A': 1 }, { '/prod/web/A': undefined, POOL: null }],
    first,
  ],
]

for (const [name, steps, gets] of stories) {
  await t.test(name, async (t) => {
    const cluster = await shopCluster(t)
    cluster.write(first)
    const running = await cluster.start()
    const ids: string[] = []
    for (const [at, step] of steps.entries()) {
      if (typeof step === 'number') cluster.rollBack(ids[step] ?? '')
      else ids[at] = cluster.write(step)
      t.strictSame(valuesOf(await cluster.start()), await cluster.valuesAfterAll(running))
    }
    t.strictSame(valuesOf(running), gets)
  })
}

await t.test('the unit names the change once, and has a problem until it is gone', async (t) => {
  const cluster = await shopCluster(t)
  cluster.write(first)
  const replica = await cluster.start()
  const problems: CountersignError[] = []
  replica.config.on('problem', (error) => problems.push(error))
  const changeId = cluster.write({ PROXY: null })
  await cluster.valuesAfterAll(replica)
  t.strictSame(
    problems.map(({ code, details }) => [code, details['changeId']]),
    [['VALUES_REFUSED', changeId]],
  )
  t.match(replica.config.status.problem, { kind: 'refused', why: /PROXY/ })
  cluster.rollBack(changeId)
  await cluster.valuesAfterAll(replica)
  t.equal(replica.config.status.problem, undefined)
})

await t.test('a service does not start on what is left without its first values', async (t) => {
  const cluster = await shopCluster(t)
  cluster.write({ ...first, NODE_OPTIONS: '-v' })
  cluster.write({ POOL: 2 })
  await t.rejects(cluster.start(), { code: 'VALUES_REFUSED', message: /--allow NODE_OPTIONS/ })
})

await t.test('a change over a value without a receipt is not taken for the first', async (t) => {
  const cluster = await shopCluster(t)
  const hidden = cluster.write(first)
  cluster.write({ POOL: null })
  cluster.write({ HOST: undefined })
  const receipt = cluster.node.receipt.bind(cluster.node)
  cluster.node.receipt = (id, how) =>
    id === hidden
      ? Promise.reject(new CountersignError('UNKNOWN_CHANGE', 'Hidden.'))
      : receipt(id, how)
  await t.rejects(cluster.start(), { code: 'VALUES_REFUSED', message: /POOL/ }, 'no value is left')
  cluster.write({ URL: 'b' })
  t.strictSame(valuesOf(await cluster.start()), { URL: 'b' })
})

await t.test('a foreign or binary secret is held back, and a wrong identity fails', async (t) => {
  const cluster = await shopCluster(t)
  const { identity, seal } = await cluster.register('shop')
  const billing = await cluster.register('billing')
  cluster.write(first)
  await seal('TOKEN', 'quince')
  await billing.seal('CARD', 'pear')
  await seal('TOKEN', Uint8Array.of(0xff, 0xfe))
  const cacheDir = t.testdir()
  const { config } = await cluster.start({ identity, cacheDir })
  t.strictSame([...config.list().keys()].sort(), ['HOST', 'POOL', 'TOKEN'])
  t.equal(await config.secret('TOKEN'), 'quince')
  await config.close()
  const { secret: wrong } = await generateIdentity()
  for (const options of [{}, { identity: wrong }, { identity: wrong, cacheDir }]) {
    await t.rejects(cluster.start(options), { code: 'VALUES_REFUSED' })
  }
})

await t.test('a unit that gets no receipt keeps its values, and tries again', async (t) => {
  const cluster = await shopCluster(t)
  const firstId = cluster.write(first)
  const replica = await cluster.start()
  const receipt = cluster.node.receipt.bind(cluster.node)
  cluster.node.receipt = (id, how) =>
    id === firstId
      ? Promise.reject(new CountersignError('NOT_CERTIFIED', 'Later.'))
      : receipt(id, how)
  cluster.write({ HOST: 'b', POOL: null })
  await until(() => replica.config.status.problem !== undefined)
  t.strictSame(valuesOf(replica), first)
  cluster.node.receipt = receipt
  t.strictSame(await cluster.valuesAfterAll(replica), first)
})

await t.test('an earlier value is believed only by its own receipt', async (t) => {
  const cluster = await shopCluster(t)
  const older = cluster.write(first)
  const newer = cluster.write({ POOL: 2 })
  const running = await cluster.start()
  const receipt = cluster.node.receipt.bind(cluster.node)
  cluster.node.receipt = (id, how) => receipt(id === newer ? older : id, how)
  cluster.write({ POOL: null })
  const replica = await cluster.start()
  t.strictSame(valuesOf(replica), { HOST: 'a' })
  t.match(await new Promise((resolve) => replica.config.on('problem', resolve)), {
    message: /No earlier value of .*POOL/,
  })
  t.strictSame(await cluster.valuesAfterAll(running), { HOST: 'a', POOL: 2 })
})

await t.test('an extended change ends although the value beneath it is held back', async (t) => {
  const cluster = await shopCluster(t, 16)
  cluster.write(first)
  const running = await cluster.start()
  cluster.write({ POOL: null })
  for (const lasts of ['1h', '2h']) cluster.write({ POOL: 9 }, { lasts })
  t.has(await cluster.valuesAfterAll(running), { POOL: 9 })
  cluster.passTime(3 * 3_600_000)
  t.strictSame(
    [await cluster.valuesAfterAll(running), valuesOf(await cluster.start())],
    [first, first],
  )
})

await t.test('a temporary value stands in for a held one until its end', async (t) => {
  const cluster = await shopCluster(t, 16)
  cluster.write(first)
  const running = await cluster.start()
  const both = async () => [await cluster.valuesAfterAll(running), valuesOf(await cluster.start())]
  cluster.write({ POOL: 9 }, { lasts: '1h' })
  cluster.write({ POOL: 2, PROXY: null })
  t.has(await both(), [{ POOL: 9 }, { POOL: 9 }])
  cluster.passTime(2 * 3_600_000)
  t.strictSame(await both(), [first, first])
})

await t.test('what `validate` refuses without naming a value is held back too', async (t) => {
  const cluster = await shopCluster(t)
  const validate = (candidate: ConfigValues): void => {
    if (!candidate.list().has('HOST') || candidate.get('POOL', 0) < 0) throw new Error('no')
  }
  cluster.write(first)
  const running = await cluster.start({ validate })
  for (const writes of [{ POOL: -1 }, { A: 1 }, { HOST: undefined }, { POOL: -2, B: 1 }, { A: 2 }])
    cluster.write(writes)
  cluster.rollBack(cluster.write({ POOL: 3 }))
  t.strictSame(await cluster.valuesAfterAll(running), { ...first, A: 2 })
  t.strictSame(valuesOf(await cluster.start({ validate })), { ...first, A: 2 })
})
