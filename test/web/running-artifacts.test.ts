/** A rolling deployment on the page, with a real node and real replicas. */
import t from 'tap'
import { ProcessCluster } from '../../cluster/testing/harness/process-cluster.js'
import { approval, pinned, prefix, ReportingShop } from '../support/reporting-shop.js'
import { visit } from './browser.js'
import { checkEveryScreen } from './every-screen.js'
import { go } from './routine-harness.js'

const stage = await ProcessCluster.open({ nodes: 1 })
t.teardown(() => stage.close())

await t.test('what runs is beside what is approved, as text, and keeps up', async (t) => {
  await stage.carry('First', { [`${prefix}MODE`]: 'on' })
  for (const name of ['shop:1.4', 'shop:1.5']) await stage.carry(name, approval(name, 'prod/shop'))
  await stage.carry('till:1', approval('till:1', 'prod/till'))
  const shop = new ReportingShop(t, stage)
  const stops = [
    await shop.library('shop-1', pinned('shop:1.4')),
    await shop.library('shop-2', `<img src=x> ${'long'.repeat(50)}`),
    await shop.library('shop-3'),
  ]
  for (const replica of ['shop-4', 'shop-5']) await shop.library(replica, pinned('shop:1.5'))
  const { page, complaints } = await visit(
    t,
    `http://${stage.cluster.file.nodes[0]?.status ?? ''}/`,
  )
  const rows = (name: string) => page.getByRole('table', { name }).locator('tbody tr')

  await go(page, '/deployments')
  await page.getByText('2 of 5 replicas run').waitFor()
  t.match(await rows('Current versions').allInnerTexts(), [
    /shop:1\.5.*1 of 5 replicas runs shop:1\.4, which differs.*shop:1\.5, as approved.*"<img src=x> /s,
    /till:1.*not reported/s,
  ])
  t.equal(await page.getByRole('main').locator('img').count(), 0)
  await checkEveryScreen(t, page, 'deployed')

  await page.getByRole('link', { name: 'Replicas of shop' }).click()
  await page.getByText('not compared: no digest is reported').waitFor()
  t.match(await rows('Replicas').allInnerTexts(), [/1\.4/, /<img/, /not reported/, /1\.5/, /1\.5/])
  await checkEveryScreen(t, page, 'deployed-service')

  await go(page, '/deployments')
  await Promise.all(stops.map((stop) => stop()))
  await page.getByText('both replicas run shop:1.5, as approved').waitFor()

  for (const name of ['shop:1.4', 'shop:1.5']) {
    const revoke = ['deployments', 'revoke', pinned(name), '--for=prod/shop', '--reason=bad']
    t.match(await stage.countersign(...revoke, '--as=carol', '--yes'), { ok: true })
  }
  await rows('Other targets with replicas').getByText('its approval was rolled back').waitFor()
  await checkEveryScreen(t, page, 'deployed-revoked')
  t.strictSame(complaints, [])
})
