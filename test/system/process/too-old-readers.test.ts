// @slow
/** Readers that name feature level 15 use a follower or an edge, and the leader refuses what would stop them. */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { runProgram, type Finished } from '../../../cluster/testing/harness/program.js'
import { startServer } from '../../../cluster/testing/harness/server-process.js'
import { channelOptions } from '../../../src/client/api/connections.js'
import { connect } from '../../../src/client/api/index.js'

await t.test(
  'an older reader behind an edge stops author and approver, until it is gone',
  async (t) => {
    const initOptions = () => Promise.resolve(['--example', '--feature-level', '15'])
    const stage = await ProcessCluster.open({ initOptions })
    t.teardown(() => stage.close())
    const { directory, client, cluster } = stage
    const { nodes, ca } = cluster.file
    const as = (person: string, line: string): Promise<Finished> =>
      runProgram([...line.split(' '), '--as', person, '--yes', '--dir', directory], {
        cwd: directory,
      })
    const debug = (service: string): string =>
      `--title Debug --set /prod/${service}/log=debug --for 1h`
    await stage.carry('First', { '/prod/web/log': 'info' })
    await stage.carry('Raise', { '/sys/cluster/featureLevel': 17 })
    await as('alice', `propose ${debug('web')}`)
    const [waiting] = (await client.listChanges({ states: ['OPEN'] })).value
    const approve = (): Promise<Finished> => as('bob', `approve ${waiting?.changeId ?? ''}`)

    const { leaderId } = await client.status()
    const { id = '', client: follower = '' } = nodes.find((node) => node.id !== leaderId) ?? {}
    const own = path.join(directory, 'nodes', id, 'certificate')
    const edge = await startServer<{ readonly grpc: string }>([
      'edge',
      `--dir=${directory}`,
      '--as=carol',
      `--join=${follower}`,
      '--http=127.0.0.1:0',
      `--grpc=${follower.replace(/\d+$/, '0')}`,
      `--certificate=${own}.pem`,
      `--certificate-key=${own}.key.pem`,
    ])
    t.teardown(() => edge.kill('SIGKILL'))
    channelOptions['grpc.primary_user_agent'] = 'countersign-level/15'
    const genesis = await readFile(path.join(directory, 'genesis.json'))
    const old = connect({ addresses: [edge.grpc], ca, local: true, trust: { genesis } })
    t.teardown(() => old.close())
    const watching = (async (): Promise<void> => {
      for await (const { kind } of old.watch({ prefix: '/prod/web/', consumer: 'web' }))
        t.comment(kind)
    })().catch(() => undefined)

    const preview = (): Promise<Finished> => as('alice', `preview ${debug('web')}`)
    await stage.until('the leader knows the reader', preview, ({ stdout }) =>
      stdout.includes('would be refused'),
    )
    const refused = { code: 4, stderr: /reader \(web\) at .*behind the edge carol/ }
    t.match(await as('alice', `propose ${debug('web')}`), refused)
    t.match(await approve(), refused)
    t.match(await as('alice', `propose ${debug('web2')}`), { code: 0 })
    await stage.carry('Ordinary', { '/prod/web/port': 2 })

    old.close()
    await watching
    await edge.kill('SIGKILL')
    await stage.until(
      'the reader is forgotten',
      preview,
      ({ stdout }) => stdout.includes('would be accepted'),
      120_000,
    )
    t.match(await approve(), { code: 0 })
  },
)
