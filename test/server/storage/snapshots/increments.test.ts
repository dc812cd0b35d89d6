// @integration
/** A chain of a whole file and increments reads, travels and survives like one whole file. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import fc from 'fast-check'
import t from 'tap'
import { PowerCutFiles } from '../../../../cluster/testing/harness/power-cut-disk.js'
import {
  systemDisk,
  type RecordChange,
  type SnapshotStore,
} from '../../../../src/server/storage/index.js'
import type { Files } from '../../../../src/server/storage/files.js'
import { openSnapshotStore } from '../../../../src/server/storage/snapshots/file-snapshot-store.js'
import { countUnmerged, mergeLayers } from '../../../../src/server/storage/snapshots/increments.js'
import { MemoryFiles } from '../../../support/memory-files.js'
import { repositoryRoot } from '../../../support/repository.js'
import { cuts } from '../crash-points.js'
import { StoppingDisk } from '../stopping-disk.js'
import { clusterId, each, fileOf, headAt, type Records } from './snapshot-store-contract.js'

type Changes = Readonly<Record<string, string | null>>

const open = (files: Files, directory = 'snapshots') =>
  openSnapshotStore({ files, directory, clusterId, nowMs: () => 0 })
const inOrder = (changes: Changes): RecordChange[] =>
  Object.entries(changes)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, text]) => [key, text === null ? null : Buffer.from(text)])
const joined = (history: readonly Changes[]): RecordChange[] =>
  inOrder(history.reduce((all, next) => ({ ...all, ...next }), {}))
const stateAfter = (history: readonly Changes[]): Records =>
  joined(history).flatMap(([key, value]) => (value === null ? [] : [[key, value] as const]))

async function* streamed<Item>(items: readonly Item[]): AsyncIterable<Item> {
  yield* await Promise.resolve(items)
}

async function flat<Item>(batches: AsyncIterable<readonly Item[]>): Promise<Item[]> {
  const all: (readonly Item[])[] = []
  for await (const batch of batches) all.push(batch)
  return all.flat()
}

async function saveNext(store: SnapshotStore, changes: Changes): Promise<void> {
  const after = store.latest()?.index ?? 0
  const head = headAt(after + 1)
  if (after === 0) await store.save(head, each(stateAfter([changes])))
  else
    await store.saveIncrement(head, streamed(inOrder(changes)), {
      after,
      pause: () => Promise.resolve(),
    })
  await store.removeBelow(head.index)
}

const short: readonly Changes[] = [
  { a: 'a'.repeat(2000), b: '1', c: '1' },
  { b: null, d: '2' },
  { c: '', e: '3' },
]
const secondFile = 'snapshots/0000000000000002.increment'

async function storeWith(history: readonly Changes[]) {
  const files = new MemoryFiles()
  const { snapshots: store } = await open(files)
  for (const changes of history) await saveNext(store, changes)
  return { files, store }
}

const keys = fc.constantFrom('', '+', '-', '-a', 'a', 'ab', 'b', '\ud83d\ude00', '\uffff')
const histories = fc.array(fc.dictionary(keys, fc.option(fc.string(), { freq: 3 })), {
  minLength: 1,
  maxLength: 20,
  size: 'max',
})

await t.test('a merge gives the newest change of each key, wherever the batches end', async (t) => {
  const property = fc.asyncProperty(histories, fc.nat(5), async (history, cut) => {
    const layers = history
      .map(inOrder)
      .map((layer) => streamed([layer.slice(0, cut), [], layer.slice(cut)]))
    assert.deepEqual(await flat(mergeLayers(layers)), joined(history))
  })
  await t.resolves(fc.assert(property, { seed: 1 }))
})

await t.test(
  'after a restart, a peer gets the bytes of a whole snapshot of that state',
  async (t) => {
    const property = fc.asyncProperty(histories, async (history) => {
      const { snapshots: store, damages } = await open((await storeWith(history)).files)
      assert.deepEqual(
        [damages, await flat(store.records(history.length))],
        [[], stateAfter(history)],
      )
      const { store: other } = await storeWith([])
      const info = await other.save(headAt(history.length), each(stateAfter(history)))
      assert.deepEqual(await store.whole({ index: 0 }), info)
      assert.deepEqual(await fileOf(store, info), await fileOf(other, info))
    })
    await t.resolves(fc.assert(property, { seed: 2, numRuns: 30 }))
  },
)

await t.test('of 10,000 increments few files remain, and each is rewritten a few times', (t) => {
  const sizes: number[] = []
  let written = 0
  let filesMax = 0
  for (let count = 0; count < 10_000; count += 1) {
    const size = sizes.splice(countUnmerged(sizes)).reduce((sum, one) => sum + one, 1)
    filesMax = Math.max(filesMax, sizes.push(size))
    written += size
  }
  t.ok(filesMax <= 30, `${filesMax} files`)
  t.ok(written <= 60_000, `${written} written`)
  t.end()
})

await t.test('increments end when they are as large as the whole file', async (t) => {
  const { store } = await storeWith(short)
  t.ok(store.takesIncrement(3))
  await saveNext(store, { a: 'b'.repeat(2000) })
  t.notOk(store.takesIncrement(4))
})

await t.test('the file made for a peer replaces the chain, once nobody reads that', async (t) => {
  const { store, files } = await storeWith(short)
  const reading = store.records(3)[Symbol.asyncIterator]()
  await reading.next()
  const first = store.whole({ index: 0 })
  const second = store.whole({ index: 0, isPatient: true })
  await t.rejects(store.whole({ index: 3 }), { code: 'BUSY' })
  await saveNext(store, { f: '4' })
  t.match(
    [await first, await second, await store.whole({ index: 0 })],
    [{ index: 3 }, { index: 3 }, { index: 3 }],
  )
  await store.removeBelow(4)
  t.ok(files.contents.has(secondFile))
  await reading.return?.()
  await store.removeBelow(4)
  t.same(await files.list('snapshots'), ['0000000000000003.snapshot', '0000000000000004.increment'])
  t.match(await store.whole({ index: 0, minIndex: 4 }), { index: 4 })
})

await t.test('nothing builds on a damaged or missing increment', async (t) => {
  const { store, files } = await storeWith(short)
  files.contents.get(secondFile)?.fill(7, 300, 310)
  await t.rejects(store.whole({ index: 3 }), { code: 'STORE_DAMAGED' })
  t.notOk(store.takesIncrement(3))
  t.match((await open(files)).damages, [{ file: secondFile }, { problem: /builds on/ }])
  files.contents.delete(secondFile)
  const { snapshots, damages } = await open(files)
  t.match([snapshots.latest(), damages], [{ index: 1 }, [{ problem: /builds on/ }]])
})

await t.test('a disk without room for the whole file is not filled again at once', async (t) => {
  const { store, files } = await storeWith(short)
  const full = Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })
  const renames = t.capture(files, 'rename', () => Promise.reject(full))
  await t.rejects(store.whole({ index: 3 }), { code: 'DISK_FULL' })
  await t.rejects(store.whole({ index: 3 }), { code: 'DISK_FULL' })
  t.same([renames().length, files.contents.size], [1, 3])
  t.same(await flat(store.records(3)), stateAfter(short))
})

await t.test('an increment is not accepted from a peer', async (t) => {
  const { store, files } = await storeWith(short)
  const bytes = files.contents.get(secondFile) ?? Buffer.alloc(0)
  const { store: other } = await storeWith([])
  const receiver = await other.receive({
    ...headAt(2),
    size: bytes.length,
    digest: store.info(2)?.digest ?? '',
  })
  await receiver.write(bytes)
  await t.rejects(receiver.finish(), { code: 'FETCHED_DAMAGED' })
})

await t.test(
  'a power cut at any step of saving, merging and joining loses no snapshot',
  async (t) => {
    const history = [...short, { f: 'f'.repeat(4000) }, { a: null }, { b: '6' }]
    for (const [name, cut] of Object.entries(cuts)) {
      let saved = 0
      for (let point = 1; saved < history.length; point += 1) {
        const below = new MemoryFiles()
        const files = new PowerCutFiles(below)
        const disk = new StoppingDisk({ ...systemDisk, files }, point)
        saved = 0
        try {
          const { snapshots } = await open(disk.files)
          for (const changes of history) {
            if (saved === 5) await snapshots.whole({ index: 5 })
            await saveNext(snapshots, changes)
            saved += 1
          }
        } catch (thrown) {
          if (!disk.hasStopped) throw thrown
        }
        await files.cut(cut(point))
        const { snapshots, damages } = await open(below)
        const index = snapshots.latest()?.index ?? 0
        const records = index === 0 ? [] : await flat(snapshots.records(index))
        assert.deepEqual(
          [damages, index >= saved, records],
          [[], true, stateAfter(history.slice(0, index))],
          `${name}, point ${point}`,
        )
      }
      t.equal(saved, history.length, name)
    }
  },
)

await t.test('the recorded files of a chain are read', async (t) => {
  const files = new MemoryFiles()
  const recorded = await readFile(
    join(repositoryRoot, 'test/fixtures/folders/snapshot-chain.ndjson'),
    'utf8',
  )
  for (const line of recorded.trimEnd().split('\n')) {
    const [name, base64] = JSON.parse(line) as [string, string]
    files.contents.set(name, Buffer.from(base64, 'base64'))
  }
  t.same(await flat((await open(files)).snapshots.records(3)), stateAfter(short))
})
