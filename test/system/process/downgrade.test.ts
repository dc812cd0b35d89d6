// @slow
/** A build that does not know the cluster's feature level is refused before it serves anybody. */
import { spawnSync } from 'node:child_process'
import { cp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { programPath, runProgram } from '../../../cluster/testing/harness/program.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { featureLevelMax, featureLevelPath } from '../../../src/core/approval/index.js'
import { repositoryRoot } from '../../support/repository.js'
import { lowerLevel } from '../../support/older-cluster.js'

/** A copy of this build that knows one level less; returns its program. */
async function olderBuildIn(folder: string): Promise<string> {
  const copy = path.join(folder, 'dist', 'src')
  await cp(path.resolve(programPath, '..', '..'), copy, { recursive: true })
  await cp(path.join(repositoryRoot, 'package.json'), path.join(folder, 'package.json'))
  await symlink(path.join(repositoryRoot, 'node_modules'), path.join(folder, 'node_modules'))
  const file = path.join(copy, 'core', 'approval', 'bodies', 'features.js')
  const lower = `featureLevelMax = ${featureLevelMax - 1}`
  await writeFile(file, (await readFile(file, 'utf8')).replace(/featureLevelMax = \d+/, lower))
  return path.join(copy, 'cli', 'main.unbundled.js')
}

await t.test('after the level was raised, an older build does not start', async (t) => {
  const stage = await ProcessCluster.open({
    nodes: 1,
    prepare: (directory) => lowerLevel(directory, featureLevelMax - 1),
  })
  t.teardown(() => stage.close())
  const answer = await fetch(`http://${stage.cluster.file.nodes[0]?.status ?? ''}/status`)
  const { node } = (await answer.json()) as { readonly node: { readonly commit: string } }
  t.match(node.commit, /^([0-9a-f]{40}|sources-[0-9a-f]{12})/)
  t.match((await runProgram(['version'])).stdout, `commit ${node.commit}`)

  await stage.carry('Raise the level', { [featureLevelPath]: featureLevelMax })
  const folder = path.join(stage.directory, 'nodes', 'node-1')
  const noted = path.join(folder, 'data', 'feature-level')
  await stage.until(
    'the level in the data directory',
    () => readFile(noted, 'utf8'),
    (text) => text.startsWith(`${featureLevelMax} `),
  )
  await stage.cluster.stop()

  const older = await olderBuildIn(path.join(path.dirname(stage.directory), 'older'))
  for (const source of ['the file', 'the state']) {
    const { status, stdout, stderr } = spawnSync(
      process.execPath,
      [older, 'node', '--config', path.join(folder, 'node.json')],
      { encoding: 'utf8', timeout: 60_000 },
    )
    t.equal(status, 4, `${source} tells it`)
    t.match(stdout + stderr, `committed feature level ${featureLevelMax}`)
    t.notMatch(stdout + stderr, '"msg":"build"', 'before it takes part')
    await rm(noted, { force: true })
  }
})
