/** A power cut loses all writes that were not synced. A kill alone does not test that. */
import { configure } from '../chaos-cluster.js'
import { unsyncedBuild } from '../builds.js'
import { pause, waitFor, type Nemesis } from '../nemesis.js'

const preload = new URL('../../harness/power-cut-preload.js', import.meta.url).href

export const powerCut: Nemesis = {
  name: 'power-cut',
  nodesMin: 1,
  what: 'SIGKILL to all nodes, or a majority, which then lack what they did not sync',
  prepare: async (plan, { withoutSync }) => {
    // A test option needs both the configuration key and the environment variable.
    plan.environment['COUNTERSIGN_TEST_OPTIONS'] = '1'
    plan.environment['NODE_OPTIONS'] = `${process.env['NODE_OPTIONS'] ?? ''} --import=${preload}`
    for (const id of plan.nodes) await configure(plan.directory, id, { test: { powerCut: true } })
    if (withoutSync === true) plan.program = await unsyncedBuild(plan)
    return undefined
  },
  // Without the simulated disk, this nemesis would pass as a plain kill.
  fill: ({ nodes }) =>
    waitFor('A node runs without the simulated disk.', 30_000, () =>
      nodes.every((node) => node.log().includes('test.powerCut is on')),
    ),
  strike: async ({ chaos, random, signal }) => {
    const most = Math.floor(chaos.ids.length / 2) + 1
    const victims = random.chance(0.7) ? chaos.ids : random.shuffled(chaos.ids).slice(0, most)
    chaos.journal.note('fault', 'without power', victims)
    await chaos.kill(...victims)
    await pause(random.between(0, 500), signal)
    await chaos.start(...random.shuffled(victims))
    chaos.journal.note('heal', 'with power again', victims)
    await Promise.all(chaos.nodes.map((node) => node.ready()))
    await pause(random.between(1000, 3000), signal)
  },
}
