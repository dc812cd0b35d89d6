// @slow
/** Which snapshots stay when a newer one is saved, and what an interruption leaves. */
import t from 'tap'
import { timeSlices } from '../../../../src/base/time-slices.js'
import { MultisetDigest, recordHash } from '../../../../src/core/state-machine/index.js'
import {
  SnapshotMaker,
  type SnapshotMakerPorts,
} from '../../../../src/server/node/snapshots/snapshot-maker.js'
import { configurationOf, logIndex, term } from '../../../../src/core/raft/index.js'
import type { LogStore, SnapshotStore, StateStore } from '../../../../src/server/storage/index.js'
import { openLevelStateStore } from '../../../../src/server/storage/level-state-store.js'
import {
  MemoryAuditLogDisk,
  MemoryLogDisk,
  MemorySnapshotDisk,
  MemoryStateDisk,
} from '../../../support/memory-stores.js'
import { leavesOf, pointAt } from '../../storage/audit-log/audit-log-store-contract.js'

const clusterId = 'c1'.repeat(32)

/** A maker on empty stores that saves after each entry. */
async function setup(ports: Partial<SnapshotMakerPorts>): Promise<{
  readonly maker: SnapshotMaker
  readonly snapshotStore: SnapshotStore
  readonly logStore: LogStore
  readonly stateStore: StateStore
}> {
  const snapshotStore = await new MemorySnapshotDisk(clusterId).open()
  const { logStore } = new MemoryLogDisk(clusterId).open()
  const stateStore = new MemoryStateDisk().open()
  const auditLog = new MemoryAuditLogDisk().open()
  await auditLog.startAt({ size: 0, frontier: [] })
  const maker = new SnapshotMaker({
    appliedBefore: { entries: 0, bytes: 0 },
    clusterId,
    stateStore,
    logStore,
    auditLog,
    snapshotStore,
    timeSlices,
    repeatStored: () => undefined,
    saved: () => undefined,
    olderRemoved: () => Promise.resolve(),
    fed: () => [],
    failed: (thrown) => {
      throw thrown
    },
    snapshotEntries: 1,
    snapshotBytes: 1 << 20,
    ...ports,
  })
  return { maker, snapshotStore, logStore, stateStore }
}

await t.test('a snapshot that a peer is being fed outlives a newer one', async (t) => {
  const payload = new Uint8Array([1])
  let fed: readonly number[] = []
  const { maker, snapshotStore, logStore, stateStore } = await setup({ fed: () => fed })
  const digest = new MultisetDigest()
  digest.add(recordHash('row/a', payload))
  const save = async (index: number): Promise<void> => {
    await logStore.write({
      install: null,
      purgeTo: null,
      hardState: { term: term(1), votedFor: null, commit: logIndex(index) },
      truncateAfter: null,
      entries: [{ index: logIndex(index), term: term(1), kind: 'command', payload }],
    })
    await stateStore.write([{ key: 'row/a', value: payload }], {
      index,
      term: 1,
      digest: digest.hex(),
    })
    const configuration = { configuration: configurationOf(['1', '2', '3']), index: logIndex(0) }
    await maker.stored({ entries: 1, bytes: 1, leaves: 0, configuration })
    while (maker.isRunning) await new Promise((resolve) => setImmediate(resolve))
  }
  const held = (): number[] => [1, 2, 3, 4].filter((index) => snapshotStore.info(index) !== null)

  await save(1)
  fed = [1]
  await save(2)
  await save(3)
  t.same(held(), [1, 2, 3])
  fed = []
  await save(4)
  t.same(held(), [4])
  await maker.stop()
})

await t.test('what was applied in earlier lives of the process counts', async (t) => {
  const saved: number[] = []
  const { maker, logStore, stateStore } = await setup({
    appliedBefore: { entries: 2, bytes: 2 },
    snapshotEntries: 4,
    saved: ({ index }) => saved.push(index),
  })
  const payload = new Uint8Array([1])
  const digest = new MultisetDigest()
  digest.add(recordHash('row/a', payload))
  for (let index = 1; index <= 8; index += 1) {
    await logStore.write({
      install: null,
      purgeTo: null,
      hardState: { term: term(1), votedFor: null, commit: logIndex(index) },
      truncateAfter: null,
      entries: [{ index: logIndex(index), term: term(1), kind: 'command', payload }],
    })
    await stateStore.write([{ key: 'row/a', value: payload }], {
      index,
      term: 1,
      digest: digest.hex(),
    })
    const configuration = { configuration: configurationOf(['1', '2', '3']), index: logIndex(0) }
    await maker.stored({ entries: 1, bytes: 1, leaves: 0, configuration })
    while (maker.isRunning) await new Promise((resolve) => setImmediate(resolve))
  }
  t.same(saved, [2, 6], 'the first comes early, the next after its whole distance')
  await maker.stop()
})

await t.test('a snapshot that falls due during another needs no further entry', async (t) => {
  const saved: number[] = []
  const repeats: Promise<void>[] = []
  const configuration = { configuration: configurationOf(['1']), index: logIndex(0) }
  const batchOf = (entries: number) => ({ entries, bytes: entries, leaves: 0, configuration })
  let finishFirst = (): void => undefined
  const firstMayEnd = new Promise<void>((resolve) => (finishFirst = resolve))
  const { maker, logStore, stateStore } = await setup({
    snapshotEntries: 3,
    saved: ({ index }) => saved.push(index),
    olderRemoved: () => firstMayEnd,
    repeatStored: () => void repeats.push(maker.stored(batchOf(0))),
  })
  const payload = new Uint8Array([1])
  const digest = new MultisetDigest()
  digest.add(recordHash('row/a', payload))
  for (let index = logIndex(1); index <= 10; index = logIndex(index + 1)) {
    await logStore.write({
      install: null,
      purgeTo: null,
      hardState: { term: term(1), votedFor: null, commit: index },
      truncateAfter: null,
      entries: [{ index, term: term(1), kind: 'command', payload }],
    })
    await stateStore.write([{ key: 'row/a', value: payload }], {
      index,
      term: 1,
      digest: digest.hex(),
    })
    await maker.stored(batchOf(1))
  }
  finishFirst()
  while (maker.isRunning || repeats.length > 0) {
    await (repeats.shift() ?? new Promise((resolve) => setImmediate(resolve)))
  }
  t.same(saved, [3, 10])
  await maker.stop()
})

await t.test('no leaf is lost with the log that is cut for a snapshot', async (t) => {
  const disk = new MemoryAuditLogDisk()
  const auditLog = disk.open()
  await auditLog.startAt(pointAt(0))
  let survived: unknown = 'not saved'
  const { maker, logStore, stateStore } = await setup({
    auditLog,
    saved: () => {
      // The log may be cut from now on, and the power may go.
      survived = disk.cut(() => 0).then(() => disk.open().continueAt(pointAt(3)))
    },
  })
  const payload = new Uint8Array([1])
  const digest = new MultisetDigest()
  digest.add(recordHash('row/a', payload))
  await logStore.write({
    install: null,
    purgeTo: null,
    hardState: { term: term(1), votedFor: null, commit: logIndex(1) },
    truncateAfter: null,
    entries: [{ index: logIndex(1), term: term(1), kind: 'command', payload }],
  })
  await auditLog.append(leavesOf(0, 3))
  await stateStore.write([{ key: 'row/a', value: payload }], {
    index: 1,
    term: 1,
    digest: digest.hex(),
  })
  const configuration = { configuration: configurationOf(['1']), index: logIndex(0) }
  await maker.stored({ entries: 1, bytes: 1, leaves: 3, configuration })
  while (maker.isRunning) await new Promise((resolve) => setImmediate(resolve))
  t.equal(await survived, 'ready')
  await maker.stop()
})

await t.test('an interrupted snapshot leaves nothing and is no failure of the node', async (t) => {
  const failures: unknown[] = []
  const { maker, snapshotStore, logStore, stateStore } = await setup({
    saved: () => t.fail('it was interrupted'),
    failed: (thrown) => failures.push(thrown),
  })
  const writes = Array.from({ length: 1000 }, (_, at) => ({
    key: `row/${at}`,
    value: new Uint8Array([at % 256]),
  }))
  await logStore.write({
    install: null,
    purgeTo: null,
    hardState: { term: term(1), votedFor: null, commit: logIndex(1) },
    truncateAfter: null,
    entries: [{ index: logIndex(1), term: term(1), kind: 'command', payload: new Uint8Array([1]) }],
  })
  await stateStore.write(writes, { index: 1, term: 1, digest: '00'.repeat(32) })
  const configuration = { configuration: configurationOf(['1']), index: logIndex(0) }
  await maker.stored({ entries: 1, bytes: 1, leaves: 0, configuration })
  t.ok(maker.isRunning)
  await maker.interrupt()
  t.notOk(maker.isRunning)
  t.same(failures, [])
  t.equal(snapshotStore.latest(), null)
})

await t.test('a large state is saved as its changes, if these lead to its digest', async (t) => {
  const directory = t.testdir()
  const { logStore, snapshotStore } = await setup({})
  const digest = new MultisetDigest()
  const state = new Map<string, Uint8Array>()
  let index = logIndex(0)
  /** Each write has a process of its own. Returns the index on which the newest snapshot builds. */
  const write = async (
    key: string,
    value: Uint8Array | null,
    { entries = 1, isListLost = false } = {},
  ) => {
    const stateStore = await openLevelStateStore(directory)
    const { maker } = await setup({
      stateStore,
      logStore,
      snapshotStore,
    })
    index = logIndex(index + 1)
    await logStore.write({
      install: null,
      purgeTo: null,
      truncateAfter: null,
      hardState: { term: term(1), votedFor: null, commit: index },
      entries: [{ index, term: term(1), kind: 'command', payload: new Uint8Array([1]) }],
    })
    const before = state.get(key)
    const replaced = before && recordHash(key, before)
    digest.remove(replaced ?? 0n)
    digest.add(value === null ? 0n : recordHash(key, value))
    if (value === null) state.delete(key)
    else state.set(key, value)
    await stateStore.write([{ key, value, replaced: replaced?.toString(16) }], {
      index,
      term: 1,
      digest: digest.hex(),
    })
    if (isListLost) await stateStore.settle(index)
    const configuration = { configuration: configurationOf(['1']), index: logIndex(0) }
    for (const count of [entries, 0]) {
      await maker.stored({ entries: count, bytes: 0, leaves: 0, configuration })
      while (maker.isRunning) await new Promise((resolve) => setImmediate(resolve))
    }
    await stateStore.close()
    return snapshotStore.latest()?.follows?.index
  }

  await write('a', Uint8Array.of(1))
  t.equal(await write('large', new Uint8Array(5 << 20)), undefined, 'the state was small')
  await write('b', Uint8Array.of(1), { entries: 0 })
  await write('a', null, { entries: 0 })
  t.equal(await write('b', Uint8Array.of(2)), 2, 'the changes are known across restarts')
  const found: unknown[] = []
  for await (const batch of snapshotStore.records(index))
    for (const [key, value] of batch) found.push([key, value[0]])
  t.same(found, [
    ['b', 2],
    ['large', 0],
  ])
  t.equal(await write('c', Uint8Array.of(1), { isListLost: true }), undefined, 'one is unknown')
  t.equal(await write('c', Uint8Array.of(2)), 6)
})
