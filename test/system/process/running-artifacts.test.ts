/** A rolling deployment in the terminal, with a real node and real replicas. */
import t from 'tap'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { approval, pinned, prefix, ReportingShop } from '../../support/reporting-shop.js'

const stage = await ProcessCluster.open({ nodes: 1 })
t.teardown(() => stage.close())

const say = (...words: readonly string[]) => runProgram([...words, '--dir', stage.directory])

async function untilHealthy(count: number): Promise<void> {
  await stage.until(
    `${count} healthy replicas`,
    () => stage.client.listServices(),
    ({ value: { services } }) => services[0]?.cells[0]?.states.healthy === count,
  )
}

await t.test('exec, the agent and the library say what they run', async (t) => {
  await stage.carry('First', { [`${prefix}MODE`]: 'on' })
  for (const name of ['shop:1.4', 'shop:1.5']) await stage.carry(name, approval(name, 'prod/shop'))
  await stage.carry('till:1', approval('till:1', 'prod/till'))
  const shop = new ReportingShop(t, stage)
  const before = pinned('shop:1.4')
  const after = pinned('shop:1.5')
  const old = [shop.exec('exec-1', before), await shop.agent('agent-1', before)]
  shop.exec('exec-2', before, `--artifact=${after}`)
  await shop.agent('agent-2', before, `--artifact=${after}`)
  process.env['COUNTERSIGN_ARTIFACT'] = before
  old.push(await shop.library('library-1'))
  await shop.library('library-2', after)
  const stopOdd = await shop.library('odd', `\u001b[2J${'é'.repeat(5000)}`)
  await untilHealthy(7)

  const { stdout, stderr } = await say('deployments')
  t.match(stdout, /prod\/shop +shop +shop:1\.5 +3 of 7 replicas run shop:1\.4, which differs/)
  t.match(stdout, '3 of 7 replicas run shop:1.5, as approved')
  t.match(stderr, 'What runs is not reported for prod/till.')
  const service = await say('services', 'shop')
  for (const kind of ['exec', 'agent', 'library'])
    t.match(service.stdout, new RegExp(`${kind}-1 .* shop:1\\.4 .*\\n${kind}-2 .* shop:1\\.5 `))

  await Promise.all([...old, stopOdd].map((stop) => stop()))
  await untilHealthy(3)
  t.match((await say('services')).stdout, 'all 3 replicas run shop:1.5, as approved')
  const [name, digest] = after.split('@')
  const listed = [{ name, digest, units: 3, state: 'approved', target: 'prod/shop' }]
  const artifacts = { units: 3, unreported: 0, listed, total: 1 }
  t.hasStrict(await stage.countersign('deployments', 'prod'), {
    result: { running: [{ target: 'prod/shop', service: 'shop', environment: 'prod', artifacts }] },
  })
  t.notMatch((await say('deployments', 'prod/till')).stdout, 'shop')
})
