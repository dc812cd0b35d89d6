/** A private cluster of the last release, with stages and running replicas, is upgraded as the manual says. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { programOf } from '../../../cluster/testing/chaos/builds.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { programPath, withoutOwnClusters } from '../../../cluster/testing/harness/program.js'
import { featureLevelMax } from '../../../src/core/approval/index.js'
import { idIn, said } from './command-line.js'
import { buildRelease, lastRelease } from './last-release.js'

const released = programOf(await buildRelease(lastRelease))
const stage = await ProcessCluster.open({
  program: released,
  initOptions: () => Promise.resolve(['--example', '--private', '--stages']),
  readAs: 'alice',
})
const { directory, cluster } = stage
const replicas = ['shop-1', 'shop-2', 'shop-3']
const stops: (() => Promise<unknown>)[] = []
t.teardown(async () => {
  await Promise.all(stops.map((stop) => stop()))
  await stage.close()
})

const old = (line: string): Promise<string> => said(released, directory, `${line} --timeout=1m`)
const own = (line: string): Promise<string> => said(programPath, directory, `${line} --timeout=1m`)

async function approved(run: typeof old, options: string, approvers = ['bob', 'carol']) {
  const id = idIn(await run(`propose --title=Test ${options} --as=alice --yes`))
  for (const who of approvers) await run(`approve ${id} --as=${who} --yes`)
  return id
}

/** Its program notes each start in a file, and is healthy unless `MODE` is `bad`. */
function startReplica(name: string): void {
  const reporting = ['--as=reporter', '--key=reporter.key.pem', `--replica=${name}`]
  const health = [`--health=tail -1 ${name} | grep -qv bad`, '--start-timeout=5s']
  const program = ['sh', '-c', `echo $MODE >>${name}; read line`]
  const words = ['exec', '/prod/shop/', ...reporting, ...health, '--', ...program]
  const child = spawn(process.execPath, [released, ...words], {
    cwd: directory,
    env: { ...process.env, ...withoutOwnClusters, COUNTERSIGN_DIR: directory },
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  const ended = once(child, 'close')
  stops.push(() => {
    child.kill('SIGTERM')
    return ended
  })
}

const startsOf = (name: string): string =>
  existsSync(path.join(directory, name)) ? readFileSync(path.join(directory, name), 'utf8') : ''

const allHealthy = (run: typeof old): Promise<string> =>
  stage.until(
    'three healthy replicas',
    () => run('services --as=alice'),
    (view) => view.includes('healthy: 3 replicas'),
  )

await t.test('no request fails while the nodes are upgraded one at a time', async (t) => {
  const first = await approved(old, '--emergency --reason=Test --set=/prod/shop/MODE=good', ['bob'])
  for (const who of ['bob', 'carol']) await old(`ratify ${first} --as=${who} --yes`)
  replicas.forEach(startReplica)
  await allHealthy(old)

  const changes: string[] = []
  const upgraded = new AbortController()
  async function work(): Promise<void> {
    while (!upgraded.signal.aborted) {
      changes.push(await approved(old, `--set=/prod/other/key-${changes.length}=1`))
      await old('get /prod/shop/MODE --as=alice')
    }
  }
  async function upgrade(): Promise<void> {
    const leader = await stage.leader()
    const others = cluster.file.nodes.map(({ id }) => id).filter((id) => id !== leader)
    for (const id of [...others, leader]) {
      const node = cluster.node(id)
      await node.stop()
      node.start({}, programPath)
      await node.ready()
      const before = changes.length
      await stage.until(
        'a whole change',
        () => Promise.resolve(changes.length),
        (count) => count > before + 1,
      )
      await allHealthy(old)
    }
  }
  await Promise.all([work(), upgrade().finally(() => upgraded.abort())])

  for (const id of changes)
    t.match(await stage.client.getChange(id), { value: { state: 'ACTIVE' } })
  t.strictSame(replicas.map(startsOf), ['good\n', 'good\n', 'good\n'], 'no replica has restarted')
})

await t.test('after the raise, a change that harms an old replica is rolled back', async (t) => {
  await approved(own, `--set=/sys/cluster/featureLevel=${featureLevelMax}`)
  const bad = await approved(own, '--set=/prod/shop/MODE=bad')
  await stage.until(
    'the rollback',
    () => stage.client.getChange(bad),
    ({ value }) => value.state === 'ROLLED_BACK',
  )
  await allHealthy(own)
  t.strictSame(replicas.map(startsOf).sort(), ['good\n', 'good\n', 'good\nbad\ngood\n'])
  t.equal(new Set((await stage.settled()).map(({ stateDigest }) => stateDigest)).size, 1)
})
