import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { TimeSlices } from '../../../../src/base/time-slices.js'
import {
  gatherMs,
  StateWriter,
  type StoredBatch,
} from '../../../../src/server/node/engine/state-writer.js'
import { initialSnapshot, logIndex } from '../../../../src/core/raft/index.js'
import { ManualClock } from '../../../support/manual-clock.js'

const configuration = { configuration: initialSnapshot(['a']).configuration, index: logIndex(0) }

/** Writes of the store end when the test says so. */
function setup(snapshotEntries = 1000) {
  const clock = new ManualClock()
  const written: string[] = []
  const stored: StoredBatch[] = []
  const failures: unknown[] = []
  const held: ((failure?: Error) => void)[] = []
  const writer = new StateWriter({
    machine: { unsaved: () => ({ writes: [], saved: () => undefined }) },
    clock,
    timeSlices: new TimeSlices(setImmediate, () => 0),
    snapshots: { snapshotEntries, snapshotBytes: 1_000_000 },
    stateStore: {
      write(writes, { index }) {
        const records = writes.map(({ key, value }) => `${key}=${String(value?.[0])}`)
        written.push(`${index}: ${records.join(' ')}`)
        return new Promise((resolve, reject) => {
          held.push((failure) => (failure ? reject(failure) : resolve()))
        })
      },
    },
    batchStored: async (batch) => void stored.push(batch),
    failed: (thrown) => failures.push(thrown),
  })
  const add = (index: number, leaves = Promise.resolve(index)) =>
    writer.add({
      point: { index, term: 1, digest: '' },
      entries: 1,
      bytes: 10,
      leaves,
      configuration,
      writes: ['meta', `row${index}`].map((key) => ({ key, value: Uint8Array.of(index) })),
    })
  const endWrite = async (failure?: Error) => {
    await turn()
    held.shift()?.(failure)
    await turn()
  }
  return { clock, writer, written, stored, failures, add, endWrite }
}

await t.test('many batches are one write, with each record as it ends up', async (t) => {
  const { clock, written, stored, add, endWrite } = setup()
  await add(1)
  await add(2)
  await turn()
  t.same(written, [])
  clock.pass(gatherMs)
  await turn()
  t.same(written, ['2: meta=2 row1=1 row2=2'])
  t.same(stored, [], 'not before the store has it')
  await endWrite()
  t.same(stored, [{ entries: 2, bytes: 20, leaves: 2, configuration }])
})

await t.test('no state is written before its leaves', async (t) => {
  const { writer, written, add } = setup()
  let leavesWritten = (_size: number): void => undefined
  await add(1, new Promise((resolve) => (leavesWritten = resolve)))
  void writer.flush()
  await turn()
  t.same(written, [])
  leavesWritten(1)
  await turn()
  t.equal(written.length, 1)
})

await t.test('what is full is written at once, and a slow store holds the next up', async (t) => {
  const { written, add, endWrite } = setup(1)
  await add(1)
  await turn()
  let hasRoom = false
  void add(2).then(() => (hasRoom = true))
  await turn()
  t.same([written.length, hasRoom], [1, false])
  await endWrite()
  t.same([written.length, hasRoom], [2, true])
})

await t.test('who asks hears of what is gathered, then of an empty batch', async (t) => {
  const { writer, stored, add, endWrite } = setup()
  await add(1)
  writer.repeatStored()
  await endWrite()
  writer.repeatStored()
  await writer.release()
  t.match(stored, [
    { leaves: 1, entries: 1 },
    { leaves: 1, entries: 0 },
  ])
  writer.repeatStored()
  await turn()
  t.equal(stored.length, 2, 'not of a store that is being replaced')
})

await t.test('after a failed write nothing is written', async (t) => {
  const { writer, written, stored, failures, add, endWrite } = setup(1)
  await add(1)
  await endWrite(new Error('EIO'))
  await add(2)
  await writer.flush()
  t.same([written.length, stored.length, failures.length], [1, 0, 1])
})
