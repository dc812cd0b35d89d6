// @integration
/** Where the state of a restarted node comes from, and what is read for it. */
import t from 'tap'
import { recordHashHex } from '../../../../src/core/audit/index.js'
import { RecordIndex } from '../../../../src/core/state-machine/state/record-index.js'
import { decodeHead, encodeHead } from '../../../../src/core/state-machine/state/head.js'
import {
  derivedKeys,
  RecordReader,
} from '../../../../src/core/state-machine/state/record-reader.js'
import { createMachine, openMachine, type Machine } from '../../../../src/domain/queries/machine.js'
import { recoverState } from '../../../../src/server/node/recovery/recover-state.js'
import {
  indexStore,
  replaceStore,
  sourceIn,
} from '../../../../src/server/node/recovery/fill-store.js'
import { configurationOf, logIndex, term } from '../../../../src/core/raft/index.js'
import { verifyStrict } from '../../../../src/core/signing/index.js'
import type { SnapshotStore, StateStore } from '../../../../src/server/storage/index.js'
import {
  MemoryAuditLogDisk,
  MemorySnapshotDisk,
  MemoryStateDisk,
} from '../../../support/memory-stores.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import { StateMachineHarness } from '../../../support/state-machine/harness.js'

const term1 = 1

/** A snapshot at 4, a state store that is two changes further, and the machine that they came from. */
async function worked(): Promise<{
  readonly harness: StateMachineHarness
  readonly whole: Machine
  readonly disk: MemoryStateDisk
  readonly snapshotStore: SnapshotStore
}> {
  const harness = new StateMachineHarness()
  harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, ['bob', 'carol'])
  const snapshotAt = harness.log.length
  harness.carry({ by: 'alice', set: { '/prod/a': 2 } }, ['bob', 'carol'])
  const whole = createMachine(harness.genesis, harness.clusterId)
  const snapshotStore = await new MemorySnapshotDisk(harness.clusterId).open()
  const disk = new MemoryStateDisk()
  const store = disk.open()
  const records = new Map<string, Uint8Array>()
  for (const { key, value } of whole.genesisWrites()) if (value !== null) records.set(key, value)
  for (const [at, command] of harness.log.entries()) {
    const index = at + 1
    const { writes, digest } =
      command === null
        ? whole.skip(index, term1)
        : whole.apply({ index, term: term1, command }, verifyStrict)
    if (index > snapshotAt) await store.write(writes, { index, term: term1, digest })
    for (const { key, value } of writes) {
      if (value === null) records.delete(key)
      else records.set(key, value)
    }
    if (index !== snapshotAt) continue
    const sorted = [...records].sort(([a], [b]) => (a < b ? -1 : 1))
    await snapshotStore.save(
      {
        clusterId: harness.clusterId,
        index: logIndex(index),
        term: term(term1),
        configuration: configurationOf(['1']),
        configurationIndex: logIndex(0),
        chain: '00'.repeat(32),
        stateDigest: digest,
      },
      (async function* () {
        for (const record of sorted) yield await Promise.resolve(record)
      })(),
    )
    await replaceStore(store, [sorted], { index, term: term1, digest })
  }
  await indexStore(store, disk.applied!)
  return { harness, whole, disk, snapshotStore }
}

/** `scans`: how often all records were read. */
function watched(store: StateStore) {
  const seen = { scans: 0, keys: [] as string[] }
  const watching: StateStore = {
    readApplied: () => store.readApplied(),
    async *readAll() {
      seen.scans += 1
      yield* store.readAll()
    },
    readChanged: (after) => store.readChanged(after),
    reader: () => {
      const reader = store.reader()
      const get = (key: string) => (seen.keys.push(key), reader.get(key))
      return { get, close: () => reader.close() }
    },
    isWhole: () => store.isWhole(),
    settle: (index) => store.settle(index),
    distrust: (error) => store.distrust(error),
    write: (writes, applied) => store.write(writes, applied),
    clear: () => store.clear(),
    close: () => store.close(),
  }
  return { store: watching, seen }
}

function recovered(
  { harness, snapshotStore }: Awaited<ReturnType<typeof worked>>,
  stateStore: StateStore,
) {
  const { genesis, clusterId } = harness
  const lastIndex = harness.log.length
  const auditLog = new MemoryAuditLogDisk().open()
  const stores = { stateStore, auditLog, snapshotStore }
  return recoverState({ genesis, clusterId, ...stores, firstIndex: 1, lastIndex })
}

await t.test('a state store that was thrown away when it was opened is told of', async (t) => {
  const { harness, snapshotStore } = await worked()
  const options = {
    genesis: harness.genesis,
    clusterId: harness.clusterId,
    snapshotStore,
    auditLog: new MemoryAuditLogDisk().open(),
    firstIndex: 1,
    lastIndex: harness.log.length,
  }
  const empty = new MemoryStateDisk().open()
  const silent = await recoverState({ ...options, stateStore: empty })
  t.equal(silent.rebuilt, null, 'an empty one is no news')
  const stateStore = Object.assign(new MemoryStateDisk().open(), { thrownAway: 'a broken table' })
  t.match((await recoverState({ ...options, stateStore })).rebuilt, /a broken table/)
})

await t.test('a start reads what is in force, and history when it is asked for', async (t) => {
  const made = await worked()
  const { store, seen } = watched(made.disk.open())
  const { machine, appliedIndex, rebuilt } = await recovered(made, store)
  t.same([rebuilt, seen.scans, appliedIndex], [null, 0, made.harness.log.length])
  const history = /^(change|revision|decision|write|activation|seen|subject)\//
  t.same(
    seen.keys.filter((key) => history.test(key)),
    [],
  )
  t.same(machine.status(), made.whole.status())
  t.equal(machine.recomputeDigest(), made.whole.status().stateDigest)
  t.same(machine.reads.changes({ limit: 9 }), made.whole.reads.changes({ limit: 9 }))
  const page = { limit: 9 }
  t.same(machine.reads.history('/prod/a', page), made.whole.reads.history('/prod/a', page))
})

const hurts: Readonly<Record<string, (records: Map<string, Uint8Array>, key: string) => unknown>> =
  {
    missing: (records, key) => records.delete(key),
    rotten: (records, key) =>
      records.set(key, Buffer.from(Buffer.from(records.get(key)!).toString().replace('1', '3'))),
  }

for (const [how, hurt] of Object.entries(hurts)) {
  await t.test(`a record in force is ${how}: the start builds the state again`, async (t) => {
    const made = await worked()
    hurt(made.disk.records, 'meta/state')
    const { appliedIndex, rebuilt } = await recovered(made, made.disk.open())
    t.type(rebuilt, 'string')
    t.equal(appliedIndex, made.snapshotStore.latest()?.index, 'the log is applied again')
  })

  await t.test(`an old record is ${how}: nothing is applied once it is met`, async (t) => {
    const made = await worked()
    const { harness, disk } = made
    const changeId = harness.machine.reads.changes({ limit: 9 }).at(-1)!.changeId
    hurt(disk.records, `change/${changeId}`)
    const { machine, rebuilt } = await recovered(made, disk.open())
    t.equal(rebuilt, null)
    const index = harness.index + 1
    const command = harness.proposeCommand({ by: 'alice', changeId })
    const damage = { code: 'STORE_DAMAGED' }
    t.throws(() => machine.apply({ index, term: term1, command }, verifyStrict), damage)
    t.throws(() => machine.skip(index, term1), damage)
    t.throws(() => machine.unsaved(), damage)
    const next = await recovered(made, disk.open())
    t.match(next.rebuilt, /digest/, 'the next start builds the state again')
    t.equal(next.machine.reads.change(changeId)?.state, 'ACTIVE')
    t.ok(await disk.open().isWhole())
  })

  await t.test(`whichever record or page is ${how}, a start or the scrub finds it`, async (t) => {
    const made = await worked()
    const { disk } = made
    const before = { records: new Map(disk.records), derived: new Map(disk.derived) }
    const { applied, settled } = disk
    const unnoticed = []
    for (const [key, value] of [...before.records, ...before.derived]) {
      if (!value.includes('1'.charCodeAt(0))) continue
      Object.assign(disk, { records: new Map(before.records), derived: new Map(before.derived) })
      Object.assign(disk, { applied, settled, isDistrusted: false })
      hurt(disk.placeOf(key), key)
      const { store, seen } = watched(disk.open())
      const { machine } = await recovered(made, store)
      if (seen.scans > 0) continue
      try {
        unnoticed.push([key, [...machine.verifyStored()].length])
      } catch (thrown) {
        if (!disk.isDistrusted) throw thrown
      }
    }
    t.same(unnoticed, [])
  })
}

await t.test('a value that was edited together with its checksum is never given out', async (t) => {
  const harness = new AuditHarness()
  harness.carry({ by: 'alice', set: { '/prod/a': 1975 } }, ['bob', 'carol'])
  const disk = new MemoryStateDisk()
  const store = disk.open()
  const applied = {
    index: harness.index,
    term: term1,
    digest: harness.machine.status().stateDigest,
  }
  await replaceStore(store, [[...harness.records]], applied)

  const key = 'entry//prod/a'
  const value = Buffer.from(Buffer.from(disk.records.get(key)!).toString().replace('1975', '1'))
  const head = decodeHead(disk.derived.get(derivedKeys.head)!)!
  const recordIndex = new RecordIndex(new RecordReader(sourceIn(store)), head.catalogue)
  recordIndex.set(key, recordHashHex(key, value))
  const pages = recordIndex.unsaved().writes
  const forgedHead = encodeHead({ ...head, catalogue: recordIndex.top })
  await store.write([{ key, value }, ...pages, forgedHead], applied)

  const stored = { source: sourceIn(store), digest: applied.digest }
  const machine = openMachine(harness.genesis, harness.clusterId, stored)!
  t.throws(() => machine.reads.get('/prod/a'), { code: 'STORE_DAMAGED', message: /state map/ })
  t.notOk(await store.isWhole())
})

const doubts: Readonly<Record<string, (disk: MemoryStateDisk) => unknown>> = {
  'has no derived data, as that of an earlier version': (disk) => disk.derived.clear(),
  'was never settled': (disk) => (disk.settled = null),
  'was distrusted': (disk) => (disk.isDistrusted = true),
}

for (const [what, cause] of Object.entries(doubts)) {
  await t.test(`a sound store that ${what} is read whole, once`, async (t) => {
    const made = await worked()
    cause(made.disk)
    for (const scans of [1, 0]) {
      const { store, seen } = watched(made.disk.open())
      const { machine, rebuilt } = await recovered(made, store)
      t.same([rebuilt, seen.scans], [null, scans])
      t.same(machine.status(), made.whole.status())
    }
  })
}
