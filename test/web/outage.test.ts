/** What the page and the terminal say while a backup is overdue, and while one and then two of three real nodes are dead. */
import path from 'node:path'
import t from 'tap'
import { ProcessCluster } from '../../cluster/testing/harness/process-cluster.js'
import { faultsOf, picture, visit } from './browser.js'
import { openKey } from './signing-harness.js'

const stage = await ProcessCluster.open()
t.teardown(() => stage.close())

await t.test('the page shows the last backup, and that it is overdue', async (t) => {
  const folder = t.testdir()
  const { page } = await visit(t, `http://${stage.cluster.file.nodes[0]!.status}/#/nodes`, {
    width: 390,
  })
  await page.getByText('Last backup: none reported').waitFor()
  await stage.countersign('backup', folder, '--as=bob', '--max-age=1s')
  await page.getByText(/Last backup: .* ago by bob, verified/).waitFor()
  await page.getByRole('link', { name: 'Overview' }).click()
  const alarm = page.locator('.overview-alarms').getByText('The last verified backup by bob')
  await alarm.waitFor()
  t.strictSame(await faultsOf(page), [])
  await stage.countersign('backup', folder, '--as=bob', '--max-age=off')
  await alarm.waitFor({ state: 'detached' })
})

await t.test('dead nodes get no figures, and without a majority nothing is offered', async (t) => {
  const active = await stage.carry('First', { '/prod/limit': 1 })
  const first = await stage.leader()
  const [here, other] = stage.cluster.file.nodes.filter(({ id }) => id !== first)
  await stage.cluster.node(first).kill()
  // Only the new leader has figures about the others.
  const [serving, second] = (await stage.leader()) === here!.id ? [here!, other!] : [other!, here!]
  const { page } = await visit(t, `http://${serving.status}/`, { width: 390 })
  const go = (view: string) => page.goto(`http://${serving.status}/#${view}`)
  const main = page.getByRole('main')
  await openKey(page, path.join(stage.directory, 'people', 'bob.key.pem'))
  await page.getByText('This browser signs as bob').waitFor()

  await go(`/nodes/${first}`)
  await main.getByText(`Check that ${first} is running`).waitFor()
  t.notMatch(await main.innerText(), /log index|behind|Open the page/)
  await picture(page, 'dead-node')

  await go(`/changes/${active}`)
  const rollBack = page.getByRole('button', { name: 'Roll back', exact: true })
  await rollBack.waitFor()
  await stage.cluster.node(second.id).kill()
  await page.getByRole('alert').getByText('No majority: 1 of 3 nodes in contact').waitFor()
  await main.getByText('No majority: 1 of 3 nodes').first().waitFor()
  t.equal(await rollBack.count(), 0)
  await picture(page, 'no-majority')
  t.strictSame(await faultsOf(page), [])

  await go('/nodes')
  await main.getByRole('cell', { name: 'electing' }).waitFor()
  t.notMatch(await main.innerText(), /candidate|healthy|up to date|index 0\b/i)

  await go(`/changes/${active}`)
  stage.cluster.node(second.id).start()
  await t.resolves(rollBack.waitFor(), 'the button returns with the majority')
})
