/** What holds on every view: health, old data, the place in a list, other scripts, the content security policy. */
import t from 'tap'
import { FakeNode, type FakeChange } from '../support/fake-admin-node.js'
import { faultsOf, picture, pageHarness } from './browser.js'

const changes = Array.from({ length: 120 }, (_, n): FakeChange => {
  return { changeId: (n + 1).toString(16).padStart(32, '0'), state: 'OPEN', title: `Change ${n}` }
})

await t.test('a node that is missing is named on every view', async (t) => {
  const { page } = await pageHarness(t)
  const sentence = /^No contact with node-3.*; one more failure stops all changes\./
  const health = page.getByRole('banner').getByRole('link', { name: sentence })
  for (const view of ['changes', 'incidents', 'key', 'verify', 'nowhere']) {
    await page.goto(new URL(`#/${view}`, page.url()).href)
    t.ok(await health.isVisible(), view)
  }
  await health.click()
  await page.getByRole('heading', { name: 'Cluster', level: 1 }).waitFor()
  t.strictSame(await faultsOf(page), [])
  await page.getByRole('table', { name: 'Nodes' }).getByRole('link', { name: 'node-1' }).click()
  await page.getByRole('heading', { name: 'node-1', level: 1 }).waitFor()
  t.match(await page.locator('main').innerText(), /Term\s+4[^]*ab12ab12ab12[^]*Feature level\s+1/)
})

await t.test('when the node is gone, data turn grey and lead on to another node', async (t) => {
  const other = await pageHarness(t)
  const node = new FakeNode()
  node.pageUrls = { 'node-2': `${other.status.url}/` }
  const { page, status } = await pageHarness(t, { node, changes, view: '/changes' })
  await page.getByText('Change 0', { exact: true }).waitFor()
  const colours = `[...new Set([...document.querySelectorAll('main :is(h1, a, td)')]
    .map((part) => getComputedStyle(part).color))]`
  t.ok((await page.evaluate<string[]>(colours)).length > 1)
  await status.close()
  const link = page.getByRole('link', { name: 'Open on node-2' })
  await link.waitFor()
  t.equal((await page.evaluate<string[]>(colours)).length, 1, 'all in one grey')
  await picture(page, 'gone')
  t.strictSame(await faultsOf(page), [])
  await link.click()
  await page.waitForURL(`${other.status.url}/#/changes`)
  await page.locator('[data-connection="live"]').waitFor()
})

await t.test('the cluster view says when the nodes run different builds', async (t) => {
  const same = await pageHarness(t, { view: '/nodes' })
  await same.page.getByText('As node-1 sees it').waitFor()
  t.equal(await same.page.getByText('different builds').count(), 0)

  const node = new FakeNode()
  node.builds = { 'node-2': { version: '0.5.0', commit: 'abc' }, 'node-3': {} }
  const { page } = await pageHarness(t, { node, view: '/nodes' })
  await page.getByText('The nodes run different builds.').waitFor()
  t.equal(await page.getByText('node-2: 0.5.0, commit abc').count(), 1)
  t.equal(await page.getByText('node-3: an unknown version').count(), 1)
  t.strictSame(await faultsOf(page), [])
})

await t.test('a stream that never arrives is not taken for a slow one', async (t) => {
  const { page } = await pageHarness(t)
  await page.route('**/events', () => undefined)
  await page.reload()
  await page.getByText('it must pass /events on without buffering').waitFor()
  t.pass()
})

await t.test('Back returns to the place in a list, and a link starts at its top', async (t) => {
  const { page } = await pageHarness(t, { changes, view: '/changes' })
  const link = page.getByRole('link', { name: 'Change 40', exact: true })
  await link.focus()
  const top = await page.evaluate<number>('scrollY')
  t.ok(top > 0)
  await link.press('Enter')
  await page.locator('main:focus').waitFor()
  t.equal(await page.evaluate('scrollY'), 0)
  await page.goBack()
  await link.and(page.locator(':focus')).waitFor()
  t.equal(await page.evaluate('scrollY'), top)

  await page.getByRole('link', { name: 'Older' }).press('Enter')
  await page.getByText('Change 50', { exact: true }).waitFor()
  t.equal(await page.evaluate('scrollY'), 0)
  t.equal(await page.title(), 'Changes – example – node-1')
})

await t.test('the page brings its font, and no string becomes markup or a script', async (t) => {
  const { page, complaints } = await pageHarness(t)
  t.equal(
    await page.evaluate(
      `document.fonts.load('1em "IBM Plex Sans"', 'a').then(([font]) => font.status)`,
    ),
    'loaded',
  )
  t.strictSame(complaints, [])
  for (const code of [
    `document.body.innerHTML = '<b>x</b>'`,
    `new Worker('page/worker.js')`,
    `trustedTypes.createPolicy('countersign-workers', {})`,
    `trustedTypes.createPolicy('default', {})`,
  ]) {
    await t.rejects(page.evaluate(code), /Trusted/, code)
  }
})
