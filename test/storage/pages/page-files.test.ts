/** The state store with its derived pages in page files: through restarts, power cuts, damage and an older build. */
import assert from 'node:assert/strict'
import { cp, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { powerCutDisk } from '../../../cluster/harness/power-cut-disk.js'
import { systemDisk, type StateStore, type StateWrite } from '../../../src/storage/index.js'
import { derivedKey, headKey, pageIdOf } from '../../../src/storage/keys.js'
import { openLevelStateStore } from '../../../src/storage/level-state-store.js'
import { PageIndex } from '../../../src/storage/pages/page-index.js'
import { corruptions } from '../corruption.js'
import { StoppingDisk } from '../stopping-disk.js'

/** The first write goes to LevelDB, and a page file is full after two. */
const sizes = { smallBytesMax: 1, pageFileBytes: 500 }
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
function writesAt(index: number): readonly StateWrite[] {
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

await t.test('the index answers as a map does, while it grows and forgets', (t) => {
  const index = new PageIndex()
  const model = new Map<number, { position: number; length: number }>()
  const idOf = (n: number) =>
    pageIdOf(`~map/page/${((n % 5000) * 0x1000193f).toString(16).slice(0, 11)}`) ?? 0
  for (let n = 0; n < 20_000; n += 1) {
    const [id, length] = [idOf(n * 7), n % 3 === 0 ? 0 : 1 + (n % 900)]
    index.set(id, n, length)
    if (length === 0) model.delete(id)
    else model.set(id, { position: n, length })
  }
  for (let n = 0; n < 5000; n += 1) assert.deepEqual(index.get(idOf(n)), model.get(idOf(n)))
  t.equal(
    index.bytes,
    [...model.values()].reduce((sum, { length }) => sum + length, 0),
  )
  const late = [...model].filter(([, { position }]) => position >= 19_900).map(([id]) => id)
  t.same(index.within(19_900, Infinity).sort(), late.sort())
  t.end()
})

await t.test(
  'an index of any initial capacity holds more pages, and outlives deleted ones',
  (t) => {
    for (const slots of [0, 1025, 3000.5, 20_000]) {
      const index = new PageIndex(slots)
      for (let id = 1; id <= 30_000; id += 1) {
        index.set(id, id * 2 ** 32, 7)
        if (id > 4000) index.set(id - 4000, 0, 0)
      }
      for (let id = 1; id <= 30_000; id += 1) {
        assert.equal(index.get(id)?.position, id > 26_000 ? id * 2 ** 32 : undefined)
      }
      t.equal(index.bytes, 4000 * 7)
    }
    t.end()
  },
)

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
    await writeRange(base, 1, 8)
    await base.close()
    const [oldest] = await pageFilesIn(join(folder, 'base'))
    const found = new Set<number>()
    for (let point = 1, isOver = false; !isOver; point += 1) {
      const directory = join(folder, String(point))
      await cp(join(folder, 'base'), directory, { recursive: true })
      const power = powerCutDisk()
      const disk = new StoppingDisk(power, point)
      try {
        await writeRange(await open(directory, disk), 9, 12)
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
    t.ok(found.has(8) && found.has(12) && found.size > 2, [...found].join())
  },
)

await t.test('a damaged page file is found, and the next start drops the pages', async (t) => {
  const folder = t.testdir()
  const [older, base] = [join(folder, 'older'), join(folder, 'base')]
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
