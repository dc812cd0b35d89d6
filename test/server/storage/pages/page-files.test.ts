// @integration
/** The state store with its derived pages in page files: through restarts, power cuts, damage and an older build. */
import assert from 'node:assert/strict'
import { cp, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { powerCutDisk } from '../../../../cluster/testing/harness/power-cut-disk.js'
import type { Files } from '../../../../src/server/storage/files.js'
import {
  systemDisk,
  type StateStore,
  type StoreWrite,
} from '../../../../src/server/storage/index.js'
import { derivedKey, headKey } from '../../../../src/server/storage/keys.js'
import { openLevelStateStore } from '../../../../src/server/storage/level-state-store.js'
import { corruptions } from '../corruption.js'
import { flipBit } from '../data-directories.js'
import { StoppingDisk } from '../stopping-disk.js'

/** The first write goes to LevelDB, a page file is full after two, and the index has a checkpoint after about three. */
const sizes = { smallBytesMax: 1, pageFileBytes: 500, checkpointPages: 8 }
const indexName = 'pages.index'
const open = (directory: string, disk = systemDisk) => openLevelStateStore(directory, disk, sizes)

const keys = [
  headKey,
  '~map/page/',
  '~map/page/0',
  '~map/page/00',
  '~map/head',
  '~page/1',
  '~page/10',
]
const coldKey = '~page/7'

/** Of the write that leads to this index: the head, some other keys, and now and then a deletion. */
function writesAt(index: number): readonly StoreWrite[] {
  const valueOf = (key: string) => Buffer.from(`${key} at ${index}`.padEnd(100, '.'))
  const changed = keys.filter((_, at) => index === 1 || index % (at + 1) === 0)
  return [...changed, 'row', ...(index === 2 ? [coldKey] : [])].map((key) => ({
    key,
    value: key === '~page/1' && index % 12 === 6 ? null : valueOf(key),
  }))
}

function expectedAt(index: number): readonly (string | undefined)[] {
  const all = Array.from({ length: index }, (_, at) => writesAt(at + 1)).flat()
  return [...keys, coldKey, 'row'].map((key) =>
    all.findLast((w) => w.key === key)?.value?.toString(),
  )
}

const shownBy = (reader: ReturnType<StateStore['reader']>) =>
  [...keys, coldKey, 'row'].map((key) => reader.get(key)?.toString())

async function writeRange(store: StateStore, first: number, last: number): Promise<void> {
  for (let index = first; index <= last; index += 1) {
    await store.write(writesAt(index), { index, term: 1, digest: 'ab'.repeat(32) })
  }
}

const pageFilesIn = async (directory: string) =>
  (await readdir(directory)).filter((name) => name.endsWith('.pages'))

const noRest = () => Promise.resolve()

await t.test('pages are read as written last, and outdated ones leave the disk', async (t) => {
  const directory = t.testdir()
  for (let first = 1; first < 90; first += 30) {
    const store = await open(directory)
    const reader = store.reader()
    t.same(shownBy(reader), expectedAt(first - 1), 'after a start')
    for (let index = first; index < first + 30; index += 1) {
      await writeRange(store, index, index)
      assert.deepEqual(shownBy(reader), expectedAt(index))
    }
    await store.verify(noRest)
    await store.close()
    const { length } = await pageFilesIn(directory)
    t.ok(length > 0 && length <= 9, `${length} files`)
  }
})

await t.test('the scrub reads all page files into one buffer', async (t) => {
  const buffers = new Set<ArrayBufferLike>()
  const files: Files = {
    ...systemDisk.files,
    open: async (path, mode) => {
      const file = await systemDisk.files.open(path, mode)
      const read = file.read.bind(file)
      file.read = async (...given) => {
        const bytes = await read(...given)
        if (path.endsWith('.pages')) buffers.add(bytes.buffer)
        return bytes
      }
      return file
    },
  }
  const directory = t.testdir()
  const store = await open(directory, { ...systemDisk, files })
  await writeRange(store, 1, 8)
  buffers.clear()
  await store.verify(noRest)
  t.ok((await pageFilesIn(directory)).length > 2)
  t.equal(buffers.size, 1)
  await store.close()
})

await t.test('a small store has no page files', async (t) => {
  const directory = t.testdir()
  const store = await openLevelStateStore(directory)
  await writeRange(store, 1, 5)
  await store.close()
  t.same(await pageFilesIn(directory), [])
})

await t.test(
  'after a power cut at any operation, the pages are those of the applied index',
  async (t) => {
    const folder = t.testdir()
    const base = await open(join(folder, 'base'))
    await writeRange(base, 1, 12)
    await base.close()
    // A start removes the files that are retired.
    await (await open(join(folder, 'base'))).close()
    const [oldest] = await pageFilesIn(join(folder, 'base'))
    const found = new Set<number>()
    for (let point = 1, isOver = false; !isOver; point += 1) {
      const directory = join(folder, String(point))
      await cp(join(folder, 'base'), directory, { recursive: true })
      const power = powerCutDisk()
      const disk = new StoppingDisk(power, point)
      try {
        await writeRange(await open(directory, disk), 13, 16)
        isOver = true
      } catch (thrown) {
        if (!disk.hasStopped) throw thrown
      }
      await disk.settled()
      // LevelDB keeps some of its batches, and no file keeps what was not synced.
      let kept = isOver ? 4 : Math.min(point % 4, Math.floor(point / 6))
      await power.cut(() => (kept-- > 0 ? 1 : 0))
      await disk.release()

      const store = await open(directory)
      const index = (await store.readApplied())?.index ?? 0
      found.add(index)
      assert.deepEqual(shownBy(store.reader()), expectedAt(index), `at operation ${point}`)
      await writeRange(store, index + 1, index + 1)
      await store.verify(noRest)
      await store.close()
      if (isOver) t.not((await pageFilesIn(directory))[0], oldest, 'a file was retired on the way')
    }
    t.ok(found.has(12) && found.has(16) && found.size > 2, [...found].join())
  },
)

await t.test('a power cut may keep a checkpoint and lose the listings in it', async (t) => {
  const folder = t.testdir()
  for (let kept = 0; kept < 9; kept += 1) {
    const directory = join(folder, String(kept))
    // In one large file nothing is retired, so that the simulated LevelDB holds back every batch.
    const reopen = (disk = systemDisk) =>
      openLevelStateStore(directory, disk, { ...sizes, pageFileBytes: 100_000 })
    const base = await reopen()
    await writeRange(base, 1, 8)
    await base.close()
    const power = powerCutDisk()
    const disk = new StoppingDisk(power, Infinity)
    await writeRange(await reopen(disk), 9, 16)
    await power.files.cut(() => 1)
    let left = kept
    await power.cut(() => (left-- > 0 ? 1 : 0))
    await disk.release()

    const store = await reopen()
    t.same(shownBy(store.reader()), expectedAt(8 + kept), `with ${kept} batches`)
    await writeRange(store, 9 + kept, 20)
    t.same(shownBy(store.reader()), expectedAt(20))
    await store.verify(noRest)
    await store.close()
  }
})

await t.test(
  'after a kill at any operation, the pages are those of the applied index',
  async (t) => {
    const folder = t.testdir()
    const base = await open(join(folder, 'base'))
    await writeRange(base, 1, 8)
    await base.close()
    // The start has to make the index file again, so it is killed too.
    await rm(join(folder, 'base', indexName))
    for (let point = 1, isOver = false; !isOver; point += 1) {
      const directory = join(folder, String(point))
      await cp(join(folder, 'base'), directory, { recursive: true })
      const disk = new StoppingDisk(systemDisk, point)
      try {
        await writeRange(await open(directory, disk), 9, 13)
        isOver = true
      } catch (thrown) {
        if (!disk.hasStopped) throw thrown
      }
      await disk.settled()
      await disk.release()

      const store = await open(directory)
      const index = (await store.readApplied())?.index ?? 0
      assert.ok(index >= 8)
      assert.deepEqual(shownBy(store.reader()), expectedAt(index), `at operation ${point}`)
      await writeRange(store, index + 1, index + 4)
      assert.deepEqual(shownBy(store.reader()), expectedAt(index + 4))
      await store.verify(noRest)
      await store.close()
    }
    t.pass()
  },
)

await t.test('an index file that does not fit the listings is made again from them', async (t) => {
  const folder = t.testdir()
  const lasts = { 'much older': 5, older: 26, base: 30, newer: 36 }
  for (const [name, last] of Object.entries(lasts)) {
    const store = await open(join(folder, name))
    await writeRange(store, 1, last)
    await store.close()
  }
  const other = await open(join(folder, 'of other pages'))
  await writeRange(other, 11, 25)
  await other.close()
  for (const name of ['much older', 'older', 'newer', 'of other pages']) {
    const directory = join(folder, `with ${name}`)
    await cp(join(folder, 'base'), directory, { recursive: true })
    await cp(join(folder, name, indexName), join(directory, indexName))
    for (const last of [30, 40]) {
      const store = await open(directory)
      t.same(shownBy(store.reader()), expectedAt(last), name)
      await writeRange(store, last + 1, last + 10)
      await store.verify(noRest)
      await store.close()
    }
  }
})

await t.test('a damaged index file is made again, or found by the scrub', async (t) => {
  const folder = t.testdir()
  const older = join(folder, 'older')
  const base = join(folder, 'base')
  for (const [directory, last] of [
    [older, 6],
    [base, 12],
  ] as const) {
    const store = await open(directory)
    await writeRange(store, 1, last)
    await store.close()
  }
  for (const [how, hurt] of Object.entries(corruptions)) {
    const directory = join(folder, how)
    await cp(base, directory, { recursive: true })
    await hurt(join(directory, indexName), indexName, older)
    const store = await open(directory)
    // Only this one spares the summary at the end of the file.
    if (how === 'a bit at the beginning') {
      await t.rejects(store.verify(noRest), { code: 'STORE_DAMAGED' })
    } else {
      t.same(shownBy(store.reader()), expectedAt(12), how)
      await store.verify(noRest)
    }
    await store.close()
  }
})

await t.test('a checkpoint does not take over a damaged entry', async (t) => {
  const folder = t.testdir()
  const base = await open(join(folder, 'base'))
  await writeRange(base, 1, 12)
  await base.close()
  await flipBit(join(folder, 'base', indexName), 5)
  for (const then of ['start again', 'clear']) {
    const directory = join(folder, then)
    await cp(join(folder, 'base'), directory, { recursive: true })
    let store = await open(directory)
    await t.rejects(writeRange(store, 13, 20), { code: 'STORE_DAMAGED' })
    if (then === 'clear') await store.clear()
    else {
      await store.close()
      store = await open(directory)
    }
    t.equal(store.reader().get(headKey), undefined, `${then}: the pages are dropped`)
    await writeRange(store, 21, 30)
    await store.verify(noRest)
    await store.close()
  }
})

await t.test('a start checks the sizes of the files that the index covers', async (t) => {
  const folder = t.testdir()
  const base = await open(join(folder, 'base'))
  await writeRange(base, 1, 12)
  await base.close()
  const names = await pageFilesIn(join(folder, 'base'))
  // The start removes retired files.
  await (await open(join(folder, 'base'))).close()
  const [oldest = ''] = await pageFilesIn(join(folder, 'base'))
  t.not(oldest, names.at(-1))
  for (const how of ['cut in half', 'missing']) {
    const directory = join(folder, how)
    await cp(join(folder, 'base'), directory, { recursive: true })
    await corruptions[how]?.(join(directory, oldest), oldest, '')
    const store = await open(directory)
    t.equal(store.reader().get(headKey), undefined, how)
    t.notOk((await readdir(directory)).includes(indexName))
    await store.close()
  }
})

await t.test('a damaged page file is found, and the next start drops the pages', async (t) => {
  const folder = t.testdir()
  const older = join(folder, 'older')
  const base = join(folder, 'base')
  for (const [directory, last] of [
    [older, 2],
    [base, 5],
  ] as const) {
    const store = await open(directory)
    await writeRange(store, 1, last)
    await store.close()
  }
  for (const [how, hurt] of Object.entries(corruptions)) {
    const directory = join(folder, how)
    await cp(base, directory, { recursive: true })
    await hurt(join(directory, '000001.pages'), '000001.pages', older)
    const first = await open(directory)
    if (first.reader().get(headKey) !== undefined) {
      t.ok(first.isUnchecked, 'the scrub is asked for')
      await t.rejects(first.verify(noRest), { code: 'STORE_DAMAGED' })
    }
    await first.close()
    const second = await open(directory)
    const reader = second.reader()
    t.equal(reader.get(headKey), undefined, `${how}: without a head all is derived again`)
    t.equal(reader.get('row')?.toString(), expectedAt(5).at(-1), 'from the records')
    await writeRange(second, 6, 9)
    await second.verify(noRest)
    await second.close()
  }
})

await t.test('the old pages are still read while another state is installed', async (t) => {
  const folder = t.testdir()
  const store = await open(join(folder, 'state'))
  await writeRange(store, 1, 12)
  const old = store.reader()
  await store.clear()
  await writeRange(store, 1, 5)
  t.same(shownBy(old), expectedAt(12))
  t.same(shownBy(store.reader()), expectedAt(5))
  old.close()
  await store.close()
  t.same(await readdir(folder), ['state'])
})

await t.test(
  'a build without page files finds no head, and what it derives then counts',
  async (t) => {
    const directory = t.testdir()
    const store = await open(directory)
    await writeRange(store, 1, 4)
    await store.close()
    const db = await systemDisk.openLevel(directory, { createIfMissing: false })
    t.equal(await db.get(derivedKey(headKey)), undefined)
    for (const key of [headKey, coldKey])
      await db.put(derivedKey(key), Buffer.from('derived again'))
    await db.close()
    const again = await open(directory)
    t.equal(again.reader().get(coldKey)?.toString(), 'derived again')
    t.same(await pageFilesIn(directory), [])
    await again.close()
  },
)
