/** Approvals are counted at the log position where the change would take effect, never from a cache. */
import assert from 'node:assert/strict'
import { StateMachineHarness } from '../../../support/state-machine/harness.js'
import type { CodedScenario } from './scenario.js'

export const approvalAtItsPosition: CodedScenario = {
  number: 71,
  name: '71-approval-at-its-position',
  title: 'an approval is revoked before the quorum is reached',
  source: 'approval by lease: a decision remembered for a while instead of looked up',
  proves: 'what counts is what stands in the log at that index, not what counted a moment ago',
  run: () =>
    new Promise((resolve) => {
      const harness = new StateMachineHarness({ humans: ['alice', 'bob', 'carol', 'dave'] })
      harness.tick()
      const { changeId } = harness.propose({ by: 'alice' })
      const stateOf = (): string => harness.machine.reads.change(changeId)?.state ?? 'none'
      harness.approve('bob', changeId)
      assert.equal(stateOf(), 'OPEN')
      harness.revoke('bob', changeId)
      harness.approve('carol', changeId)
      assert.equal(stateOf(), 'OPEN', 'one approval of two counts')
      harness.approve('dave', changeId)
      assert.notEqual(stateOf(), 'OPEN', 'two count')
      resolve()
    }),
}
