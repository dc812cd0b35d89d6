// @integration
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import type { SnapshotStore } from '../../../../src/server/storage/index.js'
import { MemorySnapshotDisk } from '../../../support/memory-stores.js'
import { openSnapshotStore } from '../../../../src/server/storage/snapshots/file-snapshot-store.js'
import { systemFiles } from '../../../../src/server/storage/files.js'
import { configurationOf, logIndex, term } from '../../../../src/core/raft/index.js'
import { caseFails } from '../failing-run.js'
import { clusterId, snapshotStoreCases, type SnapshotDisk } from './snapshot-store-contract.js'

function memoryDisk(): SnapshotDisk {
  let now = 100_000
  const disk = new MemorySnapshotDisk(clusterId, () => now)
  return {
    open: () => disk.open(),
    pass: (ms) => {
      now += ms
    },
  }
}

function folderDisk(directory: string): SnapshotDisk {
  let now = 100_000
  return {
    open: async () => {
      const nowMs = (): number => now
      const opened = await openSnapshotStore({ files: systemFiles, directory, clusterId, nowMs })
      return opened.snapshots
    },
    pass: (ms) => {
      now += ms
    },
  }
}

await t.test('memory snapshot store', async (t) => {
  for (const [name, run] of snapshotStoreCases) await t.test(name, (t) => run(t, memoryDisk()))
})

await t.test('snapshot store of files', async (t) => {
  const folder = t.testdir()
  for (const [at, [name, run]] of snapshotStoreCases.entries()) {
    await t.test(name, (t) => run(t, folderDisk(join(folder, String(at)))))
  }
})

await t.test('a large snapshot is read through on opening only after damage was met', async (t) => {
  const directory = t.testdir()
  const open = () =>
    openSnapshotStore({ files: systemFiles, directory, clusterId, checkedBytesMax: 1000 })
  const head = {
    clusterId,
    index: logIndex(7),
    term: term(1),
    configurationIndex: logIndex(0),
    configuration: configurationOf(['1']),
    chain: clusterId,
    stateDigest: clusterId,
  }
  async function* records(): AsyncGenerator<readonly [string, Uint8Array]> {
    yield ['a', new Uint8Array(600_000)]
  }
  const saved = await (await open()).snapshots.save(head, records())
  const file = join(directory, (await readdir(directory))[0] ?? '')
  const bytes = await readFile(file)
  await writeFile(file, bytes.subarray(0, -1))
  t.match((await open()).damages, [{ file }], 'a lost end shows at once')

  await writeFile(file, bytes.fill(1, 300_000, 300_001))
  const { snapshots, damages } = await open()
  t.same([snapshots.isUnchecked, snapshots.latest(), damages], [true, saved, []])
  await t.rejects(snapshots.records(7)[Symbol.asyncIterator]().next(), { code: 'STORE_DAMAGED' })
  for (const start of ['the next start', 'and the one after it']) {
    t.match((await open()).damages, [{ file, problem: /does not match its digest/ }], start)
  }
})

const faults: Readonly<Record<string, (store: SnapshotStore) => Partial<SnapshotStore>>> = {
  'knows no snapshot after it was saved': () => ({ latest: () => null }),
  'ignores the bound': (store) => ({ latest: () => store.latest() }),
  'removes nothing': () => ({ removeBelow: () => Promise.resolve() }),
  'loses the last record': (store) => ({
    async *records(index) {
      const all = []
      for await (const records of store.records(index)) all.push(...records)
      yield all.slice(0, -1)
    },
  }),
  'reads from the beginning only': (store) => ({
    read: (index, _offset, length) => store.read(index, 0, Math.min(length, 1000)),
  }),
  'takes any announcement': (store) => ({
    receive: (info) =>
      store.receive({ ...info, clusterId, chain: store.info(7)?.chain ?? 'ab'.repeat(32) }),
  }),
}

await t.test('the suite notices a store that', async (t) => {
  for (const [name, breakIt] of Object.entries(faults)) {
    await t.test(name, async (t) => {
      const failed: string[] = []
      for (const [caseName, run] of snapshotStoreCases) {
        const disk = memoryDisk()
        const broken: SnapshotDisk = { ...disk, open: async () => brokenBy(await disk.open()) }
        if (await caseFails(caseName, (apart) => run(apart, broken))) failed.push(caseName)
      }
      t.not(failed.length, 0, `failed: ${failed.join('; ')}`)
    })
    function brokenBy(store: SnapshotStore): SnapshotStore {
      const whole: SnapshotStore = {
        latest: (atMost) => store.latest(atMost),
        save: (head, records) => store.save(head, records),
        read: (index, offset, length) => store.read(index, offset, length),
        info: (index) => store.info(index),
        records: (index) => store.records(index),
        receive: (info) => store.receive(info),
        takesIncrement: (index) => store.takesIncrement(index),
        whole: (request) => store.whole(request),
        saveIncrement: (...given) => store.saveIncrement(...given),
        removeBelow: (index) => store.removeBelow(index),
        close: () => store.close(),
      }
      return Object.assign(whole, breakIt(store))
    }
  }
})
