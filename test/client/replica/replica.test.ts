/** Which values a replica runs with, what it stores and what it reports. */
import { setImmediate as nextIteration } from 'node:timers/promises'
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { textsIn } from '../../../src/domain/formats/settings/deliver.js'
import {
  trimForCache,
  withoutSecrets,
  type StoredRecord,
} from '../../../src/client/replica/index.js'
import { probationMs, retryMs, retryRevertedMs } from '../../../src/client/replica/limits.js'
import { afterMs, good, testReplica } from './test-replica.js'

await t.test('a refusal lasts until the rollback, and holds only the bad change', async (t) => {
  const shop = testReplica(good)
  await shop.start()
  await shop.change(3, '/a', 'bad')
  t.same(shop.said(), [2, 'refused', 3])
  await shop.change(4, '/b', 'harmless')
  t.same([shop.said(), shop.valueAt('/b')], [[2, 'refused', 3], 'harmless'])
  t.same(shop.reports.at(-1)?.ahead, [4])
  await shop.change(5, '/a', 'good')
  t.same([shop.said(), shop.valueAt('/b')], [[5], 'harmless'])
})

await t.test('a unit without values waits, and refuses only what it was given', async (t) => {
  const shop = testReplica(undefined, { everyMs: 2_000 })
  const rollBack = async (revision: number) => {
    shop.receiveRollback(revision, '/a')
    await shop.confirm()
    await nextIteration()
  }
  shop.world.needsValues = true
  shop.world.health = () => Promise.reject(new Error('nothing runs'))
  await shop.start()
  await shop.clock.pass(5_000)
  t.same(shop.said(), [0])
  await shop.change(3, '/a', 'bad')
  t.same(shop.said(), [0, 'refused', 3])
  await rollBack(4)
  t.same([shop.said(), shop.used], [[0], []])
  t.equal(shop.reports.at(-1)?.isWaiting, true)
  await shop.change(5, '/a', 'good')
  t.same(shop.said(), [5])
  t.equal(shop.reports.at(-1)?.isWaiting, undefined)
  await rollBack(6)
  t.match(shop.reports.at(-1)?.problem?.why, 'still runs with values that were rolled back')
})

await t.test('of several missed changes, the bad one is blamed', async (t) => {
  const shop = testReplica(good)
  shop.receive(3, '/b', 'harmless')
  shop.receive(4, '/a', 'bad')
  shop.receive(5, '/c', 'harmless')
  await shop.start()
  t.same([shop.said(), shop.used], [[3, 'refused', 4], ['good']])
})

await t.test('a change is applied when the program has started with it', async (t) => {
  const shop = testReplica(good)
  await shop.start()
  let done = (): void => undefined
  shop.world.started = new Promise((resolve) => (done = resolve))
  await shop.change(3, '/a', 'new')
  t.same(shop.said(), [2])
  done()
  await nextIteration()
  t.same(shop.said(), [3])
  await shop.reporter.stop({ hasLeft: true })
  t.equal(shop.reports.at(-1)?.presence, 'left')
})

await t.test('each start reports a new run before the service gets values', async (t) => {
  const runs = new Set<unknown>()
  for (const shop of [testReplica(good), testReplica(good)]) {
    shop.reporter.start()
    await shop.reporter.announced()
    t.same([shop.said(), shop.used], [[2], []])
    runs.add(shop.reports[0]?.run)
  }
  t.equal(runs.size, 2)
})

await t.test('a health check that hangs fails, from the revision at which it began', async (t) => {
  const shop = testReplica(good, { everyMs: 2_000 })
  await shop.start()
  shop.world.health = () => new Promise(() => undefined)
  await shop.clock.pass(4_000)
  t.match(shop.reports.at(-1)?.problem?.why, 'took longer than 2000 ms')
  await shop.change(3, '/a', 'new')
  await shop.clock.pass(4_000)
  t.same(shop.said(), [3, 'failing', 2])
  shop.world.health = () => undefined
  await shop.clock.pass(4_000)
  t.same(shop.said(), [3])
})

await t.test('refused reports are one problem, and values go on', async (t) => {
  const shop = testReplica(good, { everyMs: 2_000 })
  shop.world.refusal = new CountersignError('MALFORMED_REQUEST', 'too old')
  await shop.start()
  await shop.change(3, '/a', 'new')
  await shop.clock.pass(10_000)
  t.same([shop.problems, shop.valueAt('/a')], [['MALFORMED_REQUEST'], 'new'])
})

await t.test('a change that cuts the unit off is undone, and tried only once more', async (t) => {
  const shop = testReplica(good)
  await shop.start()
  await shop.change(3, '/a', 'cut')
  await shop.clock.pass(2 * afterMs)
  t.same([shop.said(), shop.problems], [[2, 'reverted', 3], ['VALUES_REVERTED']])
  t.equal(shop.reports.at(-1)?.problem?.forMs, 1000 + afterMs, 'it began with the change')
  await shop.confirm()
  t.same(shop.used, ['good', 'cut', 'good'])
  for (let round = 0; round < 3; round++) {
    await shop.clock.pass(retryRevertedMs)
    await shop.confirm()
  }
  t.same(shop.used, ['good', 'cut', 'good', 'cut', 'good'])
  await shop.change(4, '/a', 'fixed')
  t.same([shop.said(), shop.valueAt('/a')], [[4], 'fixed'])
})

await t.test('if the cluster was only down, the change is taken again unblamed', async (t) => {
  const shop = testReplica(good)
  await shop.start()
  await shop.change(3, '/a', 'new')
  shop.world.isDown = true
  await shop.clock.pass(3 * afterMs)
  t.equal(shop.valueAt('/a'), 'good')
  shop.world.isDown = false
  await shop.confirm()
  await shop.clock.pass(2 * afterMs)
  t.same([shop.said(), shop.valueAt('/a')], [[3], 'new'])
  t.notOk(shop.reports.some(({ problem }) => problem !== undefined))
  shop.world.isDown = true
  await shop.clock.pass(3 * afterMs)
  t.equal(shop.valueAt('/a'), 'new', 'a later outage undoes nothing')
})

await t.test('it goes back, and stays there, across restarts', async (t) => {
  const first = testReplica(good)
  await first.start()
  await first.change(3, '/a', 'cut')
  const second = testReplica(first.kept())
  await second.start(false)
  t.same([new Set(second.used), second.said()], [new Set(['good']), [2, 'reverted', 3]])
  const third = testReplica(second.kept())
  third.receive(3, '/a', 'cut')
  await third.start()
  t.same([third.used, third.said()], [['good'], [2, 'reverted', 3]])
})

await t.test('it does not take a change again while the cluster is still down', async (t) => {
  const shop = testReplica(good)
  await shop.start()
  await shop.change(3, '/a', 'new')
  const restarted = testReplica(shop.kept())
  await shop.loseCluster()
  await shop.unit.wake()
  t.same(shop.used, ['good', 'new', 'good'])

  await Promise.all([restarted.start(false), restarted.loseCluster()])
  t.same(new Set(restarted.used), new Set(['good']))
})

await t.test('two unconfirmed changes are undone together, and the later is blamed', async (t) => {
  const shop = testReplica(good)
  await shop.start()
  await shop.change(3, '/b', 'harmless')
  await shop.change(4, '/a', 'cut')
  await shop.clock.pass(2 * afterMs)
  t.same(
    [shop.said(), shop.valueAt('/a'), shop.valueAt('/b')],
    [[2, 'reverted', 4], 'good', undefined],
  )
  shop.receiveRollback(5, '/a', 'good')
  await shop.confirm()
  await nextIteration()
  t.same([shop.said(), shop.valueAt('/b')], [[5], 'harmless'])
  await shop.loseCluster()
  t.equal(shop.valueAt('/b'), undefined, 'the earlier one was unconfirmed again')
})

await t.test('it does not go back from a rollback, also after a restart', async (t) => {
  const shop = testReplica(good)
  await shop.start()
  await shop.change(3, '/a', 'harmful')
  await shop.clock.pass(2 * afterMs)
  shop.receiveRollback(4, '/a', 'good')
  await shop.confirm()
  const restarted = testReplica(shop.kept())
  await shop.loseCluster()
  t.same([shop.used, shop.problems], [['good', 'harmful', 'good'], []])
  await restarted.start(false)
  t.same(restarted.used, ['good'])
})

await t.test('from a change after a rollback it goes back to the restored value', async (t) => {
  for (const isTakenAlone of [true, false]) {
    const shop = testReplica({ revision: 3, values: [['/a', { value: 'harmful', revision: 3 }]] })
    await shop.start()
    shop.receiveRollback(4, '/a', 'good')
    if (isTakenAlone) await shop.confirm()
    await shop.change(5, '/a', 'cut')
    await shop.clock.pass(2 * afterMs)
    t.same([shop.valueAt('/a'), shop.unit.problem?.revision], ['good', 5])
  }
})

await t.test('a rollback ends the trials of its own paths only', async (t) => {
  const shop = testReplica({ revision: 3, values: [['/a', { value: 'harmful', revision: 3 }]] })
  await shop.start()
  await shop.change(4, '/a', 'worse')
  await shop.change(5, '/b', 'new')
  shop.receiveRollback(6, '/a', 'harmful')
  shop.receiveRollback(7, '/a', 'good')
  await shop.confirm()
  await shop.loseCluster()
  t.same([shop.valueAt('/a'), shop.valueAt('/b')], ['good', undefined])
})

await t.test('a unit that has gone back still reports that it is down', async (t) => {
  const shop = testReplica(good, { everyMs: 2_000 })
  await shop.start()
  await shop.change(3, '/a', 'cut')
  await shop.clock.pass(2 * afterMs)
  shop.world.health = () => Promise.reject(new Error('down'))
  await shop.clock.pass(4_000)
  t.same(shop.said(), [2, 'failing', 3])
})

await t.test('a later change passes one that has cut the unit off', async (t) => {
  const shop = testReplica(good)
  await shop.start()
  await shop.change(3, '/a', 'cut')
  await shop.clock.pass(2 * afterMs)
  await shop.change(4, '/b', 'new')
  t.same([shop.said(), shop.valueAt('/a'), shop.valueAt('/b')], [[2, 'reverted', 3], 'good', 'new'])
})

await t.test('a later change passes a rejected one, which is tried again afterwards', async (t) => {
  const shop = testReplica(good)
  await shop.start()
  await shop.change(3, '/a', 'rejected')
  await shop.change(4, '/b', 'new')
  t.same([shop.used, shop.valueAt('/b')], [['good', 'rejected', 'good'], 'new'])
  await shop.clock.pass(retryMs.min)
  t.same(
    [shop.said(), shop.problems],
    [
      [2, 'refused', 3],
      ['RELOAD_FAILED', 'RELOAD_FAILED'],
    ],
  )
  shop.world.rejects = ''
  await shop.clock.pass(2 * retryMs.min)
  t.same([shop.said(), shop.valueAt('/a')], [[4], 'rejected'])
})

for (const [name, healthyMs, marks, cached] of [
  ['an early failure brings the earlier values back into the cache', probationMs, {}, 'good'],
  ['a late failure does not', probationMs + 1, {}, 'new'],
  ['nor one after the earlier values were rolled back', 0, { isRollback: true }, 'new'],
] as const) {
  await t.test(name, async (t) => {
    const shop = testReplica(good)
    await shop.start()
    await shop.change(3, '/a', 'new', marks)
    await shop.clock.pass(healthyMs)
    shop.unit.noteHealth(3, false)
    t.equal(trimForCache(shop.unit.record).running?.values.get('/a')?.value, cached)
  })
}

for (const [name, atMs, value, gets, warns] of [
  ['a start without the cluster keeps a temporary value', Infinity, 'old', 'good', false],
  ['but not after its end', 0, 'old', 'old', false],
  ['unless nothing else will do, and then it warns', 0, 'bad', 'good', true],
] as const) {
  await t.test(name, async (t) => {
    const ends: StoredRecord['ends'] = [
      { path: '/a', revision: 2, atMs, earlier: { value, revision: 1 } },
    ]
    const shop = testReplica({ ...good, ends })
    await shop.start(false)
    t.same([shop.used, shop.problems.join().includes('have ended')], [[gets], warns])
  })
}

await t.test('a listing neither ends a trial nor spares a suspect its next one', async (t) => {
  const first = testReplica(good)
  await first.start()
  await first.change(3, '/a', 'cut')
  const second = testReplica(first.kept())
  second.receiveListing(3, '/a', 'cut')
  await second.start(false)
  const third = testReplica(second.kept())
  third.receiveListing(3, '/a', 'cut')
  await third.start()
  await third.clock.pass(retryRevertedMs)
  await third.confirm()
  await third.clock.pass(2 * afterMs)
  t.same(third.used, ['good', 'cut', 'good'])
})

await t.test('a reason has no secret, no long part of one, and no encoding of one', (t) => {
  const secret = 'p@ss w0rd/xyzzy'
  for (const quoted of [secret, secret.slice(2, 10), encodeURIComponent(secret), btoa(secret)]) {
    t.equal(withoutSecrets(`bad: "${quoted}"`, [secret, '']), 'bad: "(secret)"')
  }
  t.end()
})

await t.test('a reason has none of the texts inside a list or mapping', async (t) => {
  const opened = { logins: [{ password: 'tr0ub4dor' }, 'xyzzy-42'], spare: null }
  t.equal(
    withoutSecrets('bad password tr0ub4dor or xyzzy-42', textsIn(opened)),
    'bad password (secret) or (secret)',
  )
})
