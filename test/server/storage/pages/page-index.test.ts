// @integration
/** The index of pages: what it answers, and what it costs a start and a read as the store grows. */
import assert from 'node:assert/strict'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { systemDisk, type Disk } from '../../../../src/server/storage/disk.js'
import { systemFiles } from '../../../../src/server/storage/files.js'
import { pageIdOf, positionOfListing } from '../../../../src/server/storage/keys.js'
import { openLevelStateStore } from '../../../../src/server/storage/level-state-store.js'
import type { PageLocation } from '../../../../src/server/storage/pages/index-file.js'
import { PageIndex } from '../../../../src/server/storage/pages/page-index.js'

const checkpoint = { position: 0, listing: '', files: [] }
const newIndex = (directory: string): PageIndex =>
  new PageIndex(join(directory, 'index'), systemFiles, null)

await t.test('the index answers as a map does, while it grows and forgets', async (t) => {
  const index = newIndex(t.testdir())
  const model = new Map<number, PageLocation>()
  const ids = 60_000
  const idOf = (n: number): number =>
    pageIdOf(`~map/page/${((n % ids) * 0x1000193f).toString(16).slice(0, 11)}`) ?? 0
  const compare = async (): Promise<void> => {
    for (let n = 0; n < ids; n += 1) assert.deepEqual(index.get(idOf(n)), model.get(idOf(n)))
    const within = [...model].filter(([, { position }]) => position >= 99_000 && position < 151_000)
    assert.deepEqual(await index.within(99_000, 151_000), new Map(within))
  }
  for (let n = 1; n <= 160_000; n += 1) {
    const id = idOf(n * 7)
    const length = n % 11 === 0 ? 0 : 1 + (n % 900)
    index.set(id, n, length)
    if (length === 0) model.delete(id)
    else model.set(id, { position: n, length })
    if (n % 50_000 === 0) await index.save(checkpoint)
  }
  const bytes = [...model.values()].reduce((sum, { length }) => sum + length, 0)
  await compare()
  t.ok(index.bytes >= bytes)
  await index.save(checkpoint)
  await compare()
  t.equal(index.bytes, bytes)
  t.equal(index.get(1), undefined, 'an id below the first')
  await index.close()
})

await t.test('a large index waits longer for its next checkpoint', async (t) => {
  const index = newIndex(t.testdir())
  for (let id = 1; id <= 3200; id += 1) index.set(id, id, 1)
  await index.save(checkpoint)
  for (let n = 0; n < 99; n += 1) index.set(1, n, 1)
  t.notOk(index.isCheckpointDue(10))
  index.set(1, 0, 1)
  t.ok(index.isCheckpointDue(10))
  t.notOk(index.isCheckpointDue(101))
  await index.close()
})

await t.test('a checkpoint during the scrub is no damage', async (t) => {
  const index = newIndex(t.testdir())
  for (let id = 1; id <= 40_000; id += 1) index.set(id, id, 1)
  await index.save(checkpoint)
  await t.resolves(index.verify(() => index.save(checkpoint)))
  await index.close()
})

interface Counts {
  listedPages: number
  fileBytes: number
  smallReads: number
}

/** Counts the pages in the listings that are iterated, and the reads of files other than LevelDB's. */
function countingDisk(counts: Counts): Disk {
  return {
    files: {
      ...systemFiles,
      open: async (path, mode) => {
        const file = await systemFiles.open(path, mode)
        if (!path.includes('pages', path.lastIndexOf('/'))) return file
        const read = file.read.bind(file)
        const readSmall = file.readSmall.bind(file)
        file.read = (position, length) => {
          counts.fileBytes += length
          return read(position, length)
        }
        file.readSmall = (position, length) => {
          counts.smallReads += 1
          return readSmall(position, length)
        }
        return file
      },
    },
    openLevel: async (path, options) => {
      const db = await systemDisk.openLevel(path, options)
      const iterator = db.iterator.bind(db)
      db.iterator = ((range: object) => {
        const records = iterator<Buffer, Buffer | undefined>(range)
        const next = records.next.bind(records)
        records.next = async () => {
          const record = await next()
          if (record?.[1] && positionOfListing(record[0]) !== null) {
            counts.listedPages += record[1].length / 12
          }
          return record
        }
        return records
      }) as never
      return db
    },
  }
}

const sizes = { smallBytesMax: 0, checkpointPages: 2000 }

async function fill(directory: string, pages: number): Promise<void> {
  const store = await openLevelStateStore(directory, systemDisk, sizes)
  for (let first = 0; first < pages; first += 500) {
    const writes = Array.from({ length: 500 }, (_, n) => ({
      key: `~page/${first + n}`,
      value: Buffer.from(String(first + n)),
    }))
    await store.write(writes, { index: first + 1, term: 1, digest: 'ab'.repeat(32) })
  }
  await store.close()
}

/** Counts a start, and the read of one old page. */
async function countStart(directory: string): Promise<Counts> {
  const counts = { listedPages: 0, fileBytes: 0, smallReads: 0 }
  const store = await openLevelStateStore(directory, countingDisk(counts), sizes)
  assert.equal(store.reader().get('~page/777')?.toString(), '777')
  await store.close()
  return counts
}

await t.test('a start reads only the listings after the last checkpoint', async (t) => {
  const folder = t.testdir()
  for (const pages of [5000, 51_000]) {
    await fill(join(folder, String(pages)), pages)
    const { listedPages, fileBytes, smallReads } = await countStart(join(folder, String(pages)))
    t.equal(listedPages, 1000, `of ${pages} pages`)
    t.ok(fileBytes < 500 + pages / 10, `the summary has ${fileBytes} bytes`)
    t.equal(smallReads, 2, 'a block of the index, and the page')
  }
})

await t.test('a store without an index file reads all listings once', async (t) => {
  const directory = t.testdir()
  await fill(directory, 11_000)
  await rm(join(directory, 'pages.index'))
  t.equal((await countStart(directory)).listedPages, 11_000)
  t.equal((await countStart(directory)).listedPages, 1000)
})
