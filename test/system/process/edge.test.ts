// @slow
/** An edge as a process: the cluster dies, the edge dies, and what it has shown is still there. */
import path from 'node:path'
import t from 'tap'
import { startServer, type ServerProcess } from '../../../cluster/testing/harness/server-process.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import type { EdgeStatus } from '../../../src/daemons/edge/index.js'

type Edge = ServerProcess & { readonly url: string }

const stage = await ProcessCluster.open()
t.teardown(() => stage.close())
const data = path.join(t.testdir(), 'edge')
async function start(): Promise<Edge> {
  const places = ['--dir', stage.directory, '--data', data, '--http', '127.0.0.1:0']
  const edge = await startServer<{ readonly url: string }>(['edge', ...places])
  t.teardown(() => edge.kill('SIGKILL'))
  return edge
}

async function read(edge: Edge, name: string): Promise<unknown> {
  return (await fetch(`${edge.url}${name}`)).json()
}

const shows = (edge: Edge, value: number): Promise<unknown> =>
  stage.until(
    `the edge to show ${value}`,
    () => read(edge, '/config/prod/a'),
    (found) => found === value,
  )

await t.test('it goes on without a cluster, and is never set back', async (t) => {
  const first = await start()
  await stage.carry('One', { '/prod/a': 1 })
  await shows(first, 1)
  await stage.carry('Two', { '/prod/a': 2 })
  await shows(first, 2)
  t.equal(await first.kill('SIGKILL'), null)
  for (const node of stage.cluster.nodes) await node.kill()

  const alone = await start()
  t.equal(await read(alone, '/config/prod/a'), 2)
  const status = (await read(alone, '/status')) as EdgeStatus
  t.match(status, { ready: true, above: { following: null }, alarms: { count: 0 } })

  for (const node of stage.cluster.nodes) node.start()
  for (const node of stage.cluster.nodes) await node.ready()
  await stage.leader()
  await stage.carry('Three', { '/prod/a': 3 })
  await shows(alone, 3)
  t.equal(await alone.kill('SIGTERM'), 0)
})
