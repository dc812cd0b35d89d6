import { cp, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { systemDisk, type Disk } from '../../../src/server/storage/disk.js'
import {
  changeListKey,
  endOfStepsKey,
  stepKey,
  stepsAfter,
} from '../../../src/server/storage/keys.js'
import { openLevelStateStore } from '../../../src/server/storage/level-state-store.js'
import {
  powerCutDisk,
  powerCutStateStore,
} from '../../../cluster/testing/harness/power-cut-disk.js'
import type { StateStore } from '../../../src/server/storage/index.js'
import { MemoryStateDisk } from '../../support/memory-stores.js'
import { caseFails } from './failing-run.js'
import { stateStoreCases, type StateDisk } from './state-store-contract.js'

const pointAt = (index: number) => ({ index, term: 1, digest: 'ab'.repeat(32) })

function memoryDisk(): StateDisk {
  const disk = new MemoryStateDisk()
  return { open: () => Promise.resolve(disk.open()) }
}

await t.test('memory state store', async (t) => {
  for (const [name, run] of stateStoreCases) await t.test(name, (t) => run(t, memoryDisk()))
})

await t.test('LevelDB state store', async (t) => {
  const folder = t.testdir()
  for (const [at, [name, run]] of stateStoreCases.entries()) {
    const file = join(folder, String(at))
    await t.test(name, (t) => run(t, { open: () => openLevelStateStore(file) }))
  }
})

await t.test('the changed records are read as they were, while writes go on', async (t) => {
  const store = await openLevelStateStore(join(t.testdir(), 'state'))
  // More than are read at once.
  const keys = Array.from({ length: 300 }, (_, n) => `key ${1000 + n}`)
  const earlier = keys.map((key) => ({ key, value: Buffer.from(key), replaced: undefined }))
  const later = [
    { key: 'key 1001', value: Buffer.from('later') },
    { key: 'key 1200', value: Buffer.from('later') },
    { key: 'key 1201', value: null },
  ]
  await store.write([], pointAt(1))
  await store.write(earlier, pointAt(2))
  const read = []
  for await (const write of store.readChanged(1)) {
    if (read.push(write) === 1) await store.write(later, pointAt(3))
  }
  t.same(read, earlier)
  await store.close()
})

await t.test('a scan of the steps ends before the deleted lists of changes', async (t) => {
  const file = join(t.testdir(), 'state')
  const store = await openLevelStateStore(file)
  for (const index of [1, 2, 3]) await store.write([], pointAt(index))
  await store.settle(3)
  await store.close()
  const db = await systemDisk.openLevel(file, { createIfMissing: false })
  const between = { gte: stepsAfter(3).lt, lt: changeListKey(0) }
  t.equal((await db.keys(between).all()).length, 1, 'a live key stops the iterator of LevelDB')
  await db.close()
})

await t.test('settling scans only what was written since the last time', async (t) => {
  const file = join(t.testdir(), 'state')
  const lowerBounds: (Buffer | undefined)[] = []
  const openLevel: Disk['openLevel'] = async (path, options) => {
    const db = await systemDisk.openLevel(path, options)
    const iterator = db.iterator.bind(db)
    db.iterator = ((range: { readonly gt?: Buffer }) => {
      lowerBounds.push(range.gt)
      return iterator(range)
    }) as never
    return db
  }
  const store = await openLevelStateStore(file, { ...systemDisk, openLevel })
  for (const index of [1, 2, 3, 4, 5, 6]) await store.write([], pointAt(index))
  await store.settle(3)
  lowerBounds.length = 0
  await store.settle(5)
  t.same(lowerBounds, [stepKey(3), changeListKey(3)])
  await store.close()
  const db = await systemDisk.openLevel(file, { createIfMissing: false })
  t.same(await db.keys({ gte: stepKey(0) }).all(), [stepKey(6), endOfStepsKey, changeListKey(6)])
  await db.close()
})

await t.test('a state store that had to be thrown away says so, and why', async (t) => {
  const file = join(t.testdir(), 'state')
  const first = await openLevelStateStore(file)
  t.equal(first.thrownAway, undefined, 'a new one is not')
  await first.write([{ key: 'a', value: Buffer.from('1') }], pointAt(1))
  // Brings it into a table.
  await first.settle(1)
  await first.close()
  const [table = ''] = (await readdir(file)).filter((name) => name.endsWith('.ldb'))
  const bytes = await readFile(join(file, table))
  bytes[5] = (bytes[5] ?? 0) ^ 4
  await writeFile(join(file, table), bytes)
  const second = await openLevelStateStore(file)
  t.match(second.thrownAway, /\.ldb: the table/)
  t.match(powerCutStateStore(second).thrownAway, /\.ldb: the table/)
  t.equal(await second.readApplied(), null)
  await second.close()
  const third = await openLevelStateStore(file)
  t.equal(third.thrownAway, undefined)
  await third.close()
})

await t.test('a write that the power took is missed, unless it was the last', async (t) => {
  const folder = t.testdir()
  for (const lost of [2, 3, 4]) {
    const file = join(folder, String(lost))
    const disk = powerCutDisk()
    const store = await openLevelStateStore(file, disk)
    await store.write([], pointAt(1))
    await store.settle(1)
    await store.isWhole()
    for (const index of [2, 3, 4]) await store.write([], pointAt(index))
    let index = 1
    await disk.cut(() => (++index === lost ? 0 : 1))
    await store.close()
    const again = await openLevelStateStore(file)
    t.equal(await again.isWhole(), lost === 4)
    await again.close()
  }
})

/** A closed store with a table that is damaged where opening it does not look. */
async function withRottenTable(file: string): Promise<void> {
  const store = await openLevelStateStore(file)
  await store.write([{ key: 'a', value: Buffer.from('1') }], pointAt(1))
  await store.settle(1)
  await store.close()
  const [table = ''] = (await readdir(file)).filter((name) => name.endsWith('.ldb'))
  const bytes = await readFile(join(file, table))
  bytes[8] = (bytes[8] ?? 0) ^ 4
  await writeFile(join(file, table), bytes)
}

await t.test(
  'large tables are left to the scrub, and what it finds to the next start',
  async (t) => {
    const file = join(t.testdir(), 'state')
    await withRottenTable(file)
    const store = await openLevelStateStore(file, undefined, { checkedBytesMax: 0 })
    t.match(store, { isUnchecked: true, thrownAway: undefined })
    await t.rejects(
      store.verify(() => Promise.resolve()),
      { code: 'STORE_DAMAGED' },
    )
    await store.close()
    const again = await openLevelStateStore(file, undefined, { checkedBytesMax: 0 })
    t.match(again.thrownAway, /\.ldb: the table/)
    await again.close()
  },
)

/** A closed store with a block of records that LevelDB cannot decompress. Opening the store does not read it. */
async function withUnreadableBlock(file: string): Promise<void> {
  const store = await openLevelStateStore(file)
  await store.write([], pointAt(1))
  const records = Array.from({ length: 20 }, (_, at) => ({
    key: `a${at}`,
    value: Buffer.alloc(8192),
  }))
  await store.write(records, pointAt(2))
  await store.settle(1)
  await store.write([], pointAt(3))
  await store.close()
  const [table = ''] = (await readdir(file)).filter((name) => name.endsWith('.ldb'))
  const bytes = await readFile(join(file, table))
  const middle = Math.floor(bytes.length / 2)
  await writeFile(join(file, table), bytes.fill(0xff, middle, middle + 16))
}

async function readToEnd(items: AsyncIterable<unknown>): Promise<void> {
  for await (const _item of items);
}

const findersOfDamage: Record<string, (store: StateStore) => Promise<unknown>> = {
  'a whole snapshot': (store) => readToEnd(store.readAll()),
  'an increment': (store) => readToEnd(store.readChanged(1)),
  'the compaction after a snapshot': (store) => store.settle(3),
  'a write after a failed compaction': async (store) => {
    await store.settle(3).catch(() => undefined)
    await store.write([], pointAt(4))
  },
}

for (const [finder, find] of Object.entries(findersOfDamage)) {
  await t.test(`a damaged table that ${finder} finds is discarded at the next start`, async (t) => {
    const file = join(t.testdir(), 'state')
    await withUnreadableBlock(file)
    const store = await openLevelStateStore(file, undefined, { checkedBytesMax: 0 })
    await t.rejects(find(store), { code: 'STORE_DAMAGED' })
    await store.close()
    const again = await openLevelStateStore(file, undefined, { checkedBytesMax: 0 })
    t.match(again.thrownAway, /\.ldb: the table/)
    await again.close()
  })
}

await t.test(
  'after a write has failed with an I/O error, the next start checks the tables',
  async (t) => {
    const file = join(t.testdir(), 'state')
    await withUnreadableBlock(file)
    const failing: Disk = {
      files: systemDisk.files,
      openLevel: async (...where) => {
        const db = await systemDisk.openLevel(...where)
        db.compactRange = () => Promise.reject(new Error('IO error: 000005.ldb: Invalid argument'))
        return db
      },
    }
    const store = await openLevelStateStore(file, failing, { checkedBytesMax: 0 })
    await t.rejects(store.settle(3), { code: 'STORE_FAILED' })
    await store.close()
    const again = await openLevelStateStore(file, undefined, { checkedBytesMax: 0 })
    t.match(again.thrownAway, /\.ldb: the table/)
    await again.close()
  },
)

await t.test(
  'a process that keeps dying before its scrub checks the tables at a start',
  async (t) => {
    const folder = t.testdir()
    await withRottenTable(join(folder, '0'))
    const unchecked = []
    for (let life = 0; life < 4; life += 1) {
      const file = join(folder, String(life))
      const store = await openLevelStateStore(file, undefined, { checkedBytesMax: 0 })
      unchecked.push(store.thrownAway === undefined)
      // What a kill would leave.
      await cp(file, join(folder, String(life + 1)), { recursive: true })
      await store.close()
    }
    t.same(unchecked, [true, true, true, false])
  },
)

await t.test(
  'a state store that is cut off keeps the contract while the power is on',
  async (t) => {
    for (const [name, run] of stateStoreCases) {
      const disk = memoryDisk()
      const open = async () => powerCutStateStore(await disk.open())
      await t.test(name, (t) => run(t, { open }))
    }
  },
)

await t.test('what was written last is gone with the power, and nothing between', async (t) => {
  const disk = memoryDisk()
  const cut = powerCutStateStore(await disk.open())
  const digest = 'ab'.repeat(32)
  for (let index = 1; index <= 100; index += 1) {
    const value = Buffer.from(String(index))
    await cut.write([{ key: `key ${index}`, value }], { index, term: 1, digest })
  }
  t.equal((await cut.readApplied())?.index, 100)
  const after = await disk.open()
  const applied = (await after.readApplied())?.index ?? 0
  t.ok(applied > 0 && applied < 100, `${applied} of 100 are left`)
  const left = []
  for await (const [key] of after.readAll()) left.push(key)
  t.equal(left.length, applied)
})

const faults: Readonly<Record<string, (store: StateStore) => Partial<StateStore>>> = {
  'forgets the applied point': () => ({ readApplied: () => Promise.resolve(null) }),
  'never deletes': (store) => ({
    write: (writes, applied) =>
      store.write(
        writes.filter(({ value }) => value !== null),
        applied,
      ),
  }),
  'does not clear': () => ({ clear: () => Promise.resolve() }),
  'reads nothing': () => ({ reader: () => ({ get: () => undefined, close: () => undefined }) }),
  'is always whole': () => ({ isWhole: () => Promise.resolve(true) }),
  'forgets damage': () => ({ distrust: () => undefined }),
  'moves the applied point without the records': (store) => ({
    write: (_writes, applied) => store.write([], applied),
  }),
  'sorts records backwards': (store) => ({
    async *readAll() {
      const found = []
      for await (const record of store.readAll()) found.unshift(record)
      yield* found
    },
  }),
}

await t.test('the suite notices a store that', async (t) => {
  await t.test('is sound: none', async (t) => {
    for (const [name, run] of stateStoreCases) {
      t.notOk(await caseFails(name, (apart) => run(apart, memoryDisk())), name)
    }
  })
  for (const [name, breakIt] of Object.entries(faults)) {
    await t.test(name, async (t) => {
      const failed: string[] = []
      for (const [caseName, run] of stateStoreCases) {
        const disk = memoryDisk()
        const broken: StateDisk = {
          open: async () => {
            const store = await disk.open()
            const whole: StateStore = {
              readApplied: () => store.readApplied(),
              readAll: () => store.readAll(),
              readChanged: (after) => store.readChanged(after),
              reader: () => store.reader(),
              isWhole: () => store.isWhole(),
              settle: (index) => store.settle(index),
              distrust: (error) => store.distrust(error),
              write: (writes, applied) => store.write(writes, applied),
              clear: () => store.clear(),
              close: () => store.close(),
            }
            return Object.assign(whole, breakIt(store))
          },
        }
        if (await caseFails(caseName, (apart) => run(apart, broken))) failed.push(caseName)
      }
      t.not(failed.length, 0, `failed: ${failed.join('; ')}`)
    })
  }
})
