// @slow
/** Readers stop at one node or at an edge, and another node's verdict names them. */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { startServer } from '../../../cluster/testing/harness/server-process.js'
import { connect } from '../../../src/client/api/index.js'
import { evaluateCluster } from '../../../src/domain/cluster-health/index.js'
import { ExampleLog } from '../../support/example-log.js'
import { lowerLevel } from '../../support/older-cluster.js'

await t.test(
  'a stopped reader is never healthy, and only one with a key fails the check',
  async (t) => {
    const stage = await ProcessCluster.open({ prepare: (directory) => lowerLevel(directory, 15) })
    t.teardown(() => stage.close())
    const { directory, client, cluster } = stage
    const { nodes, ca } = cluster.file
    const [first = '', second = '', third = ''] = nodes.map((node) => node.client)
    const genesis = await readFile(path.join(directory, 'genesis.json'))
    const check = () => runProgram(['status', '--check', '--dir', directory], { cwd: directory })
    const verdictWith = (text: string, meanwhile?: () => Promise<unknown>) =>
      stage.until(
        text,
        async () => {
          await meanwhile?.()
          return evaluateCluster([await client.status(third)])
        },
        (verdict) => JSON.stringify(verdict).includes(text),
      )
    const readerAt = (address: string) => {
      const reader = connect({
        addresses: [address],
        ca,
        local: true,
        trust: { genesis },
      })
      t.teardown(() => reader.close())
      return reader
    }
    /** A reader drops its watch in this way at a change that it cannot verify. */
    const dropWatch = (reader: typeof client, consumer: string) => async (): Promise<void> => {
      for await (const { kind } of reader.watch({
        prefix: '/prod/web/',
        afterRevision: 1,
        consumer,
      }))
        if (kind === 'batch') return
    }
    await stage.carry('Web', { '/prod/web/port': 1 })
    await stage.carry('Both', { '/prod/bank/limit': 1, '/prod/shop/port': 1 })
    await stage.carry('Restrict', {
      '/sys/readers/bank': { paths: ['/prod/bank/**'], people: ['bob'], groups: [] },
    })

    const anonymous = readerAt(first)
    await verdictWith('reader-stuck', dropWatch(anonymous, 'web'))
    t.match(await check(), {
      code: 0,
      stdout: /^The nodes work, but[^]*\(web\).*cannot follow/,
    })
    t.match(
      await verdictWith('reader-restricted', () => anonymous.list('/prod/shop/').catch(() => null)),
      { state: 'healthy' },
    )

    // It trusts another log, so it cannot verify its first values, and never watches.
    const policy = `log ${new ExampleLog(1).vkey}\nquorum none\n`
    const starting = connect({ addresses: [first], ca, local: true, trust: { policy } })
    t.teardown(() => starting.close())
    await t.rejects(starting.list('/prod/web/'), { code: 'UNPROVEN' })
    t.match(await verdictWith('cannot verify its values'), { state: 'healthy' })

    const own = path.join(directory, 'nodes', 'node-2', 'certificate')
    const edge = await startServer<{ readonly grpc: string }>([
      'edge',
      `--dir=${directory}`,
      '--as=carol',
      `--join=${second}`,
      '--http=127.0.0.1:0',
      `--grpc=${second.replace(/\d+$/, '0')}`,
      `--certificate=${own}.pem`,
      `--certificate-key=${own}.key.pem`,
    ])
    t.teardown(() => edge.kill('SIGKILL'))
    t.notMatch(JSON.stringify(await verdictWith('reader-skipping')), '/prod/')
    t.match(await check(), { code: 1, stdout: /^DEGRADED: The edge carol cannot verify/ })
    await stage.carry('Again', { '/prod/shop/port': 2 })
    await verdictWith('Reported by carol', dropWatch(readerAt(edge.grpc), 'below'))
    t.same((await verdictWith('"state":"healthy"')).reasons, [])

    await stage.carry('Restrict more', {
      '/sys/readers/web': { paths: ['/prod/web/**'], people: ['bob'], groups: [] },
    })
    t.notMatch(JSON.stringify(await verdictWith('reader-lost-access')), '/prod/')
    t.match(await check(), { code: 1, stdout: /The edge carol has lost the right to read/ })
  },
)
