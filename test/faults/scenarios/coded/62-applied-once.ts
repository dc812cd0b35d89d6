/** Retries a proposal whose response was lost, before and after a snapshot is installed. */
import assert from 'node:assert/strict'
import { StateMachineHarness } from '../../../support/state-machine/harness.js'
import { machineBySnapshot } from './machine-by-snapshot.js'
import type { CodedScenario } from './scenario.js'

export const appliedOnce: CodedScenario = {
  number: 62,
  name: '62-applied-once',
  title: 'a proposal that timed out is tried again',
  source: 'etcd#18424, L sessions',
  proves: 'it is applied once, and the retry gets the first result, also from a snapshot',
  run: () =>
    new Promise((resolve) => {
      const harness = new StateMachineHarness()
      harness.tick()
      const { command, result, changeId } = harness.propose({ by: 'alice' })
      const approval = harness.decisionCommand('approve', 'bob', changeId)
      const first = harness.apply(approval).result
      const changes = harness.machine.status().changesByState
      assert.deepEqual(harness.apply(command).result, { ...result, repeated: true })
      harness.machine = machineBySnapshot(harness)
      assert.deepEqual(harness.apply(command).result, { ...result, repeated: true })
      assert.deepEqual(harness.apply(approval).result, { ...first, repeated: true })
      assert.deepEqual(harness.machine.status().changesByState, changes)

      // A refused command has no row of its own, so only the session table remembers it.
      const refused = harness.decisionCommand('approve', 'bob', changeId, { revision: 9 })
      const refusal = harness.apply(refused).result
      assert.equal(refusal?.kind, 'refused')
      harness.machine = machineBySnapshot(harness)
      assert.deepEqual(harness.apply(refused).result, { ...refusal, repeated: true })
      resolve()
    }),
}
