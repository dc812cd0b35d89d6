/** The alarm about forged entries stands until enough people acknowledge it, and never ends in advance. */
import t from 'tap'
import { World, outcome } from '../support/state-machine/harness.js'

const path = '/sys/cluster/noiseAcknowledged'
const approvers = ['bob', 'carol']

function forge(world: World): number {
  world.apply({ kind: 'undecodable', reason: 'a test' })
  return world.machine.status().appliedIndex
}

await t.test('it ends with the last approval, and comes back with the next entry', (t) => {
  const world = new World({ genesis: { featureLevel: 11 } })
  t.match(world.machine.status(), { noise: 0, lastNoiseIndex: 0, noiseAcknowledged: false })
  const index = forge(world)
  const { changeId } = world.propose({ by: 'alice', set: { [path]: index } })
  world.approve('bob', changeId)
  t.match(world.machine.status(), { noise: 1, lastNoiseIndex: index, noiseAcknowledged: false })
  world.approve('carol', changeId)
  t.match(world.machine.status(), { noise: 1, noiseAcknowledged: true })
  const next = forge(world)
  t.match(world.machine.status(), { noise: 2, lastNoiseIndex: next, noiseAcknowledged: false })
  t.end()
})

await t.test('an acknowledgement covers nothing that comes after its proposal', (t) => {
  const world = new World({ genesis: { featureLevel: 11 } })
  const index = forge(world)
  const early = world.proposeCommand({ by: 'alice', set: { [path]: index + 1 } })
  t.equal(outcome(world.apply(early)), 'BODY_INVALID')
  const { changeId } = world.propose({ by: 'alice', set: { [path]: index } })
  forge(world)
  for (const by of approvers) world.approve(by, changeId)
  t.equal(world.state(changeId), 'ACTIVE')
  t.equal(world.machine.status().noiseAcknowledged, false)
  t.end()
})

await t.test('an alarm from an earlier level is acknowledged after the raise', (t) => {
  const world = new World({ genesis: { featureLevel: 10 } })
  world.tick()
  forge(world)
  const { lastNoiseIndex } = world.machine.status()
  const set = { [path]: lastNoiseIndex }
  const early = world.proposeCommand({ by: 'alice', set })
  t.equal(world.machine.dryRun(early, () => true)?.code, 'FEATURE_LEVEL')
  world.carry({ by: 'alice', set: { '/sys/cluster/featureLevel': 11 } }, approvers)
  t.equal(world.machine.status().noiseAcknowledged, false)
  world.carry({ by: 'alice', set }, approvers)
  t.match(world.machine.status(), { noise: 1, noiseAcknowledged: true })
  t.end()
})
