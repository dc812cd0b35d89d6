// @slow
/** What real nodes do to keep little memory at rest. */
import { readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { readRepositoryFile } from '../../support/repository.js'

/** Longer than the two periods after which idle threads end. */
const idleMs = 22_000

/** Makes each node write its setting of malloc, and how many threads it runs, into a file with its process id. */
const probe = `
  const file = __dirname + '/' + process.pid
  const state = { arenas: process.env.MALLOC_ARENA_MAX, threads: 0 }
  const count = (more) => {
    state.threads += more
    require('node:fs').writeFileSync(file + '.next', JSON.stringify(state))
    require('node:fs').renameSync(file + '.next', file)
  }
  if (require('node:worker_threads').isMainThread) count(0)
  process.on('worker', (worker) => {
    count(1)
    worker.on('exit', () => count(-1))
  })`

interface Probed {
  readonly arenas: string
  readonly threads: number
}

async function open(t: Test, nodes: number) {
  const folder = t.testdir()
  const file = path.join(folder, 'probe.cjs')
  await writeFile(file, probe)
  const environment = { NODE_OPTIONS: `--require ${JSON.stringify(file)}` }
  const stage = await ProcessCluster.open({ nodes, environment })
  t.teardown(() => stage.close())
  const probed = (id: string): Probed =>
    JSON.parse(readFileSync(path.join(folder, `${stage.cluster.node(id).pid}`), 'utf8')) as Probed
  return {
    stage,
    probed,
    untilThreads: (id: string, count: number) =>
      stage.until(
        `${count} threads on ${id}`,
        () => Promise.resolve(probed(id)),
        ({ threads }) => threads === count,
        3 * idleMs,
      ),
    propose: (name: string) =>
      stage.countersign('propose', '--as', 'alice', '--set', `/prod/${name}=on`, '--title', name),
  }
}

await t.test('a former leader ends its threads, and starts them when it leads again', async (t) => {
  const { stage, untilThreads, propose } = await open(t, 3)
  for (const name of ['first', 'again']) {
    t.match(await stage.countersign('transfer', '--to', 'node-2'), { ok: true })
    t.match(await propose(name), { ok: true })
    await t.resolves(untilThreads('node-2', 2))
    t.match(await stage.countersign('transfer', '--to', 'node-3'), { ok: true })
    if (name === 'first') await t.resolves(untilThreads('node-2', 0))
  }
})

await t.test('a leader keeps its threads for the next proposal', async (t) => {
  const { probed, untilThreads, propose } = await open(t, 1)
  await propose('first')
  await untilThreads('node-1', 2)
  await delay(idleMs)
  t.equal(probed('node-1').threads, 2)

  const skip = process.env['MALLOC_ARENA_MAX'] !== undefined && 'MALLOC_ARENA_MAX is set'
  await t.test('the launcher, the image and systemd set malloc alike', { skip }, (t) => {
    const setting = `MALLOC_ARENA_MAX=${probed('node-1').arenas}\n`
    t.match(readRepositoryFile('cluster/Dockerfile'), `ENV ${setting}`)
    for (const unit of ['countersign@', 'countersign-edge'])
      t.match(readRepositoryFile(`cluster/systemd/${unit}.service`), `Environment=${setting}`)
    t.end()
  })
})
