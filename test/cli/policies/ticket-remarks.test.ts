// @integration
/** `policy check` warns about a field above the cluster's level, and about a ticket prefix that ends within a name. */
import t from 'tap'
import { founders } from '../../support/state-machine/audit-harness.js'
import { genesisOf, policy } from '../../support/state-machine/harness.js'
import { run } from '../terminal.js'
import { featureLevelMax } from '../../../src/core/approval/index.js'

for (const [prefix, told] of [
  ['https://git.example/acme/', /^$/],
  ['https://git.example', /^$/],
  ['https://git.example/acme', /ticket: \S+acme also allows \S+acme-other/],
] as const) {
  await t.test(prefix, async (t) => {
    const workingDirectory = t.testdir({
      'genesis.json': JSON.stringify(
        genesisOf({ genesis: { featureLevel: featureLevelMax, nodes: founders } }),
      ),
      'web.yaml': JSON.stringify(policy({ id: 'web', paths: ['/prod/**'], ticket: [prefix] })),
    })
    const words = ['policy', 'check', 'web.yaml', '--genesis', 'genesis.json']
    const ran = await run(words, { workingDirectory })
    t.equal(ran.exit, 0)
    t.match(ran.stderr, told)
  })
}
