/** A release and its history: in a real browser, of a real state machine. */
import t from 'tap'
import type { Json } from '../../src/core/signing/index.js'
import {
  approvalOf,
  definition,
  imageOf,
  shopPath,
  shopRelease,
  web,
} from '../support/shop-release.js'
import { diffVerified } from './browser.js'
import { looksRight } from './lists.js'
import { busyHarness } from './many-changes.js'
import { pageHarnessOf } from './signing-harness.js'

await t.test('approvers see what differs, and the list has both releases', async (t) => {
  const { harness, propose, fieldsOf } = busyHarness()
  // The id of a change comes from its title.
  let asked = 0
  const ask = (set: Readonly<Record<string, Json>>, approvers?: readonly string[]): string =>
    propose(fieldsOf('alice', `Deployment ${++asked}`, set), approvers)
  const setOf = (...entries: readonly (readonly [string, Json])[]) => Object.fromEntries(entries)
  ask(setOf([shopPath, shopRelease([], '1111111')]), ['bob', 'erin'])
  const first = shopRelease([web()], 'aaaaaaa')
  ask(setOf([shopPath, first], approvalOf('web:1.3.0')), ['bob', 'erin'])
  const next = [web({ container: { image: imageOf('web:1.4.0') } }), definition(160)]
  const id = ask(
    setOf([shopPath, shopRelease(next, 'bbbbbbb')], approvalOf('web:1.4.0'), approvalOf('miner:1')),
  )
  const single = ask(setOf(approvalOf('web:1.5.0')))
  const { page, complaints } = await pageHarnessOf(t, harness, `/changes/${id}`)
  await diffVerified(page)
  await page.getByText('Release of prod/shop: 1 object changed, 1 added.').waitFor()
  t.match(
    await page.getByRole('group', { name: 'Deployment.apps/web' }).innerText(),
    /1.3.0.*1.4.0/,
  )
  const link = 'https://git.example/shop/compare/aaaaaaa...bbbbbbb'
  t.equal(await page.getByRole('link', { name: link }).getAttribute('href'), link)
  t.equal(
    await page.getByRole('list', { name: 'Approved images' }).innerText(),
    imageOf('web:1.4.0'),
  )
  await page.getByText('This approves an image that the release does not use.').waitFor()
  await looksRight(t, page, 'release')
  await page.getByRole('button', { name: 'Show 320 more fields' }).click()
  await page.getByText('field159.type').waitFor()

  await page.goto(new URL(`/#/changes/${single}`, page.url()).href)
  await page.getByText(/Previous version on prod\/shop.*web:1\.3\.0/).waitFor()

  await page.goto(new URL('/#/deployments', page.url()).href)
  const rows = page.getByRole('table', { name: 'Releases' }).locator('tbody tr')
  await rows.first().waitFor()
  t.match(await rows.allInnerTexts(), [/current.*aaaaaaa.*active/s, /previous.*1111111.*replaced/s])
  t.strictSame(complaints, [])
})
