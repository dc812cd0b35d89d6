// @slow
/** A restriction closes the entries of the audit log, also in a cluster that was founded before they could be guarded. */
import t from 'tap'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { lowerLevel } from '../../support/older-cluster.js'

await t.test('an older cluster guards its log, unless the operator opens it', async (t) => {
  const stage = await ProcessCluster.open({
    nodes: 1,
    prepare: (directory) => lowerLevel(directory, 14),
  })
  t.teardown(() => stage.close())
  const warnings = async (): Promise<string> =>
    (await runProgram(['status', '--dir', stage.directory])).stderr
  t.notMatch(await warnings(), /tlog/)
  await stage.carry('Restrict', {
    '/sys/readers/all': { paths: ['/prod/**'], people: ['bob'], groups: [] },
  })
  t.notMatch(await warnings(), /tlog/)
  t.match(await stage.countersign('audit', 'replay'), { error: { code: 'TOKEN_NEEDED' } })
  t.match(await stage.countersign('audit', 'replay', '--as=bob'), { ok: true })

  const node = stage.cluster.node('node-1')
  await node.stop()
  node.start({ COUNTERSIGN_ACCESS_AUDIT_LOG: 'open' })
  await node.ready()
  t.match(await warnings(), /\/tlog of node-1 shows restricted values/)
  t.match(await stage.countersign('audit', 'replay'), { ok: true })
})
