/** Runs the snapshot maker on a full disk. No snapshot may be reported to the core. */
import assert from 'node:assert/strict'
import { timeSlices } from '../../../../src/base/time-slices.js'
import { CountersignError } from '../../../../src/base/errors.js'
import { MultisetDigest, recordHash } from '../../../../src/core/state-machine/index.js'
import { SnapshotMaker } from '../../../../src/server/node/snapshots/snapshot-maker.js'
import {
  configurationOf,
  logIndex,
  term,
  type SnapshotMeta,
} from '../../../../src/core/raft/index.js'
import {
  MemoryAuditLogDisk,
  MemoryLogDisk,
  MemorySnapshotDisk,
  MemoryStateDisk,
} from '../../../support/memory-stores.js'
import type { SnapshotStore } from '../../../../src/server/storage/index.js'
import type { CodedScenario } from './scenario.js'

const clusterId = 'c1'.repeat(32)

interface SaveResults {
  readonly saved: SnapshotMeta[]
  readonly failed: unknown[]
}

/** Applies one entry and waits until the snapshot maker is idle. */
async function save(full: boolean): Promise<SaveResults> {
  const results: SaveResults = { saved: [], failed: [] }
  const snapshots = await new MemorySnapshotDisk(clusterId).open()
  const { logStore } = new MemoryLogDisk(clusterId).open()
  const payload = new Uint8Array([1])
  await logStore.write({
    install: null,
    purgeTo: null,
    hardState: { term: term(1), votedFor: null, commit: logIndex(1) },
    truncateAfter: null,
    entries: [{ index: logIndex(1), term: term(1), kind: 'command', payload }],
  })
  const stateStore = new MemoryStateDisk().open()
  const digest = new MultisetDigest()
  digest.add(recordHash('row/a', payload))
  const applied = { index: 1, term: 1, digest: digest.hex() }
  await stateStore.write([{ key: 'row/a', value: payload }], applied)
  const noRoom: SnapshotStore['save'] = () =>
    Promise.reject(new CountersignError('DISK_FULL', 'No space is left for the snapshot.'))
  const auditLog = new MemoryAuditLogDisk().open()
  await auditLog.startAt({ size: 0, frontier: [] })
  const maker = new SnapshotMaker({
    repeatStored: () => undefined,
    appliedBefore: { entries: 0, bytes: 0 },
    clusterId,
    stateStore,
    logStore,
    auditLog,
    snapshotStore: full ? withSave(snapshots, noRoom) : snapshots,
    timeSlices,
    saved: (snapshot) => results.saved.push(snapshot),
    olderRemoved: () => Promise.resolve(),
    fed: () => [],
    failed: (thrown) => results.failed.push(thrown),
    snapshotEntries: 1,
    snapshotBytes: 1 << 20,
  })
  const configuration = { configuration: configurationOf(['1', '2', '3']), index: logIndex(0) }
  await maker.stored({ entries: 1, bytes: 1, leaves: 0, configuration })
  while (maker.isRunning) await new Promise((resolve) => setImmediate(resolve))
  await maker.stop()
  assert.equal(snapshots.latest() === null, full, 'what is in the snapshot store')
  return results
}

function withSave(store: SnapshotStore, save: SnapshotStore['save']): SnapshotStore {
  return {
    latest: (atMost) => store.latest(atMost),
    save,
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
}

export const diskFullWhileSaving: CodedScenario = {
  number: 50,
  name: '50-disk-full-while-saving',
  title: 'the disk is full while a snapshot is saved',
  source: 'B#461, nats#8425',
  proves: 'the core hears of a snapshot only when it is synced: without that the log is not cut',
  run: async () => {
    const good = await save(false)
    assert.deepEqual([good.saved.map(({ index }) => index), good.failed.length], [[1], 0])
    const bad = await save(true)
    assert.deepEqual([bad.saved.length, bad.failed.length], [0, 1])
  },
}
