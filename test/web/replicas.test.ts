/** Who runs a change, on the page. The test scripts the node's answer. */
import t from 'tap'
import { refusal } from '../../src/base/errors.js'
import type { ChangeAnswer } from '../../src/server/api/status-port/index.js'
import { NodeReports } from '../../src/server/api/replicas/index.js'
import { checkedCluster } from '../cli/checked-cluster.js'
import { adoption, straggler } from '../support/adoptions.js'
import { IncidentScene } from '../support/incident-scene.js'
import { FakeNode } from '../support/fake-admin-node.js'
import { json as asJson, policy, rule } from '../support/state-machine/harness.js'
import { faultsOf, pageHarness, picture } from './browser.js'
import { checkOnPhone, go, onPhone, shop } from './routine-harness.js'

const { client, signed, propose } = await checkedCluster(t)

await t.test('a change and its value show who runs it, as text, and keep up', async (t) => {
  const changeId = await propose('--set', '/prod/other=2')
  for (const by of ['bob', 'carol']) await signed('approve', changeId, '--as', by)
  const node = new FakeNode()
  node.machine = client.machine
  node.clusterId = client.machine.status().clusterId
  node.receipt = (id) => client.receipt(id)
  const { page, complaints } = await pageHarness(t, { node, status: { config: 'loopback' } })
  let json = adoption(3, [straggler('shop-7', 'refused', '<img src=x> a\u202eb')])
  await page.route(`**/changes/${changeId}/adoption`, (route) => route.fulfill({ json }))

  await page.goto(new URL(`/#/changes/${changeId}`, page.url()).href)
  const replicas = page.locator('.units')
  const status = replicas.getByRole('status')
  await status.getByText('applied by 2 of 3; shop-7 refused: "<img src=x> a\\u{202e}b"').waitFor()
  await replicas.getByRole('rowheader', { name: 'shop-7' }).waitFor()
  t.equal(await replicas.locator('img').count(), 0)
  t.strictSame(await faultsOf(page), [])
  await picture(page, 'units')

  json = adoption(3, [straggler('shop-8', 'pending')])
  const pending = replicas.getByRole('row', { name: /shop-8/ })
  await pending.waitFor()
  t.equal(await pending.locator('time').count(), 0, 'its time is that of its earlier values')

  json = adoption(3)
  await status.getByText('live', { exact: true }).waitFor()
  await page.goto(new URL('/#/value?path=/prod/other', page.url()).href)
  await page.getByRole('heading', { name: 'Current value' }).waitFor()
  await status.getByText('applied by 3 of 3').waitFor()
  t.strictSame(complaints, [])
})

await t.test('a stage on hold says why, also if the replicas give no reason', async (t) => {
  const changeId = await propose('--set', '/prod/held=2')
  for (const by of ['bob', 'carol']) await signed('approve', changeId, '--as', by)
  const node = new FakeNode()
  node.machine = client.machine
  node.clusterId = client.machine.status().clusterId
  const { page } = await pageHarness(t, { node, status: { config: 'loopback' } })
  const hold = refusal('HELD', '1 of the 2 nodes needed have agreed.', { waitsFor: 'reports' })
  const plan = [10, 100].map((share) => ({ share, bake: '5m' }))
  const rollout = { state: 'held', stage: 0, stages: 2, share: 10, asked: [], moves: [], plan }
  await page.route(`**/changes/${changeId}/adoption`, (route) =>
    route.fulfill({ json: adoption(3) }),
  )
  await page.route(`**/changes/${changeId}`, async (route) => {
    const { change, ...rest } = (await (await route.fetch()).json()) as ChangeAnswer
    const explanation = { ...change.explanation, blocked: [hold] }
    await route.fulfill({ json: { ...rest, change: { ...change, rollout, explanation } } })
  })
  await page.goto(new URL(`/#/changes/${changeId}`, page.url()).href)
  await t.resolves(page.getByText(hold.message).waitFor())
})

await t.test(
  'an incident is on the first page while it lasts, and says what ended it',
  async (t) => {
    const scene = new IncidentScene()
    const changeId = await scene.finished()
    scene.rollBack(changeId)
    scene.fail('a')
    await scene.pass(10)
    const node = new FakeNode()
    node.machine = scene.harness.machine
    const reports = new NodeReports({
      ...scene.fleet,
      present: node.present,
      reads: scene.harness.machine.reads,
      clock: scene.clock,
      peers: { ids: () => [], send: () => true, listen: () => undefined },
      key: null,
    })
    const units = Object.assign(reports, { incidents: scene.survey })
    const { page } = await pageHarness(t, { node, status: { units } })
    const json = adoption(3, [straggler('a', 'failing')], {
      of: 'rollback',
      nextSteps: ['It has stopped.'],
    })
    await page.route(`**/changes/${changeId}/adoption`, (route) => route.fulfill({ json }))
    await page
      .getByRole('listitem')
      .filter({ hasText: 'was rolled back, but has 1 failing replica' })
      .getByRole('link')
      .click()
    for (const text of [
      'rolled back, not recovered',
      'began to fail after the rollback',
      'It has stopped.',
    ]) {
      await page.getByText(text).waitFor()
    }
    const fix = scene.emergency({ pool: 3 })
    scene.run('a', 'b', 'c')
    await scene.pass(3)
    await page.getByText(`came back with the emergency change ${fix.slice(0, 8)}`).waitFor()
    t.strictSame(await faultsOf(page), [])
  },
)

await t.test('a promotion leads with the units that fail, and is no routine', async (t) => {
  const harness = shop()
  const promote = { from: '/prod/try/', to: '/prod/live/', stood: '1h' }
  const rules = asJson(policy(rule('live', ['/prod/live/**'], { promote })))
  harness.carry({ by: 'alice', kind: 'policy', set: { '/sys/policies/live': rules } }, [
    'bob',
    'carol',
  ])
  const source = harness.propose({
    by: 'alice',
    set: { '/prod/try/a': 1, '/prod/try/b': 2 },
  }).changeId
  for (const person of ['bob', 'carol']) harness.approve(person, source)
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/live/a': 1 } })
  const { page } = await onPhone(t, harness, '/key')
  const json = adoption(3, [straggler('try-1', 'failing', 'no database')], { changeId: source })
  await page.route(`**/changes/${source}/adoption`, (route) => route.fulfill({ json }))
  const warning = 'Replicas fail with these values in /prod/try/'
  await go(page, `/changes/${changeId}`)
  t.match(await page.getByRole('alert').filter({ hasText: warning }).innerText(), 'no database')
  await page.getByText('It leaves out values (/prod/live/b).').waitFor()
  await checkOnPhone(t, page, 'source-failure')
  await page.getByRole('button', { name: /^Approve/ }).click()
  await page.getByRole('dialog').getByText(warning).waitFor()
  await go(page, '/review')
  await page.getByText(`${warning}.`).waitFor()
})
