// @slow
/** Real nodes that made their own keys: one joins a running cluster, and another is all that a restore leaves. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cp, rename } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { programPath, runProgram } from '../../../cluster/testing/harness/program.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'

const machines = t.testdir()
const stage = await ProcessCluster.open()
t.teardown(() => stage.close())

async function machine(id: string) {
  const [host = ''] = loopbackHosts(1)
  const folder = path.join(machines, id)
  await runProgram(['key', 'new', '--node', `${id}=${host}`, '--place', folder])
  const enrolment = path.join(stage.directory, 'enrolments', `${id}.enrolment.json`)
  const start = ['node', '--config', path.join(folder, 'node.json')]
  return {
    folder,
    start,
    request: path.join(folder, `${id}.node-request.json`),
    acknowledge: () => runProgram(['key', 'ack', '--node', enrolment, '--place', folder]),
    /** Runs `use` once the node is ready. */
    async running(use: () => Promise<void>): Promise<void> {
      const node = spawn(process.execPath, [programPath, ...start], { stdio: 'ignore' })
      const ended = once(node, 'exit')
      try {
        const ask = () => fetch(`http://${host}:7300/readyz`).catch(() => null)
        await stage.until(`${id} to be ready`, ask, (answer) => answer?.ok === true)
        await use()
      } finally {
        node.kill('SIGKILL')
        await ended
      }
    },
  }
}

await t.test('a node joins a running cluster', async (t) => {
  const own = await machine('own')
  const added = await stage.countersign(
    'node',
    'add',
    'own',
    '--key-file',
    own.request,
    '--as',
    'alice',
  )
  const changeId = added.ok ? String(added.result['changeId']) : ''
  for (const by of ['bob', 'carol']) await stage.countersign('approve', changeId, '--as', by)
  t.equal((await own.acknowledge()).code, 0)
  await own.running(async () => {
    t.match(await stage.countersign('node', 'list'), {
      result: { nodes: [{}, {}, {}, { id: 'own', answers: true }] },
    })
  })
})

await t.test(
  'a restored node starts from the data that it is given, with its own keys only',
  async (t) => {
    const backup = ['--backup', path.join(machines, 'backup')]
    await stage.carry('Kept', { '/prod/kept': 1 })
    await stage.countersign('backup', path.join(machines, 'backup'))
    await Promise.all(stage.cluster.nodes.map((node) => node.kill()))
    const fresh = await machine('fresh')
    await stage.countersign(
      'restore',
      'prepare',
      ...backup,
      '--node',
      fresh.request,
      '--reason',
      'Fire',
    )
    for (const by of ['alice', 'bob'])
      await stage.countersign('restore', 'sign', '--as', by, ...backup)
    t.match(await stage.countersign('restore', 'finish', ...backup), { ok: true })
    t.match((await fresh.acknowledge()).stderr, 'its data is not in')
    const data = path.join(stage.directory, 'nodes', 'fresh', 'data')
    await cp(data, path.join(fresh.folder, 'data'), { recursive: true })
    t.equal((await fresh.acknowledge()).code, 0)
    await fresh.running(async () => {
      t.match(await stage.countersign('get', '/prod/kept'), { ok: true })
    })

    const keyFile = (name: string): string => path.join(fresh.folder, `${name}.key.pem`)
    await rename(keyFile('detector'), keyFile('cosigner'))
    const { stdout, stderr } = await runProgram(fresh.start)
    t.match(stdout + stderr, 'is not the cosigner key registered for fresh')
  },
)
