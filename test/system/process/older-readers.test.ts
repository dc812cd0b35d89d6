// @slow
/** Readers that name no feature level, as those of version 0.2, use a node and an edge. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { startServer } from '../../../cluster/testing/harness/server-process.js'
import { channelOptions } from '../../../src/client/api/connections.js'
import { connect } from '../../../src/client/api/index.js'

await t.test('people are warned of older readers, and an import suits them', async (t) => {
  const initOptions = () => Promise.resolve(['--example', '--feature-level', '14'])
  const stage = await ProcessCluster.open({ initOptions })
  t.teardown(() => stage.close())
  const { directory, client } = stage
  const { nodes, ca } = stage.cluster.file
  const [first = '', second = '', third = ''] = nodes.map((node) => node.client)
  const said = async (line: string): Promise<string> => {
    const { stdout, stderr } = await runProgram([...line.split(' '), '--dir', directory], {
      cwd: directory,
    })
    return stdout + stderr
  }
  const known = async () => (await client.status(third)).olderReadersAt ?? []
  const changeId = await stage.carry('First', { '/prod/a': 1 })
  await client.receipt(changeId)
  t.notMatch(await said('status'), 'version 0.2', 'a reader of this build does not count')

  const own = path.join(directory, 'nodes', 'node-2', 'certificate')
  const edge = await startServer<{ readonly grpc: string }>([
    'edge',
    '--dir',
    directory,
    '--join',
    second,
    '--http',
    '127.0.0.1:0',
    '--grpc',
    second.replace(/\d+$/, '0'),
    '--certificate',
    `${own}.pem`,
    '--certificate-key',
    `${own}.key.pem`,
  ])
  t.teardown(() => edge.kill('SIGKILL'))
  delete channelOptions['grpc.primary_user_agent']
  const direct = connect({ addresses: [first], ca })
  const behindEdge = connect({ addresses: [edge.grpc], ca, deadlineMs: 60_000 })
  t.teardown(() => [direct, behindEdge].forEach((each) => each.close()))
  for (const each of [direct, behindEdge]) await each.receipt(changeId, { local: true })
  t.same(await stage.until('both are known', known, (ids) => ids.length > 1), ['node-1', 'node-2'])
  t.match(await said('status'), /Raising[^]*version 0.2 or older have recently used node-1, node-2/)
  const raise = await said('propose --as alice --title Raise --set /sys/cluster/featureLevel=15')
  t.match(raise, /warning: Verifying readers.*After this raise/)
  t.match(raise, 'not reversible: /sys/cluster/featureLevel')
  await stage.carry('Raise', { '/sys/cluster/featureLevel': 15 })

  const lines = Array.from({ length: 260 }, (_, n) => `POOL_${n}=${n}\n`)
  await writeFile(path.join(directory, 'a.env'), lines.join(''))
  const line = 'import a.env --below /prod/b/ --as alice'
  t.match(await said(line), /3 separate changes[^]*version 0.2.*--per-change 2500/)
  t.match(await said(`${line} --per-change 2500 --yes`), /261 paths[^]*a change of this size/)
  const [open] = (await client.listChanges({ states: ['OPEN'] })).value
  t.match(await said(`approve ${open?.changeId ?? ''} --as bob`), 'a change of this size')

  await stage.carry('Raise again', { '/sys/cluster/featureLevel': 16 })
  const warning = /runs version 0.3 or older.*stop at a temporary change/
  const temporary = () => said('propose --as alice --title Try --set /prod/c=1 --for 2h')
  t.match(await stage.until('the review warns', temporary, (text) => warning.test(text)), warning)
})
