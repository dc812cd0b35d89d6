import { readdir, rm, writeFile } from 'node:fs/promises'
import { uptime } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { bootId, readClockAnchor, writeClockAnchor } from '../../../src/server/storage/index.js'
import { createEmpty, openAt } from './data-directories.js'

const anchor = { uptimeMs: 1000, timeMs: 1_900_000_000_000 }

await t.test(
  'the next process of the same boot knows it, after another boot nobody does',
  async (t) => {
    const directory = t.testdir()
    t.equal(await readClockAnchor(directory, 'one'), null)
    await writeClockAnchor(directory, 'one', { ...anchor, timeMs: 1 })
    await writeClockAnchor(directory, 'one', anchor)
    t.same(await readClockAnchor(directory, 'one'), anchor)
    t.equal(await readClockAnchor(directory, 'another'), null)
    t.same(await readdir(directory), ['clock.json'])
  },
)

await t.test('what says nothing is as good as nothing', async (t) => {
  const directory = t.testdir()
  const later = { uptimeMs: uptime() * 1000 + 60_000, timeMs: anchor.timeMs }
  for (const text of [
    '',
    '{"boot":"one","uptimeMs":1000,',
    'null',
    '{"boot":"one"}',
    '{"boot":"one","uptimeMs":"1000","timeMs":1}',
    JSON.stringify({ boot: 'one', ...later }),
  ]) {
    await writeFile(join(directory, 'clock.json'), text)
    t.equal(await readClockAnchor(directory, 'one'), null, text)
  }
})

await t.test('a container with an uptime of its own has no boot to remember', async (t) => {
  const hour = 3_600_000
  t.equal(await bootId({ uptimeMs: 5_000, awakeMs: hour }), null)
  t.equal(await bootId({ uptimeMs: hour - 999, awakeMs: hour }), await bootId())
  t.equal(await bootId({ uptimeMs: 9 * hour, awakeMs: hour }), await bootId(), 'it has slept')
})

await t.test('a new data directory begins with it, and opens without', async (t) => {
  const directory = join(t.testdir(), 'data')
  const before = Date.now()
  await createEmpty(directory)
  const boot = await bootId()
  if (boot === null) {
    t.notOk((await readdir(directory)).includes('clock.json'))
    return
  }
  const first = await readClockAnchor(directory, boot)
  t.ok(first !== null && first.timeMs >= before && first.timeMs <= Date.now())
  await rm(join(directory, 'clock.json'))
  const stores = await openAt(directory)
  t.ok(stores.logStore, 'as those of older builds do')
  for (const store of [
    stores.logStore,
    stores.stateStore,
    stores.auditLog,
    stores.signedTrees,
    stores.snapshots,
  ]) {
    await store.close()
  }
})
