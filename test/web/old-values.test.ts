/** The page verifies old values itself, and shows the whole new value when it cannot. */
import t from 'tap'
import type { ChangeAnswer } from '../../src/server/api/status-port/index.js'
import { AuditHarness, quorum } from '../support/state-machine/audit-harness.js'
import { group, json, minute } from '../support/state-machine/harness.js'
import { diffVerified, faultsOf } from './browser.js'
import { pageHarnessOf } from './signing-harness.js'

const proxy = (upstream: string, workers: number): string =>
  [`upstream ${upstream}`, ...Array.from('abcdefghij'), `workers ${workers}`].join('\n')

const harness = new AuditHarness()
harness.tick(minute)
harness.carry({ by: 'alice', set: { '/prod/proxy': proxy('bank.example', 1) } }, quorum)
const lookAlike = 'b\u0430nk.example'
const set = { '/prod/proxy': proxy(lookAlike, 2) }
const { changeId } = harness.propose({ by: 'alice', title: `Use ${lookAlike}`, set })

await t.test('only a verified old value folds lines away', async (t) => {
  const { page } = await pageHarnessOf(t, harness, `/changes/${changeId}`)
  const diff = page.locator('.differences [data-path="/prod/proxy"]')
  await diff.getByText('Show 4 unchanged lines').waitFor()
  t.match(await diff.innerText(), '- upstream bank.example\n+ upstream b\\u{430}nk.example')
  t.equal(await page.locator('h1').innerText(), 'Use b\\u{430}nk.example')

  await page.route(`**/changes/${changeId}`, async (route) => {
    const answer = (await (await route.fetch()).json()) as ChangeAnswer
    const content = { kind: 'value', value: proxy(lookAlike, 1) }
    await route.fulfill({
      json: { ...answer, before: answer.before.map((one) => ({ ...one, content })) },
    })
  })
  await page.reload()
  await diff.getByText(/not verified, so the whole new value is shown: .*does not match/).waitFor()
  t.match(await diff.innerText(), '+ upstream b\\u{430}nk.example')
  t.equal(await diff.locator('ins').count(), 12)
  t.equal(await diff.locator('del, .diff-more').count(), 0)
  t.strictSame(await faultsOf(page), [])
})

await t.test('a value of genesis is verified against the cluster id', async (t) => {
  const set = {
    '/sys/groups/operators': json({
      ...group('operators', ['alice', 'bob', 'carol']),
      purpose: 'On call',
    }),
  }
  const { changeId } = harness.propose({ by: 'alice', set })
  const { page } = await pageHarnessOf(t, harness, `/changes/${changeId}`)
  await diffVerified(page)
  t.match(await page.locator('.differences').innerText(), /^- .*"The operators"/m)
  await page.route('**/genesis', (route) =>
    route.fulfill({ json: { ...harness.genesis, name: 'other' } }),
  )
  await page.reload()
  await t.resolves(page.getByText(/The old value is not verified.*UNPROVEN/).waitFor())
})

await t.test('what a layout does to settings is shown, or that it is not known', async (t) => {
  const active = { '/prod/f/db/ssl': true, '/prod/g/~layout': { bare: ['/zone'] } }
  harness.carry({ by: 'alice', set: active }, quorum)
  const set = { '/prod/f/~layout': { order: { '': ['db/ssl'] } }, '/prod/g/zone': 'no' }
  const { changeId } = harness.propose({ by: 'alice', set })
  const { page } = await pageHarnessOf(t, harness, `/changes/${changeId}`)
  await page.getByText('This moves or renames settings').waitFor()
  const shown = await page.locator('.differences').innerText()
  t.match(shown, /f > db\/ssl.*strings without quotes.*zone: no/s)
  t.notMatch(shown, 'not certain')
  await page.route('**/values/entries*', (route) => route.abort())
  await page.reload()
  await t.resolves(page.getByText(/not certain: .*could not be read/).waitFor())
})
