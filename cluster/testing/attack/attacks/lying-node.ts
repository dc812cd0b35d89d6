import { runProgram } from '../../harness/program.js'
import type { Attack } from '../attack.js'
import { startLyingProxy } from '../lying-proxy.js'
import { WatchedEdge } from '../watched-edge.js'

const path = '/prod/bank'
const truth = 'DE11 5555 COMPANY'
const lie = 'XX00 1234 MALLORY'

export const lyingNode: Attack = {
  name: 'lying-node',
  what: 'a node answers with a bank account that nobody approved',
  showsLimit: true,
  run: async (record, target) => {
    const sandbox = await target.newSandbox()
    const { actors, harness, auditor } = sandbox
    await actors.activate({ [path]: { account: truth, retries: 1 } })
    const liar = await startLyingProxy(harness, truth, lie)
    const there = ['--address', liar.address]
    try {
      record.action('answers a plain read')
      const read = await harness.countersign('get', path, ...there)
      record.limit(JSON.stringify(read).includes(lie), 'a read without proof believes its node')

      record.action('answers a verified read')
      const refused = await auditor.run('get', path, '--verified', ...there)
      record.noticed('countersign get --verified', 'UNPROVEN', refused)

      record.action('is the only upstream of an edge')
      const edge = await WatchedEdge.start(sandbox, [liar.address])
      record.noticed('the edge', 'refused', await edge.refusal())
      record.withstood(!(await edge.serves(path)), 'the edge does not serve the account')

      const changeId = await actors.propose('mallory', { [path]: { account: lie, retries: 2 } })
      record.action('tells an approver that the account in a change is the one that stands already')
      const { stdout } = await runProgram(['diff', changeId, '--dir', harness.directory, ...there])
      record.futile(/^\s*\+.*MALLORY/m.test(stdout), 'the diff shows the account as new')
    } finally {
      await liar.close()
    }
  },
}
