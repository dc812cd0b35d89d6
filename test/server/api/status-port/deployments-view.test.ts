import t from 'tap'
import { ProcessCluster } from '../../../../cluster/testing/harness/process-cluster.js'
import { shopPath, shopRelease } from '../../../support/shop-release.js'

await t.test('a release whose change is restricted later does not hide the others', async (t) => {
  const stage = await ProcessCluster.open()
  t.teardown(() => stage.close())
  const carry = async (at: string, value: unknown, ...more: readonly string[]): Promise<void> => {
    const words = [`--set=${at}=${JSON.stringify(value)}`, '--title=A change', ...more, '--yes']
    const outcome = await stage.countersign('propose', '--as=alice', ...words)
    if (!outcome.ok) throw new Error(outcome.error.message)
    for (const name of ['bob', 'carol'])
      await stage.countersign(
        'approve',
        outcome.result['changeId'] as string,
        '--as',
        name,
        '--yes',
      )
  }
  await stage.carry('First', { [shopPath]: shopRelease([], '1111111'), '/prod/pay/x': 1 })
  await carry(shopPath, shopRelease([], '2222222'), '--rollback=none')
  await carry('/prod/pay/x', 2, '--rollback=none')
  await carry('/sys/readers/pay', { paths: ['/prod/pay/**'], people: [], groups: ['operators'] })
  const read = async (): Promise<string> =>
    (await fetch(`http://${stage.cluster.file.nodes[0]!.status}/deployments`)).text()
  await stage.settled()
  t.match(JSON.parse(await read()), { releases: [{ current: { source: { commit: '2222222' } } }] })
})
