// @slow
/** A cluster that has not raised its feature level can still be watched, rolled back, backed up and restored. */
import path from 'node:path'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { featureLevelMax, featureLevelPath } from '../../../src/core/approval/index.js'
import { launch } from '../../../src/tasks/provisioning/launcher/launch.js'
import { lowerLevel } from '../../support/older-cluster.js'

for (const featureLevel of [9, 14, 17]) {
  await t.test(`status, rollback, backup and restore at level ${featureLevel}`, async (t) => {
    const stage = await ProcessCluster.open({
      nodes: 1,
      prepare: (directory) => lowerLevel(directory, featureLevel),
    })
    t.teardown(() => stage.close())
    const { directory } = stage
    async function run(...words: readonly string[]) {
      const outcome = await stage.countersign(...words)
      if (!outcome.ok) throw new Error(`${words.join(' ')}: ${outcome.error.message}`)
      return outcome.result
    }
    async function carry(...words: readonly string[]): Promise<string> {
      const id = String((await run('propose', '--title=Test', '--as=alice', ...words))['changeId'])
      for (const by of ['bob', 'carol']) await run('approve', id, '--as', by)
      return id
    }

    const { stdout } = await runProgram(['status', '--dir', directory])
    t.match(stdout, `The nodes work, but weaker rules hold at feature level ${featureLevel}.`)

    const rule = {
      id: 'shop',
      paths: ['/shop/**'],
      propose: { groups: ['operators'] },
      need: [{ count: 2, group: 'operators' }],
      bake: { for: '1h' },
      rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
    }
    await stage.carry('Allow rollbacks', { '/sys/policies/shop': { format: 1, rules: [rule] } })
    await stage.carry('Keep', { '/prod/kept': 1 })
    await run('rollback', await carry('--set', '/shop/harmful=1'), '--as=bob')
    await t.rejects(stage.client.get('/shop/harmful'), { code: 'UNKNOWN_PATH' })

    const backup = path.join(t.testdir(), 'backup')
    await run('backup', backup)
    await run('backup', 'verify', backup)
    await stage.cluster.stop()
    const node = `new-1=${loopbackHosts(1)[0] ?? ''}`
    await run('restore', 'prepare', '--backup', backup, '--node', node, '--reason=Fire')
    for (const by of ['alice', 'bob']) await run('restore', 'sign', '--as', by)
    await run('restore', 'finish', '--backup', backup)
    const restored = await launch({ directory })
    t.teardown(() => restored.stop())
    t.match(await run('get', '/prod/kept'), { entry: { content: { value: 1 } } })
    t.match(await run('status'), { verdict: { notes: [{ kind: 'feature-level' }] } })
  })
}

await t.test('a cluster without an audit log is told to raise its level first', async (t) => {
  const stage = await ProcessCluster.open({
    nodes: 1,
    prepare: (directory) => lowerLevel(directory, 2),
  })
  t.teardown(() => stage.close())
  const backup = path.join(t.testdir(), 'backup')
  t.match(await stage.countersign('backup', backup), { error: { code: 'FEATURE_LEVEL' } })
  await stage.carry('Raise the level', { [featureLevelPath]: featureLevelMax })
  t.match(await stage.countersign('backup', backup), { ok: true })
  t.match(await stage.countersign('backup', 'verify', backup), { ok: true })
})
