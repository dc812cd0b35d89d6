/** The checks of a change on the page: what waits, what failed and why, in the list and on the change. */
import t from 'tap'
import { checkedCluster } from '../cli/checked-cluster.js'
import { FakeNode } from '../support/fake-admin-node.js'
import { faultsOf, pageHarness, picture } from './browser.js'

const { client, signed, propose, change } = await checkedCluster(t)

await t.test(
  'a check waits visibly, and its result arrives as text with a safe link',
  async (t) => {
    const changeId = await propose('--set', '/prod/shop/a=2')
    const node = new FakeNode()
    node.machine = client.machine
    node.clusterId = client.machine.status().clusterId
    node.receipt = (id) => client.receipt(id)
    const apply = client.machine.apply.bind(client.machine)
    client.machine.apply = (...given) => {
      const applied = apply(...given)
      node.applied(applied.events)
      return applied
    }
    const view = `/changes/${changeId}`
    const { page, complaints } = await pageHarness(t, {
      node,
      view,
      status: { config: 'loopback' },
    })
    const checks = page.getByRole('list', { name: 'Checks' })
    await checks.getByText(/lint waits for linter since/).waitFor()
    await page.getByText('If no result comes, ask the owner of linter').waitFor()

    const text = '<img src=x onerror=alert(1)> a\u202eb'
    const link = 'https://ci.example/runs/41'
    const { contentDigest } = await change(changeId)
    const finding = '\nerror at /prod/shop/a: <b>too high</b>'
    const result = [
      'lint',
      'fail',
      '--text',
      text + finding,
      '--link',
      link,
      '--code',
      contentDigest,
    ]
    await signed('report-check', changeId, ...result, '--as', 'linter')
    await checks.getByText('<img src=x onerror=alert(1)> a\\u{202e}b').waitFor()
    t.equal(await checks.locator('img').count(), 0)
    const anchor = checks.getByRole('link', { name: link })
    t.equal(await anchor.getAttribute('href'), link)
    t.equal(await anchor.getAttribute('rel'), 'noopener noreferrer')
    const findings = page.getByRole('region', { name: 'Findings' })
    t.match(await findings.innerText(), /failed check\s+lint/, 'above the difference')
    t.match(
      await page.locator('.differences .risk-findings').textContent(),
      'check lint, error<b>too high</b>',
    )
    t.strictSame(await faultsOf(page), [])
    await picture(page, 'check-failed')

    await page.goto(new URL('/#/changes', page.url()).href)
    await page.getByText('check lint failed').waitFor()
    t.strictSame(complaints, [])
  },
)
