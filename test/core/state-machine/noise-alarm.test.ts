/** The alarm about forged entries stands until enough people acknowledge it, and never ends in advance. */
import t from 'tap'
import { StateMachineHarness, outcome } from '../../support/state-machine/harness.js'

const path = '/sys/cluster/noiseAcknowledged'
const approvers = ['bob', 'carol']

function forge(harness: StateMachineHarness): number {
  harness.apply({ kind: 'undecodable', reason: 'a test' })
  return harness.machine.status().appliedIndex
}

await t.test('it ends with the last approval, and comes back with the next entry', (t) => {
  const harness = new StateMachineHarness({ genesis: { featureLevel: 11 } })
  t.match(harness.machine.status(), { noise: 0, lastNoiseIndex: 0, noiseAcknowledged: false })
  const index = forge(harness)
  const { changeId } = harness.propose({ by: 'alice', set: { [path]: index } })
  harness.approve('bob', changeId)
  t.match(harness.machine.status(), { noise: 1, lastNoiseIndex: index, noiseAcknowledged: false })
  harness.approve('carol', changeId)
  t.match(harness.machine.status(), { noise: 1, noiseAcknowledged: true })
  const next = forge(harness)
  t.match(harness.machine.status(), { noise: 2, lastNoiseIndex: next, noiseAcknowledged: false })
  t.end()
})

await t.test('an acknowledgement covers nothing that comes after its proposal', (t) => {
  const harness = new StateMachineHarness({ genesis: { featureLevel: 11 } })
  const index = forge(harness)
  const early = harness.proposeCommand({ by: 'alice', set: { [path]: index + 1 } })
  t.equal(outcome(harness.apply(early)), 'BODY_INVALID')
  const { changeId } = harness.propose({ by: 'alice', set: { [path]: index } })
  forge(harness)
  for (const by of approvers) harness.approve(by, changeId)
  t.equal(harness.state(changeId), 'ACTIVE')
  t.equal(harness.machine.status().noiseAcknowledged, false)
  t.end()
})

await t.test('an alarm from an earlier level is acknowledged after the raise', (t) => {
  const harness = new StateMachineHarness({ genesis: { featureLevel: 10 } })
  harness.tick()
  forge(harness)
  const { lastNoiseIndex } = harness.machine.status()
  const set = { [path]: lastNoiseIndex }
  const early = harness.proposeCommand({ by: 'alice', set })
  t.equal(harness.machine.dryRun(early, () => true)?.code, 'FEATURE_LEVEL')
  harness.carry({ by: 'alice', set: { '/sys/cluster/featureLevel': 11 } }, approvers)
  t.equal(harness.machine.status().noiseAcknowledged, false)
  harness.carry({ by: 'alice', set }, approvers)
  t.match(harness.machine.status(), { noise: 1, noiseAcknowledged: true })
  t.end()
})
