/** Applying a backlog and installing a snapshot give up their turn. Time is made up, and work is counted. */
import t from 'tap'
import { attemptBytesMax, spend } from '../../../../src/base/pacing.js'
import { TimeSlices } from '../../../../src/base/time-slices.js'
import { ApplyLoop } from '../../../../src/server/node/engine/apply-loop.js'
import { replaceStore } from '../../../../src/server/node/recovery/fill-store.js'
import { initialSnapshot, logIndex, term, type Entry } from '../../../../src/core/raft/index.js'
import { createMachine } from '../../../../src/domain/queries/machine.js'
import { MultisetDigest, recordHash } from '../../../../src/core/state-machine/index.js'
import type { AuditLogStore } from '../../../../src/server/storage/index.js'
import {
  MemoryAuditLogDisk,
  MemorySnapshotDisk,
  MemoryStateDisk,
} from '../../../support/memory-stores.js'
import { recorded } from '../recovery/histories.js'

const { genesis, clusterId } = recorded('level-9.ndjson')

/** The sizes of the batches in which a backlog of 100 entries is applied. */
async function batchesOf(
  each: { readonly ms: number; readonly bytes: number },
  machine = createMachine(genesis, clusterId),
  kind: Entry['kind'] = 'noop',
  batchApplied: (auditLog: AuditLogStore) => void = () => undefined,
): Promise<number[]> {
  const auditLog = new MemoryAuditLogDisk().open()
  await auditLog.startAt({ size: 0, frontier: [] })
  const snapshotStore = await new MemorySnapshotDisk(clusterId).open()
  const entries = Array.from({ length: 100 }, (_, at): Entry => ({
    index: logIndex(at + 1),
    term: term(1),
    kind,
    payload: new Uint8Array(each.bytes),
  }))
  const nothing = () => Promise.resolve()
  const ends = [0]
  let nowMs = 0
  await new Promise<void>((resolve, failed) => {
    new ApplyLoop({
      machine,
      auditLog,
      snapshotStore,
      stateStore: new MemoryStateDisk().open(),
      failed,
      batchStored: nothing,
      restoring: nothing,
      restored: nothing,
      defer: setImmediate,
      timeSlices: new TimeSlices(setImmediate, () => nowMs),
      clock: { monotonicMs: () => nowMs, after: () => () => undefined },
      snapshots: { snapshotEntries: Infinity, snapshotBytes: Infinity },
      configuration: { configuration: initialSnapshot(['a']).configuration, index: logIndex(0) },
      verify: () => false,
      commandIn: () => ({ kind: 'undecodable', reason: 'there is none' }),
      entryApplied: () => (nowMs += each.ms),
      leavesWritten: () => undefined,
      batchApplied: (index) => {
        ends.push(index)
        batchApplied(auditLog)
        if (index === entries.length) resolve()
      },
    }).add(entries)
  })
  return ends.slice(1).map((end, at) => end - (ends[at] ?? 0))
}

await t.test('a batch of a backlog ends by count, by time or by bytes', async (t) => {
  t.same(await batchesOf({ ms: 0, bytes: 100 }), [64, 36])
  t.same(new Set(await batchesOf({ ms: 2, bytes: 100 })), new Set([5]))
  t.same(new Set(await batchesOf({ ms: 500, bytes: 100 })), new Set([1]))
  t.same(new Set(await batchesOf({ ms: 0, bytes: 128 * 1024 })), new Set([4]))
})

await t.test('the leaves of a large batch are written in a later turn', async (t) => {
  const isWrittenAtOnce = (bytes: number) =>
    new Promise<boolean>((resolve) => {
      void batchesOf({ ms: 0, bytes }, undefined, 'noop', (auditLog) => {
        auditLog.append = async () => resolve(true)
        setImmediate(resolve, false)
      })
    })
  t.equal(await isWrittenAtOnce(100), true)
  t.equal(await isWrittenAtOnce(128 * 1024), false)
})

await t.test('an entry that is broken off ends its batch and begins the next', async (t) => {
  const machine = createMachine(genesis, clusterId)
  const apply = machine.apply.bind(machine)
  const attempts: number[] = []
  machine.apply = (entry, verify) => {
    attempts.push(entry.index)
    if (entry.index === 40) for (const row of ['a', 'b', 'c']) spend(row, attemptBytesMax + 1)
    return apply(entry, verify)
  }
  t.same(await batchesOf({ ms: 0, bytes: 100 }, machine, 'command'), [39, 61])
  t.same(attempts.slice(38, 44), [39, 40, 40, 40, 40, 41])
})

await t.test('a large state is installed in many turns and small writes', async (t) => {
  const records = [...createMachine(genesis, clusterId).records()]
  for (let n = 0; n < 20_000; n += 1) {
    records.push([`subject/person/p${n}`, Buffer.from('{"last":1,"leaves":1}')])
  }
  const digest = new MultisetDigest()
  for (const [key, value] of records) digest.add(recordHash(key, value))
  const portions = Array.from({ length: Math.ceil(records.length / 500) }, (_, at) =>
    records.slice(at * 500, (at + 1) * 500),
  )

  const store = new MemoryStateDisk().open()
  const write = store.write.bind(store)
  const most = { inWrite: 0, inTurn: 0 }
  let inTurn = 0
  store.write = (writes, applied) => {
    most.inWrite = Math.max(most.inWrite, writes.length)
    most.inTurn = Math.max(most.inTurn, (inTurn += writes.length))
    return write(writes, applied)
  }
  // Each step takes a fiftieth of a millisecond.
  let steps = 0
  const defer = (callback: () => void) =>
    setImmediate(() => {
      inTurn = 0
      callback()
    })
  const timeSlices = new TimeSlices(defer, () => (steps += 1) / 50)
  await replaceStore(store, portions, { index: 0, term: 0, digest: digest.hex() }, timeSlices)
  t.ok(await store.isWhole())
  t.ok(most.inWrite <= 1024, `${most.inWrite} in one write`)
  t.ok(most.inTurn <= 2500, `${most.inTurn} in one turn`)
})
