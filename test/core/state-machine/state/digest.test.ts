// @integration
import assert from 'node:assert/strict'
import fc from 'fast-check'
import t from 'tap'
import {
  createMachine,
  restoreMachine,
  type Machine,
} from '../../../../src/domain/queries/machine.js'
import type { StateWrite } from '../../../../src/core/state-machine/state/record-reader.js'
import { verifyStrict } from '../../../../src/core/signing/index.js'
import { StateMachineHarness, hour } from '../../../support/state-machine/harness.js'
import { play, scripts } from '../script.js'
import { casesOf } from '../../../support/property-seed.js'

type Records = Map<string, Uint8Array>

function keep(records: Records, writes: readonly StateWrite[]): void {
  for (const { key, value } of writes) {
    if (value === null) records.delete(key)
    else records.set(key, value)
  }
}

function applyNext(machine: Machine, harness: StateMachineHarness, index: number) {
  const command = harness.log[index - 1] ?? null
  return command === null
    ? machine.skip(index, 1)
    : machine.apply({ index, term: 1, command }, verifyStrict)
}

await t.test('the same log gives the same digest, restored at any index or not', (t) => {
  fc.assert(
    fc.property(scripts, fc.nat(), fc.infiniteStream(fc.nat()), (script, at, random) => {
      const harness = new StateMachineHarness({ humans: ['alice', 'bob', 'carol', 'dave'] })
      play(harness, script)
      const last = harness.log.length
      const restoredAt = at % (last + 1)
      const records: Records = new Map()
      let machine = createMachine(harness.genesis, harness.clusterId)
      keep(records, machine.genesisWrites())
      for (let index = 1; index <= last; index++) {
        if (index - 1 === restoredAt) {
          const shuffled = [...records]
            .map((record) => [random.next().value as number, record] as const)
            .sort(([a], [b]) => a - b)
            .map(([, record]) => record)
          machine = restoreMachine(harness.genesis, harness.clusterId, shuffled)
        }
        const { writes, digest } = applyNext(machine, harness, index)
        keep(records, writes)
        if (digest !== machine.recomputeDigest()) return false
      }
      const end = harness.machine.status()
      const restored = restoreMachine(harness.genesis, harness.clusterId, records)
      assert.deepEqual(machine.status(), end)
      assert.deepEqual(restored.status(), end)
      const changes = (of: Machine) => of.reads.changes({ limit: 100 })
      assert.deepEqual(changes(restored), changes(harness.machine))
      assert.deepEqual(restored.timedPending(), harness.machine.timedPending())
      return true
    }),
    { numRuns: casesOf(25) },
  )
  t.end()
})

await t.test('preview and check leave no trace', (t) => {
  let previewed = 0
  fc.assert(
    fc.property(scripts, (script) => {
      const harness = new StateMachineHarness({ humans: ['alice', 'bob', 'carol', 'dave'] })
      play(harness, script, (command) => {
        const before = harness.machine.status()
        const pending = harness.machine.timedPending()
        const check = harness.machine.check(command, verifyStrict)
        const preview =
          command.kind === 'submit' ? harness.machine.reads.preview(command) : undefined
        assert.deepEqual(harness.machine.status(), before)
        assert.equal(harness.machine.recomputeDigest(), before.stateDigest)
        assert.deepEqual(harness.machine.timedPending(), pending)
        return (applied) => {
          if (check.kind === 'noise') assert.equal(applied.result?.kind, 'refused')
          if (check.kind === 'known') assert.equal(applied.result?.repeated, true)
          if (preview === undefined) return
          assert.equal(preview.result.kind, applied.result?.kind, 'the preview was right')
          assert.deepEqual(preview.events, applied.events)
          previewed += 1
        }
      })
    }),
    { numRuns: casesOf(15) },
  )
  t.ok(previewed > 30, 'previews were compared')
  t.end()
})

await t.test(
  'a state store without its meta record, or with a strange one, is damaged',
  async (t) => {
    const harness = new StateMachineHarness()
    t.throws(() => restoreMachine(harness.genesis, harness.clusterId, []), {
      code: 'STORE_DAMAGED',
    })
    const strange: [string, Uint8Array][] = [['nonsense/x', new Uint8Array([123, 125])]]
    t.throws(() => restoreMachine(harness.genesis, harness.clusterId, strange), {
      code: 'STORE_DAMAGED',
    })
    const torn: [string, Uint8Array][] = [['meta/state', new Uint8Array([123])]]
    t.throws(() => restoreMachine(harness.genesis, harness.clusterId, torn), {
      code: 'STORE_DAMAGED',
    })
  },
)

await t.test('replay sets are forgotten with log time, and the digest follows', async (t) => {
  const harness = new StateMachineHarness()
  const seen = (): number => {
    let count = 0
    const records: Records = new Map()
    const machine = createMachine(harness.genesis, harness.clusterId)
    keep(records, machine.genesisWrites())
    for (let index = 1; index <= harness.log.length; index++) {
      keep(records, applyNext(machine, harness, index).writes)
    }
    for (const key of records.keys()) if (key.startsWith('seen/')) count++
    return count
  }
  harness.propose({ by: 'alice', notAfter: harness.now + hour })
  harness.propose({ by: 'alice', set: { '/prod/b': 1 }, notAfter: harness.now + 2 * hour })
  t.equal(seen(), 2)
  harness.tick(hour)
  t.equal(seen(), 2, 'notAfter itself is still fresh')
  harness.tick(1)
  t.equal(seen(), 1)
  harness.tick(10 * hour)
  t.equal(seen(), 0)
})
