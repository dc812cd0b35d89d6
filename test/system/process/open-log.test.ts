// @slow
/** A cluster that was founded before its audit log could be guarded keeps it open, until the operator closes it. */
import t from 'tap'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { runProgram } from '../../../cluster/testing/harness/program.js'

await t.test('an older cluster gets a warning and the option', async (t) => {
  const initOptions = () => Promise.resolve(['--example', '--feature-level=14'])
  const stage = await ProcessCluster.open({ nodes: 1, initOptions })
  t.teardown(() => stage.close())
  const warnings = async (): Promise<string> =>
    (await runProgram(['status', '--dir', stage.directory])).stderr
  t.notMatch(await warnings(), /tlog/)
  await stage.carry('Restrict', {
    '/sys/readers/all': { paths: ['/prod/**'], people: ['bob'], groups: [] },
  })
  t.match(await warnings(), /\/tlog of node-1 shows restricted values/)
  t.match(await stage.countersign('audit', 'replay'), { ok: true })

  const node = stage.cluster.node('node-1')
  await node.stop()
  node.start({ COUNTERSIGN_ACCESS_AUDIT_LOG: 'readers' })
  await node.ready()
  t.notMatch(await warnings(), /tlog/)
  t.match(await stage.countersign('audit', 'replay'), { error: { code: 'TOKEN_NEEDED' } })
  t.match(await stage.countersign('audit', 'replay', '--as=bob'), { ok: true })
})
