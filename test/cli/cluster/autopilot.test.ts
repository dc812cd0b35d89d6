// @integration
/** `countersign autopilot show`, with what a real state machine tells. */
import path from 'node:path'
import t from 'tap'
import { clusterMethods } from '../../../src/wire/index.js'
import { autopilot, HealingHarness } from '../../support/state-machine/healing-harness.js'
import { minute } from '../../support/state-machine/harness.js'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir()
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const lone = await loneMachine(path.join(workingDirectory, 'c'))

/** Over the wire and back, as from a node. */
function show(harness: HealingHarness, ...more: readonly string[]): Promise<Ran> {
  const { response } = clusterMethods.getHealing
  const client = {
    ...lone,
    getHealing: () => {
      const healing = harness.machine.reads.healing()
      const { healing: value } = response.decode(response.encode({ healing, revision: 9 }))
      return Promise.resolve({ value, revision: 9 })
    },
  }
  const words = ['autopilot', 'show', '--dir', 'c', ...more]
  return run(words, { workingDirectory, client })
}

await t.test('who is isolated, since when, and what comes next', async (t) => {
  const harness = new HealingHarness()
  harness.agree('isolate', 'node-3')
  harness.tick(4 * minute)
  const { stdout } = await show(harness)
  t.match(stdout, /autopilot: on, set by change [0-9a-f]{8}\nmust agree: 2 of detectors\n/)
  t.match(stdout, /silent for 10m: standby-1\n/)
  t.match(stdout, /node-3 +\d.* ago +detectors +\d.* ago +Detectors find: silent\./)
  const { result } = (await show(harness, '--json')).json
  t.match(result, { healing: { isolated: [{ node: 'node-3' }] }, revision: 9 })
})

await t.test('what was done before, and whether it helped', async (t) => {
  const harness = new HealingHarness()
  harness.agree('isolate', 'node-2', { symptoms: ['slow-disk'], away: [] })
  harness.agree('release', 'node-2', { outcome: 'failed' })
  harness.agree('isolate', 'node-3')
  harness.tick(10 * minute)
  harness.agree('replace', 'node-3')
  const { stdout } = await show(harness)
  t.match(stdout, /standby for a voter that is silent for 10m: none\n/)
  t.match(stdout, /No node is isolated\./)
  t.match(stdout, /node-2 +isolated for slow-disk +\d.* ago +failed\n/)
  t.match(stdout, /node-3 +replaced by standby-1 +\d.* ago +-\n/)
  t.match(stdout, /isolate +slow-disk +0 +1 +no: it failed/)
})

await t.test('a standby that is no learner of the cluster is named', async (t) => {
  const standby = ['standby-1', 'standby-9']
  const { stdout } = await show(new HealingHarness({ autopilot: { ...autopilot, standby } }))
  t.match(
    stdout,
    /10m: standby-1\nnot usable as standby: standby-9\n {2}A standby must be a learner/,
  )
})

await t.test('without an autopilot it says how to propose one', async (t) => {
  const { stdout, stderr } = await show(new HealingHarness({ autopilot: null }))
  t.match(stdout, /autopilot: not set\n/)
  t.match(stderr, /propose --as alice --set-file \/sys\/cluster\/autopilot=autopilot\.yaml/)
})
