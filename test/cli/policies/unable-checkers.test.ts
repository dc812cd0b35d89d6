// @integration
/** `policy check` says when a service that a check names cannot sign. */
import t from 'tap'
import { checkedHarness } from '../../support/state-machine/checks.js'
import { policy } from '../../support/state-machine/harness.js'
import { run } from '../terminal.js'

const genesis = JSON.stringify(checkedHarness().genesis)

for (const [by, exit, told] of [
  [['runner'], 0, /^$/],
  [['runner', 'analyser'], 0, /checks: analyser is not active or has no active key .*`check`$/m],
  [['analyser'], 0, /so no change can pass nginx/],
  [['alice'], 4, /names alice for the check nginx, but there is no such service/],
] as const) {
  await t.test(`a check by ${by.join(' or ')}`, async (t) => {
    const web = policy({ id: 'web', paths: ['/prod/web/**'], checks: [{ name: 'nginx', by }] })
    const workingDirectory = t.testdir({ 'genesis.json': genesis, 'web.yaml': JSON.stringify(web) })
    const words = ['policy', 'check', 'web.yaml', '--genesis', 'genesis.json']
    const ran = await run(words, { workingDirectory })
    t.equal(ran.exit, exit)
    t.match(ran.stderr, told)
  })
}
